package rowstore

import (
	"cmp"
	"errors"
	"maps"
	"slices"

	"github.com/jubatus/jubatus-go/learner/engine"
)

// times records when values were set and rows were removed, so that servers can merge their copies
// of a row. Times are in nanoseconds since 1970; 0 is unknown.
type times struct {
	set          map[string]Times
	removed      map[string]uint64
	removedBytes int // the memory of removed
}

// Times are the times at which the entries of a row were set. There is only one if all are the
// same, and none if they are unknown.
type Times []uint64

// At returns the time of an entry.
func (t Times) At(i int) uint64 {
	if len(t) == 0 {
		return 0
	}
	return t[min(i, len(t)-1)]
}

// SetTime sets the time of the following calls of Merge. It is 0 at first, which needs no memory.
func (s *Store) SetTime(now uint64) { s.now = now }

// Times returns when the values of a row were set, and when the row was last removed.
func (s *Store) Times(id []byte) (set Times, removed uint64) {
	return s.set[string(id)], s.removed[string(id)]
}

// SetTimes replaces the times of a row's values. A row without values gets the time of the feature "".
func (s *Store) SetTimes(id []byte, of func(feature string) uint64) {
	row, ok := s.rows[string(id)]
	if !ok {
		return
	}
	var list Times
	for _, e := range row {
		list = append(list, of(s.Name(e.Feature)))
	}
	if len(list) == 0 {
		list = Times{of("")}
	}
	if slices.Min(list) == slices.Max(list) {
		list = Times{list[0]}
	}
	s.set[string(id)] = list
}

// AllTimes yields the times of all values and removals, in any order.
func (s *Store) AllTimes(yield func(uint64) bool) {
	for _, list := range s.set {
		for _, at := range list {
			if !yield(at) {
				return
			}
		}
	}
	maps.Values(s.removed)(yield)
}

// ChangeTimes replaces the time of each value and removal by the result of change.
func (s *Store) ChangeTimes(change func(uint64) uint64) {
	for _, list := range s.set {
		for i, at := range list {
			list[i] = change(at)
		}
	}
	for id, at := range s.removed {
		s.removed[id] = change(at)
	}
}

// RemovedIDs yields the ids of rows that are marked as removed, in any order.
func (s *Store) RemovedIDs(yield func(id string) bool) { maps.Keys(s.removed)(yield) }

const (
	maxRemovedBytes = 32 << 20 // beyond this size, the oldest removals are dropped
	removalBytes    = 48       // the memory of a removal, besides its id
)

// MarkRemoved records that a client has removed a row at the given time, unless it is 0.
func (s *Store) MarkRemoved(id []byte, at uint64) {
	last, ok := s.removed[string(id)]
	if at <= last {
		return
	}
	s.removed[string(id)] = at
	if !ok {
		s.removedBytes += len(id) + removalBytes
	}
	for s.removedBytes > maxRemovedBytes {
		oldest := slices.Sorted(maps.Values(s.removed))[len(s.removed)/4]
		for id, at := range s.removed {
			if at <= oldest {
				delete(s.removed, id)
				s.removedBytes -= len(id) + removalBytes
			}
		}
	}
}

// stamp sets the times of a row after entries were merged into it.
func (s *Store) stamp(id []byte, before, in, after Row) {
	old := s.set[string(id)]
	n := len(after)
	if len(in) == n {
		n = 1
	}
	list := old
	if len(list) != n {
		list = make(Times, n)
		s.set[string(id)] = list
	}
	if len(in) == len(after) {
		list[0] = s.now
		return
	}
	for i, e := range after {
		if _, ok := in.find(e.Feature); ok {
			list[i] = s.now
		} else {
			at, _ := before.find(e.Feature)
			list[i] = old.At(at)
		}
	}
}

func (row Row) find(feature uint32) (int, bool) {
	return slices.BinarySearchFunc(row, feature, func(e Entry, feature uint32) int { return cmp.Compare(e.Feature, feature) })
}

var errTimes = errors.New("the times are those of other rows")

// State implements engine.Stateful. It saves the times, which models do not store.
func (s *Store) State(state *engine.State) {
	passIDs(state, s.set, len(s.rows), func(id string) {
		list, size := s.set[id], len(s.rows[id])
		n := state.Len(len(list), max(size, 1))
		if n != 1 && n != size {
			state.Fail(errTimes)
			return
		}
		if state.Reading() {
			list = make(Times, n)
			s.set[id] = list
		}
		for i := range list {
			state.Uint64(&list[i])
		}
	})
	passIDs(state, s.removed, maxRemovedBytes/removalBytes, func(id string) {
		at := s.removed[id]
		state.Uint64(&at)
		if state.Reading() {
			s.MarkRemoved([]byte(id), at)
		}
	})
}

// passIDs saves or restores the keys of a map, and calls value for the value of each.
func passIDs[T any](s *engine.State, m map[string]T, limit int, value func(id string)) {
	ids := slices.Sorted(maps.Keys(m))
	for i := range s.Len(len(ids), limit) {
		var id []byte
		if !s.Reading() {
			id = []byte(ids[i])
		}
		s.Bytes(&id)
		value(string(id))
	}
}
