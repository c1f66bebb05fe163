package wanted

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/records/versions"
	"github.com/jubatus/jubatus-go/internal/format"
)

// flakyCoordinator is a Coordinator of which one request fails without any effect. It is not safe for concurrent use.
type flakyCoordinator struct {
	coord.Coordinator
	remaining int // requests until that one
}

func (c *flakyCoordinator) fails() bool {
	c.remaining--
	return c.remaining == -1
}

func (c *flakyCoordinator) hasFailed() bool { return c.remaining < 0 }

func (c *flakyCoordinator) Get(ctx context.Context, path string) (coord.Node, error) {
	if c.fails() {
		return coord.Node{}, errInjected
	}
	return c.Coordinator.Get(ctx, path)
}

func (c *flakyCoordinator) List(ctx context.Context, path string, known func(string) bool) ([]coord.Child, error) {
	if c.fails() {
		return nil, errInjected
	}
	return c.Coordinator.List(ctx, path, known)
}

func (c *flakyCoordinator) Replace(ctx context.Context, path string, data []byte, version int64) (int64, error) {
	if c.fails() {
		return 0, errInjected
	}
	return c.Coordinator.Replace(ctx, path, data, version)
}

func (c *flakyCoordinator) Create(ctx context.Context, path string, data []byte, kind coord.Kind) (string, error) {
	if kind == coord.Persistent && c.fails() {
		return "", errInjected
	}
	return c.Coordinator.Create(ctx, path, data, kind)
}

// atEachRequest runs a test once for each request that it makes with c, which then fails, and once without a failure.
func atEachRequest(t *testing.T, machine string, s situation, test func(x *site, c *flakyCoordinator)) {
	for n, failed := 0, true; failed; n++ {
		failed = false
		onSite(t, fmt.Sprint("request ", n), machine, s, func(x *site) {
			c := &flakyCoordinator{Coordinator: x.c, remaining: n}
			x.planner.c = c
			x.planner.rosters.c = c

			test(x, c)
			failed = c.hasFailed()
		})
	}
}

// expectFailure checks that an operation has an error exactly if one of its requests has failed.
func (x *site) expectFailure(c *flakyCoordinator, err error) {
	x.Helper()
	if (err != nil) != c.hasFailed() {
		x.Errorf("got %v, although a request has failed: %t", err, c.hasFailed())
	}
}

// A planner whose request fails neither drops a model from the record nor changes its servers.
func TestFailedPlanChangesNothing(t *testing.T) {
	atEachRequest(t, "a", situation{model: Model{Servers: 1}}, func(x *site, c *flakyCoordinator) {
		before := x.record()
		x.expectFailure(c, x.planFrom(before, "a"))

		if unchanged := x.model().equal(before.Models["m"]); unchanged != c.hasFailed() {
			x.Errorf("the record is %s", x.record().Text())
		}
	})
}

// The record has a deleted model for as long as any of its nodes exist.
func TestFailedDeletionStaysInTheRecord(t *testing.T) {
	atEachRequest(t, "a", situation{model: Model{Deleted: true}}, func(x *site, c *flakyCoordinator) {
		x.expectFailure(c, x.planFrom(x.record(), "a"))

		if recorded := x.record().Has("classifier", "m"); recorded != c.hasFailed() {
			x.Errorf("the record has the model: %t", recorded)
		}
	})
}

// The servers of a restored model start only when its cluster has lost its identity, and has its hold and its configuration.
func TestFailedRestoreStaysPaused(t *testing.T) {
	atEachRequest(t, "a", situation{model: withSource(Model{NextConfig: "next"}), members: "a"}, func(x *site, c *flakyCoordinator) {
		id := coord.IDPath("classifier", "m")
		x.create(id, []byte("earlier"))
		x.expectFailure(c, x.planFrom(x.record(), "a"))

		held := x.manifest().Hold == "F" && !slices.Contains(x.service.Tree(), id)
		configured := x.config() == "next"
		if configured && !held {
			x.Error("servers could continue the earlier model with the new configuration")
		}
		paused := x.model().Paused()
		startsTooEarly := !paused && !configured
		if paused != c.hasFailed() || startsTooEarly {
			x.Errorf("the model is paused: %t; it is configured: %t", paused, configured)
		}
	})
}

// A roster that cannot be read is not taken for one without members on a leaving machine.
func TestUnreadRosterDrainsNoMachine(t *testing.T) {
	s := situation{members: "b", leaving: map[string]Departure{"b": {Host: "b"}}}
	atEachRequest(t, "b", s, func(x *site, c *flakyCoordinator) {
		x.reconciler.Disks = func(_, _ string) []string { return []string{"b"} }
		r := &reconcileLoop{Reconciler: x.reconciler, c: c}
		x.expectFailure(c, r.reportDrained(x.Context(), x.record()))

		if x.record().Leaving["b"].Drained {
			x.Error("the machine is drained")
		}
	})

	atEachRequest(t, "a", s, func(x *site, c *flakyCoordinator) {
		successor := Machine{Name: "a", Agent: "b:9198"}
		forgotten, err := x.planner.areServersRemovedFromManifests(x.Context(), x.record(), s.leaving["b"], []Machine{successor})
		x.expectFailure(c, err)

		if forgotten {
			x.Error("its member counts as forgotten")
		}
	})
}

