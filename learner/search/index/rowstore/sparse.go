// Package rowstore stores the original features of rows by id. Each feature name
// is stored once and identified by a number. A row contains its features in
// ascending order of numbers, which is the order in which the names were first
// used.
package rowstore

import (
	"maps"
	"slices"
	"unsafe"

	"github.com/jubatus/jubatus-go/learner/features/fv"
	"github.com/jubatus/jubatus-go/learner/kernels/numbering"
	"github.com/jubatus/jubatus-go/learner/kernels/prefetch"
)

// Store stores the features of rows by id. Methods that change it need
// exclusive access; the others may be called concurrently.
type Store struct {
	content
	now      uint64  // see SetTime
	incoming []Entry // reusable buffer for Merge
}

type content struct {
	features *numbering.Numbering
	rows     map[string]Row
	times
}

// Entry is the number and the value of a feature.
type Entry struct {
	Feature uint32
	Value   float64
}

// Row contains the features of a row in ascending order of numbers.
type Row []Entry

// New returns an empty store.
func New() *Store { return &Store{content: newContent()} }

func newContent() content {
	return content{numbering.New(), map[string]Row{}, times{set: map[string]Times{}, removed: map[string]uint64{}}}
}

// Row returns the features of a row, or false if there is no such row. The
// result is valid until the row changes.
func (s *Store) Row(id []byte) (Row, bool) {
	row, ok := s.rows[string(id)]
	return row, ok
}

// Len returns the number of rows.
func (s *Store) Len() int { return len(s.rows) }

// IDs yields the ids of all rows in any order.
func (s *Store) IDs(yield func(id string) bool) { maps.Keys(s.rows)(yield) }

// Name returns the name of a feature.
func (s *Store) Name(feature uint32) string { return s.features.Name(feature) }

// Merge merges the features of a vector into a row and adds the row if
// necessary. If a feature repeats, the last value is used.
func (s *Store) Merge(id []byte, v *fv.Vector) {
	in := s.incoming[:0]
	sorted := true
	for i := range v.Len() {
		e := Entry{s.features.Intern(v.Key(i)), v.Value(i)}
		sorted = sorted && (i == 0 || in[i-1].Feature < e.Feature)
		in = append(in, e)
	}
	if !sorted {
		in = lastOfEach(in)
	}
	s.incoming = in
	row, ok := s.rows[string(id)]
	if insertable(row, in) {
		s.insert(string(id), row, in)
		return
	}

	merged, fresh := row.merge(in)
	if !ok || fresh {
		s.rows[string(id)] = merged
	}
	if s.now != 0 {
		s.stamp(id, row, in, merged)
	} else {
		delete(s.set, string(id))
	}
	if cap(in) > 1<<16 {
		s.incoming = nil
	}
}

// lastOfEach sorts entries by feature and keeps the last entry of each feature.
func lastOfEach(in []Entry) []Entry {
	slices.SortStableFunc(in, func(a, b Entry) int {
		switch {
		case a.Feature < b.Feature:
			return -1
		case a.Feature > b.Feature:
			return 1
		}
		return 0
	})
	n := 0
	for i, e := range in {
		if i+1 < len(in) && in[i+1].Feature == e.Feature {
			continue
		}
		in[n] = e
		n++
	}
	return in[:n]
}

// merge returns the row with entries merged into it; fresh reports whether the
// row was reallocated.
func (row Row) merge(in []Entry) (merged Row, fresh bool) {
	added := 0
	i := 0
	for _, e := range in {
		for i < len(row) && row[i].Feature < e.Feature {
			i++
		}
		if i < len(row) && row[i].Feature == e.Feature {
			row[i].Value = e.Value
		} else {
			added++
		}
	}
	if added == 0 {
		return row, false
	}
	merged = make(Row, 0, len(row)+added)
	i = 0
	for _, e := range in {
		for i < len(row) && row[i].Feature < e.Feature {
			merged = append(merged, row[i])
			i++
		}
		if i < len(row) && row[i].Feature == e.Feature {
			i++
		}
		merged = append(merged, e)
	}
	return append(merged, row[i:]...), true
}

// Vector sets v to the features of a row in order, or none if there is no such
// row.
func (s *Store) Vector(id []byte, v *fv.Vector) {
	v.Reset()
	row := s.rows[string(id)]
	// The names are scattered in memory, so prefetch them together.
	var lines prefetch.Lines
	for some := range slices.Chunk(row, prefetch.Most) {
		for _, e := range some {
			lines.Add(unsafe.Pointer(unsafe.StringData(s.features.Name(e.Feature))))
		}
		lines.Load()
		for _, e := range some {
			v.AppendString(s.features.Name(e.Feature), e.Value)
		}
	}
}

// Remove removes a row and reports whether there was one. The features keep
// their numbers.
func (s *Store) Remove(id []byte) bool {
	_, ok := s.rows[string(id)]
	delete(s.rows, string(id))
	delete(s.set, string(id))
	return ok
}

// Clear removes all rows and features.
func (s *Store) Clear() { s.content = newContent() }
