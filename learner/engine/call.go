package engine

import (
	"context"
	"sync"

	"github.com/jubatus/jubatus-go/rpc/mpack"
	"github.com/jubatus/jubatus-go/rpc/service"
)

// Handler executes one call: it decodes Args, works with the model between
// Acquire and Unlock, and appends the result to Out. Decoding and converting
// data belong before Acquire. Clients receive an mpack cast error as an
// argument error, and any other error as its text.
type Handler func(c *Call) error

// Call is one call of a method. It is only valid until its handler returns,
// as is everything that aliases Args.
type Call struct {
	Context context.Context

	// Name is the name of the cluster, as the client sent it.
	Name []byte

	// Relayed is set if a proxy or another server has sent the call.
	Relayed bool

	// Args reads the arguments that follow the cluster's name, and N is their number.
	Args mpack.Reader
	N    int

	// Out is the buffer to which the handler appends its result.
	Out []byte

	// Learned is the number of examples that the call has learned. A call of a method that the service table counts as
	// an update counts as at least one example anyway. So a handler only needs to set Learned if it learns several
	// examples, or if its method is not counted as an update.
	Learned int

	// Limiter ends calls that take too long. If it is nil, there is no limit.
	Limiter Limiter

	// MaxOut is the size limit in bytes for the result, or 0 for no limit. The handlers of methods that take a list of
	// data enforce it with CheckOut or CheckSize.
	MaxOut int

	// stepsSinceCheck counts the units of work passed to Steps since the last Check.
	stepsSinceCheck int

	// checkedSize is the size of the result at the last call of CheckOut.
	checkedSize int

	// endErr says why the call must end, or is nil.
	endErr error

	model        *sync.RWMutex
	declaredLock service.Lock
	lockHeld     lockState

	record changeRecordingState
}

type lockState uint8

const (
	unlocked lockState = iota
	lockedShared
	lockedExclusive
)

// Begin prepares c for a call. The parameter model is the mutex that guards the model, and lock is the lock mode that
// the service table declares for the called method.
func (c *Call) Begin(model *sync.RWMutex, lock service.Lock) {
	c.model, c.declaredLock, c.lockHeld = model, lock, unlocked
}

// Acquire locks the model in the mode that the service table declares for the
// method.
func (c *Call) Acquire() {
	switch c.declaredLock {
	case service.Update:
		c.Lock()
	case service.Analysis:
		c.RLock()
	}
}

// Lock locks the model for writing.
func (c *Call) Lock() { c.model.Lock(); c.lockHeld = lockedExclusive }

// RLock locks the model for reading.
func (c *Call) RLock() { c.model.RLock(); c.lockHeld = lockedShared }

// Unlock releases the model's lock if the call holds it. The server calls Unlock after every handler, even if the handler
// has failed or panicked.
func (c *Call) Unlock() {
	switch c.lockHeld {
	case lockedShared:
		c.model.RUnlock()
	case lockedExclusive:
		// Record the change before unlocking, so that changes are recorded in the order in which they were made.
		if c.record.recorder != nil {
			c.record.passChangeToRecorder()
		}
		c.model.Unlock()
		if c.record.inParts {
			c.record.recorder.Between()
		}
	}
	c.lockHeld = unlocked
}
