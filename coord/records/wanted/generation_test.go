package wanted

import (
	"errors"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/integration/testkit/coordtest"
)

func TestChangesThatOutdateServers(t *testing.T) {
	fallback := &Fallback{Config: "{}"}
	var g modelGeneration
	for i, step := range []struct {
		name     string
		model    Model
		outdates bool
	}{
		{"the first reading", Model{ID: "a", Fallback: fallback}, false},
		{"the end of an update", Model{ID: "a"}, false},
		{"an update whose pause was missed", Model{ID: "a", Fallback: fallback}, true},
		{"the same again", Model{ID: "a", Fallback: fallback}, false},
		{"a further update", Model{ID: "a", Fallback: fallback, NextConfig: "{}"}, true},
		{"a restore", Model{ID: "a", Restored: "r"}, true},
		{"another model", Model{ID: "b"}, true},
	} {
		now := time.Unix(int64(i), 0)
		g = g.withModel(step.model, now)
		if g.changedAt.Equal(now) != step.outdates {
			t.Errorf("%s: servers are outdated since %v", step.name, g.changedAt)
		}
	}
}

func TestAMissedUpdateOutdatesServers(t *testing.T) {
	c := coordtest.NewFake().Open()
	defer c.Close()
	r := &reconcileLoop{c: c, generations: map[string]modelGeneration{}}
	record := Record{Models: map[string]Model{"mail": {ID: "a", Type: "classifier"}}}

	for _, step := range []struct {
		config   string
		version  int64
		outdated bool
	}{{"first", 5, false}, {"first", 6, false}, {"of a snapshot", 2, false}, {"of a snapshot", 3, false}, {"second", 4, true}} {
		r.lastReadSession = "an earlier one"
		err := errors.Join(
			coord.Prepare(t.Context(), c, "classifier", "mail"),
			coord.WriteConfig(t.Context(), c, "classifier", "mail", []byte(step.config)),
			r.updateGenerations(t.Context(), record, step.version))
		if since := r.generations["mail"].changedAt; err != nil || since.IsZero() == step.outdated {
			t.Errorf("%s: servers are outdated since %v: %v", step.config, since, err)
		}
	}
}
