package gateways

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/jubatus/jubatus-go/internal/wait"
	"github.com/jubatus/jubatus-go/rpc/mpack"
	"github.com/jubatus/jubatus-go/rpc/wire"
)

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
		if len(g.leases) > 0 || g.wanted {
			wait.Wake(g.wake)
		}
		silent := g.health.silence(now) >= silenceLimit
		c.mu.Unlock()

		if waitedFor && silent {
			c.abandon(g)
		}
	}
}

// ping finds out whether a gateway answers, and how ready it is.
func (c *Client) ping(g *gateway) {
	c.mu.Lock()
	g.wanted = false
	g.health.pinging = true
	if g.health.silentSince.IsZero() {
		g.health.silentSince = time.Now()
	}
	c.mu.Unlock()

	ctx, cancel := context.WithTimeout(c.ctx, pingLimit)
	defer cancel()
	result, reused, err := c.askReadiness(ctx, g)
	if reused && isDead(err) { // a dead old connection says nothing about a new one
		result, _, err = c.askReadiness(ctx, g)
	}

	c.mu.Lock()
	defer c.mu.Unlock()
	g.health.pings++
	g.health.pinging = false
	if isAnswer(err) {
		g.health.answered(time.Now())
		g.health.pingErr = nil
		g.health.report = levelOf(result)
		g.health.reported = time.Now()
	} else {
		g.health.lost = true
		g.health.pingErr = err
	}
	close(c.pinged)
	c.pinged = make(chan struct{})
}

// askReadiness pings g for its readiness, and reports whether it reused the connection of an earlier ping. It waits on a reused
// connection only for silenceLimit.
func (c *Client) askReadiness(ctx context.Context, g *gateway) (result []byte, reused bool, err error) {
	c.mu.Lock()
	previous := g.conns[connections]
	conn, err := g.connection(connections)
	c.mu.Unlock()
	if err != nil {
		return nil, false, err
	}

	reused = conn == previous
	if reused {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, silenceLimit)
		defer cancel()
	}

	result, err = conn.Call(ctx, wire.MethodReadiness, mpack.AppendArrayHeader(nil, 0))
	if reused && isDead(err) {
		c.mu.Lock()
		defer c.mu.Unlock()
		g.closeIdle()
	}
	return result, reused, err
}

// levelOf decodes the result of a ping. The original's programs lack the method, so they return none.
func levelOf(result []byte) wire.Readiness {
	r := mpack.NewReader(result)
	level, err := r.Uint64()
	if err != nil {
		return wire.Ready
	}
	return min(wire.Readiness(level), wire.Alone)
}

// abandon closes the connections on which calls wait for a silent gateway. If no other gateway answers either,
// the fault may be on this side, and the callers would gain nothing, so they continue to wait.
func (c *Client) abandon(g *gateway) {
	if _, err := c.find(c.ctx, []*gateway{g}, freshFor, nil); err != nil {
		return
	}

	// If the network has just recovered, the answers of this gateway are about to arrive, too.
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
