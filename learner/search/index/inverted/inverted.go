// Package inverted implements an inverted index: for each feature, it lists
// the rows that have the feature, with their values. A search reads only the
// lists of the features in the query, so it is exact and still fast if rows
// have few features in common.
package inverted

import (
	"math"
	"slices"
	"sync"
	"unsafe"

	"github.com/jubatus/jubatus-go/learner/features/fv"
	"github.com/jubatus/jubatus-go/learner/kernels/numbering"
	"github.com/jubatus/jubatus-go/learner/search/index/signature"
)

// Metric defines how an index compares rows with a vector.
type Metric uint8

const (
	// Cosine is the cosine of the angle between a row and the vector. Rows whose dot product with
	// the vector is 0 are never found.
	Cosine Metric = iota
	// Euclidean is the Euclidean distance.
	Euclidean
	// EuclideanInCommon is the Euclidean distance, but only rows that have a
	// feature in common with the vector are found.
	EuclideanInCommon
)

// Index is an inverted index. It implements similar.Rows and engine.Requeuer.
type Index struct {
	metric  Metric
	zeros   bool // whether rows whose values are all 0 exist
	changes uint64
	content
	sharing
	searches sync.Pool // of *search
}

// content is the part of an index that is saved in models. It has two parts:
// the common one, which all servers have, and the diff, which this server has
// changed since the last MIX. Without a cluster, everything is in the diff.
type content struct {
	features *numbering.Numbering
	postings []list // by feature
	rows     *numbering.Numbering
	infos    []info    // by row
	norms    []float64 // squared, by row; 0 for rows that do not exist
	n        int       // the number of rows that exist

	// hidden contains the common values that the diff overrides.
	hidden map[place]float64
}

type place struct{ feature, row uint32 }

// info describes a row, except for its cells.
type info struct {
	common, diff float64 // the row's squared norm is the sum of both
	live, diffs  uint32  // the numbers of live cells and of cells in the diff
	features     []uint32
}

// New returns an empty index.
func New(m Metric) *Index { return &Index{metric: m, content: newContent()} }

// KeepZeros sets whether rows whose values are all 0 exist. They have a Euclidean
// distance.
func (x *Index) KeepZeros(keep bool) *Index {
	x.zeros = keep
	return x
}

func newContent() content {
	return content{features: numbering.New(), rows: numbering.New(), hidden: map[place]float64{}}
}

// Len returns the number of rows.
func (x *Index) Len() int { return x.n }

// Find returns the number of the row with an id, if there is one. It does not
// change while the row exists.
func (x *Index) Find(id []byte) (row int, ok bool) {
	n, ok := x.rows.Find(id)
	return int(n), ok && x.there(n)
}

// ID returns the id of a row, which must not be changed.
func (x *Index) ID(row int) []byte {
	id := x.rows.Name(uint32(row))
	return unsafe.Slice(unsafe.StringData(id), len(id))
}

// All yields the numbers and ids of all rows, in ascending order of numbers.
func (x *Index) All(yield func(row int, id []byte) bool) {
	for row := range x.norms {
		if x.there(uint32(row)) && !yield(row, x.ID(row)) {
			return
		}
	}
}

func (x *Index) there(row uint32) bool { return x.norms[row] > 0 }

// Hash implements similar.Rows.
func (x *Index) Hash(v *fv.Vector, q *signature.Query) { q.Vector = v }

// Set implements similar.Rows. It keeps features of the row that are not in the
// query, and removes features whose value is 0. If a feature repeats, the last
// value is used. Rows without features do not exist, except as KeepZeros says. The
// error is always nil.
func (x *Index) Set(id []byte, q *signature.Query) error {
	x.merge(id, q.Vector)
	return nil
}

// origin is a feature of rows that have no other feature, so that they exist on other servers and
// in models, too. Its value is too small to change a distance.
var origin = []byte("\x00")

const originValue = 1e-150

// Zero reports whether the values of a row are all 0.
func (x *Index) Zero(row int) bool {
	features := x.infos[row].features
	return len(features) == 1 && x.features.Name(features[0]) == string(origin)
}

// merge merges the features of a vector into the row with an id.
func (x *Index) merge(id []byte, v *fv.Vector) {
	x.changes++
	if v.Len() == 0 {
		if _, ok := x.Find(id); ok || !x.zeros || !v.Zero() {
			return
		}
		row := x.row(id)
		x.set(x.feature(origin), row, originValue)
		x.updateNorm(row)
		return
	}
	row := x.row(id)
	for i := range v.Len() {
		x.set(x.feature(v.Key(i)), row, v.Value(i))
	}
	x.updateNorm(row)
}

