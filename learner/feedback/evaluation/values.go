package evaluation

import (
	"math"
	"time"

	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/feedback/calibration"
	"github.com/jubatus/jubatus-go/rpc/datum"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// Values evaluates a regression. Its sums are the absolute errors and their
// squares.
type Values struct {
	progress
	latest  latest[residual]
	scale   scale
	large   float64 // the squared error from which an error is worth explaining
	watched uint64  // how many errors the drift detector has received

	guess   Guess
	targets float64 // how many targets the baseline's mean covers
}

// Estimate is a regression's answer to an example.
type Estimate struct {
	Value float64           // the value that the method estimate returns
	None  bool              // whether the model had no answer, so that the value means nothing
	Range calibration.Range // as estimate_quantiles would have returned it; unknown for most estimates
}

// residual has the errors of the answers to an example.
type residual struct {
	off     [predictors]float64
	weight  int32 // the size of its stratum
	blank   bool  // whether the model had no answer
	guessed bool  // whether the baselines had answers

	ranged, inRange bool // whether the 90 % range is known, and whether it contains the target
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

// Restart is like Answers.Restart.
func (v *Values) Restart() {
	if v != nil {
		v.latest = latest[residual]{}
		v.scale, v.detector = scale{}, detector{}
		v.watched = 0
	}
}

// Add records the estimate for an example. It returns whether to call Explain.
// Examples whose error is not a number, or is too large to be squared, do not
// count.
func (v *Values) Add(target float64, x Estimate) (explain bool) { return v.AddLate(target, x, v.guess) }

// AddLate is like Add for an earlier estimate, and what the baselines said at that time.
func (v *Values) AddLate(target float64, x Estimate, guess Guess) (explain bool) {
	if v.predicted != nil {
		v.predicted("", x.Value)
	}
	r, ok := newResidual(target, x, guess, 1)
	if !ok {
		return false
	}
	explain = v.isLarge(&r)
	v.record(&r, v.arrive(nil))
	v.watch(&r)
	return explain && v.mistakes.due(v.now)
}

// SetSlow declares that the model needs much longer to answer than to learn.
func (v *Values) SetSlow() { v.sampler.slow = true }

// Plan implements Evaluation.
func (v *Values) Plan(b *Batch, n int) { v.sampler.plan(b, n, v.guess) }

// Hold is like Add for the example that a batch asks for (shared lock).
func (v *Values) Hold(b *Batch, target float64, x Estimate) (explain bool) {
	s := b.asked
	s.residual, s.held = newResidual(target, x, b.guess, s.size)
	return s.held && v.isLarge(&s.residual) && v.mistakes.due(v.now)
}

// Learned implements Evaluation.
func (v *Values) Learned(b *Batch, target float64) {
	recorded, watched := b.advance()
	if recorded != nil {
		v.record(&recorded.residual, v.arrive(b))
	}
	if watched != nil {
		v.watch(&watched.residual)
	}
	v.targets++
	v.guess = Guess{known: true, usual: v.guess.usual + (target-v.guess.usual)/v.targets, previous: target}
}

// SetPrevious implements Evaluation.
func (v *Values) SetPrevious(target float64) { v.guess.previous = target }

// Guess returns what the baselines answer now (shared lock).
func (v *Values) Guess() Guess {
	if v == nil {
		return Guess{}
	}
	return v.guess
}

func (v *Values) isLarge(r *residual) bool {
	return !r.blank && v.watched > 0 && r.sums().second > v.large
}

// record counts an example.
func (v *Values) record(r *residual, at time.Time) {
	v.weight = int(r.weight)
	v.latest.add(*r, at)
	v.add(r.sums())
	r.compare(&v.baselines)
}

// watch looks for a drift, and follows the usual size of errors.
func (v *Values) watch(r *residual) {
	if r.blank {
		return
	}
	if change := v.detect(2*v.scale.of(r.sums().first) - 1); change != nil {
		v.scale, v.detector = scale{}, detector{}
		latest := change.latest * int(r.weight)
		s := v.last(min(latest, many))
		v.warn(latest, "the regression has become worse: the mean error of the latest %d estimates is %.3g",
			s.examples, s.mean(s.first))
	}
	v.watched++
	// The mean changes slowly, and computing it takes time.
	if v.watched < 64 || v.watched%64 == 0 {
		s := v.last(few)
		v.large = 4 * s.mean(s.second)
	}
}

// newResidual returns the errors for a target, and whether the model's error can be squared.
func newResidual(target float64, x Estimate, guess Guess, weight int) (r residual, ok bool) {
	r = residual{weight: int32(weight), blank: x.None, ranged: x.Range.Known, inRange: x.Range.Contains(target)}
	r.off = [predictors]float64{byModel: target - x.Value, byUsual: target - guess.usual, byPrevious: target - guess.previous}
	fits := func(by int) bool { return r.off[by]*r.off[by] <= largest }
	r.guessed = guess.known && fits(byUsual) && fits(byPrevious)
	return r, fits(byModel)
}

func (r *residual) sums() sums {
	off := r.off[byModel]
	s := sums{examples: 1, first: math.Abs(off), second: float64(off * off)}
	if r.blank {
		s.blanks = 1
	}
	return s
}

// compare adds the errors to a comparison with the baselines.
func (r *residual) compare(b *baselines) {
	b.count(!r.blank, r.weight)
	if r.ranged {
		b.coverage.ranges++
	}
	if r.inRange {
		b.coverage.right++
	}
	if r.blank || !r.guessed {
		return
	}
	b.compared++
	for i, off := range r.off {
		b.first[i] += math.Abs(off)
		b.second[i] += off * off
	}
}

// Explain keeps a large error, and the encoded list of features that caused it (shared lock).
func (v *Values) Explain(d *datum.Datum, target, estimate float64, features []byte) {
	v.mistakes.add(v.now(), d, mpack.AppendFloat64(mpack.AppendFloat64(nil, target), estimate), features)
}

// last evaluates the latest n examples.
func (v *Values) last(n int) (s sums) {
	for r := range v.latest.last(n) {
		s.add(r.sums())
	}
	return s
}

// Append appends the result of get_evaluation.
func (v *Values) Append(b []byte) []byte { return values.append(b, v.report()) }

// Handler returns the handler of get_evaluation.
func (v *Values) Handler() engine.Handler { return values.handler(v != nil, v) }

func (v *Values) report() *result {
	return v.result(part{sums: v.total, baselines: v.baselines}, v.window(few), v.window(many))
}

// window is like last, but also compares the examples with the baselines.
func (v *Values) window(n int) part {
	p := part{sums: v.last(n)}
	for r := range v.latest.last(n) {
		r.compare(&p.baselines)
	}
	return p
}

// Quality returns the metrics for engine.Evaluated.
func (v *Values) Quality() []engine.Metric {
	if v == nil {
		return nil
	}
	all := v.quality()
	if s := v.last(v.recentWindow()); !s.blank() {
		all = append(all, engine.Metric{Name: "mae", Value: s.mean(s.first)},
			engine.Metric{Name: "rmse", Value: math.Sqrt(s.mean(s.second))})
	}
	return all
}
