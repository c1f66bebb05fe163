package wanted

import (
	"context"
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/internal/cluster/manifest"
	"github.com/jubatus/jubatus-go/internal/testkit/coordtest"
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
		succeed(t, configure(ctx, manifest.Store{Coordinator: c, Type: "stat", Name: "m"}, m))
		succeed(t, coord.CreateDirs(ctx, c, machinesPath, coord.NodesPath("stat", "m")))
		_, err := c.Create(ctx, machinesPath+"/a", []byte("{}"), coord.Ephemeral)
		succeed(t, err)

		transfer := reportingTransfer{loads: make(chan struct{}, 1)}
		k := &Keeper{Machine: Machine{Name: "a"}, Transfer: transfer, Files: Files(t.TempDir()), Log: log}
		k.machines.Store(&[]Machine{k.Machine})
		k.record.Store(&Record{Models: map[string]Model{"m": m}})
		defer wait.Go(ctx, func(ctx context.Context) { k.runSources(ctx, c, view, nil) })()

		time.Sleep(time.Second)
		before := fake.Calls()
		time.Sleep(time.Minute)
		if n := fake.Calls() - before; n > 0 {
			t.Errorf("%d requests while the server is starting", n)
		}

		succeed(t, coord.CreateDirs(ctx, c, coord.NodePath("stat", "m", coord.Identity{Host: "10.0.0.1", Port: 9199})))
		if !wait.Within(ctx, transfer.loads, 2*sourcePeriod) {
			t.Error("the source is not loaded once the server has registered")
		}
	})
}
