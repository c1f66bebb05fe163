package wanted

import (
	"context"
	"errors"
	"log/slog"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/records/manifest"
	"github.com/jubatus/jubatus-go/integration/testkit/coordtest"
	"github.com/jubatus/jubatus-go/internal/wait"
)

// reportingTransfer is a Transfer whose servers have the hold "F". It only reports its loads.
type reportingTransfer struct {
	Transfer
	loads chan struct{}
}

func (c reportingTransfer) Load(context.Context, manifest.Store, string, string) error {
	wait.Wake(c.loads)
	return nil
}

func (reportingTransfer) Hold(context.Context, string, string) (string, error) { return "F", nil }

func (reportingTransfer) Close() {}

func TestSourceWaitsWithoutRequests(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		fake, ctx, log := coordtest.NewFake(), t.Context(), slog.New(slog.DiscardHandler)
		c := fake.Open()
		defer c.Close()
		view := coord.NewView(c, log)
		defer view.Close()

		m := Model{ID: "id", Type: "stat", Servers: 1, Machines: map[string]int{"a": 1}, Source: &Source{File: "F", Machine: "a"}}
		succeed(t, Update(ctx, c, setModel("m", m)))
		succeed(t, storeNextConfig(ctx, manifest.Store{Coordinator: c, Type: "stat", Name: "m"}, m))
		succeed(t, coord.CreateDirs(ctx, c, machinesPath, coord.NodesPath("stat", "m")))
		_, err := c.Create(ctx, machinesPath+"/a", []byte("{}"), coord.Ephemeral)
		succeed(t, err)

		transfer := reportingTransfer{loads: make(chan struct{}, 1)}
		k := &Reconciler{Machine: Machine{Name: "a"}, Transfer: transfer, Files: Files(t.TempDir()), Log: log}
		k.machines.Store(&[]Machine{k.Machine})
		k.record.Store(&Record{Models: map[string]Model{"m": m}})
		defer wait.Go(ctx, func(ctx context.Context) { k.runFileLoads(ctx, c, view, nil) })()

		time.Sleep(time.Second)
		before := fake.Calls()
		time.Sleep(time.Minute)
		if n := fake.Calls() - before; n > 0 {
			t.Errorf("%d requests while the server is starting", n)
		}

		succeed(t, coord.CreateDirs(ctx, c, coord.NodePath("stat", "m", coord.Identity{Host: "10.0.0.1", Port: 9199})))
		if !wait.Within(ctx, transfer.loads, 2*sourcePollPeriod) {
			t.Error("the source is not loaded once the server has registered")
		}
	})
}

// faultyTransfer is a Transfer whose servers follow the manifest of a store, unless it has a fault.
type faultyTransfer struct {
	Transfer
	store manifest.Store
	fault string
	holds []string // those of the manifest during each load or save
}

// The faults of a faultyTransfer.
const (
	ignoresHold = "the servers do not confirm the hold"
	failsEarly  = "the transfer fails before it has changed the model"
	failsLate   = "the transfer fails after it has begun an epoch"
)

func (f *faultyTransfer) Hold(ctx context.Context, _, _ string) (string, error) {
	if f.fault == ignoresHold {
		return "", nil
	}
	now, err := f.store.Read(ctx)
	return now.Hold, err
}

func (*faultyTransfer) Stage(context.Context, manifest.Store, string, string) error { return nil }

func (f *faultyTransfer) Save(ctx context.Context, s manifest.Store, _, _ string) error {
	now, err := s.Read(ctx)
	f.holds = append(f.holds, now.Hold)
	if f.fault == failsEarly {
		return errors.New(f.fault)
	}
	return err
}

func (f *faultyTransfer) Load(ctx context.Context, s manifest.Store, hold, path string) error {
	if err := f.Save(ctx, s, hold, path); err != nil {
		return err
	}

	_, err := s.Update(ctx, func(m manifest.Manifest, _ manifest.Servers) (manifest.Manifest, error) {
		m.Epoch.Number++
		return m, nil
	})
	if f.fault == failsLate {
		return errors.New(f.fault)
	}
	return err
}

