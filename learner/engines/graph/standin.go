package graph

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"

	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/rpc/outcome"
)

// copyToStandIn gives a node with its edges to a server on a third machine, after the second of its owners has failed. The fault
// may be on this machine, whose servers then withdraw with the only copy. So it is an error if a third machine has servers, but
// none is reachable. Without a third machine, another server on the failed owner's machine may take the copy.
func (g *Graph) copyToStandIn(c *engine.Call, key []byte, id uint64, owners []engine.Peer, failed engine.Peer, cause error) error {
	holds := slices.ContainsFunc(owners, func(o engine.Peer) bool { return o.Self })
	if !holds || !engine.Recorded(g.peers) {
		return nil
	}
	all, err := g.peers.Owners(c.Context, key, math.MaxInt)
	if err != nil {
		return err
	}

	c.RLock()
	node, _ := g.copyFirst([]uint64{id})
	c.Unlock()

	put := func(standIn engine.Peer) error {
		ctx, cancel := context.WithTimeout(c.Context, askTimeout)
		defer cancel()
		_, err := g.peers.Call(ctx, standIn, "put_nodes_here", node, noNumbers, noNumbers)
		return err
	}

	// An owner that has answered lacks the node if it has only just become its owner.
	if !unreachable(cause) && put(failed) == nil {
		return nil
	}

	var failure error
	elsewhere, besideFailed := g.standIns(all, owners)
	for _, standIn := range elsewhere {
		err := put(standIn)
		if !unreachable(err) {
			return nil
		}
		// The cause is not wrapped, because it may say that the call had no effect.
		failure = fmt.Errorf("%w: %s: %v", errUnconfirmed, standIn.Addr, err)
	}

	// The failed owner's whole machine may be down, so one attempt is enough, and its failure is not an error.
	if len(elsewhere) == 0 && len(besideFailed) > 0 {
		_ = put(besideFailed[0])
	}
	return failure
}

// standIns returns the servers on machines without an owner, and those that share the machine of an owner other than this server.
func (g *Graph) standIns(all, owners []engine.Peer) (elsewhere, besideFailed []engine.Peer) {
	for _, server := range all {
		machine := g.peers.Machine(server)
		i := slices.IndexFunc(owners, func(o engine.Peer) bool { return g.peers.Machine(o) == machine })
		switch {
		case i < 0:
			elsewhere = append(elsewhere, server)
		case !owners[i].Self && !slices.Contains(owners, server):
			besideFailed = append(besideFailed, server)
		}
	}
	return elsewhere, besideFailed
}

// unreachable reports whether a call has ended without an answer.
func unreachable(err error) bool {
	return errors.Is(err, outcome.Unsent) || errors.Is(err, outcome.Unanswered)
}
