package wanted

import (
	"context"
	"errors"
	"log/slog"
	"maps"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/records/manifest"
	"github.com/jubatus/jubatus-go/integration/testkit/coordtest"
)

// The removal of a machine that is gone lasts as long as the sessions of its servers, which are forgotten only then.
func TestGoneMachineWaitsForItsSessions(t *testing.T) {
	c, ctx := coordtest.NewFake().Open(), t.Context()
	defer c.Close()
	lost := manifest.Server{Identity: coord.Identity{Host: "10.0.0.1", Port: 1}, ID: "lost", Disk: true}
	other := manifest.Server{Identity: coord.Identity{Host: "10.0.0.2", Port: 1}, ID: "other", Disk: true}
	store, d := manifest.Store{Coordinator: c, Type: "stat", Name: "m"}, Departure{Host: "10.0.0.1", Gone: true}
	err := errors.Join(coord.Prepare(ctx, c, "stat", "m"), coord.CreateDirs(ctx, c, coord.NodesPath("stat", "m")))
	_, created := c.Create(ctx, store.Path(), manifest.Manifest{}.Admit(lost, nil).Admit(other, nil).Text(), coord.Persistent)
	session, registered := c.Create(ctx, coord.NodePath("stat", "m", lost.Identity), lost.Entry(), coord.Ephemeral)
	if err := errors.Join(err, created, registered); err != nil {
		t.Fatal(err)
	}
	p, r := &planner{Reconciler: &Reconciler{Log: slog.New(slog.DiscardHandler)}, c: c}, Record{Models: map[string]Model{"m": {Type: "stat"}}}
	expect := func(when, agent string, want bool) {
		t.Helper()
		err := p.removeMembers(ctx, store, d.removableMembers)
		if got, failed := p.areServersRemovedFromManifests(ctx, r, d, []Machine{{Agent: agent}}); got != want || errors.Join(err, failed) != nil {
			t.Errorf("%s: %t, %v, %v", when, got, err, failed)
		}
	}
	expect("while the session lasts", "10.0.0.2:9198", false)
	expect("if the server is that of a successor", "10.0.0.1:9198", true)
	if err := c.Delete(ctx, session); err != nil {
		t.Fatal(err)
	}
	expect("afterwards", "10.0.0.2:9198", true)
}

// lateRevocation is an Ensemble whose revocations a machine has not noticed yet.
type lateRevocation struct{}

func (lateRevocation) Release(context.Context, coord.Coordinator, Departure, []Machine) (bool, error) {
	return true, nil
}

func (lateRevocation) Revoke(context.Context, coord.Coordinator, string) error { return nil }

// A removed machine is connected until its session expires. It gets no server then, and the next machine plans.
func TestRemovedMachineGetsNoServer(t *testing.T) {
	c, ctx, log := coordtest.NewFake().Open(), t.Context(), slog.New(slog.DiscardHandler)
	defer c.Close()
	view := coord.NewView(c, log)
	defer view.Close()
	err := Update(ctx, c, func(r *Record) error {
		r.Leaving["a"] = Departure{Drained: true, Released: true}
		return nil
	})
	noticed := false
	k := &Reconciler{Machine: Machine{Name: "b"}, Ensemble: lateRevocation{}, Log: log, Removed: func(name string) bool { return noticed && name == "a" }}
	p := &planner{Reconciler: k, c: c, view: view, rosters: &rosterCache{c: c, view: view}}
	plan := func() Record {
		t.Helper()
		before, unread := Read(ctx, c)
		failed := p.plan(ctx, before, []Machine{{Name: "a"}, {Name: "b"}}, time.Now())
		after, missing := Read(ctx, c)
		if err := errors.Join(err, unread, failed, missing); err != nil {
			t.Fatal(err)
		}
		return after
	}
	if r := plan(); len(r.Leaving) != 1 {
		t.Error("the departure has ended before the revocation took effect")
	}
	noticed = true
	if r := plan(); len(r.Leaving) != 0 {
		t.Error("the departure does not end")
	}
	err = Update(ctx, c, func(r *Record) error {
		r.Models["m"] = Model{Type: "classifier", Servers: 2}
		return nil
	})
	if got := plan().Models["m"].Machines; !maps.Equal(got, map[string]int{"b": 2}) {
		t.Errorf("the servers are on %v", got)
	}
}

