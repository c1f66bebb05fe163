// Package columns records what the keys of a model's data mean, and reads data accordingly. It is
// how engines of edition 2 read values, whatever way they came in.
//
// A column has the kind that the configuration declares. In other columns, each value has the kind
// that it looks like: "3.5" is a number, "2024-05-01" a time. Their kind is that of most values,
// and matters only where a value's form is ambiguous, as for a number among times. What is known
// about a column is a summary that servers merge by MIX.
package columns

import (
	"math"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/jubatus/jubatus-go/internal/cell"
	"github.com/jubatus/jubatus-go/learner/engine/edition"
	"github.com/jubatus/jubatus-go/learner/engine/shared"
)

// Table is the columns of a model. It is safe for concurrent use.
type Table struct {
	// Unscaled can be set before the table is used. It then does not learn the scales of numbers,
	// which is most of the cost of learning them.
	Unscaled bool
	// Edition and Example belong to an anomaly detector that uses the table, and its lock guards them.
	Edition edition.Edition
	Example Example

	declared atomic.Pointer[Declared]
	sparse   atomic.Pointer[[]string] // the keys of the columns that are declared sparse
	literal  bool

	mu        sync.RWMutex
	summaries *shared.Table[summary]
	views     []view // by row of summaries
	// runs are the numbers of plain data that summaries and views do not count yet, by row. They
	// have the most frequent kind of their column, so they cannot change how data are read.
	runs  []extent
	all   int32         // the row of allData, or -1
	rows  int           // the number of rows in use
	epoch atomic.Uint64 // changes when rows may have been renumbered, or the kind of a column changes
}

// view is derived from all parts of a column's summary, so that reading does not merge them.
type view struct {
	mostly cell.Kind // the kind of the tally
	tally
	sample  sample
	sampled moments // the moments of the usual numbers in the sample
	scale   Scale
}

// allData is the ID of a summary that counts all data, and, in its count of numbers, the data that
// have any number. No key with this ID is recorded.
var allData = []byte("\x00")

// maxKey is the length of the longest key that is recorded.
const maxKey = 256

// New returns a table that has learned nothing. declared is nil if the table's keys are not datum keys.
func New(declared Declared) *Table {
	t := &Table{summaries: shared.New(summaries), all: -1}
	t.use(declared)
	return t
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
	Scale // describes the column's numbers, its times in seconds or the lengths of its vectors

	// Recorded reports whether the table has learned values of the column. It records
	// cell.MaxColumns keys of up to 256 bytes.
	Recorded bool
	// Coded reports whether the column's numbers may be codes: it is not declared, all are
	// integers, and some values were strings.
	Coded bool
	// Share is the share of all data that had the column.
	Share float64
}

var noView view

// view returns the view of a row, which may be -1.
func (t *Table) view(row int32) *view {
	if row < 0 {
		return &noView
	}
	return &t.views[row]
}

// find returns the row of a key, or -1.
func (t *Table) find(key []byte) int32 {
	if string(key) == string(allData) {
		return -1
	}
	return int32(t.summaries.Find(key))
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
		t.views, t.runs = append(t.views, view{}), append(t.runs, extent{})
	}
	t.views[row] = v
}

// Keys returns the keys of the recorded columns.
func (t *Table) Keys() []string {
	t.mu.RLock()
	defer t.mu.RUnlock()
	return slices.DeleteFunc(slices.Clone(t.summaries.IDs()), func(key string) bool { return key == string(allData) })
}

// Scale returns the scale of a column's numbers.
func (t *Table) Scale(key []byte) Scale {
	t.mu.RLock()
	defer t.mu.RUnlock()
	return t.view(t.find(key)).scale
}

// describe sets the statistics of a cell of a row.
func (t *Table) describe(c *Cell, r *Row) {
	if c.Stats == nil {
		r.stats = append(r.stats, Stats{})
		c.Stats = &r.stats[len(r.stats)-1]
	}
	v := t.view(c.row)
	c.Scale, c.Recorded = v.scale, c.row >= 0
	c.Coded = v.quoted && !v.fractional && !c.declared
	c.Share = min(float64(v.data)/max(r.Data, 1), 1)
}

// describeRow sets the statistics of a row and its cells.
func (t *Table) describeRow(r *Row) {
	all := t.view(t.all)
	r.Data, r.Measured = float64(all.data), all.numbers > 0
	if t.Unscaled {
		return
	}
	for i := range r.Cells {
		if c := &r.Cells[i]; !c.IsString() {
			t.describe(c, r)
		}
	}
}

// Learn counts a row that Read or ReadPlain has read, and updates the statistics of its cells.
func (t *Table) Learn(r *Row) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.all < 0 {
		t.all = int32(t.enter(allData))
	}
	stale, measured := r.epoch != t.epoch.Load(), false
	if r.plain != nil && stale {
		r.addPlain()
	} else if r.plain != nil {
		t.learnPlain(r.plain, r.layout.slots)
		measured = len(r.plain.Nums) > 0
	}
	for i := range r.Cells {
		c := &r.Cells[i]
		measured = measured || !c.IsString() && c.Kind != cell.Binary && (!c.quoted || c.declared || c.Number != math.Trunc(c.Number))
		if c.row < 0 || stale {
			if c.row = t.find(c.Key); c.row < 0 && t.hasRoom(c.Key) {
				c.row = int32(t.enter(c.Key))
			}
		}
		if c.row >= 0 {
			t.add(c, i == 0 || r.Cells[i-1].row != c.row)
		}
	}
	for _, all := range [...]*tally{&t.summaries.Own(int(t.all)).tally, &t.views[t.all].tally} {
		all.data++
		if measured {
			all.numbers++
		}
	}
	t.describeRow(r)
}

// trusted is the sample size at which the fences begin to decide which numbers enter the moments.
const trusted = 16

// count counts a value of a column, and returns this server's part of its summary. first reports
// whether the value is the first of its column in a datum.
func (t *Table) count(row int32, kind cell.Kind, first, quoted bool) *summary {
	own, v := t.summaries.Own(int(row)), &t.views[row]
	own.count(kind, first, quoted)
	v.count(kind, first, quoted)
	if kind != v.mostly {
		t.endRun(int(row))
		if kind := v.kind(); kind != v.mostly {
			v.mostly = kind
			t.epoch.Add(1)
		}
	}
	return own
}

// add learns a cell. first reports whether it is the first of its column in a datum.
func (t *Table) add(c *Cell, first bool) {
	own, v := t.count(c.row, c.Kind, first, c.quoted), &t.views[c.row]
	switch c.Kind {
	case cell.Category, cell.Set:
		own.addFrequent(c.Text)
	case cell.Vector:
		n := uint32(len(c.Elements))
		own.addLengths(n, n)
		v.addLengths(n, n)
		fallthrough
	case cell.Number, cell.Time:
		own.extent.add(c.Number)
		v.extent.add(c.Number)
		if !t.Unscaled {
			t.addToScale(own, v, c.row, min(max(c.Number, -limit), limit))
		}
	}
}

// addToScale updates the scale of a column that has just counted a number.
func (t *Table) addToScale(own *summary, v *view, row int32, x float64) {
	if r := rank(v.numbers, x); v.sample.add(r) {
		own.sample.add(r)
		v.scale.fences, v.sampled = v.sample.fences()
	}
	if len(v.sample) >= trusted && v.scale.Place(x) == Usual {
		own.usual.add(x)
	}
	v.measure(t.summaries.Parts(int(row)))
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
	v.mostly = v.kind()
	t.setView(row, v)
}
