package names

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/records/wanted"
	"github.com/jubatus/jubatus-go/integration/testkit/coordtest"
	"github.com/jubatus/jubatus-go/internal/activity"
	"github.com/jubatus/jubatus-go/internal/wait"
)

func cluster(text string) (c activity.Cluster) {
	c.Type, c.Name, _ = strings.Cut(text, "/")
	return c
}

func TestOthers(t *testing.T) {
	promoted := []wanted.Pair{{Type: "stat", Name: "a", Current: "a@2", Challenger: "a"}}
	for _, test := range []struct {
		own, other string
		pairs      []wanted.Pair
		want       string
	}{
		{"stat/a", "stat/b", nil, "b stat/b"},
		{"stat/a", "graph/b", nil, "b graph/b"},
		{"stat/a", "graph/a", nil, "graph/a"},
		{"stat/a", "stat/a@2", promoted, "a a@2 stat/a stat/a@2"},
		{"stat/a@2", "stat/a", promoted, "a@challenger stat/a@challenger"},
	} {
		names := others(cluster(test.own), []activity.Cluster{cluster(test.own), cluster(test.other)}, test.pairs)
		if got := strings.Join(slices.Sorted(maps.Keys(names)), " "); got != test.want {
			t.Errorf("%s beside %s: %q, want %q", test.own, test.other, got, test.want)
		}
	}
}

func TestFollow(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		tree := coordtest.NewFake().Open()
		defer tree.Close()
		var o Others
		if _, known := o.Has([]byte("b")); known {
			t.Error("the names are known before they were read")
		}
		defer wait.Go(t.Context(), func(ctx context.Context) { o.Follow(ctx, tree, cluster("stat/a")) })()
		expect := func(err error, name string, want bool) {
			t.Helper()
			synctest.Wait()
			if got, known := o.Has([]byte(name)); err != nil || !known || got != want {
				t.Errorf("%s: %t, known: %t, error %v", name, got, known, err)
			}
		}
		for _, name := range []string{"b", "c"} {
			expect(coord.Prepare(t.Context(), tree, "graph", name), name, false)
			expect(coord.WriteConfig(t.Context(), tree, "graph", name, []byte("{}")), name, true)
		}
		expect(tree.Delete(t.Context(), coord.ConfigPath("graph", "b")), "b", false)
	})
}

// site is a service with wanted models, and the names that the server of one knows.
type site struct {
	Others
	t       *testing.T
	service *coordtest.Fake
	admin   coord.Coordinator
}

// withServer runs a test beside the server of a cluster. Of two clusters of one name, the later is the challenger.
func withServer(t *testing.T, own string, clusters []string, test func(*site)) {
	synctest.Test(t, func(t *testing.T) {
		s := &site{t: t, service: coordtest.NewFake()}
		s.admin = s.service.Open()
		defer s.admin.Close()
		for _, name := range clusters {
			s.create(name)
		}

		server := s.service.Open()
		defer server.Close()
		defer wait.Go(t.Context(), func(ctx context.Context) { s.Follow(ctx, server, cluster("stat/"+own)) })()
		synctest.Wait()
		test(s)
	})
}

func (s *site) change(change func(wanted.Record)) {
	err := wanted.Update(s.t.Context(), s.admin, func(r *wanted.Record) error {
		change(*r)
		return nil
	})
	if err != nil {
		s.t.Fatal(err)
	}
	synctest.Wait()
}

func (s *site) create(name string) {
	s.change(func(r wanted.Record) {
		r.Models[name] = wanted.Model{ID: name, Type: "stat", Challenger: r.Has("stat", wanted.Rival(name))}
	})
	ctx := s.t.Context()
	if err := errors.Join(coord.Prepare(ctx, s.admin, "stat", name), coord.WriteConfig(ctx, s.admin, "stat", name, []byte("{}"))); err != nil {
		s.t.Fatal(err)
	}
	synctest.Wait()
}

// expect demands the name of the server's model, and which of some names mean other models.
func (s *site) expect(own string, others map[string]bool) {
	s.t.Helper()
	for name, want := range others {
		if got, known := s.Has([]byte(name)); got != want || !known {
			s.t.Errorf("%s means another model: %v, known: %v", name, got, known)
		}
	}
	if got, _ := s.Own(); got != own {
		s.t.Errorf("the model is %s, want %s", got, own)
	}
}

// costOfChanges returns the requests that the creation and promotion of another model cause, including its own.
func (s *site) costOfChanges(name string) int {
	before := s.service.Calls()
	s.create(name)
	s.create(name + "@2")
	s.change(func(r wanted.Record) { r.Promote(name + "@2") })
	return s.service.Calls() - before
}

func TestOtherModelsCostNothing(t *testing.T) {
	var without int
	synctest.Test(t, func(t *testing.T) {
		s := &site{t: t, service: coordtest.NewFake()}
		s.admin = s.service.Open()
		defer s.admin.Close()
		s.create("a")
		without = s.costOfChanges("x")
	})

	for _, test := range []struct {
		own      string
		clusters []string
	}{
		{"a", []string{"a"}}, {"a", []string{"a", "b", "b@2"}}, {"a", []string{"a", "a@2"}}, {"a@2", []string{"a", "a@2"}}, {"a@2", []string{"a@2"}},
	} {
		withServer(t, test.own, test.clusters, func(s *site) {
			if !slices.Contains(test.clusters, wanted.Rival(test.own)) { // so these calls need no other names
				s.expect("a", map[string]bool{"": false, "a": false, "stat/a": false})
			}
			if got := s.costOfChanges("x"); got != without {
				t.Errorf("%v: %d requests instead of %d", test, got, without)
			}

			s.Has([]byte("other"))
			time.Sleep(2*linger + time.Second)
			if got := s.costOfChanges("y"); got != without {
				t.Errorf("%v: %d requests instead of %d, some time after a call", test, got, without)
			}
		})
	}
}

func TestFirstCallGetsThePresentNames(t *testing.T) {
	for _, pause := range []time.Duration{0, 3 * linger} {
		withServer(t, "a", []string{"a"}, func(s *site) {
			s.create("b@2")
			s.expect("a", map[string]bool{"b": true, "b@2": true, "b@challenger": false, "c": false})

			time.Sleep(pause)
			s.create("b")
			s.create("a@2")
			s.expect("a", map[string]bool{"b": true, "b@challenger": true, "a": false, "a@challenger": true})

			time.Sleep(pause)
			s.change(func(r wanted.Record) { r.Promote("a@2") })
			s.expect("a@challenger", nil)
			s.expect("a@challenger", map[string]bool{"a": true, "a@challenger": false})
		})
	}
}

// Only the watch of its rival tells a server that a promotion has become possible.
func TestOwnNameAfterAnUnnoticedPromotion(t *testing.T) {
	withServer(t, "a", []string{"a"}, func(s *site) {
		s.create("a@2")
		s.change(func(r wanted.Record) { r.Promote("a@2") })
		s.expect("a@challenger", map[string]bool{"a": true})
	})
}

func TestNamesOutlastAnOutage(t *testing.T) {
	withServer(t, "a", []string{"a", "b"}, func(s *site) {
		s.create("c")
		time.Sleep(restPeriod + time.Second)
		s.service.Stop()

		began := time.Now()
		s.expect("a", map[string]bool{"b": true, "c": true, "d": false})
		if waited := time.Since(began); waited > 0 {
			t.Errorf("calls have waited for %v", waited)
		}
	})
}
