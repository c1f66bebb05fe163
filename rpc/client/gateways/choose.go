package gateways

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/jubatus/jubatus-go/internal/wait"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/wire"
)

// errIsolated ends a retry or hedge for which only isolated gateways are left, although a better one answers.
var errIsolated = &rpc.CallError{Kind: rpc.ErrConnect, Cause: errors.New("the other gateways are cut off from their cluster")}

// choose returns the gateway for a call's next attempt. At least one must not have been tried. preferred, which may
// be nil, wins among equally healthy ones.
func (c *Client) choose(ctx context.Context, tried []*gateway, idempotent bool, preferred *gateway) (*gateway, error) {
	if !c.Several() {
		return c.all[0], nil
	}
	if !idempotent || len(tried) > 0 {
		return c.find(ctx, tried, freshFor, preferred)
	}

	// The first attempt of a query needs only a recent readiness report, because it can still be retried elsewhere.
	return c.find(ctx, nil, reportLifetime, preferred)
}

// best returns the gateway with the best health and the fewest calls, or nil if all are excluded. Equal gateways take turns.
// preferred, which may be nil, wins if no other is healthier. The caller must hold c.mu.
func (c *Client) best(excluded []*gateway, preferred *gateway) *gateway {
	now := time.Now()
	var best *gateway
	for i := range c.all {
		g := c.all[(c.next+i)%len(c.all)]
		if g.health.state(now) == down || g.health.level(now) != wire.Ready {
			g.wanted = true
		}
		if !slices.Contains(excluded, g) && (best == nil || compare(g, best, now) < 0) {
			best = g
		}
	}
	if preferred != nil && !slices.Contains(excluded, preferred) && compareHealth(preferred, best, now) <= 0 {
		return preferred
	}
	c.next = slices.Index(c.all, best) + 1
	return best
}

func compare(a, b *gateway, now time.Time) int {
	return cmp.Or(compareHealth(a, b, now), cmp.Compare(len(a.leases), len(b.leases)))
}

func compareHealth(a, b *gateway, now time.Time) int {
	stateA := a.health.state(now)
	stateB := b.health.state(now)
	if (stateA == down) != (stateB == down) {
		return cmp.Compare(stateA, stateB)
	}
	return cmp.Or(
		cmp.Compare(a.health.level(now), b.health.level(now)),
		cmp.Compare(stateA, stateB),
	)
}

// shouldLeave reports whether a pipeline should leave g for a better gateway. While g is not ready, it has all gateways pinged.
func (c *Client) shouldLeave(g *gateway) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	if g.health.report == wire.Ready {
		return false
	}

	for _, other := range c.all {
		other.wanted = true
	}
	return anyBetter(c.all, g)
}

// anyBetter reports whether any of others is up, and has last reported a better readiness than g.
func anyBetter(others []*gateway, g *gateway) bool {
	return slices.ContainsFunc(others, func(other *gateway) bool {
		return other.health.report < g.health.report && other.health.state(time.Now()) != down
	})
}

// find returns a gateway with a recent readiness report, whose last answer is younger than maxAge. It pings the best gateway, and
// also the next whenever a ping fails, is slow or reports trouble. Its errors say that the call was not sent.
func (c *Client) find(ctx context.Context, tried []*gateway, maxAge time.Duration, preferred *gateway) (*gateway, error) {
	now := time.Now()
	s := search{
		tried:     tried,
		preferred: preferred,
		excluded:  slices.Clone(tried),
		began:     now,
		since:     now.Add(-maxAge),
		patience:  within(ctx, pingInterval),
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
		case <-time.After(s.pause()):
		case <-ctx.Done():
			return nil, &rpc.CallError{Kind: rpc.ErrConnect, Cause: ctx.Err()}
		case <-c.ctx.Done():
			return s.candidates[0].gateway, nil // the gateway's closed pool refuses the call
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

// search is the state of find.
type search struct {
	tried      []*gateway // the gateways that the call has already tried
	excluded   []*gateway // the gateways in tried and in candidates
	preferred  *gateway   // wins among equally healthy gateways; may be nil
	candidates []candidate
	began      time.Time
	since      time.Time     // only answers after this time show that a gateway is alive
	patience   time.Duration // how long to wait for a ping before the next gateway is pinged
}

// candidate is a gateway whose answer a search waits for.
type candidate struct {
	*gateway
	pings int // the gateway's health.pings when it was asked
	asked time.Time
}

// advance returns the result of the search, or two nils if it must wait for pings. The caller holds the lock.
func (s *search) advance(c *Client) (*gateway, error) {
	var failures []error
	hopeful := false
	for _, g := range s.candidates {
		switch {
		case s.accepts(g.gateway) && s.bars(g.gateway):
			failures = append(failures, errIsolated)
		case s.accepts(g.gateway):
			if !s.hopesForBetter(c, g.gateway) {
				return g.gateway, nil
			}
		case g.health.pings > g.pings && g.health.pingErr != nil:
			failures = append(failures, g.health.pingErr)
		case s.givesUp(g):
			failures = append(failures, &rpc.CallError{Kind: rpc.ErrTimeout, Addr: g.addr})
		default:
			hopeful = hopeful || s.expects(g)
			if g.health.pings > g.pings {
				wait.Wake(g.wake) // ping again, because a call has failed since the gateway's answer
			}
		}
	}

	for !hopeful && len(s.excluded) < len(c.all) {
		g := c.best(s.excluded, s.preferred)
		if s.accepts(g) && !s.bars(g) && !s.hopesForBetter(c, g) {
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

// pause returns the time until the next candidate is overdue.
func (s *search) pause() time.Duration {
	for _, g := range s.candidates {
		if left := s.patience - time.Since(g.asked); left > 0 {
			return left
		}
	}
	return s.patience
}

// bars reports whether g must not be used: it is isolated, while a better gateway has merely failed the call or is slow.
func (s *search) bars(g *gateway) bool {
	return g.health.report >= wire.Isolated && anyBetter(s.tried, g)
}

// hopesForBetter reports whether the search may still find a gateway with a better readiness than g.
func (s *search) hopesForBetter(c *Client, g *gateway) bool {
	return slices.ContainsFunc(c.all, func(other *gateway) bool {
		if other.health.level(s.began) >= g.health.report || slices.Contains(s.tried, other) {
			return false
		}
		overdue := slices.ContainsFunc(s.candidates, func(asked candidate) bool {
			return asked.gateway == other && time.Since(asked.asked) >= s.patience
		})
		return s.accepts(other) || !overdue && !other.health.unreachable(time.Now())
	})
}

// expects reports whether a gateway is likely to answer soon.
func (s *search) expects(g candidate) bool {
	return g.health.state(time.Now()) != down && time.Since(g.asked) < s.patience
}

// givesUp reports whether a retry has waited long enough for a silent gateway. The gateways that have just failed
// the call are likely to recover sooner.
func (s *search) givesUp(g candidate) bool {
	return len(s.tried) > 0 && time.Since(g.asked) >= s.patience && g.health.silence(time.Now()) >= hedgeAfter
}

// accepts reports whether a gateway has answered recently enough.
func (s *search) accepts(g *gateway) bool {
	return !g.health.lost && g.health.heard.After(s.since) && g.health.hasReport(s.began)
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
