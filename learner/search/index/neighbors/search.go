package neighbors

import (
	"math"

	"github.com/jubatus/jubatus-go/learner/kernels/topk"
	"github.com/jubatus/jubatus-go/learner/search/index/cells"
	"github.com/jubatus/jubatus-go/learner/search/index/compact"
)

// few is the number of rows up to which a search computes all distances, because
// people notice if one of a few is missing.
const few = 128

// search is reusable memory for one search.
type search struct {
	cells   cells.Search
	index   *Index
	vector  compact.Vector
	length2 float64 // the squared length of the query
	dense   compact.Dense

	sums    []int32 // by slot in the postings, 0 between searches
	touched []uint32

	top topk.Smallest[float64]
}

// Nearest returns up to limit rows nearest to a vector, the nearest first, in dst if
// it has enough capacity. The scores are squared distances.
func (x *Index) Nearest(v *compact.Vector, limit int, dst []topk.Match) []topk.Match {
	dst = dst[:0]
	limit = min(limit, x.rows.n)
	if limit <= 0 {
		return dst
	}
	s, ok := x.searches.Get().(*search)
	if !ok {
		s = &search{}
	}
	defer x.searches.Put(s)
	s.top.Reset(limit)
	if x.postings.rows > 0 {
		x.postings.search(s, v)
	}
	if x.cells.Len() > 0 {
		if len(s.dense) < x.features {
			s.dense = make(compact.Dense, x.features+x.features/8)
		}
		s.dense.Set(v)
		s.index, s.vector, s.length2 = x, *v, v.Length2()
		setSketch(&s.cells.Sketch, v)
		x.cells.Visit(&s.cells, s)
		s.dense.Unset(v)
	}
	for _, item := range s.top.Sorted() {
		dst = append(dst, topk.Match{Row: int(item.Row), Score: item.X})
	}
	return dst
}

// Consider implements cells.Selection.
func (s *search) Consider(row uint32) bool {
	w := &s.index.rows.at(int(row)).vector
	d2 := s.length2 + w.Length2() - 2*(s.vector.Unit*w.Unit*s.dense.Dot(w))
	return s.top.Add(max(d2, 0), row)
}

// Bound implements cells.Selection.
func (s *search) Bound() float32 {
	if last, full := s.top.Last(); full && s.index.rows.n > few {
		return float32(last.X)
	}
	return float32(math.Inf(1))
}
