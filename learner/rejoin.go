package learner

import (
	"context"
	"errors"
	"time"

	"github.com/jubatus/jubatus-go/internal/wait"
	"github.com/jubatus/jubatus-go/learner/changes"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/mix"
	"github.com/jubatus/jubatus-go/learner/service"
)

// This file repairs the data that an engine stores only on their owners, after the node was away.

// mustCompareOnRejoin reports whether the node must compare its data with other nodes' before it answers.
func (n *Node) mustCompareOnRejoin() bool {
	return n.replica.Rejoin.Compare != nil && (n.durable != nil || n.collectsRows())
}

// collectsRows reports whether a new node must get its rows by a comparison. On ZooKeeper, no handover brings them,
// and the model that it copies has only the rows of one other node.
func (n *Node) collectsRows() bool {
	onZooKeeper := n.cluster != nil && n.opts.Foreign
	return onZooKeeper && n.opts.Mixer == mix.LinearMixer && n.replica.Rejoin.Home != nil
}

// alignEpoch brings the model into the cluster's epoch. That must precede the first comparison, in which only models of
// the same epoch take part.
func (n *Node) alignEpoch(ctx context.Context) error {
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
		err := n.tryCompare(ctx)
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

// recompareDelays says how long after rejoining a node compares its data again. Until all processes have noticed that
// it is back, they change data on the other nodes alone, for a few seconds at most.
var recompareDelays = []time.Duration{2 * time.Second, 10 * time.Second, time.Minute}

// startRecomparing repeats the comparison after each of recompareDelays, and starts over whenever the copies may have
// diverged again. It ends when stop is called, or once the manifest has a ring, for which the handover compares.
func (n *Node) startRecomparing(ctx context.Context) (stop func()) {
	return wait.Go(ctx, func(ctx context.Context) {
		sessions := n.cluster.coordinator.SessionChanges(ctx)
		for ctx.Err() == nil {
			returned, session := time.Now(), n.cluster.coordinator.Session().ID
			for _, pause := range recompareDelays {
				if !wait.Sleep(ctx, time.Until(returned.Add(pause))) || n.cluster.handover.Placement() != nil || n.compareWithOwners(ctx) != nil {
					return
				}
			}
			n.awaitDivergence(ctx, session, sessions)
		}
	})
}

// awaitDivergence waits until the copies of the node's data may differ again: its session is no longer session, so that
// it was missing from the ring, or other owners may have only a part of a row. changed signals changes of the session.
func (n *Node) awaitDivergence(ctx context.Context, session string, changed <-chan struct{}) {
	for id := session; id == session || id == ""; id = n.cluster.coordinator.Session().ID {
		select {
		case <-changed:
		case <-n.secondCopies.partial:
			return
		case <-ctx.Done():
			return
		}
	}
}

// tryCompare makes one attempt to compare the data. While the manifest's ring is being created, the handover may call
// it concurrently with startRecomparing.
func (n *Node) tryCompare(ctx context.Context) error {
	if err := n.comparing.LockContext(ctx); err != nil {
		return err
	}
	defer n.comparing.Unlock()
	n.reviewStamps(ctx)
	return n.callInternally(ctx, n.replica.Rejoin.Compare.Return)
}

// callInternally executes handler as a call that no client has made, and commits its changes to the journal.
func (n *Node) callInternally(ctx context.Context, handler engine.Handler) error {
	c := &engine.Call{Context: ctx}
	c.Begin(&n.model, service.None)
	if n.durable != nil {
		if err := n.durable.Begin(noPause{}); err != nil {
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

// noPause is the durable.Pauser of a call that no client has made, and that therefore has no thread to give up.
type noPause struct{}

func (noPause) Pause(wait func()) error {
	wait()
	return nil
}
