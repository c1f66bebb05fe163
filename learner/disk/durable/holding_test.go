package durable

import (
	"context"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/coord/records/changes"
	"github.com/jubatus/jubatus-go/coord/records/manifest"
	"github.com/jubatus/jubatus-go/learner/disk/copies"
)

// onlyHolder implements copies.Holders with another store, which may be nil.
type onlyHolder struct{ *server }

func (h onlyHolder) Exist() bool { return h.server != nil }

func (h onlyHolder) Send(ctx context.Context, transfer func(context.Context, string) error) error {
	return transfer(ctx, "holder")
}

func (h onlyHolder) Hold(_ context.Context, _ string, b copies.Batch) (uint64, error) {
	return h.server.Hold(b, func() error { return nil })
}

func copyingTo(holder *server) func(*Options) {
	return func(o *Options) {
		o.Cluster, o.Holders = "cluster", onlyHolder{holder}
		o.Ring = func() (string, *manifest.Placement) { return "id", nil }
		o.LowWaterMark = func(context.Context) (changes.LowWaterMark, error) { return changes.LowWaterMark{}, nil }
	}
}

// holderOf returns a store that has the copies of some updates, and the run of their server.
func holderOf(t *testing.T, texts ...string) (holder *server, incarnation uint64) {
	holder = openServer(t, newDir(t), copyingTo(nil))
	origin := openServer(t, newDir(t), copyingTo(holder))
	origin.push(texts...)
	succeed(t, origin.CommitWithCopy())
	return holder, origin.incarnationID
}

func (s *server) borrow(incarnation uint64, want int) {
	s.t.Helper()
	if n, err := s.Borrow(s.t.Context(), incarnation); n != want || err != nil {
		s.t.Errorf("it has borrowed %d changes, want %d: %v", n, want, err)
	}
}

func TestBorrowedChangesAreInNoCheckpoint(t *testing.T) {
	holder, incarnation := holderOf(t, "a", "b")
	holder.push("own ")
	holder.borrow(incarnation, 2)
	holder.borrow(incarnation, 0)
	holder.expectText("own ab")
	if got := holder.Own()[incarnation]; got != 2 {
		t.Errorf("its diff claims %d changes of the other server", got)
	}

	holder.shutDown()
	restarted := openServer(t, holder.Dir, copyingTo(nil))
	restarted.expectText("own ")
	restarted.borrow(incarnation, 2)
	restarted.expectText("own ab")
}

func TestSharedBorrowedChangesGetACheckpoint(t *testing.T) {
	simulate(t, "within seconds", func(t *testing.T) {
		holder, incarnation := holderOf(t, "a")
		holder.borrow(incarnation, 1)
		holder.locked(func() {
			holder.Sent()
			*holder.Version = changes.ModelVersion{Name: 1, Changes: holder.Own()}
			holder.Mixed(nil, true, changes.ModelVersion{})
		})

		pass(3 * time.Second)
		restarted := openServer(t, holder.crash(), copyingTo(nil))
		restarted.expectText("a")
		restarted.borrow(incarnation, 0)
	})
}

func TestDamagedCopiesAreSetAside(t *testing.T) {
	holder, incarnation := holderOf(t, "a")
	holder.push("own")
	holder.shutDown()

	segments, _ := filepath.Glob(filepath.Join(holder.Dir, copies.Folder, "*"))
	content, err := os.ReadFile(segments[0])
	succeed(t, err)
	content[len(content)-1]++
	succeed(t, os.WriteFile(segments[0], content, 0o600))

	restarted := openServer(t, holder.Dir, copyingTo(nil))
	restarted.expectText("own")
	restarted.borrow(incarnation, 0)
	if aside, _ := filepath.Glob(filepath.Join(holder.Dir, "copies-*.damaged")); len(aside) != 1 {
		t.Errorf("the damaged copies are in %v", aside)
	}
}

func TestCopiesStayInTheirCluster(t *testing.T) {
	holder, incarnation := holderOf(t, "a")
	holder.shutDown()
	openServer(t, holder.Dir, copyingTo(nil), func(o *Options) { o.Cluster = "another" }).borrow(incarnation, 0)
}
