package mix

import (
	"sync"

	"github.com/jubatus/jubatus-go/rpc"
)

// reusablePool keeps a pool of connections from one round to the next, because a TLS handshake costs more than a small
// round.
//
// A pool has one user at a time. It is not reused after a failure, because a later call could then have to wait, either
// behind a call that was abandoned, or for TCP retransmissions on a connection that was cut.
type reusablePool struct {
	newPool func() *rpc.Pool

	mu sync.Mutex

	// unused is the pool that the next acquire returns. It may be nil.
	unused *rpc.Pool
	closed bool
}

// acquire returns a pool for the caller alone, which must pass it to release.
func (c *reusablePool) acquire() *rpc.Pool {
	c.mu.Lock()
	defer c.mu.Unlock()

	pool := c.unused
	c.unused = nil
	if pool == nil {
		return c.newPool()
	}
	return pool
}

// release keeps pool for the next round if all its calls have succeeded, and closes it otherwise.
func (c *reusablePool) release(pool *rpc.Pool, succeeded bool) {
	c.mu.Lock()
	keep := succeeded && c.unused == nil && !c.closed
	if keep {
		c.unused = pool
	}
	c.mu.Unlock()

	if !keep {
		pool.Close()
	}
}

// close closes the unused pool. Pools that are in use are closed when they are released.
func (c *reusablePool) close() {
	c.mu.Lock()
	pool := c.unused
	c.unused = nil
	c.closed = true
	c.mu.Unlock()

	if pool != nil {
		pool.Close()
	}
}
