// Package bypass makes it safe to acknowledge an update that has not reached one of its owners.
//
// An owner that one process cannot reach may still answer reads from other processes. So the bypass is recorded in the manifest,
// and the update is acknowledged only after the owner has had time to notice that record.
package bypass

import (
	"context"
	"sync"
	"time"

	"github.com/jubatus/jubatus-go/coord/records/manifest"
	"github.com/jubatus/jubatus-go/internal/wait"
)

const (
	// LeaseTime is how long an owner answers reads without asking other servers whether it was bypassed.
	LeaseTime = 500 * time.Millisecond
	// noticeTime is how long an owner may take to notice a bypass: its lease, plus time for its peers to read the manifest.
	noticeTime = LeaseTime + 250*time.Millisecond

	// recordLimit ends the attempts to record a bypass, and retryPause is the time between them.
	recordLimit = time.Minute
	retryPause  = 250 * time.Millisecond
)

// Recorder records the bypasses of one process in one cluster. Its methods may be called concurrently.
type Recorder struct {
	Store manifest.Store
	// Spawn runs a function in a goroutine, with a context that is canceled when the process stops.
	Spawn func(func(context.Context))

	mu      sync.Mutex
	notices map[string]*Notice // the latest notice for each owner, by the owner's id
}

// Notice tracks the recording of one owner's bypass in the manifest.
type Notice struct {
	absence absence
	store   manifest.Store

	ended chan struct{} // closed when the attempts to record the bypass have ended
	known bool          // whether the owner then no longer answers as if it were current
}

// absence identifies the period from one rejoin of an owner to the next.
type absence struct {
	cluster  string
	epoch    uint64
	rejoined uint64
}

// Record writes to the manifest, in the background, that the owner at addr has missed an update. It does so only once until that
// owner rejoins.
func (r *Recorder) Record(routed *manifest.Placement, addr string) *Notice {
	id := routed.MemberAt(addr)
	now := absence{routed.Cluster, routed.Stamp.Epoch, routed.Ring.Progress[id].Rejoined}

	r.mu.Lock()
	defer r.mu.Unlock()
	if n := r.notices[id]; n != nil && n.absence == now {
		return n
	}

	n := &Notice{absence: now, store: r.Store, ended: make(chan struct{})}
	if r.notices == nil {
		r.notices = map[string]*Notice{}
	}
	r.notices[id] = n
	r.Spawn(func(ctx context.Context) { r.write(ctx, n, id, routed.Stamp) })
	return n
}

func (r *Recorder) write(ctx context.Context, n *Notice, id string, routed manifest.Stamp) {
	defer close(n.ended)
	ctx, cancel := context.WithTimeout(ctx, recordLimit)
	defer cancel()

	// Retry, because the unreachable owner's machine may also have hosted the leader of the coordination service.
	change := func(m manifest.Manifest, _ manifest.Servers) (manifest.Manifest, error) {
		return m.Bypass(id, routed), nil
	}
	_, err := r.Store.Update(ctx, change)
	for err != nil && wait.Sleep(ctx, retryPause) {
		_, err = r.Store.Update(ctx, change)
	}
	if err == nil {
		n.known = wait.Sleep(ctx, noticeTime)
		return
	}

	r.mu.Lock()
	defer r.mu.Unlock()
	if r.notices[id] == n {
		delete(r.notices, id) // the next update tries again
	}
}

// Await reports whether the update may be acknowledged, which is when the owner knows of the bypass. A slow coordination service
// delays that. Without a session, it cannot be recorded, and updates continue.
func (n *Notice) Await(ctx context.Context) bool {
	for n.store.Coordinator.Session().Valid {
		if wait.Within(ctx, n.ended, retryPause) {
			return n.known
		}
		if ctx.Err() != nil {
			return false
		}
	}
	return true
}
