package learner

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/jubatus/jubatus-go/internal/wait"
	"github.com/jubatus/jubatus-go/learner/replica/lifecycle"
	"github.com/jubatus/jubatus-go/rpc"
)

const (
	// quietPeriod is the time without calls after which a server assumes that no
	// more will arrive. Proxies learn of changes much faster.
	quietPeriod = 250 * time.Millisecond
	// maxQuietWait is the maximum time to wait for a quietPeriod, because some
	// clients may keep calling this server.
	maxQuietWait      = 2 * time.Second
	quietPollInterval = 10 * time.Millisecond

	// labelGrace is how much longer than maxQuietWait a stopping server answers calls if it has predictions that wait
	// for labels. It only applies to the server that gets all examples of its model. No other server has these
	// predictions, so labels that arrive later are refused until the server has restarted.
	labelGrace = 3 * time.Second
)

// finishUpdates waits until the model no longer changes, so that the last MIX
// covers every acknowledged update. Clients can no longer find the server, but it
// answers all calls until none has arrived for a moment. Then it rejects
// updates and still answers calls that only read.
func (a *admission) finishUpdates(ctx context.Context) {
	a.callTracker.awaitPauseInCalls(ctx)
	a.life.End(lifecycle.Leaving)
	a.callTracker.awaitUpdates(ctx)
}

// callTracker counts the calls in progress that change the model, so that a leaving server can wait for them. It uses
// counters because a lock could deadlock: a call may wait for another server, which in turn calls this server.
type callTracker struct {
	// updatesInFlight counts the calls in progress that the last MIX must wait for.
	updatesInFlight atomic.Int64

	// modelChangesInFlight counts the calls in progress that change or replace the model, including calls that affect
	// all servers, such as clear and load.
	modelChangesInFlight atomic.Int64

	// extraQuietWait extends maxQuietWait. It is set before the server begins to leave.
	extraQuietWait time.Duration

	// countsAllCalls is set once awaitPauseInCalls has begun. From then on, the field calls counts all calls of
	// clients.
	countsAllCalls atomic.Bool
	calls          atomic.Int64
}

// countCall counts a call, whether it changes the model or not, once awaitPauseInCalls has begun.
func (d *callTracker) countCall() {
	if d.countsAllCalls.Load() {
		d.calls.Add(1)
	}
}

// countAsUpdate returns a handler that counts each call of h as an update in progress, for which a leaving server waits.
func (d *callTracker) countAsUpdate(h rpc.Handler) rpc.Handler {
	return func(ctx context.Context, req *rpc.Request, out []byte) ([]byte, error) {
		d.updatesInFlight.Add(1)
		defer d.updatesInFlight.Add(-1)
		return h(ctx, req, out)
	}
}

// awaitPauseInCalls waits until no call has arrived for quietPeriod, but no longer than maxQuietWait plus
// d.extraQuietWait.
func (d *callTracker) awaitPauseInCalls(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, maxQuietWait+d.extraQuietWait)
	defer cancel()
	tick := time.NewTicker(quietPollInterval)
	defer tick.Stop()
	d.countsAllCalls.Store(true)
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
	for d.updatesInFlight.Load() > 0 && ctx.Err() == nil {
		<-tick.C
	}
}
