package rowstore

import (
	"slices"

	"github.com/jubatus/jubatus-go/learner/kernels/tight"
)

// insertable reports whether inserting the entries in one by one is cheaper than copying a row.
func insertable(row, in Row) bool {
	const (
		shortRow   = 32
		fewEntries = 128
	)
	return len(in) <= fewEntries && len(row) > shortRow+8*len(in)
}

// insert merges entries into a longer row in place, and sets their times.
func (s *Store) insert(id string, row, in Row) {
	timed := s.now != 0
	times := s.set[id]
	if timed && len(times) != len(row) {
		times = slices.Repeat(Times{times.At(0)}, len(row))
	}

	for _, e := range in {
		at, found := row.find(e.Feature)
		row = put(row, at, found, e)
		if timed {
			times = put(times, at, found, s.now)
		}
	}

	s.rows[id] = row
	if timed {
		s.set[id] = times
	} else {
		delete(s.set, id)
	}
}

func put[T any](list []T, at int, replace bool, value T) []T {
	if replace {
		list[at] = value
		return list
	}
	return tight.Insert(list, at, value)
}
