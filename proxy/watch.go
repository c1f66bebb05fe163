package proxy

import (
	"slices"
	"sync/atomic"
	"time"

	"github.com/jubatus/jubatus-go/internal/wait"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/service"
)

// clockTick is the resolution of the proxy's clock, and how often calls in flight are examined.
const clockTick = 10 * time.Millisecond

// coarseClock measures the time in which the proxy has been running. It stands still while the
// proxy gets no processor time, so that servers are not blamed for that, and while there are
// no calls. Reading it costs next to nothing.
type coarseClock struct {
	time    atomic.Int64
	stopped atomic.Bool

	// wake makes watchCalls resume after the clock has stopped.
	wake chan struct{}
}

func newCoarseClock() *coarseClock {
	c := &coarseClock{wake: make(chan struct{}, 1)}
	c.time.Store(int64(clockTick))
	return c
}

// now returns the clock's time, which is never 0.
func (c *coarseClock) now() time.Duration { return time.Duration(c.time.Load()) }

// ensureRunning starts the clock if it has stopped. The caller must first have counted its call as in flight, or
// watchCalls could miss the call and stop the clock again.
func (c *coarseClock) ensureRunning() {
	if c.stopped.Load() {
		wait.Wake(c.wake)
	}
}

// watchCalls advances the clock and examines all calls in flight at each tick, until the proxy is closed. It sleeps
// while there are no calls.
func (p *Proxy) watchCalls() {
	const restAfter = 100 // idle ticks after which the clock stops
	clock := p.backends.clock
	w := callWatcher{p: p}
	tick := time.NewTicker(clockTick)
	defer tick.Stop()
	last := time.Now()
	for idle := 0; wait.For(p.ctx, tick.C); {
		now := time.Now()
		elapsed := min(now.Sub(last), 2*clockTick)
		clock.time.Add(int64(elapsed))
		last = now
		idle++
		if w.checkCallsInFlight() {
			idle = 0
		}
		if idle < restAfter {
			continue
		}
		tick.Stop()
		clock.stopped.Store(true)

		// Check for calls in flight again after setting clock.stopped. A call that began just before saw the clock
		// still running, and so has not signaled clock.wake.
		if len(p.backends.appendServersWithCallsInFlight(nil)) == 0 {
			if !wait.For(p.ctx, clock.wake) {
				return
			}
		}
		clock.stopped.Store(false)
		tick.Reset(clockTick)
		last, idle = time.Now(), 0
	}
}

// callWatcher is the state that watchCalls keeps between ticks.
type callWatcher struct {
	p     *Proxy
	batch rpc.Batch

	// hedgeBudget is the number of hedges that are allowed now. requestsAtRefill is the number of clients' calls that
	// the proxy had received when the budget was last increased.
	hedgeBudget      float64
	requestsAtRefill uint64
	servers          []*backend
	overdueCalls     []overdueCall

	// hasAttemptsToCancel is set if a server works on a query whose answer is no longer needed, and has not been told
	// yet.
	hasAttemptsToCancel bool
}

// overdueCall is a call that a server has not answered in time.
type overdueCall struct {
	c *call

	// hedgeIndex is the index of the attempt to send, or hedgeRespondNow if the call can be answered without one.
	hedgeIndex int
}

