package points

import (
	"math"

	"github.com/jubatus/jubatus-go/learner/features/fv"
	"github.com/jubatus/jubatus-go/learner/kernels/topk"
)

// Overlapping appends all rows whose cosine with a vector is above 0, in any order. The column must use the cosine and have
// only features that are compared by their values alone (plain ones). No feature of v may occur twice.
func (c *Column) Overlapping(dst []topk.Match, v *fv.Vector) []topk.Match {
	const noise = 1e-7 // the rounding noise in the cosine of rows whose products cancel out
	s := c.newSearch()
	defer c.searches.Put(s)
	if x := c.index; x != nil && x.inverted {
		s.setQuery(v)
		if s.query.factor == 0 {
			return dst
		}
		x.postings.multiply(&s.query, &s.products)
		for _, at := range s.products.touched {
			if r := &x.postings.slots[at]; r.length >= 0 && s.products.sums[at] > noise {
				dst = append(dst, topk.Match{Row: int(r.row), Score: s.products.sums[at]})
			}
			s.products.sums[at] = 0
		}
		return dst
	}
	// The rows are few, or a large share of them has each common feature.
	if n := c.Features(); len(s.values) < n {
		s.values = make([]float64, n+n/8)
	}
	spread := func(factor float64) {
		for i := range v.Len() {
			if f, ok := c.Feature(v.Key(i)); ok {
				s.values[f] = factor * v.Value(i)
			}
		}
	}
	spread(inverse(v.Norm()))
	for row := range c.Len() {
		dot, length2 := 0.0, 0.0
		for f, x := range c.Values(row) {
			dot, length2 = dot+x*s.values[f], length2+x*x
		}
		if cosine := dot / math.Sqrt(length2); cosine > noise {
			dst = append(dst, topk.Match{Row: row, Score: cosine})
		}
	}
	spread(0)
	return dst
}
