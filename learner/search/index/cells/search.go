package cells

import (
	"math"
	"slices"
	"sort"

	"github.com/jubatus/jubatus-go/learner/kernels/preload"
	"github.com/jubatus/jubatus-go/learner/kernels/topk"
)

// roundingSlack is the relative error of squared distances between sketches.
const roundingSlack = 1e-6

// patience is the number of cells without a candidate after which a search ends.
const patience = 16

// Search is the sketch to search for, with reusable memory.
type Search struct {
	Sketch Sketch

	cells      heap
	candidates heap
	differing  []uint16 // the bits in which the first half of each code in a cell differs from the query's

	least     []float32              // the least squared distance of each row of a List
	promising topk.Smallest[float32] // selects rows by their least distances
}

// Selection collects the nearest rows.
type Selection interface {
	// Consider computes the distance of a row, and reports whether the row is selected.
	Consider(row uint32) bool
	// Bound returns the squared distance between sketches that another row must not reach to be
	// selected. It is infinite while more rows are needed.
	Bound() float32
}

// Preloader is a Selection that can start to load a row while it considers another. The rows of a large index are rarely
// in the processor's cache.
type Preloader interface {
	// PreloadHeader starts to load what is needed to find the values of a row.
	PreloadHeader(row uint32)
	// PreloadValues starts to load the values of a row.
	PreloadValues(row uint32)
}

// Visit passes the candidates in the nearest cells to a selection.
func (x *Index) Visit(s *Search, to Selection) {
	s.cells = s.cells[:0]
	for i := range x.heads {
		s.cells = append(s.cells, item{distance2(s.Sketch.head(), &x.heads[i]), uint32(i)})
	}
	s.cells.build()
	for idle := 0; len(s.cells) > 0 && idle < patience; idle++ {
		c := x.cells[s.cells.pop().number]
		if len(s.cells) > 0 {
			preload.List(x.cells[s.cells[0].number].center[:])
		}
		if s.scan(c, to) || len(c.rows) == 0 {
			idle = -1
		}
	}
}

// scan passes the candidates in a cell to a selection. It reports whether there was any.
func (s *Search) scan(c *cell, to Selection) bool {
	preload.List(c.halves)
	preload.List(c.distances)

	code, distance := s.Sketch.compare(&c.center)
	first, second := half(code[:words/2]), half(code[words/2:])
	square, twice := distance*distance, 2*distance
	slack := roundingSlack * square
	bound := to.Bound() + slack

	s.differing = slices.Grow(s.differing[:0], len(c.rows))[:len(c.rows)]
	differAll(s.differing, c.halves, &first)
	tooMany := excludingBits(square, bound)

	s.candidates = s.candidates[:0]
	found := false
	for i, bits := range s.differing {
		if bits >= tooMany {
			continue
		}
		d := c.distances[i]
		if square+d*(d-twice*cosines256[bits]) >= bound {
			continue
		}

		found = true
		allBits := int(bits) + differ(&c.others[i], &second)
		if least := square + d*(d-twice*cosines512[allBits]); least < bound {
			s.candidates = append(s.candidates, item{least, c.rows[i]})
		}
	}

	s.propose(to, slack)
	return found
}

// excludingBits returns how many differing bits in half a code put a row beyond a bound, however far it is from the center.
// square is the query's squared distance from the center. No row at an acute angle is nearer than square times the squared sine.
func excludingBits(square, bound float32) uint16 {
	sine2 := float64(bound/square) + roundingSlack
	if !(sine2 < 1) {
		return math.MaxUint16
	}

	cosine := float32(math.Sqrt(1 - sine2))
	return uint16(sort.Search(len(cosines256), func(bits int) bool { return cosines256[bits] < cosine }))
}

// propose passes the candidates to a selection, the most promising first, until its bound excludes the others.
func (s *Search) propose(to Selection, slack float32) {
	preloader, preloads := to.(Preloader)
	if preloads {
		for _, candidate := range s.candidates {
			preloader.PreloadHeader(candidate.number)
		}
	}

	s.candidates.build()
	bound := to.Bound() + slack
	for len(s.candidates) > 0 {
		candidate := s.candidates.pop()
		if candidate.key >= bound {
			break
		}
		if preloads && len(s.candidates) > 0 {
			preloader.PreloadValues(s.candidates[0].number)
		}
		if to.Consider(candidate.number) {
			bound = to.Bound() + slack
		}
	}
}
