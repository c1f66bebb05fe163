package learner

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/jubatus/jubatus-go/internal/wait"
	"github.com/jubatus/jubatus-go/learner/internal/node/lifecycle"
	"github.com/jubatus/jubatus-go/rpc"
)

const (
	// quietPeriod is the time without calls after which a node assumes that no
	// more will arrive. Proxies learn of changes much faster.
	quietPeriod = 250 * time.Millisecond
	// quietLimit is the maximum time to wait for a quietPeriod, because some
	// clients may keep calling this node.
	quietLimit = 2 * time.Second
	quietPoll  = 10 * time.Millisecond

	// labelGrace extends quietLimit on a learning server with predictions that wait for labels. That server has all of
	// the model's predictions, so every label is refused from its end until its restart.
	labelGrace = 3 * time.Second
)

// finishUpdates waits until the model no longer changes, so that the last MIX
// covers every acknowledged update. Clients can no longer find the node, but it
// answers all calls until none has arrived for a moment. Then it rejects
// updates and still answers calls that only read.
func (n *Node) finishUpdates(ctx context.Context) {
	n.drain.awaitQuiet(ctx)
	n.life.End(lifecycle.Leaving)
	n.drain.awaitUpdates(ctx)
}

// callTracker counts the calls that change the model, so that a node that leaves can wait for them.
// A lock would not do, because a call may cause another one through other servers.
type callTracker struct {
	updates atomic.Int64 // current calls that change the model
	changes atomic.Int64 // current calls that change or replace the model, also those for all servers

	grace time.Duration // extends quietLimit; it is set before the node begins to leave

	counting atomic.Bool
	calls    atomic.Int64 // counts the calls of clients while counting is set
}

// countCall counts a call, whether it changes the model or not, once awaitQuiet has begun.
func (d *callTracker) countCall() {
	if d.counting.Load() {
		d.calls.Add(1)
	}
}

// asUpdate returns a handler that counts each call as an update before it calls h.
func (d *callTracker) asUpdate(h rpc.Handler) rpc.Handler {
	return func(ctx context.Context, req *rpc.Request, out []byte) ([]byte, error) {
		d.updates.Add(1)
		defer d.updates.Add(-1)
		return h(ctx, req, out)
	}
}

// awaitQuiet waits until there are no calls.
func (d *callTracker) awaitQuiet(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, quietLimit+d.grace)
	defer cancel()
	tick := time.NewTicker(quietPoll)
	defer tick.Stop()
	d.counting.Store(true)
	calls, since := d.calls.Load(), time.Now()
	for time.Since(since) < quietPeriod && wait.For(ctx, tick.C) {
		if now := d.calls.Load(); now != calls {
			calls, since = now, time.Now()
		}
	}
}

// awaitUpdates waits for the updates in progress.
func (d *callTracker) awaitUpdates(ctx context.Context) {
	tick := time.NewTicker(time.Millisecond)
	defer tick.Stop()
	for d.updates.Load() > 0 && ctx.Err() == nil {
		<-tick.C
	}
}
