package knn

import (
	"math"
	"math/bits"

	"github.com/jubatus/jubatus-go/learner/kernels/topk"
	"github.com/jubatus/jubatus-go/learner/search/index/signature"
)

// Measurer implements similar.Measurer.
type Measurer struct {
	*Index
	distances []float64 // the distances from the last measured row
	shares    []float64 // distances by the number of bits that differ, unless they are Euclidean
	query     signature.Query
	top       topk.Smallest[float64]
}

// NewMeasurer returns a Measurer for the rows of an index.
func NewMeasurer(x *Index) *Measurer {
	m := &Measurer{Index: x}
	if x.method != euclid {
		for h := range x.bits + 1 {
			m.shares = append(m.shares, float64(h)/float64(x.bits))
		}
	}
	return m
}

// Rows implements similar.Measurer.
func (m *Measurer) Rows() int { return m.Len() }

// NewestFirst implements similar.Measurer.
func (m *Measurer) NewestFirst() bool { return false }

// Measure implements similar.Measurer.
func (m *Measurer) Measure(row, limit int, dst []topk.Match) (nearest []topk.Match, symmetric bool) {
	m.Of(row, &m.query)
	if n := m.Len(); cap(m.distances) < n {
		m.distances = make([]float64, n+n/4)
	}
	m.distances = m.distances[:m.Len()]
	m.measure()
	dst = dst[:0]
	limit = min(limit, len(m.distances))
	if limit <= 0 {
		return dst, true
	}
	m.top.Reset(limit)
	bound := math.NaN()
	for row, d := range m.distances {
		if d >= bound {
			continue
		}
		if m.top.Add(d, uint32(row)) {
			if last, full := m.top.Last(); full {
				bound = last.X
			}
		}
	}
	return matches(m.top.Sorted(), 1, dst), true
}

// measure computes the distances between the query and all rows.
func (m *Measurer) measure() {
	words, w := m.Words(0), signature.Words(m.bits)
	hamming := func(row int) int {
		if w == 1 {
			return bits.OnesCount64(words[row] ^ m.query.Words[0])
		}
		return signature.Hamming(m.query.Words, words[row*w:row*w+w])
	}
	if m.method != euclid {
		for row := range m.distances {
			m.distances[row] = m.shares[hamming(row)]
		}
		return
	}
	norms := m.Doubles(1)
	square, twice := float64(m.query.Norm*m.query.Norm), 2*m.query.Norm
	for row := range m.distances {
		norm := norms[row]
		h := hamming(row)
		if h == 0 {
			m.distances[row] = math.Abs(m.query.Norm - norm)
			continue
		}
		m.distances[row] = math.Sqrt((square + float64(norm*norm)) - float64(float64(twice*norm)*m.cosines.At(h)))
	}
}

// Within implements similar.Measurer.
func (m *Measurer) Within(bounds []float64, dst []topk.Match) []topk.Match {
	for row, d := range m.distances[:len(bounds)] {
		if !(d > bounds[row]) {
			dst = append(dst, topk.Match{Row: row, Score: d})
		}
	}
	return dst
}
