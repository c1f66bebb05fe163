package adaptive

import (
	"math"
	"slices"

	"github.com/jubatus/jubatus-go/learner/features/fv"
	"github.com/jubatus/jubatus-go/learner/kernels/fastexp"
)

const (
	// largest and smallest limit the squares of values that are learned from, so
	// that no sum of them overflows or divides by 0.
	largest, smallest = 1e30, 1e-30
	// mostSeen limits the sum of squared gradients.
	mostSeen = 1e37

	// With more labels than manyLabels, an example changes only the weights of the
	// mostWrong wrong labels with the highest scores.
	manyLabels, mostWrong = 100, 5

	// Up to fewLabels labels are searched for in a feature's weights without an index.
	fewLabels = 5

	// sure is the probability of the right label at which there is nothing left to learn.
	sure = 0.999
)

// Separate learns that a vector has the label y, by the hinge loss of each label
// against all others (Rifkin, Klautau 2004). It suits sparse data such as words.
// s must be the vector's scores. A label applies if its score is 2 or more, and
// does not if it is 0 or less.
func (t *Table) Separate(v *fv.Vector, s *Scores, y Label) {
	s.prepare(len(t.labels.names))
	top := 0.0
	for l, sum := range s.sums {
		if sum > 0 && Label(l) != y {
			s.active = append(s.active, Label(l))
			top = max(top, sum)
		}
	}
	if s.Of(y)-top >= 1 {
		return
	}
	if len(t.labels.names) > manyLabels && len(s.active) > mostWrong {
		slices.SortFunc(s.active, func(a, b Label) int {
			if s.sums[a] != s.sums[b] {
				if s.sums[a] > s.sums[b] {
					return -1
				}
				return 1
			}
			return int(a) - int(b)
		})
		s.active = s.active[:mostWrong]
	}
	if s.Of(y) < 2 {
		s.active = append(s.active, y)
	}
	total, ok := t.see(v, s, float64(len(s.active)))
	if !ok {
		return
	}
	// No step goes further than to the margin (Karampatziakis, Langford 2011).
	for _, l := range s.active {
		if l == y {
			s.steps[l] = float32(min(1, (2-s.sums[l])/total))
		} else {
			s.steps[l] = -float32(min(1, s.sums[l]/total))
		}
	}
	t.move(v, s, []Label{y})
}

// Distinguish learns that a vector has the label y, by the log loss of the
// softmax of all scores. It suits dense, correlated numbers. s must be the
// vector's scores.
func (t *Table) Distinguish(v *fv.Vector, s *Scores, y Label) {
	s.prepare(len(t.labels.names))
	s.active = append(s.active, t.Listing()...)
	t.softmax(s, 1)
	if s.probabilities[y] >= sure {
		return
	}
	squares := 0.0
	for _, l := range s.active {
		g := s.probabilities[l]
		if l == y {
			g--
		}
		squares += g * g
	}
	total, ok := t.see(v, s, squares)
	if !ok {
		return
	}
	for _, l := range s.active {
		p := s.probabilities[l]
		g := p
		if l == y {
			g--
		}
		s.steps[l] = -float32(g / (1 + total*p*(1-p)))
	}
	t.move(v, s, s.active)
}

const (
	// certain is the probability of the right label at which LearnOdds changes nothing. It is about
	// the lowest rate that can be learned.
	certain = 1 - 1e-5
	// likely is the probability at which a wrong label starts to get new weights.
	likely = 0.25
	// sparseRate is the learning rate without numbers. The weights of categories estimate
	// frequencies, which longer steps would make noisy.
	sparseRate = 0.5
)

// LearnOdds learns that a vector has the label y by the log loss of the softmax of all scores, so
// that the scores become log odds. Unlike Distinguish, it suits sparse data, too: a feature only
// gets weights for the right label and for those that were likely. s must be the vector's scores.
func (t *Table) LearnOdds(v *fv.Vector, s *Scores, y Label) {
	s.prepare(len(t.labels.names))
	list := t.Listing()
	s.probabilities = slices.Grow(s.probabilities[:0], len(s.sums))[:len(s.sums)]
	odds := s.probabilities // the probabilities are the odds times scale
	wrong, squares := exponentiate(odds, s.sums, list, y)
	scale := 1 / (odds[y] + wrong)
	right, missed := odds[y]*scale, wrong*scale
	if right >= certain {
		return
	}
	total, ok := t.see(v, s, squares*scale*scale+missed*missed)
	if !ok {
		return
	}
	rate := sparseRate
	if v.Dense() {
		rate = 1
	}
	steps := s.steps[:len(odds)]
	descend(steps, odds, scale, rate, total)
	steps[y] = float32(rate * missed / (1 + rate*total*right*missed))
	s.likely = append(s.likely[:0], y)
	if squares*scale*scale >= likely*likely {
		for _, l := range list {
			if l != y && odds[l]*scale >= likely {
				s.likely = append(s.likely, l)
			}
		}
	}
	t.move(v, s, s.likely)
	clear(steps)
}

// descend sets the steps of wrong labels from their odds, also for deleted labels, which have no weights.
func descend(steps []float32, odds []float64, scale, rate, total float64) {
	// With p = x*scale, a step is -rate*p / (1 + rate*total*p*(1-p)).
	sum := 1 / scale
	a, b := -sum/rate, -total*scale
	for l, x := range odds {
		steps[l] = float32(x / (a + b*x*(sum-x)))
	}
}

