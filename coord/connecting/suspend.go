package connecting

import (
	"context"

	"github.com/jubatus/jubatus-go/coord"
)

// expirer is a client that can end its session, and then opens another one.
type expirer interface{ Expire() }

// Client returns the attached client. Unlike the Coordinator, it still has a session after Suspend.
func (c *Coordinator) Client() coord.Coordinator { return c.client }

// CanSuspend reports whether the attached client supports Suspend and Resume.
func (c *Coordinator) CanSuspend() bool {
	_, ok := c.client.(expirer)
	return ok
}

// Suspend ends the session, which deletes its nodes and frees its locks. The coordinator has none until Resume.
func (c *Coordinator) Suspend() {
	c.suspended.Store(true)
	c.client.(expirer).Expire()
}

// Resume opens a new session, and ends the session that Client has had since Suspend.
func (c *Coordinator) Resume() {
	c.suspended.Store(false)
	c.client.(expirer).Expire()
}

// createInSession is Create for a node that ends with the session.
func (c *Coordinator) createInSession(ctx context.Context, path string, data []byte, kind coord.Kind) (string, error) {
	if c.suspended.Load() {
		return "", coord.ErrNoSession
	}

	created, err := c.client.Create(ctx, path, data, kind)
	if c.suspended.Load() {
		c.client.(expirer).Expire() // the node may belong to the client's next session, where it could block a lock
		return "", coord.ErrNoSession
	}
	return created, err
}
