package learner

import (
	"context"
	"errors"
	"time"

	"github.com/jubatus/jubatus-go/coord/records/changes"
	"github.com/jubatus/jubatus-go/internal/wait"
	"github.com/jubatus/jubatus-go/learner/cluster/mix"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/rpc/service"
)

// This file reconciles a rejoining node's rows or graph with the copies on other servers (anti-entropy). MIX does not
// repair these data, because only their owners store them.

// mustCompareDataOnRejoin reports whether the node must compare its data with other nodes' before it answers.
func (n *Node) mustCompareDataOnRejoin() bool {
	return n.replica.Rejoin.Compare != nil && (n.durable != nil || n.mustFetchRowsFromPeers())
}

// mustFetchRowsFromPeers reports whether a new node must fetch its rows from the other nodes by anti-entropy. That is
// necessary on ZooKeeper, where there is no handover of keys, and the model that the node copies has only the rows of
// one other node.
func (n *Node) mustFetchRowsFromPeers() bool {
	onZooKeeper := n.cluster != nil && n.opts.Foreign
	return onZooKeeper && n.opts.Mixer == mix.LinearMixer && n.replica.Rejoin.Home != nil
}

// adoptClusterEpoch brings the model into the cluster's epoch. It must be called before the node first compares its
// data with other nodes, because nodes only compare models of the same epoch.
func (n *Node) adoptClusterEpoch(ctx context.Context) error {
	if n.durable != nil {
		return n.durable.ClearOutdated(ctx)
	}

	epoch := n.cluster.membership.ActiveEpoch(ctx)
	n.model.Lock()
	defer n.model.Unlock()
	n.replica.Replace(nil, changes.Model{Clears: epoch})
	return nil
}

const (
	rejoinAttempts = 3
	rejoinPause    = time.Second
)

// compareWithOwners reconciles this node's rows or graph with the other nodes' copies, because it may have been away.
// It only logs a failure: nodes that cannot be reached compare their data when they rejoin.
func (n *Node) compareWithOwners(ctx context.Context) error {
	for attempt := 1; ; attempt++ {
		err := n.tryCompareWithOwners(ctx)
		if err == nil || ctx.Err() != nil {
			return ctx.Err()
		}
		if attempt == rejoinAttempts {
			n.log.Warn("this server may lack changes of others until they return: " + err.Error())
			return nil
		}
		if !wait.Sleep(ctx, rejoinPause) {
			return ctx.Err()
		}
	}
}

// recompareDelays says how long after rejoining a node compares its data with other servers again. That is necessary
// because proxies leave it out of updates for a few more seconds, until they notice that it is back.
var recompareDelays = []time.Duration{2 * time.Second, 10 * time.Second, time.Minute}

// startAntiEntropy reconciles the node's data with other owners again after each of recompareDelays, and starts over
// whenever the copies may have diverged. It ends when stop is called, or once the manifest has a ring, because the
// handover then does this work.
func (n *Node) startAntiEntropy(ctx context.Context) (stop func()) {
	return wait.Go(ctx, func(ctx context.Context) {
		sessions := n.cluster.coordinator.SessionChanges(ctx)
		for ctx.Err() == nil {
			returned, session := time.Now(), n.cluster.coordinator.Session().ID
			for _, pause := range recompareDelays {
				if !wait.Sleep(ctx, time.Until(returned.Add(pause))) || n.cluster.handover.Placement() != nil || n.compareWithOwners(ctx) != nil {
					return
				}
			}
			n.awaitPossibleDataDivergence(ctx, session, sessions)
		}
	})
}

// awaitPossibleDataDivergence waits until the node's data may again differ from the copies on other servers, which has
// two causes. One is that the id of the node's coordination session differs from the parameter session: between two
// sessions, the node was missing from the ring. The other is that another owner may have only a part of a row. The
// channel named changed signals changes of the session.
func (n *Node) awaitPossibleDataDivergence(ctx context.Context, session string, changed <-chan struct{}) {
	for id := session; id == session || id == ""; id = n.cluster.coordinator.Session().ID {
		select {
		case <-changed:
		case <-n.secondCopies.partialCopyWritten:
			return
		case <-ctx.Done():
			return
		}
	}
}

// tryCompareWithOwners makes one attempt to reconcile the node's data with the copies on other nodes. While the
// manifest's ring is being created, both the handover and startAntiEntropy may call it at the same time.
func (n *Node) tryCompareWithOwners(ctx context.Context) error {
	if err := n.compareLock.LockContext(ctx); err != nil {
		return err
	}
	defer n.compareLock.Unlock()
	n.correctFutureTimestamps(ctx)
	return n.runHandlerAsInternalCall(ctx, n.replica.Rejoin.Compare.Return)
}

// runHandlerAsInternalCall executes handler as a call that no client has made, and commits its changes to the journal.
func (n *Node) runHandlerAsInternalCall(ctx context.Context, handler engine.Handler) error {
	c := &engine.Call{Context: ctx}
	c.Begin(&n.model, service.None)
	if n.durable != nil {
		if err := n.durable.Begin(noopPauser{}); err != nil {
			return err
		}
		defer n.durable.End()
		c.Record(n.durable, "", n.durable.NextCall())
	}
	defer c.Recorded()
	err := handler(c)
	if c.Learned > 0 {
		n.cluster.mixer.Updated(c.Learned)
	}
	return errors.Join(err, n.journal.Commit())
}

// noopPauser is the durable.Pauser for the calls of runHandlerAsInternalCall. Such a call does not occupy a thread of
// the RPC server, so it has none to give up while it waits.
type noopPauser struct{}

func (noopPauser) Pause(wait func()) error {
	wait()
	return nil
}
