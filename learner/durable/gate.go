package durable

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/jubatus/jubatus-go/internal/wait"
	"github.com/jubatus/jubatus-go/internal/waitlock"
)

// gate separates calls that change the model from checkpoints, which must contain all of a
// call or nothing. For example, data are counted while they are converted, and learned later.
//
// Calls wait at the gate only for a limited time, because one that is inside may take long. While
// they wait, they give their threads to others: calls that read, and those that are inside.
type gate struct {
	inside  sync.RWMutex
	closer  waitlock.Mutex               // held by who closes the gate
	closing atomic.Pointer[closeAttempt] // nil while the gate is open
}

// closeAttempt is an attempt to close the gate.
type closeAttempt struct {
	opened       chan struct{} // closed when the gate is open again
	limit        time.Time     // calls that arrive later than that enter anyway, if it is not shut yet
	betweenParts bool          // calls in parts may leave between two of them
}

const (
	// firstCloseTimeout is how long the first attempt takes.
	firstCloseTimeout = 10 * time.Millisecond
	// maxCloseTimeout is how long an attempt takes at most.
	maxCloseTimeout = 2 * time.Second
	// closePollInterval is the time between looks whether calls are inside.
	closePollInterval = 50 * time.Microsecond
)

// Pauser gives the thread of a call to others while wait waits. An rpc.Request is one.
type Pauser interface {
	Pause(wait func()) error
}

// enter waits until the gate is open. leave must follow, also after an error: the call should
// end.
func (g *gate) enter(call Pauser) error {
	if g.closing.Load() == nil && g.inside.TryRLock() {
		return nil
	}
	return call.Pause(func() {
		if c := g.closing.Load(); c != nil {
			c.wait()
		}
		g.inside.RLock()
	})
}

func (g *gate) leave() { g.inside.RUnlock() }

// yieldBetweenParts lets a call in parts leave between two of them, if that is wanted, and enter again.
func (g *gate) yieldBetweenParts() {
	if c := g.closing.Load(); c != nil && c.betweenParts {
		g.leave()
		c.wait()
		g.inside.RLock()
	}
}

// wait waits until the gate is open again, or a call may enter anyway.
func (c *closeAttempt) wait() {
	limit := time.NewTimer(time.Until(c.limit))
	defer limit.Stop()
	select {
	case <-c.opened:
	case <-limit.C:
	}
}

// shut waits until no call is inside, and keeps others from entering until open is called.
// While calls stay inside, others continue between attempts, which take longer each time. With
// parts, a call in parts can be outside although it has not ended.
func (g *gate) shut(ctx context.Context, parts bool) error {
	for attempt := firstCloseTimeout; ; attempt = min(2*attempt, maxCloseTimeout) {
		if g.tryShut(attempt, parts) {
			return nil
		}
		if !wait.Sleep(ctx, 20*attempt) {
			return ctx.Err()
		}
	}
}

// exclude calls do while the gate is shut.
func (g *gate) exclude(ctx context.Context, do func() error) error {
	if err := g.shut(ctx, false); err != nil {
		return err
	}
	defer g.open()
	return do()
}

func (g *gate) tryShut(attempt time.Duration, parts bool) bool {
	g.closer.Lock()
	c := &closeAttempt{make(chan struct{}), time.Now().Add(attempt), parts}
	g.closing.Store(c)
	for time.Now().Before(c.limit) {
		if g.inside.TryLock() {
			return true
		}
		time.Sleep(closePollInterval)
	}
	g.reopen()
	g.closer.Unlock()
	return false
}

// open lets calls enter again.
func (g *gate) open() {
	g.inside.Unlock()
	g.reopen()
	g.closer.Unlock()
}

func (g *gate) reopen() { close(g.closing.Swap(nil).opened) }