// checkCallsInFlight hedges the calls in flight that are late, cancels those that are no longer needed, and checks
// their servers' health. It reports whether any call was in flight.
func (w *callWatcher) checkCallsInFlight() (busy bool) {
	w.servers = w.p.backends.appendServersWithCallsInFlight(w.servers[:0])
	if len(w.servers) == 0 {
		return false
	}
	now := w.p.backends.clock.now()
	for _, b := range w.servers {
		w.p.backends.probeServerIfUnresponsive(b, now)
	}
	requests := w.p.requests.Load()
	w.hedgeBudget = refillHedgeBudget(w.hedgeBudget, requests-w.requestsAtRefill)
	w.requestsAtRefill = requests
	w.p.pool.InFlight(func(h rpc.ResponseHandler, i int) {
		// Skip response handlers that are not a *call. A search for a prediction's server, for example, waits for its
		// own requests and is not hedged.
		if c, ok := h.(*call); ok {
			w.hedgeOrCancelIfNeeded(c, i, now)
		}
	})
	for i, l := range w.overdueCalls {
		if l.hedgeIndex == hedgeRespondNow {
			l.c.respondNow(&w.batch)
		} else {
			l.c.send(l.hedgeIndex, &w.batch)
		}
		w.overdueCalls[i] = overdueCall{}
	}
	w.overdueCalls = w.overdueCalls[:0]
	w.batch.Flush()

	if w.hasAttemptsToCancel {
		w.p.pool.Cancel(w.p.probePool, func(h rpc.ResponseHandler, i int) bool {
			c, ok := h.(*call)
			return ok && c.attempts[i].cancelRequested
		})
		w.hasAttemptsToCancel = false
	}
	return true
}

// hedgeOrCancelIfNeeded checks the i-th attempt of c, which is in flight. If the attempt is slow, it prepares a hedge
// (an additional attempt on another server) and appends c to w.overdueCalls. If the client no longer needs the
// attempt's result, it marks the attempt to be canceled. The connection pool keeps c from ending while this function
// runs.
func (w *callWatcher) hedgeOrCancelIfNeeded(c *call, i int, now time.Duration) {
	a := &c.attempts[i]

	// Subtract one tick to get a lower bound, because the clock advances only in ticks.
	waited := now - a.sentAt - clockTick
	if waited < minHedgeDelay || a.cancelRequested || !c.isRead() {
		return
	}
	if c.isResultUnneeded() {
		a.cancelRequested = true
		w.hasAttemptsToCancel = true
		return
	}
	if a.wasHedged {
		return
	}

	health := serverCondition(a.server.condition.Load())
	if rival := c.otherServerRunningQuery(i); rival != nil && health == healthy {
		// If two healthy servers are slow, the query is costly, and a further attempt would only add load.
		bothAnswer := a.server.answeredAfter(a.sentAt) && rival.answeredAfter(a.sentAt)
		if bothAnswer && waited >= announceReplyAfter {
			c.signalReplyInProgress(&w.batch)
		}
		return
	}

	// A hedge counts against w.hedgeBudget only if the call is routed randomly and its slow server is healthy. Calls
	// that are routed by the hash of a key are exempt, because they already go to all servers that hold the key.
	limited := health == healthy && c.m.Routing == service.Random
	usual := time.Duration(a.server.flight.latencies[c.method].Load()) + rpc.TransferTime(len(c.params))
	if limited && w.hedgeBudget < 1 || !shouldHedge(waited, usual, health) {
		return
	}
	next := c.prepareHedge(a.server)
	if next == hedgeImpossible {
		return
	}
	a.wasHedged = true
	if next == hedgeRespondNow || next >= 0 {
		w.overdueCalls = append(w.overdueCalls, overdueCall{c, next})
	}
	switch {
	case next < 0:
	case limited:
		w.hedgeBudget--
		w.p.hedges.Add(1)
	default:
		w.p.retries.Add(1)
	}
}

// otherServerRunningQuery returns a healthy server that is working on the same query as the i-th attempt, or nil.
func (c *call) otherServerRunningQuery(i int) *backend {
	// In a broadcast, every server must answer, so none can take the place of another.
	if c.m.Routing == service.Broadcast {
		return nil
	}

	c.mu.Lock()
	defer c.mu.Unlock()
	if c.hasAnswer() {
		return nil
	}
	for other := range c.attemptsMade {
		server := c.attempts[other].server
		running := other != i && !slices.Contains(c.endedAttempts, other)
		if running && serverCondition(server.condition.Load()) == healthy {
			return server
		}
	}
	return nil
}

