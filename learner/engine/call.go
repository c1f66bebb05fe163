package engine

import (
	"context"
	"sync"

	"github.com/jubatus/jubatus-go/learner/service"
	"github.com/jubatus/jubatus-go/rpc/mpack"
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
	Name    []byte       // the cluster name as the client gave it
	Args    mpack.Reader // the arguments after the name
	N       int          // the number of arguments in Args
	Out     []byte       // the result is appended here
	Learned int          // the number of data learned, if the method takes several or is not counted as an update
	Limiter Limiter      // nil: the call may take as long as it needs
	MaxOut  int          // the largest result of a list of data, in bytes; 0: no limit

	steps       int   // since the last check
	checkedSize int   // bytes of the result
	endErr      error // why the call must end, if it must

	model *sync.RWMutex
	lock  service.Lock
	held  lockState

	record recording
}

type lockState uint8

const (
	unlocked lockState = iota
	lockedShared
	lockedExclusive
)

// Begin prepares c for a call of a method with the given lock. The mutex guards
// the model.
func (c *Call) Begin(model *sync.RWMutex, lock service.Lock) {
	c.model, c.lock, c.held = model, lock, unlocked
}

// Acquire locks the model in the mode that the service table declares for the
// method.
func (c *Call) Acquire() {
	switch c.lock {
	case service.Update:
		c.Lock()
	case service.Analysis:
		c.RLock()
	}
}

// Lock locks the model for writing.
func (c *Call) Lock() { c.model.Lock(); c.held = lockedExclusive }

// RLock locks the model for reading.
func (c *Call) RLock() { c.model.RLock(); c.held = lockedShared }

// Unlock releases the lock, if any. The node calls it after every handler,
// however that ended.
func (c *Call) Unlock() {
	switch c.held {
	case lockedShared:
		c.model.RUnlock()
	case lockedExclusive:
		if c.record.recorder != nil {
			c.record.emitChange()
		}
		c.model.Unlock()
		if c.record.inParts {
			c.record.recorder.Between()
		}
	}
	c.held = unlocked
}
