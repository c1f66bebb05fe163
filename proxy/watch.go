package proxy

import (
	"slices"
	"sync/atomic"
	"time"

	"github.com/jubatus/jubatus-go/internal/wait"
	"github.com/jubatus/jubatus-go/learner/service"
	"github.com/jubatus/jubatus-go/rpc"
)

// clockTick is the precision of a clock, and how often calls in flight are examined.
const clockTick = 10 * time.Millisecond

// clock measures the time in which the proxy has been running. It stands still while the
// proxy gets no processor time, so that servers are not blamed for that, and while there are
// no calls. Reading it costs next to nothing.
type clock struct {
	time    atomic.Int64
	stopped atomic.Bool
	start   chan struct{} // starts it again
}

func newClock() *clock {
	c := &clock{start: make(chan struct{}, 1)}
	c.time.Store(int64(clockTick))
	return c
}

// now returns the clock's time, which is never 0.
func (c *clock) now() time.Duration { return time.Duration(c.time.Load()) }

// ensureRunning starts the clock if it has stopped. It is called after a call has been counted.
func (c *clock) ensureRunning() {
	if c.stopped.Load() {
		wait.Wake(c.start)
	}
}

// watchCalls examines all servers with calls in flight, and calls others if they do not answer
// in time, until the proxy is closed.
func (p *Proxy) watchCalls() {
	const restAfter = 100 // times without calls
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
		if w.examine(elapsed) {
			idle = 0
		}
		if idle < restAfter {
			continue
		}
		tick.Stop()
		clock.stopped.Store(true)
		if len(p.backends.appendBusy(nil)) == 0 { // otherwise a call may not have noticed it
			if !wait.For(p.ctx, clock.start) {
				return
			}
		}
		clock.stopped.Store(false)
		tick.Reset(clockTick)
		last, idle = time.Now(), 0
	}
}

// callWatcher is the state of watch.
type callWatcher struct {
	p           *Proxy
	batch       rpc.Batch
	hedgeBudget float64 // for hedging
	requests    uint64  // for which the budget has been refilled
	servers     []*backend
	late        []lateCall
	hasUnwanted bool // a server has a query whose answer is not needed, and does not know that yet
}

// lateCall is a call that one server has not answered in time, and what to do.
type lateCall struct {
	c    *call
	next int // the attempt to make, or settled
}

// examine looks at all calls in flight and their servers. It reports whether there were any.
// elapsed is how far the clock has advanced since the previous examination.
func (w *callWatcher) examine(elapsed time.Duration) (busy bool) {
	w.servers = w.p.backends.appendBusy(w.servers[:0])
	if len(w.servers) == 0 {
		return false
	}
	now := w.p.backends.clock.now()
	for _, b := range w.servers {
		w.p.backends.checkSilence(b, now)
		for i := range b.flight.backlogs {
			b.flight.backlogs[i].addWait(elapsed)
		}
	}
	requests := w.p.requests.Load()
	w.hedgeBudget = refillHedgeBudget(w.hedgeBudget, requests-w.requests)
	w.requests = requests
	w.p.pool.InFlight(func(h rpc.ResponseHandler, i int) {
		if c, ok := h.(*call); ok { // the search for a prediction's server waits for its calls itself
			w.examineCall(c, i, now)
		}
	})
	for i, l := range w.late {
		if l.next == hedgeSettled {
			l.c.respondNow(&w.batch)
		} else {
			l.c.send(l.next, &w.batch)
		}
		w.late[i] = lateCall{}
	}
	w.late = w.late[:0]
	w.batch.Flush()

	if w.hasUnwanted {
		w.p.pool.Cancel(w.p.probes, func(h rpc.ResponseHandler, i int) bool {
			c, ok := h.(*call)
			return ok && c.attempts[i].unwanted
		})
		w.hasUnwanted = false
	}
	return true
}

