package gateways

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/jubatus/jubatus-go/internal/wire/outcome"
	"github.com/jubatus/jubatus-go/rpc"
)

// Lease is a connection in use. Until it is released, it counts as load of its gateway, and is closed if that
// gateway falls silent.
type Lease struct {
	Conn *rpc.Client

	client     *Client
	gateway    *gateway
	index      int  // of Conn in the gateway's pool, or dedicated
	turnedAway bool // the gateway has refused Conn because it has too many; guarded by Client.mu
}

// Special indexes of connections.
const (
	dedicated = -1 // it is not in the pool
	leastBusy = -2 // the balancer is to choose one
)

// Dial returns a new connection to a gateway that answers, for the caller's exclusive use. Its calls are not retried.
func (c *Client) Dial(ctx context.Context) (*Lease, error) {
	var tried []*gateway
	for {
		g, err := c.choose(ctx, tried, false)
		if err != nil {
			return nil, err
		}
		tried = append(tried, g)

		l := &Lease{Conn: rpc.NewClient(g.addr, g.options), client: c, gateway: g, index: dedicated}
		c.mu.Lock()
		g.leases[l] = struct{}{}
		c.mu.Unlock()

		if err = l.Conn.Ready(ctx); err == nil {
			return l, nil
		}
		l.Release()
		if len(tried) == len(c.all) {
			return nil, err
		}
	}
}

// Release ends the use of the connection, and closes one from Dial.
func (l *Lease) Release() {
	if l.index == dedicated {
		l.Conn.Close()
	}

	l.client.mu.Lock()
	defer l.client.mu.Unlock()
	delete(l.gateway.leases, l)
	if l.index != dedicated {
		l.gateway.balancer[l.index]--
	}
}

// lease returns a connection of a gateway's pool.
func (c *Client) lease(g *gateway, index int) (*Lease, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if index == leastBusy {
		index = g.balancer.leastBusy()
	}
	conn, err := g.connection(index)
	if err != nil {
		return nil, err
	}

	l := &Lease{Conn: conn, client: c, gateway: g, index: index}
	g.leases[l] = struct{}{}
	g.balancer[index]++
	g.wanted = true
	return l, nil
}

// connection returns the connection of the pool with an index. The caller holds Client.mu.
func (g *gateway) connection(index int) (conn *rpc.Client, err error) {
	g.conns[index], err = g.pool.Client(g.addr, uint64(index))
	return g.conns[index], err
}

// closeIdle closes the connections without calls after another one was found dead. A NAT forgets all of them at once,
// and each would cost a call its timeout. The caller holds Client.mu, so no call takes one of them meanwhile.
func (g *gateway) closeIdle() {
	for i, conn := range g.conns {
		inUse := g.health.pinging
		if i < connections {
			inUse = g.balancer[i] > 0
		}
		if conn != nil && !inUse {
			conn.Close()
			g.conns[i] = nil
		}
	}
}

// isDead reports whether the error of a call shows that an established connection has stopped working.
func isDead(err error) bool { return !isAnswer(err) && !errors.Is(err, rpc.ErrConnect) }

// finish releases the lease of a call that has ended with err, which may be nil, after waiting since some time.
// It records what that says about the gateway, and returns the error for the caller.
func (l *Lease) finish(err error, since time.Time) error {
	l.Release()
	if errors.Is(err, context.Canceled) {
		return err
	}

	l.client.mu.Lock()
	defer l.client.mu.Unlock()
	now := time.Now()
	if isAnswer(err) {
		l.gateway.health.answered(now)
	} else {
		l.gateway.health.lost = true
	}
	if isDead(err) {
		l.gateway.closeIdle()
	}
	if mayDifferElsewhere(err) {
		l.gateway.health.penalize(now, now.Sub(since))
	}

	// On a connection above its limit, a gateway answers only the first request, and executes none.
	switch {
	case outcome.Has(err, outcome.TooManyConnections) && !outcome.Quoted(err):
		for other := range l.gateway.leases {
			other.turnedAway = other.turnedAway || other.Conn == l.Conn
		}
	case l.turnedAway && outcome.Has(err, outcome.Unanswered):
		return outcome.TooManyConnections
	}
	return err
}

// balancer has the number of calls on each connection to a gateway.
type balancer [connections]int

// leastBusy returns the first of the connections with the fewest calls, so sequential calls use the same one.
func (b *balancer) leastBusy() int {
	return slices.Index(b[:], slices.Min(b[:]))
}
