package member

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/records/manifest"
	"github.com/jubatus/jubatus-go/internal/wait"
	"github.com/jubatus/jubatus-go/learner/cluster/membership"
)

// fenceLimit is how long a call waits for the manifest, and how long calls skip reading it after a failed read.
const fenceLimit = time.Second

// Fence keeps a server that has withdrawn from serving a model which its cluster has replaced since, or changed by a commit.
//
// No clear, load or commit waits for such a server. So the server reads the manifest after each call has arrived, and calls that
// arrive together share a read. It neither caches nor follows that manifest, because its disk may hang.
type Fence struct {
	n *base

	reads atomic.Uint64 // the number of reads that have begun

	reading   wait.Mutex // guards the following fields
	completed uint64     // the number of the latest read that has ended
	failed    time.Time  // when the latest read failed, or zero if it succeeded
	latest    manifest.Manifest
	known     bool // whether any read has succeeded
}

// Check returns why the server must refuse a call that has just arrived, or nil. While the coordination service does
// not answer, the last manifest that Check has read decides. session is that of the process, not of the server.
func (f *Fence) Check(ctx context.Context, session coord.Session, update bool) error {
	earlier := f.reads.Load()
	if err := f.reading.LockContext(ctx); err != nil {
		return err
	}
	defer f.reading.Unlock()

	unreachable := !f.failed.IsZero() && (!session.Valid || time.Since(f.failed) < fenceLimit)
	if f.completed <= earlier && !unreachable {
		f.read()
	}
	if !f.known {
		return nil
	}

	now, _, err := f.n.Member.reconcile(f.latest)
	if err != nil {
		return err
	}
	return membership.Fenced(now, f.n.Member.Server(), f.n.Replica.Current(), update)
}

// read reads the manifest with a context of its own. Other calls share the result, so it must not end with the current call. Nor
// may it end with the mixer, since a server that is stopping still gets calls.
func (f *Fence) read() {
	ctx, cancel := context.WithTimeout(context.Background(), fenceLimit)
	defer cancel()

	number := f.reads.Add(1)
	record, err := f.n.Member.Store.Read(ctx)
	f.completed = number
	if err != nil {
		f.failed = time.Now()
		return
	}

	f.failed = time.Time{}
	f.latest, f.known = record.Manifest, true
}

// Needless reports whether Check can be skipped, because the server has read the manifest in its current session. Every later
// clear, load or commit then waits for this server.
func (f *Fence) Needless() bool {
	session := f.n.coordinator.Session()
	return session.Valid && f.n.Status.State().Confirmed == session.ID
}
