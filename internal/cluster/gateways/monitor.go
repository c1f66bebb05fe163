package gateways

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/jubatus/jubatus-go/internal/wait"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// pingMethod is a method that no process has. All releases answer that at once, however busy their models are.
const pingMethod = "__ping__"

// pingLimit is how long a ping may take. The next one then uses a new connection.
const pingLimit = 10 * time.Second

// monitor pings a gateway when that is needed, and abandons its calls if it is silent, until the Client is closed.
func (c *Client) monitor(g *gateway) {
	var pinger sync.WaitGroup
	defer pinger.Wait()
	pinger.Go(func() { wait.Each(c.ctx, g.wake, func() { c.ping(g) }) })

	for wait.Sleep(c.ctx, pingInterval) {
		c.mu.Lock()
		now := time.Now()
		waitedFor := len(g.leases) > 0 && now.Sub(g.health.heard) >= pingInterval
		if waitedFor || g.missed {
			wait.Wake(g.wake)
		}
		silent := g.health.silence(now) >= silenceLimit
		c.mu.Unlock()

		if waitedFor && silent {
			c.abandon(g)
		}
	}
}

// ping finds out whether a gateway answers.
func (c *Client) ping(g *gateway) {
	c.mu.Lock()
	g.missed = false
	if g.health.silentSince.IsZero() {
		g.health.silentSince = time.Now()
	}
	c.mu.Unlock()

	ctx, cancel := context.WithTimeout(c.ctx, pingLimit)
	defer cancel()
	_, err := g.pool.Call(ctx, g.addr, connections, pingMethod, mpack.AppendArrayHeader(nil, 0))

	c.mu.Lock()
	defer c.mu.Unlock()
	g.health.pings++
	if isAnswer(err) {
		g.health.answered(time.Now())
		g.health.pingErr = nil
	} else {
		g.health.lost = true
		g.health.pingErr = err
	}
	close(c.pinged)
	c.pinged = make(chan struct{})
}

// abandon closes the connections on which calls wait for a silent gateway. If no other gateway answers either,
// the fault may be on this side, and the callers would gain nothing, so they continue to wait.
func (c *Client) abandon(g *gateway) {
	if _, err := c.chooseAnswering(c.ctx, []*gateway{g}); err != nil {
		return
	}

	// If the network has just returned for all, the answers of this gateway are about to arrive, too.
	wait.Sleep(c.ctx, pingInterval)

	var leases []*Lease
	c.mu.Lock()
	if g.health.silence(time.Now()) >= silenceLimit {
		leases = slices.Collect(maps.Keys(g.leases))
	}
	c.mu.Unlock()

	for _, l := range leases {
		l.Conn.Close()
	}
}
