package proxy

import (
	"cmp"
	"context"
	"errors"
	"hash/fnv"
	"sync/atomic"
	"time"

	"github.com/jubatus/jubatus-go/internal/clock"
	"github.com/jubatus/jubatus-go/internal/wait"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/outcome"
	"github.com/jubatus/jubatus-go/rpc/service"
	"github.com/jubatus/jubatus-go/rpc/wire/trial"
	"github.com/jubatus/jubatus-go/rpc/wire/workload"
)

// trafficMirror sends copies of clients' calls to one of the two models that are being compared, in the background. It
// drops a copy, which then counts as missed, if the queue is full, or if the copy has not succeeded within the time
// limit of a call.
type trafficMirror struct {
	comparison *modelComparison
	cluster    string
	maxBytes   int64

	queue chan *mirroredCallCopy

	// inFlightSem is a semaphore with one token for each copied call that has been sent and has not ended.
	inFlightSem chan struct{}

	// pendingCopies and pendingBytes are the number and the total size of the copies that are queued or in flight.
	pendingCopies, pendingBytes atomic.Int64

	// unansweredSince is when the first copy since the last successful one was queued, or 0. It is a value of clock.Monotonic.
	unansweredSince atomic.Int64
}

const (
	// maxQueuedCopies is how many copied calls can wait to be sent to a challenger.
	maxQueuedCopies = 1 << 16

	// maxQueuedBytes limits the total size of the copied calls that are queued or in flight for a challenger. The limit
	// is lowered to an eighth of the memory for calls if that is less.
	maxQueuedBytes = 32 << 20

	// maxCopiesInFlight limits the copied calls that have been sent to a challenger and have not ended.
	maxCopiesInFlight = 256

	// scoreBytes is roughly the memory that one trial.Score takes.
	scoreBytes = 96
)

// mirroredCallCopy is the copy of a client's call for the model that did not execute it, which is usually the
// challenger. It implements replier.
type mirroredCallCopy struct {
	m forwardedMethod

	// params is nil if the copy could not be built, as for a call of label whose server did not return the predicted
	// datum.
	params []byte

	// id identifies the prediction that the call makes or labels, and is nil for other calls.
	id []byte

	// originalReport has the scores of the model that has executed the client's call.
	originalReport trial.Report

	// affinity is the routing key of a call that a consumer of a message topic has made, or nil. The key sends a
	// redelivered message to the same server, the only one that can recognize the duplicate until the next MIX. It is
	// stored here because it cannot be parsed from params once a trial.Request is appended.
	affinity []byte

	// conn identifies the connection of the client's call.
	conn uint64

	mirror   *trafficMirror
	deadline time.Time
}

func (c *mirroredCallCopy) size() int64 {
	return int64(len(c.params) + len(c.originalReport.Datum) + scoreBytes*len(c.originalReport.Scores))
}

// routingKey returns the bytes that choose the copy's server, or nil if any will do.
func (c *mirroredCallCopy) routingKey() ([]byte, error) {
	if c.affinity != nil {
		return c.affinity, nil
	}
	_, key, err := parseRoutingKey(c.m.Method, c.params)
	return key, err
}

// isUpdate reports whether the copy changes the model, so that missing it makes the two models differ.
func (c *mirroredCallCopy) isUpdate() bool { return c.m.Role != service.Read }

// isBacklogged reports whether the queue is more than half full. The other half is reserved for copies of updates, as
// opposed to reads.
func (m *trafficMirror) isBacklogged() bool {
	return m.pendingCopies.Load() > maxQueuedCopies/2 || m.pendingBytes.Load() > m.maxBytes/2
}

// mirrorStallTimeout is how long a challenger may leave copied calls unanswered before the proxy stops asking it and
// the current model to score examples.
const mirrorStallTimeout = time.Second

// isStalled reports whether the cluster that receives the copies has fallen behind: the queue is more than half full,
// or copies are pending and none has succeeded for mirrorStallTimeout.
func (m *trafficMirror) isStalled(now time.Time) bool {
	since := m.unansweredSince.Load()
	waiting := since != 0 && m.pendingCopies.Load() > 0
	overdue := clock.Monotonic(now)-since > int64(mirrorStallTimeout)
	return m.isBacklogged() || waiting && overdue
}

