package learner

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/internal/activity"
	"github.com/jubatus/jubatus-go/learner/cluster/handover"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/engine/config"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/mpack"
	"github.com/jubatus/jubatus-go/rpc/outcome"
)

var _ engine.Peers = (*cluster)(nil)

// NextID implements engine.Peers.
func (c *cluster) NextID(ctx context.Context, least uint64) (uint64, error) {
	rpc.GiveWay(ctx)
	return c.ids.Next(ctx, least)
}

// Owners implements engine.Peers.
func (c *cluster) Owners(ctx context.Context, key []byte, n int) ([]engine.Peer, error) {
	owners, err := c.lookUpOwners(ctx, key, n)
	if err == nil && len(owners) == 0 {
		err = config.RuntimeError(outcome.NoOwner.With(c.Name).Error())
	}
	return owners, err
}

func (c *cluster) lookUpOwners(ctx context.Context, key []byte, n int) ([]engine.Peer, error) {
	ring, err := c.cachedRing(ctx)
	if err != nil {
		return nil, err
	}
	if p := c.handover.Placement(); p != nil {
		return c.handover.Owners(ctx, p, ring, key, n), nil
	}
	ids := ring.Successors(nil, key, n)
	owners := make([]engine.Peer, len(ids))
	for i, id := range ids {
		owners[i] = engine.Peer{ID: id.String(), Addr: id.Addr(), Self: id == c.self}
	}
	return owners, nil
}

// ServerID returns the id of the server's state directory, or "" if the server supports no manifests. The clustering engine
// uses it to name this server's points, and the graph to say whose records it sends.
func (c *cluster) ServerID() string { return c.member.Server().ID }

// Recorded implements engine.Ring. It reports whether the cluster's manifest contains the hash ring.
func (c *cluster) Recorded() bool { return c.handover.Placement() != nil }

// Releasing implements engine.Ring. ctx belongs to a pass in which this server compares its data with those of other
// servers. Releasing reports whether that pass may delete this server's data for keys that it does not own.
func (c *cluster) Releasing(ctx context.Context) bool { return handover.Releasing(ctx) }

// Strays implements engine.Ring. Only models that are combined have any.
func (c *cluster) Strays() bool { return false }

// Copies implements engine.Ring.
func (c *cluster) Copies() int { return c.member.Placement().Ring.Copies }

// Share implements engine.Ring.
func (c *cluster) Share() engine.Share {
	p, self := c.member.Placement(), c.ServerID()
	// After an error, no server seems active. The share is then that of the first owners.
	actives, _ := c.view.Nodes(canceledContext, coord.ActivesPath(c.Type, c.Name))
	isActive := func(id string) bool { return slices.Contains(actives, p.Identity(id)) }

	return engine.Share{Name: fmt.Sprint(p.Stamp, p.Revision, actives), Has: func(key []byte) bool {
		owners := p.Successors(nil, key, p.Ring.Copies)
		return len(owners) > 0 && owners[max(slices.IndexFunc(owners, isActive), 0)] == self
	}}
}

// Owns implements engine.Peers.
func (c *cluster) Owns(key []byte, n int) bool {
	if p := c.handover.Placement(); p != nil {
		return c.handover.Owns(p, key, n)
	}
	ring, err := c.cachedRing(canceledContext)
	return err == nil && slices.Contains(ring.Successors(nil, key, n), c.self)
}

// Generation implements engine.Peers.
func (c *cluster) Generation() uint64 {
	ring, err := c.cachedRing(canceledContext)
	c.mu.Lock()
	defer c.mu.Unlock()
	if err == nil && ring != c.lastRing {
		c.lastRing = ring
		c.ringGeneration++
	}
	return c.ringGeneration
}

// canceledContext is a canceled context, for callers that must not wait.
var canceledContext = func() context.Context {
	ctx, cancel := context.WithCancel(context.Background())
	cancel()
	return ctx
}()

// cachedRing returns the ring from c.view, the local cache of the coordination tree. It can block only until the server
// has registered, which fills that cache.
func (c *cluster) cachedRing(ctx context.Context) (*coord.Ring, error) {
	return c.view.Ring(ctx, coord.RingPath(c.Type, c.Name))
}

// memberHosts returns the hosts of the cluster's processes. If the flag again is set, it reads the list of servers from
// the coordination service, because the cached view may still lack a new server.
func (c *cluster) memberHosts(ctx context.Context, again bool) ([]string, error) {
	var hosts []string
	if again {
		servers, err := coord.FetchNodes(ctx, c.coordinator, coord.NodesPath(c.Type, c.Name))
		for _, s := range servers {
			hosts = append(hosts, s.Host)
		}
		return hosts, err
	}
	members, err := c.members(ctx, activity.Cluster{Type: c.Type, Name: c.Name})
	for _, m := range members {
		if host, _, err := net.SplitHostPort(m.Addr); err == nil {
			hosts = append(hosts, host)
		}
	}
	return hosts, err
}

// Call implements engine.Peers. It reconnects if the other server has closed an
// idle connection.
func (c *cluster) Call(ctx context.Context, to engine.Peer, method string, args ...[]byte) ([]byte, error) {
	rpc.GiveWay(ctx)
	result, err := c.call(ctx, to.Addr, method, args...)
	if c.handover != nil {
		m, _ := c.service.Method(method)
		err = c.handover.Called(ctx, m, result, err)
	}
	return result, err
}

// These constants number the connections to each other server. A server executes the calls of one connection in order, so
// probes and the copies of updates have their own connections and do not wait behind other calls.
const (
	callConnection = iota
	probeConnection
	copyConnection
	mirrorConnection
	numPeerConnections
)

func (c *cluster) call(ctx context.Context, addr, method string, args ...[]byte) ([]byte, error) {
	return c.callOn(ctx, callConnection, addr, method, args)
}

func (c *cluster) callOnProbeConnection(ctx context.Context, addr, method string, args ...[]byte) ([]byte, error) {
	return c.callOn(ctx, probeConnection, addr, method, args)
}

func (c *cluster) callOn(ctx context.Context, connection uint64, addr, method string, args [][]byte) ([]byte, error) {
	name := []byte(c.Name)
	if c.handover != nil {
		name = c.handover.Stamp(ctx).Append(name)
	}
	params := mpack.AppendRaw(mpack.AppendArrayHeader(nil, 1+len(args)), name)
	for _, a := range args {
		params = append(params, a...)
	}

	return c.watchdog.Call(ctx, addr, func(ctx context.Context) ([]byte, error) {
		result, err := c.pool.Call(ctx, addr, connection, method, params)
		if rpc.NotSent(err) && !errors.Is(err, rpc.ErrConnect) {
			result, err = c.pool.Call(ctx, addr, connection, method, params)
		}
		return result, err
	})
}