// The nodes of a wanted model are not deleted as leftovers if the record cannot be read.
func TestUnreadRecordLeavesNoLeftovers(t *testing.T) {
	atEachRequest(t, "a", situation{}, func(x *site, c *flakyCoordinator) {
		x.must(coord.DeleteConfig(x.Context(), x.c, "classifier", "m"))
		x.expectFailure(c, deleteUnusedClusterNodes(x.Context(), c, "classifier", "m"))

		if !slices.Contains(x.service.Tree(), coord.NodesPath("classifier", "m")) {
			x.Error("the nodes are deleted")
		}
	})
}

// An export counts as complete only if the servers were on hold while they were saved, and still are.
func TestFailedExportIsRepeated(t *testing.T) {
	atEachRequest(t, "b", loading(Source{Export: true}), func(x *site, c *flakyCoordinator) {
		transfer := &faultyTransfer{store: x.store}
		x.reconciler.Transfer = transfer
		x.reconciler.Files = Files(x.TempDir())
		store := x.store
		store.Coordinator = c
		x.expectFailure(c, x.reconciler.advanceFileLoad(x.Context(), store, x.model()))

		exported := !x.model().Source.Export
		releasedTooEarly := exported && x.manifest().Hold != "F"
		if exported == c.hasFailed() || releasedTooEarly {
			x.Errorf("the model is exported: %t, with the hold %q", exported, x.manifest().Hold)
		}
	})
}

// Whichever request of a replacement fails, its hold never outlasts its source, and a later attempt completes it.
func TestFailedReplacementLeavesNoHold(t *testing.T) {
	atEachRequest(t, "b", loading(Source{Replace: true}), func(x *site, c *flakyCoordinator) {
		x.equip(nil)
		store := x.store
		store.Coordinator = c
		if err := x.reconciler.advanceFileLoad(x.Context(), store, x.model()); err != nil {
			x.must(x.reconciler.advanceFileLoad(x.Context(), x.store, x.model()))
		}

		m, now := x.model(), x.manifest()
		if m.Source != nil || now.Hold != "" {
			x.Fatalf("the source is %+v, and the hold %q", m.Source, now.Hold)
		}
		if replaced := now.Epoch.Number > 0; replaced != (m.Loaded.Error == "") {
			x.Errorf("the model is replaced: %t; the result is %+v", replaced, m.Loaded)
		}
	})
}

// silentTransfer is a Transfer whose servers do not answer.
type silentTransfer struct{ Transfer }

func (silentTransfer) Hold(context.Context, string, string) (string, error) { return "", errInjected }

// A server that does not answer has not confirmed that it has no hold.
func TestSilentServerConfirmsNoHold(t *testing.T) {
	onSite(t, "one server", "b", situation{active: "b"}, func(x *site) {
		x.reconciler.Transfer = silentTransfer{}
		if err := x.reconciler.awaitCallSuspension(x.Context(), x.store, ""); !errors.Is(err, errInjected) {
			x.Errorf("got %v", err)
		}
	})
}

// lateTransfer is a Transfer whose servers have the hold "F" from a time on.
type lateTransfer struct {
	Transfer
	from time.Time
}

func (l lateTransfer) Hold(context.Context, string, string) (string, error) {
	if time.Now().Before(l.from) {
		return "", nil
	}
	return "F", nil
}

// A load waits for servers that notice its hold late, and keeps no version of a model that may still get updates.
func TestLateConfirmationOfAHold(t *testing.T) {
	for name, test := range map[string]struct {
		delay time.Duration
		want  []string
	}{
		"in time":  {holdConfirmTimeout / 2, []string{"keep before " + versions.Load}},
		"too late": {2 * holdConfirmTimeout, nil},
	} {
		onSite(t, name, "b", loading(Source{Replace: true}), func(x *site) {
			x.equip(nil)
			x.reconciler.Transfer = lateTransfer{from: time.Now().Add(test.delay)}
			x.reconciler.archiveReplacedModel(x.Context(), x.store, x.model(), versions.Request{Hold: "F"})
			x.expectEffects("versions", test.want...)
		})
	}
}

// racingCoordinator is a Coordinator for which another writer records a model just before the first write.
type racingCoordinator struct {
	coord.Coordinator
	raced bool
}

func (c *racingCoordinator) Replace(ctx context.Context, path string, data []byte, version int64) (int64, error) {
	if !c.raced {
		c.raced = true
		if err := Update(ctx, c.Coordinator, setModel("other", Model{})); err != nil {
			return 0, err
		}
	}
	return c.Coordinator.Replace(ctx, path, data, version)
}

// After a conflict, an update is applied again, and keeps the other writer's change.
func TestUpdateAfterAConflict(t *testing.T) {
	c := &racingCoordinator{Coordinator: openFake(t)}
	succeed(t, Update(t.Context(), c, setModel("first", Model{})))
	succeed(t, Update(t.Context(), c, setModel("second", Model{})))

	if r, err := Read(t.Context(), c); len(r.Models) != 3 {
		t.Errorf("the record is %s: %v", r.Text(), err)
	}
}

// An update never overwrites a record that it cannot read.
func TestUpdateKeepsALaterRecord(t *testing.T) {
	c := openFake(t)
	succeed(t, coord.CreateDirs(t.Context(), c, coord.Root))
	_, err := c.Create(t.Context(), Path, []byte(`{"version": 4}`), coord.Persistent)
	succeed(t, err)

	err = Update(t.Context(), c, func(*Record) error { return nil })
	if _, ok := errors.AsType[*format.LaterError](err); !ok {
		t.Errorf("got %v", err)
	}
}
