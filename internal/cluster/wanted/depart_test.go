package wanted

import (
	"errors"
	"log/slog"
	"testing"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/internal/cluster/manifest"
	"github.com/jubatus/jubatus-go/internal/testkit/coordtest"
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
	p, r := &planner{Keeper: &Keeper{Log: slog.New(slog.DiscardHandler)}, c: c}, Record{Models: map[string]Model{"m": {Type: "stat"}}}
	expect := func(when, agent string, want bool) {
		t.Helper()
		err := p.forget(ctx, store, d.forgettable)
		if got, failed := p.forgotten(ctx, r, d, []Machine{{Agent: agent}}); got != want || errors.Join(err, failed) != nil {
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
