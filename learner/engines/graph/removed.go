package graph

import "github.com/jubatus/jubatus-go/learner/engine"

// removals are the nodes and edges that were removed from the cluster lately. A server that rejoins
// after a failure learns from them what it must remove. Nodes and edges have different ids.
//
// Times are in nanoseconds since 1970. A node or an edge that was changed after its removal exists
// again: for example, another server could not remove it.
type removals struct {
	times map[uint64]uint64 // the latest removal time of each id
	ids   []uint64          // in the order of their removal

	// At the time allAt, a clear or load removed everything with an id below all.
	all, allAt uint64
}

// maxRemovals is the number of removals that a server remembers.
const maxRemovals = 1 << 20

// add notes that a node or an edge was removed.
func (r *removals) add(id, at uint64) {
	if r.times == nil {
		r.times = map[uint64]uint64{}
	}
	if _, ok := r.times[id]; !ok {
		r.ids = append(r.ids, id)
	}
	r.times[id] = max(r.times[id], at)
	if len(r.ids) > maxRemovals {
		oldest := r.ids[:maxRemovals/4]
		for _, id := range oldest {
			delete(r.times, id)
		}
		r.ids = append([]uint64(nil), r.ids[len(oldest):]...)
	}
}

// addAll records that everything with an id less than below was removed at a time.
func (r *removals) addAll(below, at uint64) {
	if below > 0 {
		r.all, r.allAt = max(r.all, below), max(r.allAt, at)
	}
}

// last returns when a node or an edge was removed, or 0.
func (r *removals) last(id uint64) uint64 {
	at := r.times[id]
	if id < r.all {
		at = max(at, r.allAt)
	}
	return at
}

// after reports whether a node or an edge was removed after its last change.
func (r *removals) after(id, changed uint64) bool { return r.last(id) > changed }

// renewed returns the time of the last change for a node or an edge that is
// created: 0, unless it was removed before.
func (r *removals) renewed(id uint64) uint64 {
	if at := r.last(id); at > 0 {
		return at + 1
	}
	return 0
}

// renew makes a node that another server still has newer than its removal here. Its
// edges also become newer than a clear, after which only this server lacked them.
func (r *removals) renew(n *nodeCopy) {
	n.changed = max(n.changed, r.renewed(n.id))
	for i := range n.edges {
		if e := &n.edges[i]; r.times[e.id] <= e.changed {
			e.changed = max(e.changed, r.renewed(e.id))
		}
	}
}

// State implements engine.Stateful.
func (r *removals) State(s *engine.State) {
	s.Uint64(&r.all)
	s.Uint64(&r.allAt)
	n := s.Len(len(r.ids), maxRemovals)
	if s.Reading() {
		r.ids, r.times = nil, nil
		for range n {
			var id, at uint64
			s.Uint64(&id)
			s.Uint64(&at)
			r.add(id, at)
		}
		return
	}
	for _, id := range r.ids {
		at := r.times[id]
		s.Uint64(&id)
		s.Uint64(&at)
	}
}
