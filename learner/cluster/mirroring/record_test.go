package mirroring

import (
	"context"
	"testing"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/records/manifest"
	"github.com/jubatus/jubatus-go/integration/testkit/coordtest"
)

func newCluster(t *testing.T) manifest.Store {
	client := coordtest.NewFake().Open()
	t.Cleanup(func() { client.Close() })
	if err := coord.Prepare(t.Context(), client, "classifier", "m"); err != nil {
		t.Fatal(err)
	}
	return manifest.Store{Coordinator: client, Type: "classifier", Name: "m"}
}

func mustUpdate(t *testing.T, r *record, change func(syncState) syncState) syncState {
	t.Helper()
	now, err := r.update(t.Context(), change)
	if err != nil {
		t.Fatal(err)
	}
	return now
}

func to(next syncState) func(syncState) syncState { return func(syncState) syncState { return next } }

func TestAChangeSeesThatOfAnotherServer(t *testing.T) {
	cluster := newCluster(t)
	owner, holder := recordOf(cluster, "a"), recordOf(cluster, "a")
	mustUpdate(t, owner, to(syncState{Mirror: "first"}))
	mustUpdate(t, holder, to(syncState{Mirror: "first", TakenOver: true}))

	got := mustUpdate(t, owner, func(s syncState) syncState {
		s.Complete = true
		return s
	})
	if !got.TakenOver {
		t.Errorf("the owner has overwritten the mark: %+v", got)
	}
}

// delaying lets the first Replace time out. It reaches the service when arrive is called.
type delaying struct {
	coord.Coordinator
	arrive func() error
}

func (d *delaying) Replace(ctx context.Context, path string, data []byte, version int64) (int64, error) {
	if d.arrive != nil {
		return d.Coordinator.Replace(ctx, path, data, version)
	}
	d.arrive = func() error {
		_, err := d.Coordinator.Replace(context.WithoutCancel(ctx), path, data, version)
		return err
	}
	return 0, context.DeadlineExceeded
}

// An owner that believes its mirror to be recorded as incomplete answers labels alone.
func TestALateWriteHasNoEffect(t *testing.T) {
	cluster := newCluster(t)
	slow := &delaying{Coordinator: cluster.Coordinator}
	cluster.Coordinator = slow
	r, incomplete := recordOf(cluster, "a"), syncState{Mirror: "first"}
	mustUpdate(t, r, to(incomplete))
	if _, err := r.update(t.Context(), to(syncState{Mirror: "first", Complete: true})); err == nil {
		t.Fatal("the write has not timed out")
	}

	mustUpdate(t, r, to(incomplete))
	if slow.arrive() == nil {
		t.Error("the late write has made the mirror complete")
	}
}
