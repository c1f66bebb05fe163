package cells

import "github.com/jubatus/jubatus-go/learner/storage/topk"

// roundingSlack is the relative error of squared distances between sketches.
const roundingSlack = 1e-6

// patience is the number of cells without a candidate after which a search ends.
const patience = 16

// Search is the sketch to search for, with reusable memory.
type Search struct {
	Sketch Sketch

	cells      heap
	candidates heap

	least     []float32              // the least squared distance of each row of a List
	promising topk.Smallest[float32] // by these distances
}

// Selection collects the nearest rows.
type Selection interface {
	// Consider computes the distance of a row, and reports whether the row is selected.
	Consider(row uint32) bool
	// Bound returns the squared distance between sketches that another row must not reach to be
	// selected. It is infinite while more rows are needed.
	Bound() float32
}

// Visit passes the candidates in the nearest cells to a selection.
func (x *Index) Visit(s *Search, to Selection) {
	s.cells = s.cells[:0]
	for i := range x.heads {
		s.cells = append(s.cells, item{distance2(s.Sketch.head(), &x.heads[i]), uint32(i)})
	}
	s.cells.build()
	for idle := 0; len(s.cells) > 0 && idle < patience; idle++ {
		if c := x.cells[s.cells.pop().number]; s.scan(c, to) || len(c.rows) == 0 {
			idle = -1
		}
	}
}

// scan passes the candidates in a cell to a selection. It reports whether there was any.
func (s *Search) scan(c *cell, to Selection) bool {
	code, distance := s.Sketch.compare(&c.center)
	first, second := half(code[:words/2]), half(code[words/2:])
	square, twice := distance*distance, 2*distance
	slack := roundingSlack * square
	bound := to.Bound() + slack
	s.candidates = s.candidates[:0]
	found := false
	distances, others := c.distances[:len(c.halves)], c.others[:len(c.halves)]
	for i := range c.halves {
		h, d := differ(&c.halves[i], &first), distances[i]
		if square+d*(d-twice*cosines256[h]) >= bound {
			continue
		}
		found = true
		h += differ(&others[i], &second)
		if least := square + d*(d-twice*cosines512[h]); least < bound {
			s.candidates = append(s.candidates, item{least, uint32(i)})
		}
	}
	s.candidates.build()
	for len(s.candidates) > 0 {
		candidate := s.candidates.pop()
		if candidate.key >= bound {
			break
		}
		if to.Consider(c.rows[candidate.number]) {
			bound = to.Bound() + slack
		}
	}
	return found
}
