package proxy

import (
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/jubatus/jubatus-go/internal/cluster/routes"
	"github.com/jubatus/jubatus-go/internal/cluster/wanted"
	"github.com/jubatus/jubatus-go/internal/metrics"
	"github.com/jubatus/jubatus-go/internal/wait"
	"github.com/jubatus/jubatus-go/learner/service"
	"github.com/jubatus/jubatus-go/rpc"
)

// mirror sends copies of updates to one cluster. No client waits for it: a copy is missed if the queue is full, or if
// it has not succeeded within the time limit of a call.
type mirror struct {
	p            *Proxy
	typ, cluster string
	maxBytes     int64
	stop         context.CancelFunc

	queue  chan *update
	window chan struct{} // has an element for each copy in flight

	pending, bytes atomic.Int64 // of the copies that are queued or in flight
	copied, missed atomic.Uint64
}

const (
	maxQueued      = 1 << 16
	maxQueuedBytes = 32 << 20 // or an eighth of the memory for calls, if that is less
	maxInFlight    = 256
)

// add queues the copy of an update. It has no params if they are unknown.
func (m *mirror) add(u *update) {
	size := int64(len(u.params))
	u.client, u.deadline = nil, time.Now().Add(m.p.opt.InterconnectTimeout)
	m.pending.Add(1)
	if before := m.bytes.Add(size) - size; size > 0 && (before == 0 || before+size <= m.maxBytes) {
		select {
		case m.queue <- u:
			return
		default:
		}
	}
	m.end(size, false)
}

// end counts a copy that is no longer pending.
func (m *mirror) end(size int64, executed bool) {
	if executed {
		m.copied.Add(1)
	} else if m.missed.Add(1) == 1 {
		m.p.log.Warn("the challenger " + m.cluster + " has missed an update; jubatus model compare counts them")
	}
	m.bytes.Add(-size)
	m.pending.Add(-1)
}

// run sends the copies in their order until ctx is done.
func (m *mirror) run(ctx context.Context) {
	for {
		var u *update
		select {
		case u = <-m.queue:
		case <-ctx.Done():
			return
		}
		select {
		case m.window <- struct{}{}:
		case <-ctx.Done():
			return
		}
		m.send(ctx, u)
	}
}

// send starts a copy that has its place in the window. It waits while the cluster has no healthy server, so that
// a restart misses nothing.
func (m *mirror) send(ctx context.Context, u *update) {
	sent := copyInFlight{m, u}
	_, key, err := address(u.m.Method, u.params)
	for err == nil && time.Now().Before(u.deadline) {
		to := m.p.named(m.typ, m.cluster)
		if slices.ContainsFunc(to.actives(ctx, nil), func(b *backend) bool { return b.state() == healthy }) {
			m.p.start(ctx, nil, outgoing{u.m, u.params, key, 0, u.deadline}, to, sent)
			return
		}
		if !wait.Sleep(ctx, replacePause) {
			break
		}
	}
	sent.end(false)
}

// copyInFlight is the replier of a copy.
type copyInFlight struct {
	m *mirror
	u *update
}

func (c copyInFlight) end(executed bool) {
	<-c.m.window
	c.m.end(int64(len(c.u.params)), executed)
}

func (c copyInFlight) Send(*rpc.Batch, []byte) { c.end(true) }

// Fail sends a copy again that has not reached a server, unless its order matters.
func (c copyInFlight) Fail(_ *rpc.Batch, err error) {
	p := c.m.p
	again := func() { wait.Sleep(p.ctx, replacePause); c.m.send(p.ctx, c.u) }
	if !errors.Is(err, errConnect) || c.u.m.Routing != service.Random || !p.spawn(again) {
		c.end(false)
	}
}

// mirrors has the mirrors of a proxy. Both clusters of a pair keep theirs through promotions.
type mirrors struct {
	p *Proxy

	mu  sync.RWMutex
	all map[target]*mirror
}

// target is a cluster while it belongs to a pair with a challenger.
type target struct{ trial, cluster string }

// of returns the mirror of a pair's cluster.
func (s *mirrors) of(pair *wanted.Pair, cluster string) *mirror {
	key := target{pair.Trial, cluster}
	s.mu.RLock()
	m := s.all[key]
	s.mu.RUnlock()
	if m != nil {
		return m
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if m := s.all[key]; m != nil {
		return m
	}
	s.dropEnded()
	ctx, stop := context.WithCancel(s.p.ctx)
	m = &mirror{
		p: s.p, typ: pair.Type, cluster: cluster, maxBytes: maxQueuedBytes, stop: stop,
		queue: make(chan *update, maxQueued), window: make(chan struct{}, maxInFlight),
	}
	if limit := s.p.opt.Limits.Memory.Stats().Limit; limit > 0 {
		m.maxBytes = min(m.maxBytes, limit/8)
	}
	s.all[key] = m
	s.p.spawn(func() { m.run(ctx) })
	return m
}

// sweep stops the mirrors of challengers that were stopped.
func (s *mirrors) sweep() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.dropEnded()
}

// dropEnded is sweep for a caller that holds the lock.
func (s *mirrors) dropEnded() {
	maps.DeleteFunc(s.all, func(key target, m *mirror) bool {
		ended := !slices.ContainsFunc(s.p.pairs.All(), func(p wanted.Pair) bool { return p.Trial == key.trial }) && m.pending.Load() == 0
		if ended {
			m.stop()
		}
		return ended
	})
}

// flush waits until no copy is pending, or ctx is done.
func (s *mirrors) flush(ctx context.Context) {
	s.mu.RLock()
	all := slices.Collect(maps.Values(s.all))
	s.mu.RUnlock()
	for _, m := range all {
		for m.pending.Load() > 0 && wait.Sleep(ctx, firstPause) { //nolint:revive // it only waits
		}
	}
}

// each calls do with every pair, and with what its challenger has received.
func (s *mirrors) each(do func(wanted.Pair, routes.Copies)) {
	s.mu.RLock()
	defer s.mu.RUnlock()
	for _, pair := range s.p.pairs.All() {
		var c routes.Copies
		if m := s.all[target{pair.Trial, pair.Challenger}]; m != nil {
			c = routes.Copies{Copied: m.copied.Load(), Missed: m.missed.Load(), Pending: uint64(max(m.pending.Load(), 0))}
		}
		do(pair, c)
	}
}

// status reports the keys of get_proxy_status.
func (s *mirrors) status(set func(key, value string)) {
	s.each(func(pair wanted.Pair, c routes.Copies) {
		set(routes.StatusKey(pair.Name), routes.Status{Pair: pair, Copies: c}.String())
	})
}

var copiedCalls = metrics.Counter("jubatus_challenger_updates_total",
	"Updates that the proxy has copied to a challenger, by outcome: executed or missed.", "model", "outcome")

// metrics reports the figures for Prometheus.
func (s *mirrors) metrics(set metrics.Set) {
	s.each(func(pair wanted.Pair, c routes.Copies) {
		if pair.Trial != "" {
			set(copiedCalls, float64(c.Copied), pair.Name, "executed")
			set(copiedCalls, float64(c.Missed), pair.Name, "missed")
		}
	})
}
