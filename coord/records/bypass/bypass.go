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
	// patience is how long an update waits for the coordination service, which is unreachable from an isolated machine.
	patience = 2 * time.Second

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
	absence  absence
	deadline time.Time
	known    chan struct{} // closed when the owner no longer answers as if it were current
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

	n := &Notice{absence: now, deadline: time.Now(), known: make(chan struct{})}
	if r.Store.Coordinator.Session().Valid {
		n.deadline = n.deadline.Add(patience)
	}
	if r.notices == nil {
		r.notices = map[string]*Notice{}
	}
	r.notices[id] = n
	r.Spawn(func(ctx context.Context) { r.write(ctx, n, id, routed.Stamp) })
	return n
}

func (r *Recorder) write(ctx context.Context, n *Notice, id string, routed manifest.Stamp) {
	defer close(n.known)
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
		wait.Sleep(ctx, noticeTime)
		return
	}

	r.mu.Lock()
	defer r.mu.Unlock()
	if r.notices[id] == n {
		delete(r.notices, id) // the next update tries again
	}
}

// Await waits until the owner knows of the bypass, or the notice's deadline passes. Later calls return at once.
func (n *Notice) Await(ctx context.Context) {
	if left := time.Until(n.deadline); left > 0 {
		wait.Within(ctx, n.known, left)
	}
}
