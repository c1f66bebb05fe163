// Package overload decides when a proxy or client sends the queries of a model whose callers are giving up.
//
// Servers execute calls in order. Under lasting overload, each query thus gets its turn when its caller is about to
// leave, and hardly any is answered. So while most callers of a model leave, a Gate admits only as many queries as
// the servers answer promptly. The others wait, and the newest goes first. None is refused.
package overload

import (
	"container/list"
	"hash/maphash"
	"maps"
	"math"
	"sync"
	"sync/atomic"
	"time"
)

const (
	// threshold is the excess of abandoned over answered queries at which a model counts as overloaded.
	threshold = 16
	// memory is roughly how long abandoned and answered queries count toward the threshold.
	memory = 10 * time.Second
	// minWindow is the number of queries that an overloaded model may always have in flight.
	minWindow = 6
	// minDelay and patienceShare determine how long a forwarded query should take: a share of the time for which
	// callers wait, but no less than the minimum.
	minDelay      = 200 * time.Millisecond
	patienceShare = 8
	// maxModels bounds the memory, because callers choose the names.
	maxModels = 1024
)

var seed = maphash.MakeSeed()

// Key returns the key of the model with a name.
func Key(name []byte) uint64 { return maphash.Bytes(seed, name) }

// Gate admits queries. The zero value is ready for concurrent use.
type Gate struct {
	active atomic.Bool // whether there are models, so that a query usually needs no lock

	mu     sync.Mutex
	models map[uint64]*model // the models with recently abandoned queries
	swept  time.Time
}

// Ticket is a query of an overloaded model.
type Ticket struct {
	// Admitted is closed when it is the query's turn.
	Admitted chan struct{}

	model   *model
	issued  time.Time
	place   *list.Element // the ticket's element in model.waiting
	running bool
}

// Enter returns nil if a query of a model can be forwarded at once, and otherwise its ticket.
func (g *Gate) Enter(key uint64) *Ticket {
	if !g.active.Load() {
		return nil
	}

	g.mu.Lock()
	defer g.mu.Unlock()
	m := g.models[key]
	if m == nil || !m.overloaded() {
		return nil
	}

	t := &Ticket{Admitted: make(chan struct{}), model: m, issued: time.Now()}
	t.place = m.waiting.PushBack(t)
	m.age(t.issued)
	m.admit()
	return t
}

// Skip takes a query out of the queue, because its caller will wait no longer.
func (g *Gate) Skip(t *Ticket) {
	g.mu.Lock()
	defer g.mu.Unlock()
	t.model.waiting.Remove(t.place)
	t.model.patience = time.Since(t.issued)
}

// End records the end of any query. Its ticket is nil, admitted or skipped.
func (g *Gate) End(key uint64, t *Ticket, abandoned bool) {
	if !abandoned && !g.active.Load() {
		return
	}

	g.mu.Lock()
	defer g.mu.Unlock()
	now := time.Now()
	g.sweep(now)
	if abandoned {
		g.track(key, now)
	}

	m := g.models[key]
	if m == nil {
		return
	}
	if t != nil && t.running {
		m.running--
	}
	m.age(now)
	m.count(abandoned)
	m.admit()
}

// track adds a model unless it is known. The caller holds the lock.
func (g *Gate) track(key uint64, now time.Time) {
	if g.models == nil {
		g.models = map[uint64]*model{}
	}
	if g.models[key] == nil && len(g.models) < maxModels {
		g.models[key] = &model{aged: now}
		g.active.Store(true)
	}
}

// sweep forgets the models that have recovered, at most once a second. The caller holds the lock.
func (g *Gate) sweep(now time.Time) {
	if now.Sub(g.swept) < time.Second {
		return
	}

	g.swept = now
	maps.DeleteFunc(g.models, func(_ uint64, m *model) bool {
		m.age(now)
		return m.excess < 0.5 && m.running == 0 // queries only wait while others run
	})
	g.active.Store(len(g.models) > 0)
}

type model struct {
	excess   float64 // abandoned minus answered queries, over roughly the period memory
	answers  float64 // answered queries, over roughly the period delay()
	aged     time.Time
	patience time.Duration // how long the last caller that gave up had waited

	running int       // admitted tickets
	waiting list.List // of *Ticket, the newest last
}

func (m *model) overloaded() bool { return m.excess > threshold }

// delay returns how long a forwarded query should take.
func (m *model) delay() time.Duration { return max(minDelay, m.patience/patienceShare) }

// age lets the counts decay.
func (m *model) age(now time.Time) {
	passed := now.Sub(m.aged).Seconds()
	m.excess *= math.Exp(-passed / memory.Seconds())
	m.answers *= math.Exp(-passed / m.delay().Seconds())
	m.aged = now
}

func (m *model) count(abandoned bool) {
	if abandoned {
		m.excess++
		return
	}
	m.excess = max(m.excess-1, 0)
	m.answers++
}

// hasRoom reports whether the servers would answer one more query promptly. By Little's law, queries take the time
// of delay if as many are in flight as are answered in that time.
func (m *model) hasRoom() bool {
	return !m.overloaded() || m.running < minWindow+int(m.answers)
}

// admit lets the newest queries pass while there is room.
func (m *model) admit() {
	for m.waiting.Len() > 0 && m.hasRoom() {
		t := m.waiting.Remove(m.waiting.Back()).(*Ticket)
		t.running = true
		m.running++
		close(t.Admitted)
	}
}
