package adaptive

import (
	"slices"
	"unsafe"

	"github.com/jubatus/jubatus-go/learner/features/fv"
	"github.com/jubatus/jubatus-go/learner/kernels/keyindex"
	"github.com/jubatus/jubatus-go/learner/kernels/prefetch"
)

// Scores holds the scores of one vector and what learning from it needs. The
// zero Scores is ready to use, and can be reused for other vectors.
type Scores struct {
	sums   []float64 // the score of each label
	rows   []uint32  // the table row of each feature of the vector
	prints []keyindex.Print
	lines  prefetch.Lines

	missed       [batch]int // features of a batch that are looked up
	missedPrints [batch]keyindex.Print

	probabilities []float64 // by label
	seen          []float32 // by feature: its sum of squared gradients
	steps         []float32 // by label: 0 except while learning
	active        []Label   // labels with a step
	likely        []Label   // the active labels that get new weights
	index         cellIndex
}

// Of returns a label's score, or 0 if it is NoLabel or new. A score above 1 means that
// the label applies, below 1 that it does not.
func (s *Scores) Of(l Label) float64 {
	if int(l) >= len(s.sums) {
		return 0
	}
	return s.sums[l]
}

// Score computes the inner products of v with the weights of every label.
func (t *Table) Score(v *fv.Vector, s *Scores) {
	s.sums = slices.Grow(s.sums[:0], len(t.labels.names))[:len(t.labels.names)]
	clear(s.sums)
	// The rows of the previous vector stay as guesses.
	s.rows, s.prints = slices.Grow(s.rows[:0], v.Len())[:v.Len()], slices.Grow(s.prints[:0], v.Len())[:v.Len()]
	for start := 0; start < v.Len(); start += batch {
		end := min(start+batch, v.Len())
		t.locate(v, s, start, end)
		t.multiply(v, s.rows[:end], start, s.sums)
	}
}

// multiply adds the products of the features from start on with the weights in their rows to sums.
func (t *Table) multiply(v *fv.Vector, rows []uint32, start int, sums []float64) {
	for i := start; i < len(rows); i++ {
		x := v.Value(i)
		for _, c := range t.at(rows[i]).cells {
			sums[c.label] += x * float64(c.weight)
		}
	}
}

// batch is how many features are looked up together.
const batch = prefetch.Most / 2

// locate sets the rows of the features from start to end, and the fingerprints of unknown ones.
// The rows of a table mostly have the features of the previous one, which need no lookup.
func (t *Table) locate(v *fv.Vector, s *Scores, start, end int) {
	missed, prints, n := &s.missed, &s.missedPrints, 0
	for i, guesses := start, v.Dense(); i < end; i++ {
		if row := s.rows[i]; guesses && row != unknown && int(row) < t.rows && t.at(row).key == string(v.Key(i)) {
			continue
		}
		s.prints[i] = t.index.Print(v.Key(i))
		missed[n], prints[n] = i, s.prints[i]
		n++
	}
	// In a large table, each step of a lookup may have to wait for main memory, so it takes one step
	// for all features, then the next.
	t.index.Prefetch(&s.lines, prints[:n])
	for _, i := range missed[:n] {
		s.rows[i], _ = t.index.Lookup(s.prints[i])
		s.lines.Add(unsafe.Pointer(t.at(s.rows[i])))
	}
	s.lines.Load()
	for _, i := range missed[:n] {
		if cells := t.at(s.rows[i]).cells; len(cells) > 0 {
			s.lines.Add(unsafe.Pointer(&cells[0]))
		}
	}
	s.lines.Load()
}

// Weight returns the weight of feature i of the scored vector for a label, which
// may be NoLabel.
func (t *Table) Weight(s *Scores, i int, l Label) float64 { return float64(t.at(s.rows[i]).of(l)) }