// The planner drains a stalled machine when it has no server and no member. It reads no roster while servers are placed there.
func TestDrainStalled(t *testing.T) {
	member := manifest.Server{Identity: coord.Identity{Host: "10.0.0.1", Port: 1}, ID: "member", Disk: true}
	for name, test := range map[string]struct {
		stalled        bool
		placed         string // the machine with the model's server
		roster         manifest.Manifest
		reads, drained bool
	}{
		"nothing is left":          {stalled: true, placed: "b", reads: true, drained: true},
		"a server is left":         {stalled: true, placed: "a"},
		"a member is left":         {stalled: true, placed: "b", roster: manifest.Manifest{}.Admit(member, nil), reads: true},
		"its agent can do it, too": {placed: "b"},
	} {
		service, ctx := coordtest.NewFake(), t.Context()
		c := service.Open()
		t.Cleanup(func() { c.Close() })
		succeed(t, coord.Prepare(ctx, c, "stat", "m"))
		_, err := c.Create(ctx, coord.LowWaterMarkPath("stat", "m"), test.roster.Text(), coord.Persistent)
		succeed(t, err)

		r := Record{
			Models:  map[string]Model{"m": {Type: "stat", Machines: counts{test.placed: 1}}},
			Leaving: map[string]Departure{"a": {Host: member.Identity.Host}},
		}
		_, err = c.Create(ctx, Path, r.Text(), coord.Persistent)
		succeed(t, err)

		calls := service.Calls()
		succeed(t, (&planner{c: c}).advanceDepartures(ctx, r, []Machine{{Name: "a", Stalled: test.stalled}, {Name: "b"}}))
		reads := service.Calls() > calls

		after, err := Read(ctx, c)
		succeed(t, err)
		if drained := after.Leaving["a"].Drained; drained != test.drained || reads != test.reads {
			t.Errorf("%s: the machine is drained: %t; the planner has read: %t", name, drained, reads)
		}
	}
}

// A machine whose removal was canceled, or that is in use again, does not count as drained.
func TestMarkDrained(t *testing.T) {
	for name, test := range map[string]struct {
		machine string
		model   Model
		want    bool
	}{
		"it is empty":     {"a", Model{Machines: counts{"b": 1}}, true},
		"it has a server": {"a", Model{Machines: counts{"a": 1}}, false},
		"it has a file":   {"a", Model{Source: &Source{Machine: "a"}}, false},
		"it stays":        {"b", Model{}, false},
	} {
		r := Record{Models: map[string]Model{"m": test.model}, Leaving: map[string]Departure{"a": {}}}
		if got := r.markDrained(test.machine); got != test.want || r.Leaving[test.machine].Drained != test.want {
			t.Errorf("%s: got %t, with the departures %v", name, got, r.Leaving)
		}
	}
}

// holdingHistory is a History that has versions of one history.
type holdingHistory struct {
	History
	id string
}

func (h holdingHistory) Holds(id string) bool { return id == h.id }

// A leaving machine is drained only when it has neither the disk of a member nor versions of a model.
func TestDrainedMachineHasNoData(t *testing.T) {
	for name, test := range map[string]struct {
		disk, history string // the ids of what the machine has
		drained       bool
	}{
		"only former data":     {"former", "former", true},
		"the disk of a member": {"member", "former", false},
		"versions":             {"former", "history", false},
	} {
		c, ctx := openFake(t), t.Context()
		record := Record{
			Models:  map[string]Model{"m": {Type: "stat", Versions: Versions{ID: "history"}}},
			Leaving: map[string]Departure{"a": {}},
		}
		roster := manifest.Manifest{}.Admit(manifest.Server{ID: "member", Disk: true}, nil)
		succeed(t, coord.Prepare(ctx, c, "stat", "m"))
		for path, text := range map[string][]byte{Path: record.Text(), coord.LowWaterMarkPath("stat", "m"): roster.Text()} {
			_, err := c.Create(ctx, path, text, coord.Persistent)
			succeed(t, err)
		}

		k := &Reconciler{
			Machine: Machine{Name: "a"}, History: holdingHistory{id: test.history},
			Disks: func(_, _ string) []string { return []string{test.disk} },
		}
		succeed(t, (&reconcileLoop{Reconciler: k, c: c}).reportDrained(ctx, record))

		after, err := Read(ctx, c)
		succeed(t, err)
		if got := after.Leaving["a"].Drained; got != test.drained {
			t.Errorf("with %s, the machine is drained: %t", name, got)
		}
	}
}
