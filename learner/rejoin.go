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

// This file reconciles a rejoining server's rows or graph with the copies on other servers (anti-entropy). MIX does not
// repair these data, because only their owners store them.

// mustCompareDataOnRejoin reports whether the server must compare its data with other servers' before it answers.
func (s *Server) mustCompareDataOnRejoin() bool {
	return s.replica.Rejoin.Compare != nil && (s.durable != nil || s.mustFetchRowsFromPeers())
}

// mustFetchRowsFromPeers reports whether a new server must fetch its rows from the other servers by anti-entropy. That is
// necessary on ZooKeeper, where there is no handover of keys, and the model that the server copies has only the rows of
// one other server.
func (s *Server) mustFetchRowsFromPeers() bool {
	onZooKeeper := s.cluster != nil && s.opts.CompatibilityMode
	return onZooKeeper && s.opts.Mixer == mix.LinearMixer && s.replica.Rejoin.Owner != nil
}

// adoptClusterEpoch brings the model into the cluster's epoch. It must be called before the server first compares its
// data with other servers, because servers only compare models of the same epoch.
func (s *Server) adoptClusterEpoch(ctx context.Context) error {
	if s.durable != nil {
		return s.durable.ClearOutdated(ctx)
	}

	epoch := s.cluster.membership.ActiveEpoch(ctx)
	s.model.Lock()
	defer s.model.Unlock()
	s.replica.Replace(nil, changes.ModelVersion{Epoch: epoch})
	return nil
}

const (
	rejoinAttempts = 3
	rejoinPause    = time.Second
)

// reconcileWithOwners reconciles this server's rows or graph with the other servers' copies, because it may have been away.
// It only logs a failure: servers that cannot be reached compare their data when they rejoin.
func (s *Server) reconcileWithOwners(ctx context.Context) error {
	for attempt := 1; ; attempt++ {
		err := s.tryCompareWithOwners(ctx)
		if err == nil || ctx.Err() != nil {
			return ctx.Err()
		}
		if attempt == rejoinAttempts {
			s.log.Warn("this server may lack changes of others until they return: " + err.Error())
			return nil
		}
		if !wait.Sleep(ctx, rejoinPause) {
			return ctx.Err()
		}
	}
}

// recompareDelays says how long after rejoining a server compares its data with other servers again. That is necessary
// because proxies leave it out of updates for a few more seconds, until they notice that it is back.
var recompareDelays = []time.Duration{2 * time.Second, 10 * time.Second, time.Minute}

// startAntiEntropy reconciles the server's data with other owners again after each of recompareDelays, and starts over
// whenever the copies may have diverged. It ends when stop is called, or once the manifest has a ring, because the
// handover then does this work.
func (s *Server) startAntiEntropy(ctx context.Context) (stop func()) {
	return wait.Go(ctx, func(ctx context.Context) {
		sessions := s.cluster.coordinator.SessionChanges(ctx)
		for ctx.Err() == nil {
			returned, session := time.Now(), s.cluster.coordinator.Session().ID
			for _, pause := range recompareDelays {
				if !wait.Sleep(ctx, time.Until(returned.Add(pause))) || s.cluster.handover.Placement() != nil || s.reconcileWithOwners(ctx) != nil {
					return
				}
			}
			s.awaitPossibleDataDivergence(ctx, session, sessions)
		}
	})
}

// awaitPossibleDataDivergence waits until the server's data may again differ from the copies on other servers, which has
// two causes. One is that the id of the server's coordination session differs from the parameter session: between two
// sessions, the server was missing from the ring. The other is that another owner may have only a part of a row. The
// channel named changed signals changes of the session.
func (s *Server) awaitPossibleDataDivergence(ctx context.Context, session string, changed <-chan struct{}) {
	for id := session; id == session || id == ""; id = s.cluster.coordinator.Session().ID {
		select {
		case <-changed:
		case <-s.secondCopies.partialCopyWritten:
			return
		case <-ctx.Done():
			return
		}
	}
}

// tryCompareWithOwners makes one attempt to reconcile the server's data with the copies on other servers. While the
// manifest's ring is being created, both the handover and startAntiEntropy may call it at the same time.
func (s *Server) tryCompareWithOwners(ctx context.Context) error {
	if err := s.antiEntropyLock.LockContext(ctx); err != nil {
		return err
	}
	defer s.antiEntropyLock.Unlock()
	s.correctFutureTimestamps(ctx)
	return s.runHandlerAsInternalCall(ctx, s.replica.Rejoin.Compare.Rejoin)
}

// runHandlerAsInternalCall executes handler as a call that no client has made, and commits its changes to the journal.
func (s *Server) runHandlerAsInternalCall(ctx context.Context, handler engine.Handler) error {
	c := &engine.Call{Context: ctx}
	c.Begin(&s.model, service.None)
	if s.durable != nil {
		if err := s.durable.Begin(noopPauser{}); err != nil {
			return err
		}
		defer s.durable.End()
		c.Record(s.durable, "", s.durable.NextCall())
	}
	defer c.Recorded()
	err := handler(c)
	if c.Learned > 0 {
		s.cluster.mixer.Updated(c.Learned)
	}
	return errors.Join(err, s.journal.Commit())
}

// noopPauser is the durable.Pauser for the calls of runHandlerAsInternalCall. Such a call does not occupy a thread of
// the RPC server, so it has none to give up while it waits.
type noopPauser struct{}

func (noopPauser) Pause(wait func()) error {
	wait()
	return nil
}
