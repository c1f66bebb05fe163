package gateways

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/outcome"
)

// Lease is a connection in use. Until it is released, it counts as load of its gateway, and is closed if that
// gateway falls silent.
type Lease struct {
	Conn *rpc.Client

	client     *Client
	gateway    *gateway
	index      int // the index of Conn in the gateway's pool, or dedicated
	lane       lane
	turnedAway bool // the gateway has refused Conn because it has too many; guarded by Client.mu
}

// dedicated is the index of a connection that is not in the pool.
const dedicated = -1

// lane says which of a gateway's connections a call uses.
type lane uint8

const (
	queryLane    lane = iota // the least busy connection for queries
	updateLane               // the first connection for updates that has no running update
	pipelineLane             // always the first connection for updates
	followerLane             // like pipelineLane, but for a prediction that follows an update
)

// Dial returns a new connection to a gateway that answers, for the caller's exclusive use. Its calls are not retried.
func (c *Client) Dial(ctx context.Context) (*Lease, error) {
	var tried []*gateway
	for {
		g, err := c.choose(ctx, tried, false, nil)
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

// Release ends the use of the connection. It closes a connection from Dial.
func (l *Lease) Release() {
	if l.index == dedicated {
		l.Conn.Close()
	}

	l.client.mu.Lock()
	defer l.client.mu.Unlock()
	delete(l.gateway.leases, l)
	if l.index != dedicated {
		l.count(-1)
	}
}

// count adds n to the numbers of calls on the lease's connection. The caller holds Client.mu.
func (l *Lease) count(n int) {
	l.gateway.calls[l.index] += n
	if l.lane == updateLane {
		l.gateway.updates[l.index-firstUpdateConnection] += n
	}
}

// lease returns a connection of a gateway's pool.
func (c *Client) lease(g *gateway, in lane) (*Lease, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	index := g.indexFor(in)
	conn, err := g.connection(index)
	if err != nil {
		return nil, err
	}

	l := &Lease{Conn: conn, client: c, gateway: g, index: index, lane: in}
	g.leases[l] = struct{}{}
	l.count(1)
	g.wanted = true
	return l, nil
}

// indexFor returns the index of the connection for the next call in a lane. The caller holds Client.mu.
func (g *gateway) indexFor(in lane) int {
	switch in {
	case queryLane:
		return leastBusy(g.calls[:connections])
	case updateLane:
		if free := slices.Index(g.updates[:], 0); free >= 0 {
			return firstUpdateConnection + free
		}
		// Only a few connections get a second update, so that the gateway can still spread those of the others.
		return firstUpdateConnection + leastBusy(g.updates[:connections])
	}
	return firstUpdateConnection
}

func (g *gateway) connection(index int) (conn *rpc.Client, err error) {
	g.conns[index], err = g.pool.Client(g.addr, uint64(index))
	return g.conns[index], err
}

// closeIdle closes the connections without calls after another one was found dead. A NAT forgets all of them at once,
// and each would cost a call its timeout. The caller holds Client.mu, so no call takes one of them meanwhile.
func (g *gateway) closeIdle() {
	for i, conn := range g.conns {
		inUse := g.calls[i] > 0
		if i == connections {
			inUse = g.health.pinging
		}
		if conn != nil && !inUse {
			conn.Close()
			g.conns[i] = nil
		}
	}
}

// isDead reports whether the error of a call shows that an established connection has stopped working.
func isDead(err error) bool { return !isAnswer(err) && !errors.Is(err, rpc.ErrConnect) }

// finish releases the lease of a call that has waited from since, and has ended with err, which may be nil. It records what that
// says about the gateway, and returns the error for the caller.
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
		if l.lane != queryLane {
			l.Conn.Keep(freshFor) // a long update must not cost the next one its connection
		}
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

// leastBusy returns the first of the connections with the fewest calls, so sequential calls use the same one.
func leastBusy(calls []int) int { return slices.Index(calls, slices.Min(calls)) }
