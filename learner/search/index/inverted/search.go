package inverted

import (
	"math"
	"slices"
	"unsafe"

	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/features/fv"
	"github.com/jubatus/jubatus-go/learner/kernels/numbering"
	"github.com/jubatus/jubatus-go/learner/kernels/prefetch"
	"github.com/jubatus/jubatus-go/learner/kernels/topk"
	"github.com/jubatus/jubatus-go/learner/search/index/signature"
)

// Scale implements similar.Rows.
func (x *Index) Scale() topk.Scale {
	if x.metric == Cosine {
		return topk.Similarity
	}
	return topk.Euclidean
}

// Symmetric reports whether the distance between two rows can be the same in
// both directions.
func (x *Index) Symmetric() bool { return x.metric == Euclidean }

// Nearest implements similar.Rows. Rows with the same score are in descending
// order of numbers. In the norm of the query, features with the same key are
// not summed first.
func (x *Index) Nearest(q *signature.Query, limit int, dst []topk.Match) []topk.Match {
	dst = dst[:0]
	if limit <= 0 || len(x.norms) == 0 {
		return dst
	}
	s := x.get()
	s.call = q.Vector.Call
	x.look(s, q.Vector)
	switch x.metric {
	case Cosine:
		const few = 3 // scanning this many rows takes as long as one cell of a sparse search (measured)
		if s.square != 0 {
			dst = x.similar(s, limit, few*s.cells >= len(x.norms), dst)
		}
	case Euclidean:
		x.products(s)
		dst = x.nearest(s, limit, dst)
	case EuclideanInCommon:
		const many = 8 // scan all rows from this many cells per row; that also has to mark the rows of all cells
		dst = x.nearestInCommon(s, limit, s.cells >= many*len(x.norms), dst)
	}
	s.release()
	x.searches.Put(s)
	return dst
}

// search is reusable memory for one search.
type search struct {
	call    *engine.Call // if it is canceled, the search ends early with an arbitrary result
	terms   []term
	numbers []uint32  // the numbers of the features that were looked up
	cells   int       // the total cells of all terms
	square  float64   // the squared norm of the query
	dots    []float64 // by row
	sums    []float64 // by row, 0 between searches
	touched []uint32  // the rows that have a sum; some may repeat
	top     topk.Smallest[float64]
}

// cellsPerStep is the number of cells that take as long as a step of engine.Call.
const cellsPerStep = 64

// term is a feature of the query that is in the index.
type term struct {
	value float64
	list  *list
}

// similar ranks rows by their cosine similarity to the query. If all is set, it
// scans all rows, which is faster if there are many cells, with the same
// result.
func (x *Index) similar(s *search, limit int, all bool, dst []topk.Match) []topk.Match {
	s.top.Reset(min(limit, len(x.norms)))
	c := cosines{top: &s.top, square: s.square, root: math.Sqrt(s.square)}
	if all {
		x.products(s)
		dots := s.dots[:len(x.norms)]
		for row := len(dots) - 1; row >= 0; row-- {
			if dot, norm := dots[row], x.norms[row]; !c.far(dot, norm) {
				c.add(dot, norm, uint32(row))
			}
		}
	} else {
		x.multiply(s)
		for _, row := range slices.Backward(s.touched) {
			dot, norm := s.sums[row], x.norms[row]
			s.sums[row] = 0 // so that a repeated row counts once
			if !c.far(dot, norm) {
				c.add(dot, norm, row)
			}
		}
	}
	for _, item := range s.top.Sorted() {
		dst = append(dst, topk.Match{Row: int(^item.Row), Score: max(-1, min(-item.X, 1))})
	}
	return dst
}

// cosines collects the most similar rows. It is fastest if equally similar rows
// are added in descending order.
type cosines struct {
	top          *topk.Smallest[float64]
	square, root float64 // the query's squared norm, and its norm
	bound        float64 // the minimum ratio of squared dot product to squared norm

	// The values of the last row, because rows are often alike.
	dot, norm, similarity float64
}

// far reports whether a row is certainly too far away. For most rows, this
// avoids a square root and two divisions.
func (c *cosines) far(dot, norm float64) bool {
	least := c.bound * norm
	return float64(dot*math.Abs(dot)) < least && least > 1e-280 && least < math.MaxFloat64
}

// add adds a row unless its dot product is 0 or it does not exist.
func (c *cosines) add(dot, norm float64, row uint32) {
	if dot == 0 || norm == 0 {
		return
	}
	if dot != c.dot || norm != c.norm {
		c.dot, c.norm, c.similarity = dot, norm, 1
		if norm != c.square || dot != norm {
			c.similarity = (dot / math.Sqrt(norm)) / c.root
		}
	}
	if c.top.Add(-c.similarity, ^row) {
		if last, full := c.top.Last(); full && last.X < 0 {
			c.bound = float64(last.X*last.X) * c.square * (1 - 1e-12)
		}
	}
}

// nearestInCommon ranks the rows that have a feature in common with the query.
// all is as for similar.
func (x *Index) nearestInCommon(s *search, limit int, all bool, dst []topk.Match) []topk.Match {
	s.top.Reset(min(limit, x.n))
	if all {
		x.products(s)
		x.mark(s)
		d := newDistances(s)
		for row := len(s.dots) - 1; row >= 0; row-- {
			if s.sums[row] != 0 {
				s.sums[row] = 0
				norm := x.norms[row]
				if d2 := (d.square + norm) - 2*s.dots[row]; !(d2 >= d.bound) && norm > 0 {
					d.add(d2, uint32(row))
				}
			}
		}
	} else {
		x.multiply(s)
		taken := math.Copysign(0, -1) // never the result of a sum, which starts at 0
		for _, row := range s.touched {
			if dot := s.sums[row]; math.Float64bits(dot) != math.Float64bits(taken) {
				s.sums[row] = taken
				if norm := x.norms[row]; norm > 0 {
					s.top.Add(math.Sqrt(clip((s.square+norm)-2*dot)), ^row)
				}
			}
		}
		for _, row := range s.touched {
			s.sums[row] = 0
		}
	}
	for _, item := range s.top.Sorted() {
		dst = append(dst, topk.Match{Row: int(^item.Row), Score: item.X})
	}
	return dst
}

