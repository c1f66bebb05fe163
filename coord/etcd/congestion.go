package etcd

import (
	"context"
	"sync"
	"time"
)

const (
	// slowAnswer is the duration of a call from which the ensemble counts as congested.
	slowAnswer = firstAttempt / 2
	// promptAnswer is the duration below which it no longer does.
	promptAnswer = slowAnswer / 8
	// longCongestion is longer than the failover from a frozen member, which longer timeouts would only delay.
	longCongestion = 3 * firstAttempt
)

// congestion makes a client send one request at a time while the ensemble answers slowly, and wait longer for it.
// Hundreds of clients with a dozen requests each would delay each other beyond their timeouts. They would then change
// their endpoints, start all watches again and read all they watch, which keeps the ensemble slow for good.
type congestion struct {
	mu      sync.Mutex
	permit  chan struct{} // full during a request; nil unless the ensemble is congested
	ended   chan struct{} // closed when it no longer is
	began   time.Time
	slowest time.Duration // of the recent attempts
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
