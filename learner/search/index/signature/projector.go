package signature

import (
	"math"
	"sync"

	"github.com/jubatus/jubatus-go/learner/features/fv"
)

// Projector projects vectors on n random directions. The component of a feature
// in each direction is a normal deviate that depends only on its key. A
// Projector is safe for concurrent use.
type Projector struct {
	n       int
	threads int
	cache   *cache
	scratch sync.Pool // of *[]float32, n long
}

// NewProjector returns a Projector on n directions, at least 1. If threads is more than 1, features
// are summed in that number of blocks, sequentially, which only changes the rounding of sums. The
// deviates of at least the given number of features are cached, or more if they need little memory.
func NewProjector(n, threads, features int) *Projector {
	p := &Projector{n: n, threads: threads, cache: newCache(n, features)}
	p.scratch.New = func() any { s := make([]float32, n); return &s }
	return p
}

// Project returns the projections of a vector, in dst if it has enough
// capacity. Features are added in order, in single precision.
func (p *Projector) Project(v *fv.Vector, dst []float32) []float32 {
	dst = resize(dst, p.n)
	size := v.Len()
	if p.threads > 1 {
		size = int(math.Ceil(float64(float32(v.Len()) / float32(p.threads))))
	}
	if size >= v.Len() {
		p.sum(v, 0, v.Len(), dst)
		return dst
	}
	block := p.scratch.Get().(*[]float32)
	defer p.scratch.Put(block)
	for from := 0; from < v.Len(); from += size {
		clear(*block)
		p.sum(v, from, min(from+size, v.Len()), *block)
		for j, x := range *block {
			dst[j] += x
		}
	}
	return dst
}

// sum adds a range of features to the projections.
func (p *Projector) sum(v *fv.Vector, from, to int, dst []float32) {
	const atOnce = 64
	var seeds [atOnce]uint32
	var deviates [atOnce][]float32
	for ; from < to; from += atOnce {
		n := min(atOnce, to-from)
		for i := range n {
			seeds[i] = uint32(Hash(v.Key(from + i)))
		}
		p.cache.get(seeds[:n], deviates[:n])
		g, i := deviates[:n], 0
		for ; i+4 <= n; i += 4 {
			add4(dst, g[i], g[i+1], g[i+2], g[i+3],
				float32(v.Value(from+i)), float32(v.Value(from+i+1)), float32(v.Value(from+i+2)), float32(v.Value(from+i+3)))
		}
		for ; i < n; i++ {
			g, x := g[i][:len(dst)], float32(v.Value(from+i))
			for j := range dst {
				dst[j] += float32(x * g[j])
			}
		}
	}
}

// add4 adds four features, each projection in the order of the features.
func add4(dst, g0, g1, g2, g3 []float32, x0, x1, x2, x3 float32) {
	g0, g1, g2, g3 = g0[:len(dst)], g1[:len(dst)], g2[:len(dst)], g3[:len(dst)]
	for j, p := range dst {
		p += float32(x0 * g0[j])
		p += float32(x1 * g1[j])
		p += float32(x2 * g2[j])
		dst[j] = p + float32(x3*g3[j])
	}
}

// LSH returns the signature of a vector, in dst if it has enough capacity. Bit
// j is 1 if projection j is positive. The fraction of bits in which two
// signatures differ estimates the angle between the vectors.
func (p *Projector) LSH(v *fv.Vector, dst []uint64) []uint64 {
	projected := p.scratch.Get().(*[]float32)
	defer p.scratch.Put(projected)
	return Signs(p.Project(v, *projected), dst)
}

// Signs returns a bit vector in which bit j is 1 if number j is positive, in
// dst if it has enough capacity.
func Signs(numbers []float32, dst []uint64) []uint64 {
	dst = resize(dst, Words(len(numbers)))
	for w := range dst {
		var word uint64
		for j, x := range numbers[64*w : min(64*w+64, len(numbers))] {
			if x > 0 {
				word |= 1 << j
			}
		}
		dst[w] = word
	}
	return dst
}

// resize returns n zeros, in s if it has enough capacity.
func resize[T any](s []T, n int) []T {
	if cap(s) < n {
		return make([]T, n)
	}
	s = s[:n]
	clear(s)
	return s
}
