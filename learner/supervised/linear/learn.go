package linear

import (
	"math"

	"github.com/jubatus/jubatus-go/learner/features/fv"
)

// The arguments of a training step are a vector v, its scores s, its right
// label y, and the best wrong label r, or NoLabel. Keys in a vector may repeat.
//
// A step that would change a weight to infinity or by an extreme amount is
// skipped and counted.

// moderate is the largest factor for which a step is not checked. It cannot make the step for an ordinary datum extreme.
const moderate = 1e6

// Move adds tau times v to the weights of y and subtracts it from those of r.
func (t *Linear) Move(v *fv.Vector, s *Scores, y, r Label, tau float64) {
	if !(math.Abs(tau) <= moderate) && t.skip(v, func(x float64) float64 { return x * tau }) {
		return
	}
	for i := range v.Len() {
		x := float64(v.Value(i) * tau)
		n := t.intern(v, s, i)
		t.add(n, y, x)
		if r != NoLabel {
			t.add(n, r, -x)
		}
	}
}

// Variance returns the variance of y's score: the sum of the squares of v times
// the variances, which are 1 for missing entries.
func (t *Linear) Variance(v *fv.Vector, s *Scores, y Label) float64 {
	sum := 0.0
	for i, n := range s.features {
		x := v.Value(i)
		sum += float64(float64(t.features.at(n).variance(y)*x) * x)
	}
	return sum
}

// Variances returns the variance of the difference between the scores of y and
// r, either of which may be NoLabel. Missing entries have variance 1, including
// those of NoLabel.
func (t *Linear) Variances(v *fv.Vector, s *Scores, y, r Label) float64 {
	sum := 0.0
	for i, n := range s.features {
		x, f := v.Value(i), t.features.at(n)
		sum += float64(float64((f.variance(y)+f.variance(r))*x) * x)
	}
	return sum
}

// variance returns the variance for a label, which is 1 if it has no entry.
func (w *weights) variance(l Label) float64 {
	if w.direct(l) {
		return w.values[len(w.labels)+int(l)]
	}
	if i, ok := w.find(l); ok {
		return w.values[len(w.labels)+i]
	}
	return 1
}

// Learn applies u: it moves the weights of y in a direction, 1 or -1, and those
// of r in the opposite direction, and shrinks their variances.
func (t *Linear) Learn(v *fv.Vector, s *Scores, y, r Label, direction float64, u Update) {
	if !u.Within(moderate) && t.skip(v, func(x float64) float64 { return u.Step(1, x) + 0*u.Shrink(1, x) }) {
		return
	}
	for i := range v.Len() {
		x := v.Value(i)
		n := t.intern(v, s, i)
		t.learn(n, y, direction, x, &u)
		if r != NoLabel {
			t.learn(n, r, -direction, x, &u)
		}
	}
}

// Skip counts a step that the caller has skipped because it would be extreme.
func (t *Linear) Skip() { t.skipped++ }

// skip reports whether to skip a step that changes weights as given, and counts it
// if so.
func (t *Linear) skip(v *fv.Vector, change func(x float64) float64) bool {
	for i := range v.Len() {
		if !(math.Abs(change(v.Value(i))) <= t.options.MaxStep) {
			t.Skip()
			return true
		}
	}
	return false
}

// intern returns the number of feature i of v and assigns one if necessary.
func (t *Linear) intern(v *fv.Vector, s *Scores, i int) number {
	if s.features[i] == unknown {
		s.features[i] = t.features.intern(s.prints[i], v.Key(i))
	}
	return s.features[i]
}

// add adds to a weight.
func (t *Linear) add(n number, l Label, x float64) {
	if t.options.Shared {
		diff, _ := t.ensureChange(n).diff.get(l)
		diff.weight += x
		t.setDiff(n, l, diff)
		return
	}
	f := t.features.at(n)
	i := int(l)
	if !f.direct(l) {
		i = t.entry(f, l)
	}
	f.values[i] += x
}

// learn changes a weight and its variance.
func (t *Linear) learn(n number, l Label, direction, x float64, u *Update) {
	f := t.features.at(n)
	if t.options.Shared {
		v, ok := f.get(l)
		if !ok {
			v.variance = 1
		}
		v.weight += float64(direction * u.Step(v.variance, x))
		v.variance = u.Shrink(v.variance, x)
		t.setSum(n, l, v)
		return
	}
	i := int(l)
	if !f.direct(l) {
		i = t.entry(f, l)
	}
	weight, variance := &f.values[i], &f.values[len(f.labels)+i]
	*weight += float64(direction * u.Step(*variance, x))
	*variance = u.Shrink(*variance, x)
}

// entry returns the index of an entry and adds it if necessary.
func (t *Linear) entry(f *feature, l Label) int {
	i, ok := f.find(l)
	if !ok {
		if len(f.labels) == 0 {
			t.features.active++
		}
		t.insert(&f.weights, i, l)
	}
	return i
}

// assign sets an entry.
func (t *Linear) assign(f *feature, l Label, v value) { f.setAt(t.entry(f, l), v) }
