package graph

import (
	"context"
	"errors"

	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/rpc/outcome"
)

// ownersForUpdate returns the servers that are to store a new node or edge, or an error if they are too few.
func (g *Graph) ownersForUpdate(c *engine.Call, key []byte) ([]engine.Peer, error) {
	owners, err := g.peers.Owners(c.Context, key, replicas)
	if err == nil && !g.peers.Replicated(owners...) {
		err = engine.ErrNoSecondMachine
	}
	return owners, err
}

// copyEmptyNode creates a new node on a stand-in, after the second of its owners has failed. argument is its encoded name.
func (g *Graph) copyEmptyNode(c *engine.Call, name string, id uint64, argument []byte, holder, failed engine.Peer) error {
	return engine.CopyToStandIn(c.Context, g.peers, []byte(name), holder, failed, func(ctx context.Context, to engine.Peer) error {
		if !to.Self {
			_, err := g.peers.Call(ctx, to, "create_node_here", argument)
			return err
		}
		g.createOwnNode(c, id, argument)
		return nil
	})
}

// copyWithEdges gives this server's copy of a node and its edges to a stand-in, after one of its owners has failed.
func (g *Graph) copyWithEdges(c *engine.Call, key []byte, id uint64, failed engine.Peer, cause error) error {
	if !engine.Recorded(g.peers) {
		return nil
	}
	c.RLock()
	node, _ := g.copyFirst([]uint64{id})
	c.Unlock()

	put := func(ctx context.Context, to engine.Peer) error {
		_, err := g.peers.Call(ctx, to, "put_nodes_here", node, noNumbers, noNumbers)
		return err
	}

	// An owner that has answered lacks the node if it has only just become its owner.
	ctx, cancel := context.WithTimeout(c.Context, askTimeout)
	defer cancel()
	self := engine.Peer{Self: true}
	if !unreachable(cause) && put(ctx, failed) == nil && g.peers.Replicated(self, failed) {
		return nil
	}
	return engine.CopyToStandIn(c.Context, g.peers, key, self, failed, put)
}

// unreachable reports whether a call has ended without an answer.
func unreachable(err error) bool {
	return errors.Is(err, outcome.Unsent) || errors.Is(err, outcome.Unanswered)
}
