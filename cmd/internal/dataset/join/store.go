package join

import (
	"hash/maphash"
	"slices"
	"sort"
	"unique"
)

// store has the outcomes that events may still need, and counts what becomes of them.
//
// An id is in the map single or in the map several, never in both. Each outcome that was added is counted in the
// field all exactly once, under its present kind, even after it has been forgotten. Once that kind is unlikely to
// change, it is also counted in settled.
type store struct {
	seed    maphash.Seed
	single  map[uint64]entry   // Most ids have one outcome, which needs no slice. The keys are hashes of ids.
	several map[uint64][]entry // Each list is sorted by time.
	size    int

	all, settled Counts
}

// entry is a stored outcome. Entries are most of a consumer's memory, so the time has only 48 bits, and an entry 16 bytes.
type entry struct {
	label    unique.Handle[string]
	timeLow  uint32
	timeHigh int16
	kind     Kind
	state    countState
}

// countState says which counts of a store include an entry.
type countState uint8

const (
	provisional countState = iota
	settled
	uncounted // The outcome is kept only for events that are out of order. It counts only if it labels one.
)

func newEntry(x Outcome, kind Kind, state countState) entry {
	const limit = 1<<47 - 1 // This is in the year 6429.
	at := min(max(x.Time, -limit), limit)
	return entry{label: unique.Make(x.Label), timeLow: uint32(at), timeHigh: int16(at >> 32), kind: kind, state: state}
}

func (e entry) at() int64 { return int64(e.timeHigh)<<32 | int64(e.timeLow) }

func newStore() *store {
	return &store{seed: maphash.MakeSeed(), single: map[uint64]entry{}, several: map[uint64][]entry{}}
}

func (s *store) key(id string) uint64 { return maphash.String(s.seed, id) }

// add stores and counts an outcome. It reports whether the store had none with its id.
func (s *store) add(x Outcome, kind Kind) (first bool) {
	e := newEntry(x, kind, provisional)
	if kind == Missed {
		e.state = settled
	}
	s.count(e, 1)
	return s.insert(s.key(x.ID), e)
}

// addUncounted stores an outcome that belongs to the time before the first event.
func (s *store) addUncounted(x Outcome) {
	s.insert(s.key(x.ID), newEntry(x, Unmatched, uncounted))
}

func (s *store) insert(key uint64, e entry) (first bool) {
	s.size++
	list := s.several[key]
	if other, has := s.single[key]; has {
		list = []entry{other}
		delete(s.single, key)
	}
	if list == nil {
		s.single[key] = e
		return true
	}
	s.several[key] = slices.Insert(list, firstSince(list, e.at()+1), e)
	return false
}

// firstSince returns the index of the first entry from a time on.
func firstSince(list []entry, at int64) int {
	return sort.Search(len(list), func(i int) bool { return list[i].at() >= at })
}

// count adds n to the counts that include an entry.
func (s *store) count(e entry, n int) {
	if e.state == uncounted {
		return
	}
	s.all[e.kind] += n
	if e.state == settled {
		s.settled[e.kind] += n
	}
}

// raise gives an entry a kind if that is higher than its own, and reports whether it was.
func (s *store) raise(e *entry, kind Kind) bool {
	if kind <= e.kind {
		return false
	}
	s.count(*e, -1)
	e.kind = kind
	if kind == Joined {
		e.state = settled
	}
	s.count(*e, 1)
	return true
}

// match returns the label of the first outcome in an event's window, and classifies all outcomes with the event's id.
// Matching an event again changes no count.
func (s *store) match(key uint64, window period) (label string, joined bool) {
	e, has := s.single[key]
	if !has {
		return s.matchIn(s.several[key], window)
	}
	list := []entry{e}
	label, joined = s.matchIn(list, window)
	s.single[key] = list[0]
	return label, joined
}

func (s *store) matchIn(list []entry, window period) (label string, joined bool) {
	i := firstSince(list, window.from)
	before, after := list[:i], list[i:]
	joined = len(after) > 0 && after[0].at() <= window.to
	if joined {
		label = after[0].label.Value()
		s.raise(&after[0], Joined)
		after = after[1:]
	}

	// Both loops stop at the entries that another event has already visited, so that a frequent id does not take quadratic time.
	event := labeledEvent{window, joined}
	for i := range slices.Backward(before) {
		if !s.raise(&before[i], event.kindOf(before[i].at())) {
			break
		}
	}
	for i := range after {
		if !s.raise(&after[i], event.kindOf(after[i].at())) {
			break
		}
	}
	return label, joined
}

// firstUnused returns the time of an id's first outcome from a time on, unless that has labeled an event.
func (s *store) firstUnused(key uint64, since int64) (at int64, found bool) {
	list := s.several[key]
	if e, has := s.single[key]; has {
		list = []entry{e}
	}
	list = list[firstSince(list, since):]
	if len(list) == 0 {
		return 0, false
	}
	return list[0].at(), list[0].kind != Joined
}

// entries yields all entries, in no particular order.
func (s *store) entries(yield func(entry) bool) {
	for _, e := range s.single {
		if !yield(e) {
			return
		}
	}
	for _, list := range s.several {
		for _, e := range list {
			if !yield(e) {
				return
			}
		}
	}
}

// settle makes the kinds final for the outcomes that the events have passed. An unmatched outcome first waits for
// an event that was sent late.
func (s *store) settle(passed int64) {
	const patience = 10 * minute
	settle := func(e *entry) (changed bool) {
		waits := e.kind == Unmatched && e.at() >= passed-patience
		if e.state != provisional || e.at() >= passed || waits {
			return false
		}
		e.state = settled
		s.settled[e.kind]++
		return true
	}

	for key, e := range s.single {
		if settle(&e) {
			s.single[key] = e
		}
	}
	for _, list := range s.several {
		for i := range list {
			settle(&list[i])
		}
	}
}

// forget removes the outcomes from before a time, which settles them.
func (s *store) forget(before int64) {
	remove := func(e entry) bool {
		if e.at() >= before {
			return false
		}
		if e.state == provisional {
			s.settled[e.kind]++
		}
		s.size--
		return true
	}

	for key, e := range s.single {
		if remove(e) {
			delete(s.single, key)
		}
	}
	for key, list := range s.several {
		s.several[key] = slices.DeleteFunc(list, remove)
		if len(s.several[key]) == 0 {
			delete(s.several, key)
		}
	}
}

// reset removes all outcomes. The outcomes from the time again on also leave the counts, because they will be added again.
func (s *store) reset(again int64) {
	s.forget(again)
	for e := range s.entries {
		s.count(e, -1)
	}
	clear(s.single)
	clear(s.several)
	s.size = 0
}

// labeledEvent is an event that has its label.
type labeledEvent struct {
	window period
	joined bool
}

// kindOf classifies an outcome that has the event's id, but has not labeled it.
func (e labeledEvent) kindOf(at int64) Kind {
	switch {
	case e.joined:
		return Repeated
	case at < e.window.from:
		return Early
	case at > e.window.to:
		return Late
	}
	return Missed
}
