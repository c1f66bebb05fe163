// Package points stores the feature vectors of the methods euclid and cosine in edition 2, and
// finds those nearest to a vector.
//
// Vectors are stored, saved and shared with their original values. Distances are computed from
// those values, with a scale that standardizes numbers and weights words by statistics of the
// stored rows. Rows and queries always have the same scale, so a row is at distance 0 from its own
// values.
//
// A small column compares a query with all rows. A larger one has an index that proposes
// candidates. The index depends on the scale, so when the statistics have changed, a new one is
// built, a few rows with each change, and then replaces it.
package points

import (
	"sync"
	"sync/atomic"

	"github.com/jubatus/jubatus-go/learner/features/fv"
)

// Column contains feature vectors as rows 0 to n-1. Methods that change it need exclusive
// access; the others may be called concurrently.
type Column struct {
	cosine   bool
	features features
	rows     rows

	substitute Store // holds the rows instead of the column, or is nil; see Delegate

	index *index                // nil while there are few rows
	fresh atomic.Pointer[scale] // the scale without an index, or nil if rows have changed since
	next  *index                // an index that is being built, or nil
	schedule

	vectorIndexes []*vectorIndex
	soleVector    *int // the key of the vector that makes up all of every row, and so needs no vectorIndex

	builder  builder   // reusable buffer for Set
	previous point     // reusable buffer for compact
	searches sync.Pool // of *search
}

// New returns an empty column that compares vectors by their cosine or their Euclidean distance.
func New(cosine bool) *Column { return &Column{cosine: cosine, features: newFeatures()} }

// Len returns the number of rows.
func (c *Column) Len() int { return c.rows.n }

// Set replaces the vector of a row, or adds a row if its number is Len. If a feature repeats,
// its values are added.
func (c *Column) Set(row int, v *fv.Vector) {
	c.forgetFeatures()
	c.builder.reset()
	next := uint32(0)
	for i := range v.Len() {
		f := c.features.intern(v.Key(i), next)
		c.builder.add(f, c.features.list[f].kind, v.Value(i))
		next = f + 1
	}
	c.set(row, c.compact(c.builder.vector(), row))
}

// compact rounds the vector for a row if that does no harm. A vector alone does not show whether
// its values differ only slightly from those of all others, so it is compared with the previous row.
func (c *Column) compact(v vector, row int) vector {
	rounded, lossy := c.builder.round(v)
	if !lossy || row == 0 {
		return rounded
	}
	previous := c.rows.at(row - 1)
	c.previous.block = &previous.block
	c.previous.plain, _ = previous.parts()
	if plain, _ := v.parts(); rounded.block.blurs(listDistance2(plain, 1, c.previous.plainList(), 1)) {
		return v
	}
	return rounded
}

// set stores a copy of a vector.
func (c *Column) set(row int, v vector) {
	if row == c.Len() {
		c.rows.add()
		if c.index != nil {
			c.index.grow()
		}
	} else {
		c.leave(row)
		c.features.count(c.rows.at(row), -1)
	}
	var neighbor vector
	if row > 0 {
		neighbor = *c.rows.at(row - 1)
	}
	*c.rows.at(row) = v.clone(&neighbor)
	c.features.count(&v, 1)
	c.enter(row)
	c.maintain()
}

// Remove removes a row. The last row gets its number.
func (c *Column) Remove(row int) {
	last := c.Len() - 1
	c.leave(row)
	c.features.count(c.rows.at(row), -1)
	if row != last {
		c.leave(last)
		*c.rows.at(row) = *c.rows.at(last)
		c.enter(row)
	}
	c.rows.removeLast()
	for _, x := range c.indexes() {
		if x.covers(last) {
			x.places = x.places[:last]
		}
	}
	for _, x := range c.vectorIndexes {
		x.codes.Truncate(last)
	}
	c.maintain()
}

// indexes returns the current index and the next one. They may be nil.
func (c *Column) indexes() [2]*index { return [2]*index{c.index, c.next} }

func (c *Column) enter(row int) {
	for _, x := range c.indexes() {
		if x.covers(row) {
			x.enter(uint32(row))
		}
	}
	for _, x := range c.vectorIndexes {
		if row < x.codes.Len() {
			x.enter(row)
		}
	}
}

func (c *Column) leave(row int) {
	for _, x := range c.indexes() {
		if x.covers(row) {
			x.leave(uint32(row))
		}
	}
}

// scale returns the scale with which queries are answered. Without an index, it depends on the
// rows alone.
func (c *Column) scale() *scale {
	if c.index != nil {
		return c.index.scale
	}
	s := c.fresh.Load()
	if s == nil {
		s = c.measure()
		c.fresh.Store(s)
	}
	return s
}

// forgetFeatures forgets the features that no row has, if there are many of them and no index.
// The time to compute a scale grows with their number.
func (c *Column) forgetFeatures() {
	const tolerated = 1024
	if c.index != nil || len(c.features.list) <= tolerated+2*c.features.values {
		return
	}
	c.renumberFeatures()
}

// renumberFeatures keeps only the features that rows have. There must be no index.
func (c *Column) renumberFeatures() {
	old := c.features
	c.features = newFeatures()
	for row := range c.Len() {
		v := c.builder.renumber(c.rows.at(row), &c.features, func(f uint32) uint32 {
			return c.features.intern([]byte(old.names.Name(f)), 0)
		})
		*c.rows.at(row) = v.clone(&vector{})
		c.features.count(&v, 1)
	}
	c.fresh.Store(nil)
}

// rows is a list of vectors in pages, so that adding one never copies all.
type rows struct {
	pages []*[pageRows]vector
	n     int
}

const pageRows = 1024

func (r *rows) at(i int) *vector { return &r.pages[uint(i)/pageRows][uint(i)%pageRows] }

// add adds an empty vector.
func (r *rows) add() {
	if r.n == len(r.pages)*pageRows {
		r.pages = append(r.pages, &[pageRows]vector{})
	}
	r.n++
}

func (r *rows) removeLast() {
	r.n--
	*r.at(r.n) = vector{}
	if free := r.n / pageRows; r.n%pageRows == 0 {
		r.pages[free] = nil
		r.pages = r.pages[:free]
	}
}