// Data move only while all servers are on hold. The hold ends only when the servers have a whole model, the old or the new one.
func TestHoldOfASource(t *testing.T) {
	replace, export := Source{Replace: true}, Source{Export: true}
	type result struct {
		transfers        int
		held, pending    bool // whether the hold and the source remain
		refused, unsaved bool // whether the record reports a failed load, or still demands the export
	}
	for _, test := range []struct {
		source  Source
		servers int // that are placed; one of them runs
		fault   string
		want    result
	}{
		{replace, 1, "", result{transfers: 1}},
		{replace, 2, "", result{pending: true}},
		{replace, 1, ignoresHold, result{refused: true}},
		{replace, 1, failsEarly, result{transfers: 1, refused: true}},
		{replace, 1, failsLate, result{transfers: 1, held: true, pending: true}},
		{Source{}, 1, "", result{transfers: 1}},
		{Source{}, 1, failsEarly, result{transfers: 1, held: true, pending: true}},
		{export, 1, "", result{transfers: 1, held: true, pending: true}},
		{export, 1, ignoresHold, result{pending: true, unsaved: true}},
		{export, 1, failsEarly, result{transfers: 1, pending: true, unsaved: true}},
	} {
		synctest.Test(t, func(t *testing.T) {
			source := test.source
			source.File = "F"
			m := Model{ID: "id", Type: "stat", Servers: test.servers, Machines: counts{"a": test.servers}, Source: &source}
			store := runOneServer(t, m)
			transfer := &faultyTransfer{store: store, fault: test.fault}
			k := &Reconciler{Transfer: transfer, Files: Files(t.TempDir()), Log: slog.New(slog.DiscardHandler)}

			failed := k.advanceFileLoad(t.Context(), store, m)
			r, err := Read(t.Context(), store.Coordinator)
			succeed(t, err)
			now, err := store.Read(t.Context())
			succeed(t, err)

			m = r.Models[store.Name]
			got := result{
				transfers: len(transfer.holds), held: now.Hold != "", pending: m.Source != nil,
				refused: m.Loaded != nil && m.Loaded.Error != "", unsaved: m.Source != nil && m.Source.Export,
			}
			if got != test.want || slices.Contains(transfer.holds, "") {
				t.Errorf("%+v, fault %q: got %+v with the holds %q, want %+v: %v", test.source, test.fault, got, transfer.holds, test.want, failed)
			}
		})
	}
}

// runOneServer records a model with a source, and registers one of its servers and the machine a. A model that begins with
// its source is on hold.
func runOneServer(t *testing.T, m Model) manifest.Store {
	t.Helper()
	c, ctx := openFake(t), t.Context()
	store := manifest.Store{Coordinator: c, Type: m.Type, Name: "m"}
	succeed(t, Update(ctx, c, setModel(store.Name, m)))
	succeed(t, storeNextConfig(ctx, store, m))
	if m.Source.Replace || m.Source.Export {
		succeed(t, compareAndSwapHold(ctx, store, m.Source.File, "", false))
	}

	server := coord.NodePath(store.Type, store.Name, coord.Identity{Host: "10.0.0.1", Port: 9199})
	succeed(t, coord.CreateDirs(ctx, c, machinesPath, coord.NodesPath(store.Type, store.Name), server))
	_, err := c.Create(ctx, machinesPath+"/a", []byte("{}"), coord.Ephemeral)
	succeed(t, err)
	return store
}

// A late step for an earlier source changes neither the hold nor the record of the present one.
func TestEarlierSourceChangesNothing(t *testing.T) {
	ctx := t.Context()
	m := Model{ID: "id", Type: "stat", Source: &Source{File: "F"}}
	store := runOneServer(t, m)

	succeed(t, compareAndSwapHold(ctx, store, "earlier", "", false))
	_, err := cancelFileLoad(ctx, store, &Source{File: "earlier", Export: true})
	succeed(t, err)
	if now, err := store.Read(ctx); err != nil || now.Hold != "F" {
		t.Errorf("the hold is %q: %v", now.Hold, err)
	}

	for _, earlier := range []Model{{ID: "earlier", Source: m.Source}, {ID: m.ID, Source: &Source{File: "earlier"}}} {
		succeed(t, updateModelIfSourceUnchanged(ctx, store.Coordinator, store.Name, earlier, func(*Record, *Model) {
			t.Errorf("the source %s of the model %s changes the record", earlier.Source.File, earlier.ID)
		}))
	}
}
