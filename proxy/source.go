package proxy

import (
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/jubatus/jubatus-go/rpc/service"
	"github.com/jubatus/jubatus-go/rpc/wire/workload"
)

// This file keeps the updates of each source on one server. A source is a client's connection, whose updates may have an
// order that matters. So an overload is relieved by assigning whole sources to other servers, never single updates.

const (
	// sourceLifetime is how long a source is remembered after its last update has ended. MIX has shared its updates by
	// then, so its next one can go to any server.
	sourceLifetime = 2 * time.Second

	// newcomerMargin is how long before the last survey without overload a source may have begun and still count as a
	// cause of the overload. That survey may have seen only the source's first calls.
	newcomerMargin = 2 * surveyInterval
)

// source is what the proxy knows about the recent updates of one connection to one model. sourceTable.mu guards it.
type source struct {
	began, lastEnded time.Time

	// unanswered counts the source's unanswered updates, including one that is being routed.
	unanswered int

	// pipelines is set once the source has sent an update without waiting for the answer to the previous one.
	pipelines bool

	// onlyLabels is set while all of the source's updates have been labels or rewards, which follow their predictions or choices.
	onlyLabels bool

	// server is the server that got the source's latest example, choice or prediction, or nil.
	server *backend

	// assigned is set if the source was assigned its server during an overload.
	assigned bool
}

// sourceRoute says where the next call of a source goes.
type sourceRoute uint8

const (
	toLearningServer sourceRoute = iota
	toOwnServer                  // the server in source.server
	toLeastUsedServer
)

// route decides where the next call of s goes. works reports whether s.server can take it. spreading is the overload
// that s may be moved to relieve, or nil.
//
// Clients that begin together all start on the learning server, because it takes two seconds to see that they overload
// it. They could never be spread if all of them stayed. So those that have come with the overload are assigned a server
// once, between two of their calls. A source that was there before, or that does not wait for its answers, stays.
func (s *source) route(works bool, spreading *overload) sourceRoute {
	switch {
	case works && (s.assigned || s.pipelines):
		return toOwnServer
	case spreading == nil:
		return toLearningServer
	case works && s.began.Before(spreading.calmAt.Add(-newcomerMargin)):
		return toOwnServer
	}
	return toLeastUsedServer
}

// overloadToRelieve returns the overload for which s may be moved at a call of class, or nil if there is none. Too many
// predictions are no reason to move a source of examples.
func (s *source) overloadToRelieve(class workload.Class, d *loadEstimate) *overload {
	if !s.onlyLabels {
		class = workload.Update
	}
	if !d.shouldSpreadCalls(class) {
		return nil
	}
	return d.overloadOf(class)
}

// isExpired reports whether s has paused for so long that its next update begins a new source.
func (s *source) isExpired(now time.Time) bool {
	return s.unanswered == 0 && now.Sub(s.lastEnded) >= sourceLifetime
}

// sourceTable has the sources of one model's updates, and sums up the calls of all its clients.
type sourceTable struct {
	// updates sums up the calls that write, and calls those of all classes. Each read is a source of its own there.
	updates, calls workload.Traffic

	mu   sync.Mutex
	byID map[uint64]*source

	// sweptAt is when expired sources were last removed from byID.
	sweptAt time.Time

	// counts has the number of sources in byID that each server has.
	counts map[*backend]int
}

// beginUpdate counts an update of the source id as unanswered, and returns that source. isLabel is set for a label or
// reward. isCopy is set for the copy of an update for a challenger. Copies are sent without waiting for each other,
// whatever their client does.
func (t *sourceTable) beginUpdate(id uint64, isLabel, isCopy bool, now time.Time) *source {
	t.mu.Lock()
	defer t.mu.Unlock()

	s := t.byID[id]
	if s != nil && s.isExpired(now) {
		t.move(s, nil)
		s = nil
	}
	if s == nil {
		if t.byID == nil {
			t.byID, t.counts = map[uint64]*source{}, map[*backend]int{}
		}
		t.forgetExpired(now)
		s = &source{began: now, onlyLabels: true}
		t.byID[id] = s
	}
	s.pipelines = s.pipelines || s.unanswered > 0 && !isCopy
	s.onlyLabels = s.onlyLabels && isLabel
	s.unanswered++
	return s
}

// endUpdate counts an update of s as answered.
func (t *sourceTable) endUpdate(s *source) {
	t.mu.Lock()
	defer t.mu.Unlock()
	s.unanswered--
	if s.unanswered == 0 {
		s.lastEnded = time.Now()
	}
}

