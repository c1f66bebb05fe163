package evaluation

import (
	"math"

	"github.com/jubatus/jubatus-go/learner/datum"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// Values evaluates a regression. Its sums are the absolute errors and their
// squares.
type Values struct {
	progress
	latest latest[float64] // errors
	scale  scale
	large  float64 // the square of an error that is worth to be explained
}

// NewValues returns an empty evaluation.
func NewValues(env engine.Env) *Values { return &Values{progress: newProgress(env)} }

// Clear forgets everything.
func (v *Values) Clear() {
	if v != nil {
		v.clear()
		*v = Values{progress: v.progress}
	}
}

// Add records the estimate for an example. It returns whether to call Explain.
// Examples whose error is not a number, or is too large to be squared, do not
// count.
func (v *Values) Add(target, estimate float64) (explain bool) {
	if v.predicted != nil {
		v.predicted("", estimate)
	}
	off := target - estimate
	one := errorSums(off)
	if !(one.second <= largest) {
		return false
	}
	explain = v.total.examples > 0 && one.second > v.large
	v.latest.add(off)
	v.add(one)
	if change := v.detect(2*v.scale.of(one.first) - 1); change != nil {
		v.scale, v.detector = scale{}, detector{}
		s := v.last(min(change.latest, many))
		v.warn(change, "the regression has become worse: the mean error of the latest %d estimates is %.3g",
			s.examples, s.mean(s.first))
	}
	// The mean changes slowly, and computing it takes time.
	if n := v.total.examples; n < 64 || n%64 == 0 {
		s := v.last(few)
		v.large = 4 * s.mean(s.second)
	}
	return explain && v.mistakes.due(v.now)
}

func errorSums(off float64) sums {
	return sums{1, math.Abs(off), float64(off * off)}
}

// Explain keeps the large error that was added last, and the features that
// caused it.
func (v *Values) Explain(d *datum.Datum, target, estimate float64, features []Feature) {
	v.mistakes.add(v.now(), d, mpack.AppendFloat64(mpack.AppendFloat64(nil, target), estimate), features)
}

// last evaluates the latest n examples.
func (v *Values) last(n int) (s sums) {
	for off := range v.latest.last(n) {
		s.add(errorSums(*off))
	}
	return s
}

// Append appends the result of get_evaluation.
func (v *Values) Append(b []byte) []byte {
	return values.append(b, v.result(part{sums: v.total}, part{sums: v.last(few)}, part{sums: v.last(many)}))
}

// Quality returns the figures for engine.Evaluated.
func (v *Values) Quality() []engine.Figure {
	if v == nil {
		return nil
	}
	all := v.quality()
	if s := v.last(few); s.examples > 0 {
		all = append(all, engine.Figure{Name: "mae", Value: s.mean(s.first)},
			engine.Figure{Name: "rmse", Value: math.Sqrt(s.mean(s.second))})
	}
	return all
}