// enqueue queues c without blocking. If there is no room, the copy counts as missed.
func (m *trafficMirror) enqueue(c *mirroredCallCopy) {
	if !c.isUpdate() && m.isBacklogged() {
		return
	}
	now := time.Now()
	c.mirror = m
	c.deadline = now.Add(m.comparison.p.opt.InterconnectTimeout)
	m.unansweredSince.CompareAndSwap(0, clock.Monotonic(now))
	m.pendingCopies.Add(1)
	size := c.size()
	if before := m.pendingBytes.Add(size) - size; c.params != nil && (before == 0 || before+size <= m.maxBytes) {
		select {
		case m.queue <- c:
			return
		default:
		}
	}
	m.recordEnd(c, nil, errMissed)
}

var errMissed = errors.New("the copy was not sent")

// recordEnd adds the result or error of the copied call c to the counts of the comparison, and stops counting c as
// pending.
func (m *trafficMirror) recordEnd(c *mirroredCallCopy, result []byte, err error) {
	if err == nil {
		m.unansweredSince.Store(0)
	}
	m.comparison.recordCopyOutcome(c, result, err)
	m.pendingBytes.Add(-c.size())
	m.pendingCopies.Add(-1)
}

// run sends the copies in their order until ctx is done.
func (m *trafficMirror) run(ctx context.Context) {
	for {
		var c *mirroredCallCopy
		select {
		case c = <-m.queue:
		case <-ctx.Done():
			return
		}
		select {
		case m.inFlightSem <- struct{}{}:
		case <-ctx.Done():
			return
		}
		m.send(ctx, c)
	}
}

// send sends c, for which the caller has taken a token of m.inFlightSem. It waits while the cluster has no healthy
// server, so that no copy is dropped while servers restart.
func (m *trafficMirror) send(ctx context.Context, c *mirroredCallCopy) {
	p := m.comparison.p
	key, err := c.routingKey()
	for err == nil && time.Now().Before(c.deadline) {
		to := p.clusterNamed(c.m.table.Type, m.cluster)
		if server := chooseHealthyByHash(c.id, to.activeBackends(ctx, nil)); server != nil {
			r := outgoingCall{m: c.m, params: c.params, key: key, conn: c.conn, deadline: c.deadline}
			if c.id != nil {
				r.server = cmp.Or(to.awaitLearningServer(ctx, nil, c.m.class, workload.NoSource), server)
			}
			p.startCall(ctx, nil, r, to, c)
			return
		}
		if !wait.Sleep(ctx, replacingRetryPause) {
			break
		}
	}
	c.end(nil, errMissed)
}

// chooseHealthyByHash returns the healthy one of servers that ranks highest for id, or nil. With this rendezvous
// hashing, all proxies choose the same server. So the copy of a label reaches the server that got the copy of its
// prediction, even if calls are spread over all servers.
func chooseHealthyByHash(id []byte, servers []*backend) (best *backend) {
	var highest uint64
	for _, server := range servers {
		h := fnv.New64a()
		h.Write([]byte(server.addr))
		h.Write(id)
		if rank := h.Sum64(); server.healthForRouting() == healthy && rank >= highest {
			best, highest = server, rank
		}
	}
	return best
}

func (c *mirroredCallCopy) end(result []byte, err error) {
	<-c.mirror.inFlightSem
	c.mirror.recordEnd(c, result, err)
}

// Send implements replier. It counts the copied call as executed.
func (c *mirroredCallCopy) Send(_ *rpc.Batch, result []byte) { c.end(result, nil) }

// Fail implements replier. It sends the copy again if no connection could be made and any server can execute the method
// (service.Random). In all other cases, the copy counts as failed, because a retry could change the order of the copies
// or apply one twice.
func (c *mirroredCallCopy) Fail(_ *rpc.Batch, err error) {
	p := c.mirror.comparison.p
	again := func() {
		wait.Sleep(p.ctx, replacingRetryPause)
		c.mirror.send(p.ctx, c)
	}
	if !errors.Is(err, errConnect) || c.m.Routing != service.Random || !p.spawn(again) {
		c.end(nil, err)
	}
}

// isPermanentRefusal reports whether a copy has failed because of its data or the model, so that a client's own call
// would fail, too.
func isPermanentRefusal(err error) bool {
	kind := outcome.OfText(err.Error())
	return !errors.Is(err, errMissed) && !kind.Transient() && kind.Effect != outcome.UnknownEffect
}
