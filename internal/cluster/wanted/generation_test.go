package wanted

import (
	"testing"
	"time"
)

func TestChangesThatOutdateServers(t *testing.T) {
	fallback := &Fallback{Config: "{}"}
	var g generation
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
		g = g.after(step.model, now)
		if g.since.Equal(now) != step.outdates {
			t.Errorf("%s: servers are outdated since %v", step.name, g.since)
		}
	}
}
