// Package shared stores values by ID that servers share through MIX, such as
// counts.
//
// A value has up to three parts. The common part is what all servers have: the
// results of past MIXes. The sent part is what this server has contributed to a
// MIX whose result it has not received yet. The own part is what has changed
// here since. Sent and own parts together are the diff, which the next MIX gets.
package shared

import (
	"maps"
	"slices"
	"sync/atomic"

	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// Kind defines how a type of value is merged and encoded.
type Kind[V any] struct {
	// Merge applies a later part of a value to an earlier one. It returns a new
	// value and leaves its arguments as they are.
	Merge func(earlier, later V) V
	// Fold merges the values that two servers have sent, in server order. If it is nil, Merge is used.
	Fold func(first, next V) V

	Append func(b []byte, v V) []byte
	Read   func(d *mpack.Decoder) V
}

// Parts are the common, the sent and the own part of a value. Those that do not
// exist are zero.
type Parts[V any] [3]V

const (
	common = iota
	sent
	own
)

// Table stores values in rows, which keep their numbers until they are removed.
// It is an engine.Mixable and an engine.Requeuer. Methods that change it need
// exclusive access; the others may be called concurrently.
type Table[V any] struct {
	// Accept, if set, reports whether to store a value that results from a MIX.
	// If not, its common part is removed.
	Accept func(id []byte, v V) bool

	// AssumeIncluded makes Put assume that a result contains the last diff unless Requeue was called, even if it lacks an ID.
	AssumeIncluded bool

	kind    Kind[V]
	rows    []row[V]
	numbers map[string]int32         // row number by ID
	free    []int32                  // rows that are not in use
	changed []int32                  // rows that are in the diff, and some that no longer are
	sorted  atomic.Pointer[[]string] // cached result of IDs; nil after the IDs change

	diffs   uint32 // how often Diff was called
	waiting bool   // whether the next Put may contain what was sent
	version uint64
}

type row[V any] struct {
	id     string
	parts  Parts[V]
	has    [3]bool // whether each element of parts is set
	listed bool    // whether the row is in Table.changed
	diffs  uint32  // Table.diffs at the last change of the own part; later diffs contain the change
}

func (r *row[V]) inDiff() bool { return r.has[sent] || r.has[own] }

func (r *row[V]) drop(part int) {
	var none V
	r.parts[part], r.has[part] = none, false
}

// New returns an empty table.
func New[V any](kind Kind[V]) *Table[V] {
	return &Table[V]{kind: kind, numbers: map[string]int32{}}
}

// Find returns the row of an ID, or -1 if there is none.
func (t *Table[V]) Find(id []byte) int {
	if i, ok := t.numbers[string(id)]; ok {
		return int(i)
	}
	return -1
}

// Row returns the row of an ID. If there is none, it adds one without a value.
func (t *Table[V]) Row(id []byte) int {
	if i := t.Find(id); i >= 0 {
		return i
	}
	i := len(t.rows)
	if n := len(t.free); n > 0 {
		i = int(t.free[n-1])
		t.free = t.free[:n-1]
	} else {
		t.rows = append(t.rows, row[V]{})
	}
	t.rows[i].id = string(id)
	t.numbers[t.rows[i].id] = int32(i)
	t.sorted.Store(nil)
	return i
}

// Remove removes a row from this server.
func (t *Table[V]) Remove(i int) {
	delete(t.numbers, t.rows[i].id)
	t.rows[i] = row[V]{listed: t.rows[i].listed}
	t.free = append(t.free, int32(i))
	t.sorted.Store(nil)
}

// Clear removes all rows from this server.
func (t *Table[V]) Clear() { t.Replace(New(t.kind)) }

// Replace takes over the rows of another table, which must not be used anymore.
func (t *Table[V]) Replace(by *Table[V]) {
	t.rows, t.numbers, t.free, t.changed = by.rows, by.numbers, by.free, by.changed
	t.waiting = false
	t.sorted.Store(nil)
}

// ID returns the ID of a row.
func (t *Table[V]) ID(i int) string { return t.rows[i].id }

// IDs returns all IDs in the order of their bytes. The caller must not change
// the list.
func (t *Table[V]) IDs() []string {
	if p := t.sorted.Load(); p != nil {
		return *p
	}
	list := slices.Sorted(maps.Keys(t.numbers))
	t.sorted.Store(&list)
	return list
}

// Value returns the value of a row, if it has one.
func (t *Table[V]) Value(i int) (v V, ok bool) { return t.from(common, i) }

// DiffOf returns the value of a row without its common part, if it has other
// parts.
func (t *Table[V]) DiffOf(i int) (v V, ok bool) { return t.from(sent, i) }

func (t *Table[V]) from(part, i int) (v V, ok bool) {
	for r := &t.rows[i]; part <= own; part++ {
		switch {
		case !r.has[part]:
		case ok:
			v = t.kind.Merge(v, r.parts[part])
		default:
			v, ok = r.parts[part], true
		}
	}
	return v, ok
}

// Parts returns the parts of a row's value, for reading.
func (t *Table[V]) Parts(i int) *Parts[V] { return &t.rows[i].parts }

// All yields the parts of all values, for changes that every server makes
// independently.
func (t *Table[V]) All(yield func(*Parts[V]) bool) {
	for i := range t.rows {
		if !yield(&t.rows[i].parts) {
			return
		}
	}
}

// Own returns the own part of a row's value for modification. The pointer is
// valid until a row is added or removed. It is zero if nothing has changed
// since the last Diff.
func (t *Table[V]) Own(i int) *V {
	r := &t.rows[i]
	if r.diffs != t.diffs {
		t.split(r)
	}
	r.has[own] = true
	if !r.listed {
		r.listed = true
		t.changed = append(t.changed, int32(i))
	}
	return &r.parts[own]
}

// split moves the own part of a row to the sent one if it has been sent.
func (t *Table[V]) split(r *row[V]) {
	if r.diffs != t.diffs && r.has[own] {
		t.add(r, sent, r.parts[own])
		r.drop(own)
	}
	r.diffs = t.diffs
}

// add merges a value into a part.
func (t *Table[V]) add(r *row[V], part int, v V) {
	if r.has[part] {
		v = t.kind.Merge(r.parts[part], v)
	}
	r.parts[part], r.has[part] = v, true
}
