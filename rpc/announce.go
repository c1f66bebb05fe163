package rpc

// This file lets a gateway tell a client that a slow query needs no hedge. The signal is the first byte of the reply,
// which is the same for all results. It thus needs no new message, and also proves that the call's own connection works.

// Announce sends the first byte of the reply ahead of the rest. It does nothing if that has been sent, or while an
// earlier call of the connection is unanswered. It must not be called during or after Send or Fail.
func (r *Reply) Announce(b *Batch) {
	a := r.a
	a.mu.Lock()
	due := r == a.head && r.queued == 0 && !a.c.local
	if due {
		a.appendEarlyByte()
	}
	a.mu.Unlock()

	if due {
		b.add(a)
	}
}

// Announced reports whether the connection has a single call, for which the server has called Reply.Announce.
func (c *Client) Announced() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.state == open && c.outstanding == 1 && c.arrived.Load() == 1
}
