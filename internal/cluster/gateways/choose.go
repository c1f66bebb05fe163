package gateways

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/jubatus/jubatus-go/internal/wait"
	"github.com/jubatus/jubatus-go/rpc"
)

// choose returns the gateway for a call's next attempt. At least one must not have been tried.
func (c *Client) choose(ctx context.Context, tried []*gateway, idempotent bool) (*gateway, error) {
	if !c.Several() {
		return c.all[0], nil
	}
	if !idempotent || len(tried) > 0 {
		return c.chooseAnswering(ctx, tried)
	}

	// A query saves the ping, because it can still go elsewhere.
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.best(nil), nil
}

// best returns the gateway with the best state and the fewest calls, or nil if all are excluded. Equal ones
// take turns. The caller holds the lock.
func (c *Client) best(excluded []*gateway) *gateway {
	now := time.Now()
	var best *gateway
	for i := range c.all {
		g := c.all[(c.next+i)%len(c.all)]
		if g.health.state(now) == down {
			g.missed = true
		}
		if !slices.Contains(excluded, g) && (best == nil || compare(g, best, now) < 0) {
			best = g
		}
	}
	c.next = slices.Index(c.all, best) + 1
	return best
}

func compare(a, b *gateway, now time.Time) int {
	return cmp.Or(cmp.Compare(a.health.state(now), b.health.state(now)), cmp.Compare(len(a.leases), len(b.leases)))
}

// chooseAnswering returns a gateway that has just answered. It pings the best one, and whenever a ping fails or is
// slow, also the next. Its errors say that the call was not sent.
func (c *Client) chooseAnswering(ctx context.Context, tried []*gateway) (*gateway, error) {
	s := search{
		excluded: slices.Clone(tried),
		since:    time.Now().Add(-freshFor),
		patience: within(ctx, pingInterval),
		retry:    len(tried) > 0,
	}
	for {
		c.mu.Lock()
		g, err := s.advance(c)
		pinged := c.pinged
		c.mu.Unlock()
		if g != nil || err != nil {
			return g, err
		}

		select {
		case <-pinged:
		case <-time.After(s.patience):
		case <-ctx.Done():
			return nil, &rpc.CallError{Kind: rpc.ErrConnect, Cause: ctx.Err()}
		case <-c.ctx.Done():
			return s.candidates[0].gateway, nil // whose closed pool refuses the call
		}
	}
}

// within shortens the wait for one gateway, so that the others have half of the caller's time.
func within(ctx context.Context, patience time.Duration) time.Duration {
	if deadline, ok := ctx.Deadline(); ok {
		return min(patience, time.Until(deadline)/2)
	}
	return patience
}

// search is the state of chooseAnswering.
type search struct {
	excluded   []*gateway // including the candidates
	candidates []candidate
	since      time.Time     // answers from this time on count
	patience   time.Duration // for a ping, before the next gateway gets one
	retry      bool          // whether the call has been at another gateway
}

// candidate is a gateway whose answer a search waits for.
type candidate struct {
	*gateway
	pings int // that had ended before
	asked time.Time
}

// advance returns the result of the search, or two nils if it must wait for pings. The caller holds the lock.
func (s *search) advance(c *Client) (*gateway, error) {
	var failures []error
	hopeful := false
	for _, g := range s.candidates {
		switch {
		case s.accepts(g.gateway):
			return g.gateway, nil
		case g.health.pings > g.pings && g.health.pingErr != nil:
			failures = append(failures, g.health.pingErr)
		case s.givesUp(g):
			failures = append(failures, &rpc.CallError{Kind: rpc.ErrTimeout, Addr: g.addr})
		default:
			hopeful = hopeful || s.expects(g)
			if g.health.pings > g.pings {
				wait.Wake(g.wake) // a call has failed since its answer
			}
		}
	}

	for !hopeful && len(s.excluded) < len(c.all) {
		g := c.best(s.excluded)
		if s.accepts(g) {
			return g, nil
		}
		s.excluded = append(s.excluded, g)
		next := candidate{g, g.health.pings, time.Now()}
		s.candidates = append(s.candidates, next)
		wait.Wake(g.wake)
		hopeful = s.expects(next)
	}

	if len(failures) == len(s.candidates) {
		return nil, unsent(failures[0])
	}
	return nil, nil
}

// expects reports whether a gateway is likely to answer soon.
func (s *search) expects(g candidate) bool {
	return g.health.state(time.Now()) != down && time.Since(g.asked) < s.patience
}

// givesUp reports whether a retry has waited long enough for a silent gateway. The gateways that have just failed
// the call are likely to recover sooner.
func (s *search) givesUp(g candidate) bool {
	return s.retry && time.Since(g.asked) >= s.patience && g.health.silence(time.Now()) >= hedgeAfter
}

// accepts reports whether a gateway has answered recently enough.
func (s *search) accepts(g *gateway) bool {
	return !g.health.lost && g.health.heard.After(s.since)
}

// unsent returns the error for a call that was not sent because a ping has failed.
func unsent(pingErr error) error {
	ping, ok := errors.AsType[*rpc.CallError](pingErr)
	if !ok || errors.Is(pingErr, rpc.ErrConnect) {
		return pingErr
	}
	// The ping's own kind is not wrapped, because it says that a call may have been executed.
	cause := cmp.Or(ping.Cause, errors.New(ping.Addr+" does not answer"))
	return &rpc.CallError{Kind: rpc.ErrConnect, Cause: cause, Addr: ping.Addr}
}