// hasAnswer reports whether any server has answered. The caller holds the lock.
func (c *call) hasAnswer() bool {
	return slices.ContainsFunc(c.endedAttempts, func(i int) bool { return wasAnswered(c.attempts[i].err) })
}

// answeredAfter reports whether the server has answered a call or a probe after t, a time of the proxy's clock.
func (b *backend) answeredAfter(t time.Duration) bool {
	return time.Duration(b.flight.lastAnswer.Load()) > t
}

// signalReplyInProgress tells the client that its reply is being computed, which keeps the client from hedging through
// another gateway.
func (c *call) signalReplyInProgress(b *rpc.Batch) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if reply, ok := c.reply.(*rpc.Reply); ok && !c.clientAnswered {
		reply.Announce(b)
	}
}

// isResultUnneeded reports whether the client has its response from another server, or has disconnected.
func (c *call) isResultUnneeded() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.clientAnswered || c.isClientGone()
}

// isClientGone reports whether the client has disconnected. It must only be called before the client has its response.
func (c *call) isClientGone() bool {
	reply, ok := c.reply.(*rpc.Reply)
	return ok && reply.Abandoned()
}

// These are the results of prepareHedge other than the index of an attempt.
const (
	hedgeRespondNow = -1 - iota // the results of other servers are enough
	hedgeUnneeded               // the client has its response
	hedgeImpossible             // no other server can answer the call
)

// prepareHedge adds an attempt on another server, because slowServer has not answered in time. It returns the index of
// that attempt, or else hedgeRespondNow, hedgeUnneeded or hedgeImpossible. The call cannot end until the caller has
// sent the attempt or, for hedgeRespondNow, has called respondNow.
func (c *call) prepareHedge(slowServer *backend) (next int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.clientAnswered {
		return hedgeUnneeded
	}
	if c.m.Routing == service.Hashed && c.hasAnswer() {
		if c.mustAwaitOtherReplica(slowServer) {
			return hedgeImpossible
		}
		c.pendingAttempts++
		return hedgeRespondNow
	}
	if c.shouldStopWaitingFor(slowServer) {
		c.pendingAttempts++
		return hedgeRespondNow
	}
	server := c.chooseHedgeServer()
	if server == nil {
		return hedgeImpossible
	}
	next = c.attemptsMade
	c.attempts[next].server = server
	c.tried = append(c.tried, server)
	c.attemptsMade++
	c.pendingAttempts++
	c.racingAttempts++
	c.firstAnswerWins = true

	// Write hasSeveralAttempts only if it changes, because other attempts may be reading it without the lock once it is
	// set.
	if !c.hasSeveralAttempts {
		c.hasSeveralAttempts = true
	}
	return next
}

// chooseHedgeServer returns another server for a call that none has answered yet, or nil. The caller holds the lock.
func (c *call) chooseHedgeServer() *backend {
	if c.attemptsMade == len(c.attempts) || c.placement != nil {
		return nil
	}
	switch c.m.Routing {
	case service.Random:
		c.initTriedServersFromAttempts()
		if b := c.chooseUntried(c.cluster.lastActives.Load().backends); b != nil && b.healthForRouting() == healthy {
			return b
		}
	case service.Hashed:
		// Servers that do not own the key may lack its data. So the call is hedged to one of them only if all owners
		// have failed or are unreachable.
		for i := range c.attemptsMade {
			if a := &c.attempts[i]; a.err == nil && serverCondition(a.server.condition.Load()) != unreachable {
				return nil
			}
		}
		c.initTriedServersFromAttempts()
		return c.nextUntriedRingServer()
	}
	return nil
}

// respondNow replies with the results so far, without waiting for the remaining attempts.
func (c *call) respondNow(b *rpc.Batch) {
	c.mu.Lock()
	if !c.clientAnswered {
		c.respond(b)
	}
	c.countEndedAttemptAndUnlock()
}