// examineCall appends a call to w.late if the i-th attempt takes too long and another server can
// answer it, or marks that attempt as unwanted. The call cannot end meanwhile.
func (w *callWatcher) examineCall(c *call, i int, now time.Duration) {
	a := &c.attempts[i]
	waited := now - a.began - clockTick // at least
	if waited < minHedge || a.unwanted || !c.isRead() {
		return
	}
	if c.isUnwanted() {
		a.unwanted = true
		w.hasUnwanted = true
		return
	}
	if a.late {
		return
	}

	health := condition(a.server.condition.Load())
	if rival := c.findRival(i); rival != nil && health == healthy {
		// If two healthy servers are slow, the query is costly, and a further attempt would only add load.
		bothAnswer := a.server.heardAfter(a.began) && rival.heardAfter(a.began)
		if bothAnswer && waited >= announceAfter {
			c.announceReply(&w.batch)
		}
		return
	}

	// Hashed calls already go to all servers that hold the key.
	limited := health == healthy && c.m.Routing == service.Random
	usual := time.Duration(a.server.flight.latencies[c.method].Load()) + rpc.TransferTime(len(c.params))
	if limited && w.hedgeBudget < 1 || !shouldHedge(waited, usual, health) {
		return
	}
	next := c.prepareHedge(a.server)
	if next == hedgeImpossible {
		return
	}
	a.late = true
	if next == hedgeSettled || next >= 0 {
		w.late = append(w.late, lateCall{c, next})
	}
	switch {
	case next < 0:
	case limited:
		w.hedgeBudget--
		w.p.hedged.Add(1)
	default:
		w.p.retries.Add(1)
	}
}

// findRival returns a healthy server that is working on the same query as the i-th attempt, or nil.
func (c *call) findRival(i int) *backend {
	if c.m.Routing == service.Broadcast { // each server has its own part
		return nil
	}

	c.mu.Lock()
	defer c.mu.Unlock()
	if c.hasAnswer() {
		return nil
	}
	for other := range c.attemptsMade {
		server := c.attempts[other].server
		running := other != i && !slices.Contains(c.done, other)
		if running && condition(server.condition.Load()) == healthy {
			return server
		}
	}
	return nil
}

// hasAnswer reports whether any server has answered. The caller holds the lock.
func (c *call) hasAnswer() bool {
	return slices.ContainsFunc(c.done, func(i int) bool { return wasAnswered(c.attempts[i].err) })
}

// heardAfter reports whether the server has answered a call or probe after a time of the proxy's clock.
func (b *backend) heardAfter(t time.Duration) bool {
	return time.Duration(b.flight.lastAnswer.Load()) > t
}

// announceReply keeps the client from hedging through another gateway.
func (c *call) announceReply(b *rpc.Batch) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if reply, ok := c.reply.(*rpc.Reply); ok && !c.answered {
		reply.Announce(b)
	}
}

// isUnwanted reports whether the client has its response from another server, or has disconnected.
func (c *call) isUnwanted() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.answered || c.isAbandoned()
}

// isAbandoned reports whether the client has disconnected. It must not have its response yet.
func (c *call) isAbandoned() bool {
	reply, ok := c.reply.(*rpc.Reply)
	return ok && reply.Abandoned()
}

// What hedge returns besides the number of an attempt.
const (
	hedgeSettled    = -1 - iota // the results of other servers are enough
	hedgeUnneeded               // the client has its response
	hedgeImpossible             // no other server can answer it
)

// prepareHedge prepares another attempt because a server has not answered in time. The call cannot end
// before the attempt that it returns or, if that is settled, before settle.
func (c *call) prepareHedge(late *backend) (next int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.answered {
		return hedgeUnneeded
	}
	if c.m.Routing == service.Hashed && c.hasAnswer() {
		if c.awaitsBetterCopy(late) {
			return hedgeImpossible
		}
		c.pending++
		return hedgeSettled
	}
	if c.prefersRefuser(late) {
		c.pending++
		return hedgeSettled
	}
	server := c.hedgeServer()
	if server == nil {
		return hedgeImpossible
	}
	next = c.attemptsMade
	c.attempts[next].server = server
	c.tried = append(c.tried, server)
	c.attemptsMade++
	c.pending++
	c.racing++
	c.firstWins = true
	if !c.fanOut { // otherwise other attempts may be reading it
		c.fanOut = true
	}
	return next
}

// hedgeServer returns a further server for a call that no server has answered yet, or nil. The
// caller holds the lock.
func (c *call) hedgeServer() *backend {
	if c.attemptsMade == len(c.attempts) || c.placement != nil {
		return nil
	}
	switch c.m.Routing {
	case service.Random:
		c.noteTried()
		if b := c.chooseUntried(c.cluster.lastActives.Load().backends); b != nil && b.state() == healthy {
			return b
		}
	case service.Hashed:
		// Other servers may not have the key. Like new calls, this one goes to them only if
		// those that have it cannot be reached.
		for i := range c.attemptsMade {
			if a := &c.attempts[i]; a.err == nil && condition(a.server.condition.Load()) != unreachable {
				return nil
			}
		}
		c.noteTried()
		return c.nextSuccessor()
	}
	return nil
}

// respondNow replies with the results so far.
func (c *call) respondNow(b *rpc.Batch) {
	c.mu.Lock()
	if !c.answered {
		c.respond(b)
	}
	c.endAttempt()
}
