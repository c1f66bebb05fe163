package adaptive

import "math"

// scale converts scores to probabilities: the softmax of the scores times a
// factor, which is learned from the scores of examples before they are learned.
type scale struct {
	factor float64
	seen   float64 // the curvature of the log loss, summed over recent examples
}

func newScale() scale { return scale{factor: 1} }

const (
	minFactor, maxFactor = 0.01, 100
	recent               = 0.999
)

// Calibrate learns from the scores of a vector with the label y.
func (t *Table) Calibrate(s *Scores, y Label) {
	if len(t.labels.byName) < 2 {
		return
	}
	t.softmax(s, t.scale.factor)
	mean, variance := 0.0, 0.0
	for _, l := range t.Listing() {
		mean += s.probabilities[l] * s.sums[l]
	}
	for _, l := range t.Listing() {
		variance += s.probabilities[l] * (s.sums[l] - mean) * (s.sums[l] - mean)
	}
	seen := recent*t.scale.seen + variance
	factor := t.scale.factor + (s.sums[y]-mean)/(seen+1)
	if finite(seen) && finite(factor) {
		t.scale = scale{min(max(factor, minFactor), maxFactor), seen}
	}
}

// Factor returns the factor by which to multiply scores before their softmax is
// the probabilities of the labels.
func (t *Table) Factor() float64 { return t.scale.factor }

// Probabilities computes the probabilities of all labels from the scores. The
// result, by label, is valid until s is used again.
func (t *Table) Probabilities(s *Scores) []float64 {
	t.softmax(s, t.scale.factor)
	return s.probabilities
}

func (t *Table) softmax(s *Scores, factor float64) {
	if n := len(s.sums); len(s.probabilities) < n {
		s.probabilities = make([]float64, n)
	}
	list := t.Listing()
	top := math.Inf(-1)
	for _, l := range list {
		top = max(top, s.sums[l])
	}
	sum := 0.0
	for _, l := range list {
		p := math.Exp(factor * (s.sums[l] - top))
		s.probabilities[l] = p
		sum += p
	}
	for _, l := range list {
		s.probabilities[l] /= sum
	}
}