// row returns the number of an id and assigns one if necessary.
func (c *content) row(id []byte) uint32 {
	row := c.rows.Intern(id)
	if int(row) == len(c.infos) {
		c.infos = append(c.infos, info{})
		c.norms = append(c.norms, 0)
	}
	return row
}

// feature returns the number of a feature and assigns one if necessary.
func (c *content) feature(key []byte) uint32 {
	f := c.features.Intern(key)
	if int(f) == len(c.postings) {
		c.postings = append(c.postings, list{})
	}
	return f
}

// set sets the value of a feature in a row.
func (x *Index) set(f, row uint32, value float64) {
	l, r := &x.postings[f], &x.infos[row]
	if value == 0 {
		if i := l.find(row); i >= 0 && l.live(i) {
			r.diff -= float64(l.values[i] * l.values[i])
			if x.kill(l, f, i) {
				x.prune(row)
			}
			l.compact()
		}
		return
	}
	i := l.at(row)
	r.diff = (r.diff - float64(l.values[i]*l.values[i])) + float64(value*value)
	x.toDiff(l, f, i)
	x.fill(l, i, value)
}

// toDiff moves a cell to the diff.
func (x *Index) toDiff(l *list, f uint32, i int) {
	if l.states[i]&inDiff != 0 {
		return
	}
	x.enter(l, f, i)
	row := l.rows[i]
	if l.states[i]&inCommon != 0 {
		x.hidden[place{f, row}] = l.values[i]
	}
	l.states[i] |= inDiff
	l.diffs++
	x.infos[row].diffs++
}

// fill sets a cell to a value other than 0.
func (x *Index) fill(l *list, i int, value float64) {
	if !l.live(i) {
		x.infos[l.rows[i]].live++
	}
	l.values[i] = value
}

// kill removes the value of a live cell. If there is a common value, or may be
// one after the next Put, the removal is recorded. kill reports whether the
// cell is garbage.
func (x *Index) kill(l *list, f uint32, i int) bool {
	if l.states[i]&inCommon != 0 || x.sending {
		x.toDiff(l, f, i)
	} else {
		x.leaveDiff(l, f, i)
	}
	x.infos[l.rows[i]].live--
	l.values[i] = 0
	if l.states[i] != 0 {
		return false
	}
	l.garbage++
	return true
}

// leaveDiff removes a cell from the diff and keeps its value.
func (x *Index) leaveDiff(l *list, f uint32, i int) {
	if l.states[i]&inDiff == 0 {
		return
	}
	row := l.rows[i]
	if l.states[i]&inCommon != 0 {
		delete(x.hidden, place{f, row})
	}
	l.states[i] &^= inDiff
	l.diffs--
	x.infos[row].diffs--
}

// prune removes features without a cell from the list of a row.
func (c *content) prune(row uint32) {
	r := &c.infos[row]
	r.features = slices.DeleteFunc(r.features, func(f uint32) bool {
		l := &c.postings[f]
		i := l.find(row)
		return i < 0 || l.states[i] == 0
	})
	slices.Sort(r.features)
	if r.features = slices.Compact(r.features); len(r.features) == 0 {
		r.features = nil
	}
}

// updateNorm computes the norm of a row. If the running sums have lost their
// precision, it sums the cells.
func (c *content) updateNorm(row uint32) {
	r := &c.infos[row]
	norm := 0.0
	switch {
	case r.live > 0:
		if norm = r.common + r.diff; !(norm > 0) {
			norm = 0
			for _, f := range r.features {
				l := &c.postings[f]
				v := l.values[l.find(row)]
				norm += float64(v * v)
			}
			if norm == 0 {
				// The row has features, however small, so it exists.
				norm = math.SmallestNonzeroFloat64
			}
			r.diff = norm - r.common
		}
	case r.common != 0:
		r.diff = -r.common
	default:
		r.diff = 0
	}
	if c.norms[row] > 0 {
		c.n--
	}
	if norm > 0 {
		c.n++
	}
	c.norms[row] = norm
}

// Remove removes the row with an id and reports whether there was one. If the
// id is added again, the row has the same number.
func (x *Index) Remove(id []byte) bool {
	row, ok := x.rows.Find(id)
	if !ok || x.infos[row].live == 0 {
		return false
	}
	x.changes++
	if x.putting {
		x.evicted = append(x.evicted, row)
	}
	r := &x.infos[row]
	pruned := false
	for _, f := range r.features {
		l := &x.postings[f]
		if i := l.find(row); l.live(i) && x.kill(l, f, i) {
			pruned = true
		}
	}
	features := r.features
	if pruned {
		features = slices.Clone(features)
		x.prune(row)
	}
	for _, f := range features {
		x.postings[f].compact()
	}
	x.updateNorm(row)
	return true
}

// Clear removes all rows and their numbers.
func (x *Index) Clear() { x.replace(newContent()) }
