package online

import (
	"math"

	"github.com/jubatus/jubatus-go/learner/kernels/layers"
)

// panel has many points in single precision, and bounds their squared distances from another point
// with vector instructions. Servers of all releases must find the same clusters, so the bounds only
// serve to skip distances that cannot matter. They ignore sparse coordinates.
type panel struct {
	origin []float64 // near the points, which keeps rounding errors small
	// Each block of layers.Width points has a vector for each coordinate, and one with their squared lengths.
	vectors []layers.Vec
	terms   []layers.Term // reusable buffer for combine
}

func newPanel(origin []float64, points int) *panel {
	blocks := (points + layers.Width - 1) / layers.Width
	return &panel{origin, make([]layers.Vec, blocks*(len(origin)+1)), make([]layers.Term, len(origin)+1)}
}

// blockOf returns the vectors of the block that contains a point.
func (p *panel) blockOf(point int) []layers.Vec {
	size := len(p.origin) + 1
	return p.vectors[point/layers.Width*size:][:size]
}

// probe is a point relative to the origin of a panel, with reusable memory.
type probe struct {
	factors []float32 // the point's coordinates, and then the factor for the squared lengths
	length2 float64   // reduced by the possible errors; -Inf if nothing can be said about the point
}

// set initializes the probe from a point's dense coordinates, relative to origin.
func (q *probe) set(dense, origin []float64) {
	const (
		smallest = 1e-15 // products of smaller numbers underflow, which is slow
		longest2 = 1e30  // longer points can overflow
	)
	if q.factors == nil {
		q.factors = make([]float32, len(origin)+1)
		q.factors[len(origin)] = -0.5
	}

	coordinates, length2 := q.factors[:len(origin)], 0.0
	for j := range coordinates {
		x := dense[j] - origin[j]
		length2 += x * x
		if math.Abs(x) < smallest {
			x = 0
		}
		coordinates[j] = float32(x)
	}

	// Each term adds a relative error of up to 2⁻²³. Twice as much also covers the errors of the exact distances.
	const absoluteError = 1e-20
	relativeError := float64(len(coordinates)+8) * 0x1p-22
	q.length2 = length2*(1-relativeError) - absoluteError
	if math.IsNaN(length2) || length2 > longest2 {
		clear(coordinates)
		q.length2 = math.Inf(-1)
	}
}

// set replaces a point.
func (p *panel) set(point int, q *probe) {
	block, lane := p.blockOf(point), point%layers.Width
	for j := range p.origin {
		block[j][lane] = q.factors[j]
	}
	block[len(p.origin)][lane] = float32(q.length2)
}

// bound sets dst to lower bounds for the squared distances of len(dst) points from a probe. first is a multiple of layers.Width.
func (p *panel) bound(dst []float64, first int, q *probe) {
	var sums layers.Vec
	length2 := q.length2
	for at := 0; at < len(dst); at += layers.Width {
		p.combine(&sums, p.blockOf(first+at), q.factors)

		some := dst[at:min(at+layers.Width, len(dst))]
		for i, sum := range sums[:len(some)] {
			some[i] = length2 - 2*float64(sum)
		}
	}
}

// combine sets sums to the sum of the vectors of a block, each multiplied by its factor.
func (p *panel) combine(sums *layers.Vec, block []layers.Vec, factors []float32) {
	if hasKernels {
		combineKernel(sums, block, factors[:len(block)])
		return
	}

	for j := range block {
		p.terms[j] = layers.Term{Row: &block[j], X: factors[j]}
	}
	layers.Combine(sums, p.terms)
}
