// Package stall detects writes to a disk that are slow or hang.
package stall

import (
	"maps"
	"sync"
	"time"

	"github.com/jubatus/jubatus-go/coord/records/changes"
	"github.com/jubatus/jubatus-go/coord/records/health"
	"github.com/jubatus/jubatus-go/internal/wait"
)

const (
	// SlowAfter and hungAfter are how long a write must be pending for its disk to count as slow or as hung.
	SlowAfter = time.Second
	hungAfter = 3 * time.Second
	// slowMemory is how long a disk counts as slow after a slow write. It covers the time until the next write turns out slow.
	slowMemory = 3 * time.Second
)

// Tracker knows the pending writes that keep a server from working. Its methods may be called concurrently.
// Begin, End and Committed do nothing if it is nil.
type Tracker struct {
	begun chan struct{}

	mu       sync.Mutex
	last     Write
	pending  map[Write]time.Time
	lastSlow time.Time // when a slow write has last ended

	run, committed uint64 // the arguments of Committed
}

// Write identifies a pending write.
type Write uint64

// New returns a tracker without writes.
func New() *Tracker {
	return &Tracker{begun: make(chan struct{}, 1), pending: map[Write]time.Time{}}
}

// Begin records the beginning of a write. End must follow.
func (t *Tracker) Begin() Write {
	if t == nil {
		return 0
	}

	t.mu.Lock()
	defer t.mu.Unlock()
	t.last++
	t.pending[t.last] = time.Now()
	wait.Wake(t.begun)
	return t.last
}

// End records that a write has succeeded or failed.
func (t *Tracker) End(w Write) {
	if t == nil {
		return
	}

	t.mu.Lock()
	defer t.mu.Unlock()
	if time.Since(t.pending[w]) >= SlowAfter {
		t.lastSlow = time.Now()
	}
	delete(t.pending, w)
}

// Committed records that the journal has the first n changes of run, the server's current incarnation.
func (t *Tracker) Committed(run, n uint64) {
	if t == nil {
		return
	}

	t.mu.Lock()
	defer t.mu.Unlock()
	t.run = run
	t.committed = max(t.committed, n)
}

// Acknowledged returns a server's updates without those whose callers still wait for the disk.
func (t *Tracker) Acknowledged(updates changes.VersionVector) changes.VersionVector {
	t.mu.Lock()
	defer t.mu.Unlock()

	acknowledged := maps.Clone(updates)
	if n := acknowledged[t.run]; n > t.committed {
		acknowledged[t.run] = t.committed
	}
	return acknowledged
}

// Begun returns a channel that receives after a write has begun, so that an idle server needs no timer.
func (t *Tracker) Begun() <-chan struct{} { return t.begun }

// Condition returns the present condition of the disk.
func (t *Tracker) Condition() health.Disk {
	t.mu.Lock()
	defer t.mu.Unlock()

	var longest time.Duration
	for _, began := range t.pending {
		longest = max(longest, time.Since(began))
	}

	switch {
	case longest >= hungAfter:
		return health.Hung
	case longest >= SlowAfter, time.Since(t.lastSlow) < slowMemory:
		return health.Slow
	}
	return ""
}
