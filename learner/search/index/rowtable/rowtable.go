// Package rowtable stores rows that servers share. Each row has an id, typed
// columns, and a version: the server that last set the row, and when. The columns
// are contiguous in memory, for fast scans.
//
// Rows are numbered from 0 to n-1 in the order in which they were added. When
// a row is deleted, the last one gets its number.
package rowtable

import (
	"github.com/jubatus/jubatus-go/learner/kernels/rowids"
	"github.com/jubatus/jubatus-go/learner/search/index/neighbors"
	"github.com/jubatus/jubatus-go/learner/search/index/points"
	"github.com/jubatus/jubatus-go/learner/search/index/signature"
	"github.com/jubatus/jubatus-go/rpc/outcome"
)

// ErrFull is returned if a table has no room for another row: the limit is 2^32
// - 2 rows or 16 GB of ids.
var ErrFull error = outcome.TableFull

// Column is the type of a column.
type Column struct {
	kind   kind
	bits   int
	metric neighbors.Metric
	points bool // whether vectors keep their original values
}

type kind uint8

const (
	doubles kind = iota
	signatures
	vectors
)

// Bits returns the type of a column of signatures of n bits, at least 1.
func Bits(n int) Column { return Column{kind: signatures, bits: n} }

// Double returns the type of a column of float64 numbers.
func Double() Column { return Column{} }

// Vectors returns the type of a column of feature vectors.
func Vectors(m neighbors.Metric) Column { return Column{kind: vectors, metric: m} }

// Points returns the type of a column of feature vectors that keep their original values, and
// are compared in units that depend on all rows.
func Points(m neighbors.Metric) Column { return Column{kind: vectors, metric: m, points: true} }

// Table is a table of rows. Methods that change it need exclusive access; the
// others may be called concurrently. It implements engine.Mixable,
// engine.Requeuer and engine.Pusher.
type Table struct {
	schema []Column
	self   string
	content
	sharing
	stamps
	changes uint64
}

// content is the part of a table that is saved in models.
type content struct {
	ids      rowids.List
	columns  []column
	versions versions
	owners   []string // the first is the table's own
	numbers  map[string]uint32
	clock    uint64 // later than all times in the table

	tombstones tombstones // only a table with stamps adds any
}

// column contains the values of a column in the order of rows.
type column struct {
	words   []uint64 // Words(bits) per row
	doubles []float64
	vectors vectorColumn
}

// version is the owner that has written a row, in the upper 20 bits, and the
// time of its clock.
type version uint64

const (
	clockBits = 44
	maxClock  = 1<<clockBits - 1
	maxOwners = 1 << (64 - clockBits)
)

func newVersion(owner uint32, clock uint64) version {
	return version(uint64(owner)<<clockBits | clock)
}

func (v version) owner() uint32 { return uint32(v >> clockBits) }
func (v version) clock() uint64 { return uint64(v) & maxClock }

// New returns an empty table. Set assigns rows to the given owner.
func New(owner string, columns ...Column) *Table {
	t := &Table{schema: columns, self: owner}
	t.content = t.newContent()
	return t
}

func (t *Table) newContent() content {
	c := content{
		ids: rowids.New(), columns: make([]column, len(t.schema)),
		owners: []string{t.self}, numbers: map[string]uint32{t.self: 0},
		tombstones: tombstones{},
	}
	for i, s := range t.schema {
		if s.kind == vectors {
			c.columns[i].vectors = s.newVectors()
		}
	}
	return c
}

// Len returns the number of rows.
func (t *Table) Len() int { return t.ids.Len() }

// ID returns the id of a row, which never changes while it is in use.
func (t *Table) ID(row int) []byte { return t.ids.At(row) }

// Find returns the row of an id.
func (t *Table) Find(id []byte) (row int, ok bool) {
	row = t.ids.Find(id)
	return row, row >= 0
}

// All yields the numbers and ids of all rows.
func (t *Table) All(yield func(row int, id []byte) bool) {
	for row := range t.Len() {
		if !yield(row, t.ID(row)) {
			return
		}
	}
}

// Words returns the signatures of all rows in a column. The caller may only
// modify those of rows that it has just set with Set.
func (t *Table) Words(column int) []uint64 { return t.columns[column].words }

// WordsOf returns the signature of a row in a column.
func (t *Table) WordsOf(column, row int) []uint64 {
	w := signature.Words(t.schema[column].bits)
	return t.columns[column].words[row*w : row*w+w : row*w+w]
}

