package engine

import "fmt"

// Limiter decides how long a call may take. *rpc.Request implements it.
type Limiter interface {
	// Check returns an error if the call should end. If the call has run for some time and mayWait is set, it lets
	// other calls run first.
	Check(mayWait bool) error
	// Long is called before a long step that cannot be interrupted. It may let other calls run first, and returns an
	// error if the call should end.
	Long() error
}

// stepsPerCheck is the number of steps between two checks. It is large enough that checks cost nothing, and small
// enough that the steps take less than a millisecond.
const stepsPerCheck = 1024

// Check returns an error if the call should end, because its client has disconnected or because it takes too long.
// Handlers call it between the steps of long work, and return its error. If the call does not hold the model's lock,
// Check may let other calls run first. It never fails while the call holds the exclusive lock, because ending the call
// then would leave a change half done. c may be nil.
func (c *Call) Check() error {
	if c == nil || c.Limiter == nil || c.lockHeld == lockedExclusive {
		return nil
	}
	c.stepsSinceCheck = 0
	if c.endErr == nil {
		c.endErr = c.Limiter.Check(c.lockHeld == unlocked)
	}
	return c.endErr
}

// Ended returns the error with which Check or Long has already failed, or nil. It always returns nil while the call
// holds the exclusive lock, so that no change is left half done. c may be nil.
func (c *Call) Ended() error {
	if c == nil || c.lockHeld == lockedExclusive {
		return nil
	}
	return c.endErr
}

// Steps counts n small units of work, such as converted features, and calls Check about once per thousand units. c may
// be nil.
func (c *Call) Steps(n int) error {
	if c == nil {
		return nil
	}
	if c.stepsSinceCheck += n; c.stepsSinceCheck < stepsPerCheck {
		return c.Ended()
	}
	return c.Check()
}

// Long must be called before a step that can take seconds and cannot be interrupted. It may let other calls run first,
// and returns an error if the call should end. It does nothing while the model is locked.
func (c *Call) Long() error {
	if c == nil || c.Limiter == nil || c.lockHeld != unlocked {
		return nil
	}
	if c.endErr == nil {
		c.endErr = c.Limiter.Long()
	}
	return c.endErr
}

// CheckOut returns an error if the result built so far is too large. The parameter out is c.Out with that result
// appended. CheckOut also calls Steps, with one step for every 16 bytes by which the result has grown.
func (c *Call) CheckOut(out []byte) error {
	size := len(out) - len(c.Out)
	if err := c.CheckSize(size); err != nil {
		return err
	}
	added := size - c.checkedSize
	c.checkedSize = size
	return c.Steps(added / 16)
}

// CheckSize returns an error if a result of this size is too large.
func (c *Call) CheckSize(size int) error {
	if c.MaxOut > 0 && size > c.MaxOut {
		return fmt.Errorf("the result is larger than %d MiB, for which there is memory now (--memory): send fewer data in a call", c.MaxOut>>20)
	}
	return nil
}

// Current can be embedded in the state of a handler (see Handle), which then receives the Call that is being executed.
// Converters and searches need it to find out whether they should stop.
type Current struct{ Call *Call }

func (x *Current) setCall(c *Call) { x.Call = c }
