package inverted

import (
	"math"

	"github.com/jubatus/jubatus-go/learner/features/fv"
	"github.com/jubatus/jubatus-go/learner/kernels/topk"
)

// Measurer implements similar.Measurer for Euclidean distances. The distances
// of a row are symmetric only if its query vector contains all features of the
// row.
type Measurer struct {
	*Index
	vector  func(id []byte, v *fv.Vector)
	query   fv.Vector
	search  search
	norm    float64   // the squared norm of the last measured row
	squares []float64 // by row: the squared norm of its query vector
}

// NewMeasurer returns a Measurer for the rows of an index. vector sets v to the
// query vector for a row.
func NewMeasurer(x *Index, vector func(id []byte, v *fv.Vector)) *Measurer {
	return &Measurer{Index: x, vector: vector}
}

// Rows implements similar.Measurer.
func (m *Measurer) Rows() int { return len(m.norms) }

// Changes implements similar.Measurer.
func (m *Measurer) Changes() uint64 { return m.changes }

// NewestFirst implements similar.Measurer.
func (m *Measurer) NewestFirst() bool { return true }

// Measure implements similar.Measurer.
func (m *Measurer) Measure(row, limit int, dst []topk.Match) (nearest []topk.Match, symmetric bool) {
	m.vector(m.ID(row), &m.query)
	m.look(&m.search, &m.query)
	m.products(&m.search)
	m.search.release()
	for len(m.squares) < len(m.norms) {
		m.squares = append(m.squares, 0)
	}
	m.norm, m.squares[row] = m.norms[row], m.search.square
	return m.nearest(&m.search, limit, dst), m.whole(row)
}

// whole reports whether the query contains all features of a row.
func (m *Measurer) whole(row int) bool {
	if m.query.Len() != int(m.infos[row].live) {
		return false
	}
	for i := range m.query.Len() {
		f, ok := m.features.Find(m.query.Key(i))
		if !ok {
			return false
		}
		l := &m.postings[f]
		if at := l.find(uint32(row)); at < 0 || !l.live(at) || l.values[at] != m.query.Value(i) {
			return false
		}
	}
	return true
}

// Within implements similar.Measurer.
func (m *Measurer) Within(bounds []float64, dst []topk.Match) []topk.Match {
	squares, dots := m.squares[:len(bounds)], m.search.dots[:len(bounds)]
	for row, bound := range bounds {
		if bound < 0 {
			continue
		}
		const rounding = 1 + 1e-14
		if d2 := (squares[row] + m.norm) - 2*dots[row]; !(d2 > float64(bound*bound)*rounding) {
			dst = append(dst, topk.Match{Row: row, Score: math.Sqrt(clip(d2))})
		}
	}
	return dst
}