// Doubles returns the numbers of all rows in a column. The caller may only
// modify those of rows that it has just set with Set.
func (t *Table) Doubles(column int) []float64 { return t.columns[column].doubles }

// Vectors returns the feature vectors of all rows in a column. The caller may only set
// those of rows that it has just set with Set.
func (t *Table) Vectors(column int) *neighbors.Column {
	c, _ := t.columns[column].vectors.(neighborsColumn)
	return c.Column
}

// Points is like Vectors for a column of the type Points.
func (t *Table) Points(column int) *points.Column {
	c, _ := t.columns[column].vectors.(pointsColumn)
	return c.Column
}

// Set updates the version of the row with an id, so that it will be shared, and
// returns its number. For a new id, it appends a row of zeros, but no vector. The
// caller must then write the columns. The error is ErrFull.
func (t *Table) Set(id []byte) (row int, err error) {
	if t.clock >= maxClock {
		return 0, ErrFull
	}
	time := t.changeTime()
	v := newVersion(0, time)
	if row = t.ids.Find(id); row >= 0 {
		t.versions.set(row, v)
	} else if row, err = t.append(id, v); err != nil {
		return 0, err
	}
	t.noteSet(id, time)
	t.clock = max(t.clock, time+1)
	t.changes++
	return row, nil
}

// Renew updates the version of a row before its columns are written, like Set.
func (t *Table) Renew(row int) {
	if t.clock < maxClock {
		t.versions.set(row, newVersion(0, t.clock))
		t.clock++
	}
}

// Changes returns a number that increases whenever rows change.
func (t *Table) Changes() uint64 { return t.changes }

// append adds a row of zeros.
func (t *Table) append(id []byte, v version) (row int, err error) {
	c := &t.content
	if !c.ids.Add(id) {
		return 0, ErrFull
	}
	c.versions.add(v)
	for i := range c.columns {
		c.columns[i].grow(t.schema[i])
	}
	return c.versions.len() - 1, nil
}

func (c *column) grow(schema Column) {
	switch schema.kind {
	case doubles:
		c.doubles = append(rowids.Grow(c.doubles, 1), 0)
		return
	case vectors:
		return
	}
	w := signature.Words(schema.bits)
	n := len(c.words)
	c.words = rowids.Grow(c.words, w)[:n+w]
	clear(c.words[n:])
}

// Remove removes the row with an id on this server and reports whether there was
// one.
func (t *Table) Remove(id []byte) bool {
	row, found := t.Find(id)
	mayArrive := t.stamp != 0 && t.removals != nil // another server may not have shared the row yet
	if !found && !mayArrive {
		return false
	}

	time := t.changeTime()
	if t.removals != nil {
		t.removals[string(id)] = time
		t.addTombstone(id, time)
	} else {
		t.markDeleted(id, t.versions.at(row))
	}
	if found {
		t.drop(row)
	}
	t.clock = min(max(t.clock, time+1), maxClock)
	t.changes++
	return found
}

// Evict removes the row with an id, if there is one. Unlike Remove, it never affects other servers.
func (t *Table) Evict(id []byte) {
	if row, ok := t.Find(id); ok {
		t.drop(row)
		t.changes++
	}
}

// drop removes a row.
func (c *content) drop(row int) {
	last := c.ids.Len() - 1
	c.ids.Remove(row)
	c.versions.remove(row)
	for i := range c.columns {
		c.columns[i].remove(row, last)
	}
}

func (c *column) remove(row, last int) {
	switch {
	case c.vectors != nil:
		c.vectors.Remove(row)
		return
	case c.doubles != nil:
		c.doubles[row] = c.doubles[last]
		c.doubles = c.doubles[:last]
		return
	}
	w := len(c.words) / (last + 1)
	copy(c.words[row*w:row*w+w], c.words[last*w:])
	c.words = c.words[:last*w]
}

// Clear removes all rows and resets the clock. It also resets the record of
// what was received and sent, so that new rows are shared regardless of their
// time.
func (t *Table) Clear() {
	t.content = t.newContent()
	t.changes++
	t.markAllDeleted()
}

// owner returns the number of an owner and assigns one if it is new. It returns
// false if there are too many.
func (c *content) owner(name []byte) (number uint32, ok bool) {
	if n, ok := c.numbers[string(name)]; ok {
		return n, true
	}
	if len(c.owners) >= maxOwners {
		return 0, false
	}
	n := uint32(len(c.owners))
	c.owners = append(c.owners, string(name))
	c.numbers[string(name)] = n
	return n, true
}
