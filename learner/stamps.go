package learner

import (
	"context"
	"fmt"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/internal/wait"
	"github.com/jubatus/jubatus-go/learner/cluster/clocks"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/service"
)

// This file decides when those timestamps of an engine's changes that lie in the future are corrected; see package
// stamps.

const (
	// stampReviewPeriod is how soon a running server notices that a clock was corrected.
	stampReviewPeriod = 2 * time.Second
	// clockCheckTimeout is how long a check of the timestamps waits for the clocks of other servers. Calls may be waiting
	// for that check.
	clockCheckTimeout = time.Second
)

// timestampCorrector returns the corrector of the timestamps of the engine's changes, or nil if the engine has none or
// the server is standalone.
func (r *repairer) timestampCorrector() engine.StampCorrector {
	if holder, ok := r.model.replica.Rejoin.Rejoiner.(engine.Stamped); ok && r.cluster != nil {
		return holder.Stamps()
	}
	return nil
}

// watchFutureTimestamps checks periodically for timestamps in the future. They must be found promptly: once the clock
// has passed a wrong timestamp, it looks valid.
func (r *repairer) watchFutureTimestamps(ctx context.Context) (stop func()) {
	return wait.Go(ctx, func(ctx context.Context) {
		for ctx.Err() == nil {
			r.correctFutureTimestamps(ctx)
			wait.Sleep(ctx, stampReviewPeriod)
		}
	})
}

// correctTimestampsBeforeCopy is the layer that corrects timestamps in the future before other servers copy the data that
// carry them. Otherwise, those servers would mistake an old change for one that has just been made.
func (r *repairer) correctTimestampsBeforeCopy(m *service.Method, next rpc.Handler) rpc.Handler {
	copies := func(*rpc.Request) bool { return true }
	switch m.Name {
	case "list_rows_here", "get_rows_here", "list_removed_here", "get_nodes_here":
	case "get_records_here":
		copies = isFullGraphLogRead
	default:
		return next
	}
	return func(ctx context.Context, req *rpc.Request, out []byte) ([]byte, error) {
		if copies(req) {
			r.correctFutureTimestamps(ctx)
		}
		return next(ctx, req, out)
	}
}

// isFullGraphLogRead reports whether req, a call of get_records_here, has no cursor and so reads all records of a
// graph's log. Calls with a cursor are much more frequent, because every read of a graph makes them.
func isFullGraphLogRead(req *rpc.Request) bool {
	args := argumentsOf(req)
	log, err := args.Uint64()
	return err == nil && log == 0
}

// correctFutureTimestamps corrects timestamps from the future if other servers confirm this server's clock.
func (r *repairer) correctFutureTimestamps(ctx context.Context) {
	corrector := r.timestampCorrector()
	if corrector == nil || !corrector.MayBeAhead() {
		return
	}
	rpc.GiveWay(ctx)
	if r.stampCheckLock.LockContext(ctx) != nil {
		return
	}
	defer r.stampCheckLock.Unlock()

	r.model.RLock()
	ahead := corrector.Ahead()
	r.model.RUnlock()
	if !ahead || !r.isClockConfirmedByPeers(ctx) {
		return
	}

	err := r.runHandlerAsInternalCall(ctx, func(c *engine.Call) error {
		if by := corrector.Correct(c); by > 0 {
			r.log.Warn(fmt.Sprintf("a clock was ahead by %v or more: the times of the changes that were made then are corrected", by.Round(time.Second)))
		}
		return nil
	})
	if err != nil {
		r.log.Debug("cannot record the correction of times: " + err.Error())
	}
}

// isClockConfirmedByPeers reports whether other servers confirm that this server's clock is not behind.
func (r *repairer) isClockConfirmedByPeers(ctx context.Context) bool {
	ctx, cancel := context.WithTimeout(ctx, clockCheckTimeout)
	defer cancel()
	c := r.cluster
	nodes, err := coord.FetchNodes(ctx, c.coordinator, coord.NodesPath(c.Type, c.Name))
	if err != nil {
		return false
	}

	var others []string
	for _, node := range nodes {
		if node != c.self {
			others = append(others, node.Addr())
		}
	}
	return c.peerClockReader().Confirmed(ctx, others, c.Name)
}

// peerClockReader returns the reader of other servers' clocks. The reader does not use the connection for the engine's
// calls, because the calls of one connection are executed in order. If two servers were comparing their data with each
// other, each one's request for the clock would wait behind its own unfinished call.
func (c *cluster) peerClockReader() clocks.Reader {
	return clocks.Reader{Now: c.Now, Call: func(ctx context.Context, addr, method string, params []byte) ([]byte, error) {
		return c.pool.Call(ctx, addr, probeConnection, method, params)
	}}
}
