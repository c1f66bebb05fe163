package learner

import (
	"context"
	"errors"
	"log/slog"
	"time"

	"github.com/jubatus/jubatus-go/coord/records/changes"
	"github.com/jubatus/jubatus-go/internal/wait"
	"github.com/jubatus/jubatus-go/learner/cluster/mix"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/rpc/service"
)

// repairer reconciles a server's rows or graph with the copies on other servers (anti-entropy), and corrects their timestamps.
// MIX does not repair these data, because only their owners store them.
type repairer struct {
	opts    *Options
	log     *slog.Logger
	model   *servedModel
	cluster *cluster // nil if the server is standalone, and so has nothing to repair

	// antiEntropyLock lets only one pass of anti-entropy run.
	antiEntropyLock wait.Mutex

	// stampCheckLock is held while timestamps in the future are looked for and corrected.
	stampCheckLock wait.Mutex

	secondCopies partialCopyDetector
}

// needsAntiEntropy reports whether the server must compare its data with other servers' before it answers.
func (r *repairer) needsAntiEntropy() bool {
	return r.model.replica.Rejoin.Rejoiner != nil && (r.model.durable != nil || r.mustFetchRowsFromPeers())
}

// mustFetchRowsFromPeers reports whether a new server must fetch its rows from the other servers by anti-entropy. That is
// necessary on ZooKeeper, where there is no handover of keys, and the model that the server copies has only the rows of
// one other server.
func (r *repairer) mustFetchRowsFromPeers() bool {
	onZooKeeper := r.cluster != nil && r.opts.CompatibilityMode
	return onZooKeeper && r.opts.Mixer == mix.LinearMixer && r.model.replica.Rejoin.Owner != nil
}

// adoptClusterEpoch brings the model into the cluster's epoch. It must be called before the server first compares its
// data with other servers, because servers only compare models of the same epoch.
func (r *repairer) adoptClusterEpoch(ctx context.Context) error {
	if r.model.durable != nil {
		return r.model.durable.ClearOutdated(ctx)
	}

	epoch := r.cluster.membership.ActiveEpoch(ctx)
	r.model.Lock()
	defer r.model.Unlock()
	r.model.replica.Replace(nil, changes.ModelVersion{Epoch: epoch})
	return nil
}

const (
	rejoinAttempts = 3
	rejoinPause    = time.Second
)

// reconcileWithOwners reconciles this server's rows or graph with the other servers' copies, because it may have been away.
// It only logs a failure: servers that cannot be reached compare their data when they rejoin.
func (r *repairer) reconcileWithOwners(ctx context.Context) error {
	for attempt := 1; ; attempt++ {
		err := r.tryAntiEntropy(ctx)
		if err == nil || ctx.Err() != nil {
			return ctx.Err()
		}
		if attempt == rejoinAttempts {
			r.log.Warn("this server may lack changes of others until they return: " + err.Error())
			return nil
		}
		if !wait.Sleep(ctx, rejoinPause) {
			return ctx.Err()
		}
	}
}

// antiEntropyDelays says how long after rejoining a server compares its data with other servers again. That is necessary
// because proxies leave it out of updates for a few more seconds, until they notice that it is back.
var antiEntropyDelays = []time.Duration{2 * time.Second, 10 * time.Second, time.Minute}

// startAntiEntropy reconciles the server's data with other owners again after each of antiEntropyDelays, and starts over
// whenever the copies may have diverged. It ends when stop is called, or once the manifest has a ring, because the
// handover then does this work.
func (r *repairer) startAntiEntropy(ctx context.Context) (stop func()) {
	return wait.Go(ctx, func(ctx context.Context) {
		sessions := r.cluster.coordinator.SessionChanges(ctx)
		for ctx.Err() == nil {
			rejoined, session := time.Now(), r.cluster.coordinator.Session().ID
			for _, pause := range antiEntropyDelays {
				if !wait.Sleep(ctx, time.Until(rejoined.Add(pause))) || r.cluster.handover.Placement() != nil || r.reconcileWithOwners(ctx) != nil {
					return
				}
			}
			r.awaitPossibleDataDivergence(ctx, session, sessions)
		}
	})
}

// awaitPossibleDataDivergence waits until the server's data may again differ from the copies on other servers, which has
// two causes. One is that the id of the server's coordination session differs from the parameter session: between two
// sessions, the server was missing from the ring. The other is that another owner may have only a part of a row. The
// channel named changed signals changes of the session.
func (r *repairer) awaitPossibleDataDivergence(ctx context.Context, session string, changed <-chan struct{}) {
	for id := session; id == session || id == ""; id = r.cluster.coordinator.Session().ID {
		select {
		case <-changed:
		case <-r.secondCopies.partialCopyWritten:
			return
		case <-ctx.Done():
			return
		}
	}
}

// tryAntiEntropy makes one attempt to reconcile the server's data with the copies on other servers. While the
// manifest's ring is being created, both the handover and startAntiEntropy may call it at the same time.
func (r *repairer) tryAntiEntropy(ctx context.Context) error {
	if err := r.antiEntropyLock.LockContext(ctx); err != nil {
		return err
	}
	defer r.antiEntropyLock.Unlock()
	r.correctFutureTimestamps(ctx)
	return r.runHandlerAsInternalCall(ctx, r.model.replica.Rejoin.Rejoiner.Rejoin)
}

// fetchMissingDataFromPeers fetches the data that this server lacks from the other servers, and returns once they are on
// disk.
func (r *repairer) fetchMissingDataFromPeers(ctx context.Context) error {
	// An engine that cannot compare its data with those of other servers gets all its data through MIX, so there is
	// nothing to fetch.
	if r.model.replica.Rejoin.Rejoiner != nil {
		if err := r.tryAntiEntropy(ctx); err != nil {
			return err
		}
	}
	if collector := r.model.capabilities.Collector; collector != nil {
		if err := r.runHandlerAsInternalCall(ctx, collector.Collect); err != nil {
			return err
		}
	}
	return r.model.journal.Flush(ctx)
}

// runHandlerAsInternalCall executes handler as a call that no client has made, and commits its changes to the journal.
func (r *repairer) runHandlerAsInternalCall(ctx context.Context, handler engine.Handler) error {
	c := &engine.Call{Context: ctx}
	c.Begin(&r.model.RWMutex, service.None)
	if r.model.durable != nil {
		if err := r.model.durable.Begin(noopPauser{}); err != nil {
			return err
		}
		defer r.model.durable.End()
		c.Record(r.model.durable, "", r.model.durable.NextCall())
	}
	defer c.Recorded()
	err := handler(c)
	if c.Learned > 0 {
		r.cluster.mixer.Updated(c.Learned)
	}
	return errors.Join(err, r.model.journal.Commit())
}

// noopPauser is the durable.Pauser for the calls of runHandlerAsInternalCall. Such a call does not occupy a thread of
// the RPC server, so it has none to give up while it waits.
type noopPauser struct{}

func (noopPauser) Pause(wait func()) error {
	wait()
	return nil
}
