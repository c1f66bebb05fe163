// Package bypass makes it safe to acknowledge an update that has not reached one of its owners.
//
// An owner that one process cannot reach may still answer the reads of others. So the bypass is recorded in the
// manifest, and the update is acknowledged only when the owner has had the time to learn of that.
package bypass

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/records/manifest"
	"github.com/jubatus/jubatus-go/internal/wait"
)

const (
	// LeaseTime is how long an owner answers reads without asking other servers whether it was bypassed.
	LeaseTime = 500 * time.Millisecond
	// noticeTime also lets these servers read the manifest.
	noticeTime = LeaseTime + 250*time.Millisecond
	// patience is how long updates wait for the coordination service, which a machine that is cut off cannot reach.
	patience = 2 * time.Second
	// isolatedTime is how long they do not wait for it again. The session is not valid anymore after that.
	isolatedTime = 10 * time.Second

	// recordLimit ends the attempts to record a bypass, and retryPause is the time between them.
	recordLimit = time.Minute
	retryPause  = 250 * time.Millisecond
)

// Recorder records the bypasses of one process in one cluster. Its methods may be called concurrently.
type Recorder struct {
	Store manifest.Store
	// Spawn runs a function in a goroutine of the process, with a context that ends when that stops.
	Spawn func(func(context.Context))

	mu       sync.Mutex
	notices  map[string]*Notice // the latest of each owner, by its id
	isolated time.Time          // when the coordination service has last failed to answer
}

// Notice is the record of an owner's absence.
type Notice struct {
	absence  absence
	deadline time.Time
	known    chan struct{} // closed when the owner no longer answers as if it were current
}

// absence identifies the period from an owner's return to its next one.
type absence struct {
	cluster  string
	epoch    uint64
	returned uint64
}

// Record writes to the manifest that the owner at an address has missed an update, unless that has been done since
// it last returned. It does not wait.
func (r *Recorder) Record(routed *manifest.Placement, addr string) *Notice {
	id := routed.MemberAt(addr)
	now := absence{routed.Cluster, routed.Stamp.Epoch, routed.Ring.Progress[id].Returned}

	r.mu.Lock()
	defer r.mu.Unlock()
	if n := r.notices[id]; n != nil && n.absence == now {
		return n
	}

	n := &Notice{absence: now, deadline: time.Now(), known: make(chan struct{})}
	if r.connected() {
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

	// The owner's machine may have had the leader of the coordination service.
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

// Await waits until the owner knows of the bypass. Only the first updates of an absence have to wait.
func (n *Notice) Await(ctx context.Context) {
	if left := time.Until(n.deadline); left > 0 {
		wait.Within(ctx, n.known, left)
	}
}

// Stranded reports whether an update that only one machine has executed must not be acknowledged, given the addresses
// of the servers that it has not reached. If these are active on two other machines, the fault is on this side.
// The servers with the update are then about to withdraw, and the others would answer without it.
func (r *Recorder) Stranded(ctx context.Context, routed *manifest.Placement, unreached []string) bool {
	r.mu.Lock()
	connected := r.connected()
	r.mu.Unlock()
	if !connected || !OnSeveralMachines(routed, unreached) {
		return false
	}

	limited, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	actives, err := coord.FetchNodes(limited, r.Store.Coordinator, coord.ActivesPath(r.Store.Type, r.Store.Name))
	if ctx.Err() != nil {
		return true
	}
	if err != nil {
		r.mu.Lock()
		defer r.mu.Unlock()
		r.isolated = time.Now()
		return false
	}

	var running []string
	for _, id := range actives {
		if slices.Contains(unreached, id.Addr()) {
			running = append(running, id.Addr())
		}
	}
	return OnSeveralMachines(routed, running)
}

// connected reports whether the coordination service is worth waiting for. The caller holds the lock.
func (r *Recorder) connected() bool {
	return r.Store.Coordinator.Session().Valid && time.Since(r.isolated) >= isolatedTime
}

// OnSeveralMachines reports whether the members with some addresses are on more than one machine.
func OnSeveralMachines(p *manifest.Placement, addrs []string) bool {
	return slices.ContainsFunc(addrs, func(addr string) bool { return p.MachineAt(addr) != p.MachineAt(addrs[0]) })
}
