package durable

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/jubatus/jubatus-go/internal/wait"
)

// updateGate keeps calls that change the model from overlapping with checkpoints, which must contain either all effects
// of a call or none. The model's lock is not enough, because a call can change the model in several steps: for example,
// it counts features while it converts its data, and learns the data later.
//
// A call is inside the gate while it executes. New calls wait at a closing gate only for a limited time, because a call
// that is inside may take long. While they wait, they give their threads to read-only calls and to the calls that are
// inside.
type updateGate struct {
	// inside is read-locked by each call that is inside, and write-locked while the gate is shut.
	inside sync.RWMutex

	// closeLock is held by the goroutine that is closing the gate, or has shut it.
	closeLock wait.Mutex

	// closing is the attempt to close the gate that is in progress or has succeeded. It is nil while the gate is open.
	closing atomic.Pointer[gateShutAttempt]
}

// gateShutAttempt is one time-limited attempt to shut the gate, that is, to block updates for a checkpoint or a MIX.
type gateShutAttempt struct {
	// opened is closed when the gate is open again.
	opened chan struct{}

	// deadline is when the attempt gives up. Waiting calls then enter, unless the attempt has succeeded in shutting the
	// gate.
	deadline time.Time

	// yieldBetweenParts is set if a long update, which unlocks the model between its parts, should pause at the next
	// such point, so that the gate can be shut before the update ends.
	yieldBetweenParts bool
}

const (
	// firstCloseTimeout is how long the first attempt to close the gate lasts. Each further one lasts twice as long.
	firstCloseTimeout = 10 * time.Millisecond
	// maxCloseTimeout limits the duration of an attempt.
	maxCloseTimeout = 2 * time.Second
	// closePollInterval is how often an attempt checks whether all calls have left.
	closePollInterval = 50 * time.Microsecond
)

// Pauser lets a call give up its thread while it blocks in wait. *rpc.Request implements it.
type Pauser interface {
	Pause(wait func()) error
}

// enter waits until the gate is open, and enters it. An error means that the call should end without being executed.
// The caller must call leave even after an error.
func (g *updateGate) enter(call Pauser) error {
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

func (g *updateGate) leave() { g.inside.RUnlock() }

// pauseBetweenUpdateParts is called between two parts of a long update, which unlocks the model between its parts. If
// the gate is closing for a MIX, the update leaves the gate, waits for it to reopen, and enters again.
func (g *updateGate) pauseBetweenUpdateParts() {
	if c := g.closing.Load(); c != nil && c.yieldBetweenParts {
		g.leave()
		c.wait()
		g.inside.RLock()
	}
}

// wait blocks until the gate is open again, or the attempt has reached its time limit.
func (c *gateShutAttempt) wait() {
	limit := time.NewTimer(time.Until(c.deadline))
	defer limit.Stop()
	select {
	case <-c.opened:
	case <-limit.C:
	}
}

// shut waits until no call is inside the gate, and keeps others out until open is called. If calls stay inside, it
// reopens the gate between its attempts, so that one long call does not block all others. If the flag parts is set, a
// call that is executed in parts leaves the gate between two parts, so shut need not wait for its end.
func (g *updateGate) shut(ctx context.Context, parts bool) error {
	for attempt := firstCloseTimeout; ; attempt = min(2*attempt, maxCloseTimeout) {
		if g.tryShut(attempt, parts) {
			return nil
		}
		if !wait.Sleep(ctx, 20*attempt) {
			return ctx.Err()
		}
	}
}

func (g *updateGate) runWhileShut(ctx context.Context, do func() error) error {
	if err := g.shut(ctx, false); err != nil {
		return err
	}
	defer g.open()
	return do()
}

func (g *updateGate) tryShut(attempt time.Duration, parts bool) bool {
	g.closeLock.Lock()
	c := &gateShutAttempt{make(chan struct{}), time.Now().Add(attempt), parts}
	g.closing.Store(c)
	for time.Now().Before(c.deadline) {
		if g.inside.TryLock() {
			return true
		}
		time.Sleep(closePollInterval)
	}
	g.endCloseAttempt()
	g.closeLock.Unlock()
	return false
}

func (g *updateGate) open() {
	g.inside.Unlock()
	g.endCloseAttempt()
	g.closeLock.Unlock()
}

func (g *updateGate) endCloseAttempt() { close(g.closing.Swap(nil).opened) }