// distances collects the nearest rows. Equally distant rows must be added in
// descending order, so that later ones can be skipped.
type distances struct {
	top    *topk.Smallest[float64]
	square float64 // the squared length of the query
	bound  float64 // exclusive limit for squared distances, once there are enough rows
}

func newDistances(s *search) distances { return distances{&s.top, s.square, math.NaN()} }

func (d *distances) add(d2 float64, row uint32) {
	if d.top.Add(math.Sqrt(clip(d2)), ^row) {
		if last, full := d.top.Last(); full {
			d.bound = float64(last.X * last.X)
		}
	}
}

// nearest ranks all rows by their distance from the query. The dot products
// must have been computed.
func (x *Index) nearest(s *search, limit int, dst []topk.Match) []topk.Match {
	dst = dst[:0]
	s.top.Reset(min(limit, x.n))
	d, dots := newDistances(s), s.dots[:len(x.norms)]
	for row := len(dots) - 1; row >= 0; row-- {
		norm := x.norms[row]
		if d2 := (d.square + norm) - 2*dots[row]; !(d2 >= d.bound) && norm > 0 {
			d.add(d2, uint32(row))
		}
	}
	for _, item := range s.top.Sorted() {
		dst = append(dst, topk.Match{Row: int(^item.Row), Score: item.X})
	}
	return dst
}

// look looks up the features of a vector in order and computes its squared
// norm. If rows have the same features in the same order, their numbers are
// consecutive, and a comparison finds the next one. After a few misses, the
// remaining features are looked up together.
func (x *Index) look(s *search, v *fv.Vector) {
	s.terms, s.cells, s.square = s.terms[:0], 0, 0
	f, known, follows := uint32(0), false, false
	strays := 0
	for i := range v.Len() {
		key, next := v.Key(i), f+1
		if follows && int(next) < x.features.Len() && x.features.Name(next) == string(key) {
			f = next
		} else if strays++; strays > 2 {
			x.lookAll(s, v, i)
			return
		} else if f, known = x.features.Find(key); known {
			follows = f == next
		} else {
			follows = false
			f = numbering.None
		}
		x.take(s, f, v.Value(i))
	}
}

// lookAll looks up the features from start on together, which overlaps their
// memory accesses.
func (x *Index) lookAll(s *search, v *fv.Vector, start int) {
	s.numbers = x.features.FindAll(s.numbers[:0], v.Len()-start, func(i int) []byte { return v.Key(start + i) })
	var lines prefetch.Lines
	for some := range slices.Chunk(s.numbers, prefetch.Most/listLines) {
		for _, f := range some {
			if f != numbering.None {
				lines.Add(unsafe.Pointer(&x.postings[f]))
				lines.Add(unsafe.Pointer(&x.postings[f].states))
			}
		}
		lines.Load()
		for _, f := range some {
			if f != numbering.None {
				x.postings[f].prefetch(&lines)
			}
		}
		lines.Load()
	}
	for i, f := range s.numbers {
		x.take(s, f, v.Value(start+i))
	}
}

// take adds a feature with a value to a search. The feature may be
// numbering.None.
func (x *Index) take(s *search, f uint32, value float64) {
	s.square += float64(value * value)
	if f == numbering.None {
		return
	}
	l := &x.postings[f]
	s.terms = append(s.terms, term{value, l})
	s.cells += l.len()
}

// clip returns a squared distance, or 0 if rounding has made it negative.
func clip(d2 float64) float64 {
	if d2 < 0 {
		return 0
	}
	return d2
}

func (x *Index) get() *search {
	if s, ok := x.searches.Get().(*search); ok {
		return s
	}
	return &search{}
}

// release drops references to lists, which may be replaced before the next
// search.
func (s *search) release() {
	clear(s.terms)
	s.call = nil
}

// mark sets the sums of all existing rows that have a feature in common with
// the query to 1.
func (x *Index) mark(s *search) {
	x.grow(s)
	left := x.n
	for _, t := range s.terms {
		if left == 0 {
			return
		}
		rows := t.list.rows
		for i, v := range t.list.values[:len(rows)] {
			if row := rows[i]; v != 0 && s.sums[row] == 0 && x.norms[row] > 0 {
				s.sums[row] = 1
				left--
			}
		}
	}
}

// grow makes room for the sums of all rows.
func (x *Index) grow(s *search) {
	if len(s.sums) < len(x.norms) {
		s.sums = append(s.sums, make([]float64, len(x.norms)-len(s.sums))...)
	}
}

// multiply computes the dot products of all rows that have a feature in common
// with the query. Each is summed in the order of the features.
func (x *Index) multiply(s *search) {
	x.grow(s)
	s.touched = slices.Grow(s.touched[:0], s.cells)[:s.cells]
	n := 0
	sums, touched := s.sums, s.touched
	for _, t := range s.terms {
		if s.call.Steps(t.list.len()/cellsPerStep) != nil {
			break
		}
		values := t.list.values
		for i, row := range t.list.rows[:len(values)] {
			v := values[i]
			if v == 0 {
				continue
			}
			sum := sums[row]
			touched[n] = row // without a branch, which would be hard to predict
			if sum == 0 {
				n++
			}
			sums[row] = sum + float64(t.value*v)
		}
	}
	s.touched = touched[:n]
}
