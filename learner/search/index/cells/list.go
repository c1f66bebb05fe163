package cells

import (
	"math"
	"slices"

	"github.com/jubatus/jubatus-go/learner/kernels/rowids"
	"github.com/jubatus/jubatus-go/learner/kernels/topk"
)

// List has the codes of rows 0 to n-1, relative to the origin. A search compares all of them, which takes a few nanoseconds
// each. Unlike an Index, a list has no centers to find, so it is cheap enough to be computed from the rows instead of stored.
type List struct {
	halves, others []half // the two halves of each row's code, as in a cell
	lengths        []float32
}

var origin Sketch

// The origin is farther from the rows than the center of a cell, so a list needs wider bounds than an Index to miss as few
// neighbors.
var cautious256, cautious512 = cosines(Size/2, 3), cosines(Size, 3)

// Len returns the number of rows.
func (l *List) Len() int { return len(l.lengths) }

// Set replaces the sketch of a row, or adds a row if its number is Len.
func (l *List) Set(row int, s *Sketch) {
	if row == l.Len() {
		l.halves = append(rowids.Grow(l.halves, 1), half{})
		l.others = append(rowids.Grow(l.others, 1), half{})
		l.lengths = append(rowids.Grow(l.lengths, 1), 0)
	}

	code, length := s.compare(&origin)
	l.halves[row], l.others[row] = half(code[:words/2]), half(code[words/2:])
	l.lengths[row] = length
}

// Truncate keeps only the first n rows.
func (l *List) Truncate(n int) {
	n = min(n, l.Len())
	l.halves, l.others = l.halves[:n], l.others[:n]
	l.lengths = l.lengths[:n]
}

// Visit passes the candidates to a selection of up to limit rows.
func (l *List) Visit(s *Search, limit int, to Selection) {
	code, length := s.Sketch.compare(&origin)
	first, second := half(code[:words/2]), half(code[words/2:])
	square, twice := length*length, 2*length

	// The most promising rows come first, because they give a bound that excludes most others.
	s.least = slices.Grow(s.least[:0], l.Len())[:l.Len()]
	s.promising.Reset(2 * limit)
	worst := infinity
	for row, d := range l.lengths {
		least := square + d*(d-twice*cautious256[differ(&l.halves[row], &first)])
		s.least[row] = least
		if least < worst {
			s.promising.Add(least, uint32(row))
			worst = worstOf(&s.promising)
		}
	}
	for _, x := range s.promising.Sorted() {
		to.Consider(x.Row)
		s.least[x.Row] = infinity
	}

	slack := roundingSlack * square
	bound := to.Bound() + slack
	for row, least := range s.least {
		if least >= bound {
			continue
		}
		d := l.lengths[row]
		bits := differ(&l.halves[row], &first) + differ(&l.others[row], &second)
		isCandidate := square+d*(d-twice*cautious512[bits]) < bound
		if isCandidate && to.Consider(uint32(row)) {
			bound = to.Bound() + slack
		}
	}
}

var infinity = float32(math.Inf(1))

// worstOf returns the last score of a full selection, or else infinity.
func worstOf(top *topk.Smallest[float32]) float32 {
	if last, full := top.Last(); full {
		return last.X
	}
	return infinity
}
