package graph

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"

	"github.com/jubatus/jubatus-go/internal/wire/outcome"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/internal/base/owning"
)

// copyToStandIn gives a node with its edges to a server on a third machine, after the second of its owners has failed.
// The fault may be on this machine, whose servers then withdraw with the only copy. So it is an error if there are
// such servers, and none can be reached either.
func (g *Graph) copyToStandIn(c *engine.Call, key []byte, id uint64, owners []engine.Peer, cause error) error {
	holds := slices.ContainsFunc(owners, func(o engine.Peer) bool { return o.Self })
	if !holds || !unreachable(cause) || owning.Recorded(g.peers) == nil {
		return nil
	}
	all, err := g.peers.Owners(c.Context, key, math.MaxInt)
	if err != nil {
		return err
	}

	c.RLock()
	node, _ := g.copyFirst([]uint64{id})
	c.Unlock()

	var failure error
	for _, standIn := range all {
		sharesMachine := func(o engine.Peer) bool { return owning.Machine(g.peers, o) == owning.Machine(g.peers, standIn) }
		if slices.ContainsFunc(owners, sharesMachine) {
			continue
		}

		ctx, cancel := context.WithTimeout(c.Context, askTimeout)
		_, err := g.peers.Call(ctx, standIn, "put_nodes_here", node, noNumbers, noNumbers)
		cancel()
		if !unreachable(err) {
			return nil
		}
		// The cause is not wrapped, because it may say that the call had no effect.
		failure = fmt.Errorf("%w: %s: %v", errUnconfirmed, standIn.Addr, err)
	}
	return failure
}

// unreachable reports whether a call has ended without an answer.
func unreachable(err error) bool {
	return errors.Is(err, outcome.Unsent) || errors.Is(err, outcome.Unanswered)
}