// forgetExpired removes the sources that have expired at the time now, unless it has just done so. The caller holds t.mu.
func (t *sourceTable) forgetExpired(now time.Time) {
	if now.Sub(t.sweptAt) < surveyInterval {
		return
	}
	t.sweptAt = now
	maps.DeleteFunc(t.byID, func(_ uint64, s *source) bool {
		expired := s.isExpired(now)
		if expired {
			t.move(s, nil)
		}
		return expired
	})
}

// serverFor returns the server for a call of class from the source id, and records it as that source's. It returns nil if
// the connection has sent no updates recently, or if the call is to be routed as if it had not.
func (c *cluster) serverFor(id uint64, class workload.Class, d *loadEstimate) *backend {
	t, ranked, now := &c.sources, c.lastActives.Load().ranked, c.p.backends.clock.now()
	t.mu.Lock()
	defer t.mu.Unlock()
	s := t.byID[id]
	if s == nil || s.unanswered == 0 && s.isExpired(time.Now()) {
		return nil
	}

	// A source keeps its server if that server is only unable to take predictions for now. Just this prediction goes elsewhere.
	judged := class
	if class == workload.Prediction {
		judged = workload.Update
	}
	works := slices.Contains(ranked, s.server) && s.server.canBeLearningServer(judged, now)

	switch s.route(works, s.overloadToRelieve(class, d)) {
	case toLearningServer:
		s.assigned = false
		t.move(s, firstUsable(ranked, judged, nil, now))
	case toLeastUsedServer:
		s.assigned = true
		t.move(s, nil)
		t.move(s, t.leastUsed(ranked, judged, now, c.p.id.Load().Addr()))
	}
	if s.server == nil || !s.server.canBeLearningServer(class, now) {
		return nil
	}
	return s.server
}

// leastUsed returns the one of servers with the fewest sources that can take a call of class, or nil. now is the time of
// backendSet.clock. The proxy's address breaks ties, so that proxies with few sources do not all choose the same server.
// The caller holds t.mu.
func (t *sourceTable) leastUsed(servers []*backend, class workload.Class, now time.Duration, proxy string) *backend {
	usable := slices.DeleteFunc(slices.Clone(servers), func(b *backend) bool { return !b.canBeLearningServer(class, now) })
	if len(usable) == 0 {
		return nil
	}
	return slices.MinFunc(usable, func(a, b *backend) int {
		if t.counts[a] != t.counts[b] {
			return t.counts[a] - t.counts[b]
		}
		return workload.CompareServers(proxy, a.addr, b.addr)
	})
}

// move makes server, which may be nil, the server of s. The caller holds t.mu.
func (t *sourceTable) move(s *source, server *backend) {
	if s.server == server {
		return
	}
	if s.server != nil {
		t.counts[s.server]--
		if t.counts[s.server] == 0 {
			delete(t.counts, s.server)
		}
	}
	if server != nil {
		t.counts[server]++
	}
	s.server = server
}

// countedCall is what must be undone in a sourceTable when a call is answered. The zero value is a call that does not
// count.
type countedCall struct {
	size   int
	source *source // nil unless the call is an update
}

// countAsUnanswered adds c to the traffic of its model, and an update also to its source.
func (c *call) countAsUnanswered() {
	if c.class == workload.Other || c.cluster.isAlwaysSpread() {
		return
	}
	t := &c.cluster.sources
	c.counted.size = len(c.params)
	if !c.class.Writes() {
		t.calls.Begin(workload.NoSource, c.counted.size)
		return
	}
	t.calls.Begin(c.conn, c.counted.size)

	// A topic's consumer does not count as a source, because its key selects its server.
	isLabel := c.m.Routing == service.Issuer
	isConsumer := !isLabel && c.hasConsumerAffinityKey()
	if isConsumer {
		return
	}

	t.updates.Begin(c.conn, c.counted.size)
	_, isCopy := c.reply.(*mirroredCallCopy)
	c.counted.source = t.beginUpdate(c.conn, isLabel, isCopy, time.Now())
}

// countAsAnswered undoes countAsUnanswered. It must be called before the client gets its answer. Otherwise, the client's
// next call could seem to be concurrent with this one.
func (c *call) countAsAnswered() {
	if c.counted.size == 0 {
		return
	}
	t := &c.cluster.sources
	t.calls.End(c.counted.size)
	if c.counted.source != nil {
		t.updates.End(c.counted.size)
		t.endUpdate(c.counted.source)
	}
	c.counted = countedCall{}
}
