// Package columns records what the keys of a model's data mean, and reads data accordingly. It is
// how engines of edition 2 read values, whatever way they came in.
//
// A column has the kind that the configuration declares. In other columns, each value has the
// kind that it looks like: "3.5" is a number, "2024-05-01" a time. Their kind is that of most
// values, and decides only where a value's form leaves room, as for a number among times. What
// is known about a column is a summary that nodes merge by MIX.
package columns

import (
	"math"
	"sync"

	"github.com/jubatus/jubatus-go/internal/cell"
	"github.com/jubatus/jubatus-go/learner/shared"
)

// Table is the columns of a model. It is safe for concurrent use.
type Table struct {
	declared Declared
	literal  bool

	mu        sync.RWMutex
	summaries *shared.Table[summary]
	views     []view // by row of summaries
	rows      int    // in use
	epoch     uint64 // changes when rows may have been renumbered
}

// view is derived from all parts of a column's summary, so that reading does not merge them.
type view struct {
	tally
	sample  sample
	sampled moments // of the usual numbers in the sample
	scale   Scale
}

// allData is the ID of a summary that counts all data, and as its numbers those with any
// number. No key with this ID is recorded.
var allData = []byte("\x00")

// maxKey is the length of the longest key that is recorded.
const maxKey = 256

// New returns a table that has learned nothing.
func New(declared Declared) *Table {
	return &Table{declared: declared, summaries: shared.New(summaries)}
}

// NewLiteral is like New for converters with rules, which treat strings and numbers differently.
// A string of an undeclared column is not read as a number or a time, or as missing, unless the
// column has mostly numbers, and a number is a string if the column has mostly strings.
func NewLiteral(declared Declared) *Table {
	t := New(declared)
	t.literal = true
	return t
}

// Stats is what a table knows about the column of a cell.
type Stats struct {
	Scale // of its numbers, its times in seconds or the lengths of its vectors

	// Mostly is the kind of most values that the table has learned.
	Mostly cell.Kind
	// Recorded reports whether the table has learned values of the column. It records
	// cell.MaxColumns keys of up to 256 bytes.
	Recorded bool
	// Known reports whether the model may have learned from the column: it is recorded, or the
	// table cannot record it.
	Known bool
	// Coded reports whether the column's numbers may be codes: it is not declared, all are
	// integers, and some values were strings.
	Coded bool
	// Share is the share of all data that had the column.
	Share float64
}

var noView view

// view returns the view of a row, which may be -1.
func (t *Table) view(row int) *view {
	if row < 0 {
		return &noView
	}
	return &t.views[row]
}

// find returns the row of a key, or -1.
func (t *Table) find(key []byte) int {
	if string(key) == string(allData) {
		return -1
	}
	return t.summaries.Find(key)
}

func (t *Table) hasRoom(key []byte) bool {
	return t.rows <= cell.MaxColumns && len(key) <= maxKey && string(key) != string(allData)
}

// enter returns the row of an ID, and adds one if there is none.
func (t *Table) enter(id []byte) int {
	row := t.summaries.Find(id)
	if row < 0 {
		row = t.summaries.Row(id)
		t.rows++
		t.setView(row, view{})
	}
	return row
}

func (t *Table) setView(row int, v view) {
	for row >= len(t.views) {
		t.views = append(t.views, view{})
	}
	t.views[row] = v
}

// Scale returns the scale of a column's numbers.
func (t *Table) Scale(key []byte) Scale {
	t.mu.RLock()
	defer t.mu.RUnlock()
	return t.view(t.find(key)).scale
}

// data returns the number of data that were learned.
func (t *Table) data() float64 { return float64(t.view(t.summaries.Find(allData)).data) }

// describe sets the statistics of a cell, given the number of all data.
func (t *Table) describe(c *Cell, data float64) {
	v := t.view(c.row)
	c.Scale, c.Mostly, c.Recorded = v.scale, v.kind(), c.row >= 0
	c.Known = c.Recorded || !t.hasRoom(c.Key)
	c.Coded = v.quoted && !v.fractional && !c.declared
	c.Share = min(float64(v.data)/max(data, 1), 1)
}

// describeRow sets the statistics of a row and its cells.
func (t *Table) describeRow(r *Row) {
	all := t.view(t.summaries.Find(allData))
	r.Data, r.Measured = float64(all.data), all.numbers > 0
	for i := range r.Cells {
		t.describe(&r.Cells[i], r.Data)
	}
}

// Learn counts a row that Read has filled, and updates the statistics of its cells.
func (t *Table) Learn(r *Row) {
	t.mu.Lock()
	defer t.mu.Unlock()
	all, one := t.enter(allData), tally{data: 1}
	for i := range r.Cells {
		c := &r.Cells[i]
		if !c.IsString() && c.Kind != cell.Binary && (!c.quoted || c.declared || c.Number != math.Trunc(c.Number)) {
			one.numbers = 1
		}
		if c.row < 0 || r.epoch != t.epoch {
			if c.row = t.find(c.Key); c.row < 0 && t.hasRoom(c.Key) {
				c.row = t.enter(c.Key)
			}
		}
		if c.row >= 0 {
			t.add(c, i == 0 || r.Cells[i-1].row != c.row)
		}
	}
	t.summaries.Own(all).merge(&one)
	t.views[all].merge(&one)
	t.describeRow(r)
}

// trusted is the size of a sample from which on its fences decide which numbers the moments get.
const trusted = 16

// add counts a cell. first reports whether it is the first of its column in a datum.
func (t *Table) add(c *Cell, first bool) {
	own, v := t.summaries.Own(c.row), &t.views[c.row]
	one := tally{quoted: c.quoted}
	one.kinds[c.Kind-cell.Number] = 1
	if first {
		one.data = 1
	}
	x := min(max(c.Number, -limit), limit)
	switch c.Kind {
	case cell.Vector:
		one.shortest, one.longest = uint32(len(c.Elements)), uint32(len(c.Elements))
		fallthrough
	case cell.Number, cell.Time:
		one.numbers, one.low, one.high, one.fractional = 1, x, x, x != math.Trunc(x)
	case cell.Category, cell.Set:
		own.frequent.add(c.Text)
	}
	own.merge(&one)
	v.merge(&one)
	if one.numbers == 0 {
		return
	}
	if r := rank(v.numbers, x); v.sample.add(r) {
		own.sample.add(r)
		v.scale.fences, v.sampled = v.sample.fences()
	}
	if len(v.sample) >= trusted && v.scale.Place(x) == Usual {
		own.usual.add(x)
	}
	v.measure(t.summaries.Parts(c.row))
}

// measure computes the scale of a view whose fences are up to date.
func (v *view) measure(parts *shared.Parts[summary]) {
	all := mergeMoments(mergeMoments(parts[0].usual, parts[1].usual), parts[2].usual)
	v.scale.Center, v.scale.Unit = v.scale.estimate(v.sampled, all)
	v.scale.Low, v.scale.High = v.low, v.high
}

// refresh derives the view of a row from its summary.
func (t *Table) refresh(row int) {
	var v view
	parts := t.summaries.Parts(row)
	for i := range parts {
		v.merge(&parts[i].tally)
		v.sample = mergeSamples(v.sample, parts[i].sample)
	}
	v.scale.fences, v.sampled = v.sample.fences()
	v.measure(parts)
	t.setView(row, v)
}