// exponentiate sets the odds of the listed labels, of which the highest are 1, from their scores.
// It returns the sum of the odds of the wrong labels, and of their squares.
func exponentiate(odds, scores []float64, list []Label, y Label) (wrong, squares float64) {
	odds, top := odds[:len(scores)], scores[y]
	if len(list) == 1 { // a single label competes with a future label, whose scores will start at 0
		top = max(top, 0)
		wrong = fastexp.Of(-top)
	}
	for _, l := range list {
		if scores[l] > top {
			top = scores[l]
		}
	}
	for _, l := range list {
		x := fastexp.Of(scores[l] - top)
		odds[l] = x
		if l != y {
			wrong, squares = wrong+x, squares+x*x
		}
	}
	return wrong, squares
}

// Approach learns, by squared loss, that a vector's score for y should be higher by off. s must be
// the vector's scores.
func (t *Table) Approach(v *fv.Vector, s *Scores, y Label, off float64) {
	s.prepare(len(t.labels.names))
	total, ok := t.see(v, s, off*off)
	if !ok || off == 0 {
		return
	}
	const rate = 0.15
	s.active = append(s.active, y)
	s.steps[y] = float32(off * -math.Expm1(-rate*total) / total)
	t.move(v, s, s.active)
}

func (s *Scores) prepare(labels int) {
	for _, l := range s.active {
		if int(l) < len(s.steps) {
			s.steps[l] = 0
		}
	}
	s.active = s.active[:0]
	if labels > len(s.sums) { // labels that are new since the vector was scored
		s.sums = append(s.sums, make([]float64, labels-len(s.sums))...)
	}
	if labels > len(s.steps) {
		s.steps = append(s.steps, make([]float32, labels-len(s.steps))...)
	}
}

// see adds the vector's squared values times gradient, the squared gradient of
// the loss, to the features' sums. It returns by how much a step of 1 changes a
// score. If the vector is empty or too large, it returns false and changes
// nothing.
func (t *Table) see(v *fv.Vector, s *Scores, gradient float64) (total float64, ok bool) {
	squares := 0.0
	for i := range v.Len() {
		squares += v.Value(i) * v.Value(i)
	}
	if !(squares*gradient < largest) {
		t.skipped++
		return 0, false
	}
	for i, row := range s.rows {
		if row != unknown && !t.shared {
			continue
		}
		if square := v.Value(i) * v.Value(i) * gradient; square >= smallest {
			if row == unknown {
				s.rows[i] = t.intern(s.prints[i], v.Key(i))
			}
			if t.shared {
				t.track(s.rows[i]).learned += square
			}
		}
	}
	s.seen = slices.Grow(s.seen[:0], len(s.rows))[:len(s.rows)]
	t.accumulate(v, s.rows, gradient, s.seen)
	for i, seen := range s.seen {
		total += v.Value(i) * v.Value(i) / math.Sqrt(float64(seen))
	}
	return total, total > 0
}

// accumulate adds to the sums of the features in the given rows, and copies each result to seen, or
// infinity if the feature is too small to count. On amd64, a square root in this loop would make
// each feature wait for the previous one.
func (t *Table) accumulate(v *fv.Vector, rows []uint32, gradient float64, seen []float32) {
	for i, row := range rows {
		sum := float32(math.Inf(1))
		if square := v.Value(i) * v.Value(i) * gradient; square >= smallest {
			r := t.at(row)
			if sum = r.seen + float32(square); sum > mostSeen {
				sum = mostSeen
			}
			r.seen = sum
		}
		seen[i] = sum
	}
}

// move changes the weights of all active labels by their steps. It adds missing
// weights only for the labels in create.
func (t *Table) move(v *fv.Vector, s *Scores, create []Label) {
	for i := 0; i < len(s.rows); i++ {
		var x float32
		if i, x = t.moveComplete(v, s.rows, s.steps, i); i < len(s.rows) {
			s.create(&t.at(s.rows[i]).weights, create, x)
		}
	}
}

// moveComplete changes the existing weights of the features from i on, and stops after the first
// one that lacks a weight for some label. It returns that feature, or the number of features, and
// the factor of its steps. Its loops call nothing, so that their variables stay in registers.
func (t *Table) moveComplete(v *fv.Vector, rows []uint32, steps []float32, i int) (_ int, x float32) {
	for labels := len(t.labels.byName); i < len(rows); i++ {
		r := t.at(rows[i])
		if r.seen == 0 { // as in the row of unknown features
			continue
		}
		x = float32(v.Value(i) / math.Sqrt(float64(r.seen)))
		cells := r.cells
		for j := range cells {
			cells[j].weight += steps[cells[j].label] * x
		}
		if len(cells) != labels {
			break
		}
	}
	return i, x
}

// create adds the missing weights of a feature for the given labels: their steps times x.
func (s *Scores) create(w *weights, labels []Label, x float32) {
	if len(labels) <= fewLabels {
		for _, l := range labels {
			if s.steps[l] != 0 && w.find(l) < 0 {
				w.cells = append(w.cells, cell{l, s.steps[l] * x})
			}
		}
		return
	}
	s.index.reset(w)
	for _, l := range labels {
		if s.steps[l] != 0 && s.index.find(l) == nil {
			s.index.add(l, s.steps[l]*x)
		}
	}
	s.index.of = nil
}
