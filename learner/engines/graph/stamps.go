package graph

import (
	"maps"

	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/engine/stamps"
)

// This file lets package stamps correct the times of changes in a cluster.

// Stamps implements engine.Stamped.
func (g *Graph) Stamps() engine.StampCorrector { return g.stamps }

func (g *Graph) newCorrector() *stamps.Corrector {
	return stamps.NewCorrector(g.now, stamps.Data{
		All:    g.allTimes,
		Change: g.changeTimes,
		Record: func(c *engine.Call) { c.Instead("put_nodes_here", noNumbers, noNumbers, noNumbers) },
	})
}

func (g *Graph) allTimes(yield func(uint64) bool) {
	for id := range g.nodes.slots {
		if !yield(g.nodes.get(id).changed) {
			return
		}
	}
	for id := range g.edges.slots {
		if !yield(g.edges.get(id).changed) {
			return
		}
	}
	if yield(g.removed.allAt) {
		maps.Values(g.removed.times)(yield)
	}
}

func (g *Graph) changeTimes(correct func(uint64) uint64) {
	// A node or an edge that was changed after its removal must keep a later time than the removal.
	corrected := func(id, changed uint64) uint64 {
		if removed := g.removed.last(id); removed > 0 && changed > removed {
			return max(correct(changed), correct(g.removed.times[id])+1, correct(g.removed.allAt)+1)
		}
		return correct(changed)
	}
	for id := range g.nodes.slots {
		n := g.nodes.get(id)
		n.changed = corrected(id, n.changed)
	}
	for id := range g.edges.slots {
		e := g.edges.get(id)
		e.changed = corrected(id, e.changed)
	}

	for id, at := range g.removed.times {
		g.removed.times[id] = correct(at)
	}
	g.removed.allAt = correct(g.removed.allAt)
}

// noteRaised notifies the corrector if the change that the call c has just made to a node or an edge has a time from the future.
func (g *Graph) noteRaised(c *engine.Call, id uint64) {
	stamp := g.removed.times[id]
	if n := g.nodes.get(id); n != nil {
		stamp = n.changed
	} else if e := g.edges.get(id); e != nil {
		stamp = e.changed
	}

	now := g.now()
	g.stamps.Raised(stamp, now)
	g.stamps.Note(c, stamp, now)
}

// noteCopies reports the times in copies of nodes, which the call c has merged, to the corrector.
func (g *Graph) noteCopies(c *engine.Call, nodes ...nodeCopy) {
	var latest uint64
	for _, n := range nodes {
		latest = max(latest, n.changed)
		for _, e := range n.edges {
			latest = max(latest, e.changed)
		}
	}
	g.stamps.Note(c, latest, g.now())
}

// noteParcel is like noteCopies for a parcel.
func (g *Graph) noteParcel(c *engine.Call, p parcel) {
	g.noteCopies(c, p.nodes...)

	var latest uint64
	for i := 1; i < len(p.removed); i += 2 {
		latest = max(latest, p.removed[i])
	}
	g.stamps.Note(c, latest, g.now())
}

// Stamps implements engine.Stamped.
func (m *member) Stamps() engine.StampCorrector { return m.stamps }

func (m *member) newCorrector() *stamps.Corrector {
	return stamps.NewCorrector(m.env.Now, stamps.Data{
		// A clear or load replaces m.own.
		All:    func(yield func(uint64) bool) { m.own.allTimes(yield) },
		Change: func(correct func(uint64) uint64) { m.own.changeTimes(correct) },
		Record: func(c *engine.Call) { c.Instead(putRecords, putArguments(nil, nil)...) },
	})
}

func (l *ledger) allTimes(yield func(uint64) bool) {
	for _, e := range l.entries {
		if !yield(e.changed) || !yield(e.linked) {
			return
		}
	}
}

func (l *ledger) changeTimes(correct func(uint64) uint64) {
	for _, e := range l.entries {
		linkedLast := e.linked > e.changed // this order decides whether a removed node exists again
		e.changed, e.linked = correct(e.changed), correct(e.linked)
		if linkedLast {
			e.linked = max(e.linked, e.changed+1)
		} else {
			e.changed = max(e.changed, e.linked)
		}
	}
	l.end.log = newLogID() // mirrors have the old times
}
