package graph

import (
	"context"
	"fmt"
	"math"
	"strconv"
	"time"

	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// replicas is the number of servers that store a node.
const replicas = 2

// askTimeout limits the wait for other servers when recovering from a failure,
// because the client is waiting, too.
const askTimeout = 2 * time.Second

// A new node gets an id that is never used again. It is then created on the first of its owners and
// after that on the others. If the first owner fails, so does the call, and the node is removed
// from there if possible. If another one fails, a stand-in gets its replica. An edge is
// created on the server that was called and then on the other owners of its source.
//
// If a server lacks a node or an edge, after such a failure or because the ring has changed, it
// calls the others when a client requests it. It forwards their answer to read, and copies the node
// or edge to change it.
//
// The model is never locked while another server is called. A server that is called by another one
// calls no others.

// get returns the handler of a method that returns a node or an edge.
func (g *Graph) get(
	read func(r *mpack.Reader) (request, error),
	find func(b []byte, q request) ([]byte, error),
	ask func(q request) question,
) engine.Handler {
	return func(c *engine.Call) error {
		q, err := read(&c.Args)
		if err != nil {
			return err
		}
		c.Acquire()
		out, err := find(c.Out, q)
		if err != nil && g.mayAsk(c) {
			c.Unlock()
			if _, answer := g.ask(c.Context, q.key, ask(q)); answer != nil {
				out, err = append(c.Out, answer...), nil
			}
		}
		if err != nil {
			return err
		}
		c.Out = out
		return nil
	}
}

// change returns the handler of a method that changes a node or an edge.
func (g *Graph) change(
	read func(r *mpack.Reader) (request, error),
	do func(q request) error,
	adopt func(c *engine.Call, q request),
) engine.Handler {
	return func(c *engine.Call) error {
		q, err := read(&c.Args)
		if err != nil {
			return err
		}
		if err := g.changeOrAdopt(c, q, do, adopt); err != nil {
			return err
		}
		c.Out = mpack.AppendBool(c.Out, true)
		return nil
	}
}

// changeOrAdopt locks the model and makes a change. If the node or edge is missing, adopt copies it
// from another server first.
func (g *Graph) changeOrAdopt(c *engine.Call, q request, do func(q request) error, adopt func(c *engine.Call, q request)) error {
	if g.mayAsk(c) {
		adopt(c, q)
	}
	c.Lock()
	q.at = g.time(c)
	err := do(q)
	if err == nil && q.at > 0 && !c.Replaying() {
		g.noteRaised(c, q.id)
	}
	return err
}

// time returns the time of a change that c is about to make, as in removals, or 0
// if the server is standalone.
func (g *Graph) time(c *engine.Call) uint64 {
	if g.peers == nil {
		return 0
	}
	now := c.Time(g.now)
	at := uint64(now.UnixNano())
	g.stamps.Note(c, at, now)
	return at
}

// exists reports whether there is a node. The model is locked before the call
// and, if there is a node, after it. In a cluster, the mixed index contains
// some nodes of other servers.
func (g *Graph) exists(c *engine.Call, q request, query []byte) bool {
	if _, ok := g.global[q.id]; ok || g.nodes.get(q.id) != nil {
		return true
	}
	if g.peers == nil {
		return false
	}
	if f := g.forests[string(query)]; f != nil && f.mentions(q.id) {
		return true
	}
	if !g.mayAsk(c) {
		return false
	}
	c.Unlock()
	if _, node := g.ask(c.Context, q.key, askNode(q)); node == nil {
		return false
	}
	c.Acquire()
	return true
}

// handleCreateNode creates a node with a new id.
func (g *Graph) handleCreateNode(c *engine.Call) error {
	if g.peers == nil || c.Replaying() {
		c.Lock()
		g.newNode(g.nextID)
		c.Out = appendID(c.Out, g.nextID)
		g.nextID++
		return nil
	}
	id, err := g.newID(c)
	if err != nil {
		return err
	}
	name := strconv.FormatUint(id, 10)
	owners, err := g.ownersForUpdate(c, []byte(name))
	if err != nil {
		return err
	}
	argument := mpack.AppendRaw(nil, name)
	for i, o := range owners {
		if o.Self {
			g.createOwnNode(c, id, argument)
			continue
		}
		_, err := g.peers.Call(c.Context, o, "create_node_here", argument)
		if err == nil {
			continue
		}
		if i > 0 {
			g.logMissing(i, o, err)
			if err := g.copyEmptyNode(c, name, id, argument, owners[0], o); err != nil {
				return err
			}
			continue
		}
		// It may have been created before the answer was lost.
		ctx, cancel := context.WithTimeout(context.WithoutCancel(c.Context), askTimeout)
		_, undone := g.peers.Call(ctx, o, "remove_node", argument, nested)
		cancel()
		if undone != nil {
			g.log.Debug("a node whose creation failed may remain", "node", name, "server", o.Addr, "error", undone)
		}
		return fmt.Errorf("failed to create node %s (%w): %s", name, err, o.Addr)
	}
	c.Out = mpack.AppendRaw(c.Out, name)
	return nil
}

// createOwnNode creates a node on this server during a call of create_node. argument is its encoded name.
func (g *Graph) createOwnNode(c *engine.Call, id uint64, argument []byte) {
	c.Lock()
	defer c.Unlock()
	c.Instead("create_node_here", argument)
	g.newNode(id)
}

// logMissing logs that server i did not receive its replica.
func (g *Graph) logMissing(i int, o engine.Peer, err error) {
	g.log.Warn(fmt.Sprintf("cannot create %dth replica (%s): %s", i, err, o.Addr))
}

// newID returns an id above all that this server has had. It skips the ids of a model that is
// loaded during the call.
func (g *Graph) newID(c *engine.Call) (uint64, error) {
	for {
		c.RLock()
		floor := g.next
		c.Unlock()
		id, err := g.peers.NextID(c.Context, floor)
		if err != nil {
			return 0, err
		}
		c.RLock()
		_, known := g.global[id]
		taken := known || g.edges.get(id) != nil || g.nodes.get(id) != nil
		c.Unlock()
		if !taken {
			return id, nil
		}
	}
}

// handleCreateEdge creates an edge with a new id on this server. The first
// argument, a node id, is only used by proxies to choose a server of the
// source.
func (g *Graph) handleCreateEdge(c *engine.Call) error {
	d := mpack.Decode(&c.Args)
	d.Raw()
	encoded := c.Args
	v := readEdgeValue(d)
	if err := d.Err(); err != nil {
		return err
	}
	if g.peers == nil || c.Replaying() {
		c.Lock()
		id := g.nextID
		g.nextID++ // even after an error
		e, err := v.edge(id)
		if err != nil {
			return err
		}
		if err := g.createEdge(e); err != nil {
			return err
		}
		c.Out = mpack.AppendUint(c.Out, id)
		return nil
	}
	e, err := v.edge(0)
	if err != nil {
		return err
	}
	if e.id, err = g.newID(c); err != nil {
		return err
	}
	owners, err := g.ownersForUpdate(c, v.source)
	if err != nil {
		return err
	}
	value, err := encoded.Object()
	if err != nil {
		return err
	}
	id := mpack.AppendUint(nil, e.id)
	g.adoptNode(c, request{key: v.source, id: e.source})
	c.Lock()
	c.Instead("create_edge_here", id, value)
	err = g.newEdge(e)
	c.Unlock()
	if err != nil {
		return err
	}
	for i, o := range owners {
		if o.Self {
			continue
		}
		if _, err := g.peers.Call(c.Context, o, "create_edge_here", id, value); err != nil {
			g.logMissing(i, o, err)
			if err := g.copyWithEdges(c, v.source, e.source, o, err); err != nil {
				return err
			}
		}
	}
	c.Out = mpack.AppendUint(c.Out, e.id)
	return nil
}

// handleRemoveNode removes a node here and from all other servers' lists of all
// nodes.
func (g *Graph) handleRemoveNode(c *engine.Call) error {
	q, err := readNode(&c.Args)
	if err != nil {
		return err
	}
	if err := g.changeOrAdopt(c, q, g.removeNodeHere, g.adoptNode); err != nil {
		return err
	}
	err = g.removeGlobal(q.id)
	c.Unlock()
	switch {
	case c.Replaying(): // in a cluster, the call has succeeded although the list lacked the node
	case g.peers != nil:
		g.removeFromOthers(c, q)
	case err != nil:
		return err
	}
	c.Out = mpack.AppendBool(c.Out, true)
	return nil
}

// removeNodeHere removes a node without edges, and records the removal. A node with edges stays,
// even if a server that lacks those edges has removed it.
func (g *Graph) removeNodeHere(q request) error {
	switch n := g.nodes.get(q.id); {
	case n == nil || q.at == 0:
	case n.used():
		n.changed, n.refused = max(n.changed, g.removed.renewed(q.id)), true
	default:
		g.removed.add(q.id, q.after(n.changed))
	}
	return g.removeNode(q.id)
}

// removeEdgeHere removes an edge, and records the removal.
func (g *Graph) removeEdgeHere(q request) error {
	if e := g.edges.get(q.id); e != nil && q.at > 0 {
		g.removed.add(q.id, q.after(e.changed))
	}
	return g.removeEdge(q.id)
}

// removeFromOthers removes a node from the other servers' lists.
func (g *Graph) removeFromOthers(c *engine.Call, q request) {
	// Another server of the node may already have removed it from the list
	// here. A server that cannot be reached does not need the list either.
	owners, err := g.peers.Owners(c.Context, q.key, math.MaxInt)
	if err != nil {
		g.log.Warn("cannot remove a node from other servers' lists: "+err.Error(), "node", q.id)
	}
	for _, o := range owners {
		if o.Self {
			continue
		}
		if _, err := g.peers.Call(c.Context, o, "remove_global_node", mpack.AppendRaw(nil, q.key)); err != nil {
			g.log.Debug("cannot remove a node from another server's list", "node", q.id, "server", o.Addr, "error", err)
		}
	}
}
