package etcd

import (
	"context"
	"sync"
	"time"
)

const (
	// slowAnswer is the call duration at which the ensemble counts as congested.
	slowAnswer = firstAttempt / 2
	// promptAnswer is the call duration below which the ensemble no longer counts as congested.
	promptAnswer = slowAnswer / 8
	// longCongestion is how long congestion must last before timeouts grow. It exceeds the failover time from a frozen member.
	longCongestion = 3 * firstAttempt
)

// congestion makes a client send one request at a time while the ensemble answers slowly, and wait longer for it.
// Hundreds of clients with a dozen requests each would delay each other beyond their timeouts. They would then change
// their endpoints, start all watches again and read all they watch, which keeps the ensemble slow for good.
type congestion struct {
	mu      sync.Mutex
	permit  chan struct{} // full during a request; nil unless the ensemble is congested
	ended   chan struct{} // closed when the congestion ends
	began   time.Time
	slowest time.Duration // longest duration among the recent attempts
}

// observe records how long an attempt has taken.
func (c *congestion) observe(took time.Duration, answered bool) {
	c.mu.Lock()
	defer c.mu.Unlock()

	if c.permit == nil {
		if took < slowAnswer {
			return
		}
		c.permit = make(chan struct{}, 1)
		c.ended = make(chan struct{})
		c.began = time.Now()
		c.slowest = 0
	}

	switch {
	case took >= promptAnswer:
		c.slowest = max(c.slowest, took)
	case answered:
		c.permit = nil
		close(c.ended)
	default: // the member may be down, and the next one slow
		c.slowest -= c.slowest / 4
	}
}

// timeout returns the least timeout of an attempt, which is 0 unless the congestion is long.
func (c *congestion) timeout() time.Duration {
	c.mu.Lock()
	defer c.mu.Unlock()

	if c.permit == nil || time.Since(c.began) < longCongestion {
		return 0
	}
	return min(2*c.slowest, lastAttempt)
}

// awaitPermit waits until a request may be sent, or ctx is done. release may be called more than once.
func (c *congestion) awaitPermit(ctx context.Context) (release func()) {
	c.mu.Lock()
	permit, ended := c.permit, c.ended
	c.mu.Unlock()
	if permit == nil {
		return func() {}
	}

	select {
	case permit <- struct{}{}:
		return sync.OnceFunc(func() { <-permit })
	case <-ended:
	case <-ctx.Done():
	}
	return func() {}
}
