package evaluation

import (
	"fmt"
	"log/slog"
	"time"

	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/rpc/mpack"
	"github.com/jubatus/jubatus-go/rpc/outcome"
	"github.com/jubatus/jubatus-go/rpc/wire/optional"
)

// ErrOff is the error of get_evaluation if evaluation is off.
var ErrOff error = outcome.NotEvaluated

// The sizes of the two windows of the latest examples.
const (
	few  = 500
	many = 5000
)

// largest limits the terms of a sum, so that all sums stay finite.
const largest = 1e280

// sums are what several examples add up to. The terms depend on the kind of the evaluation:
//
//	          first               second
//	Answers   1 if it was right   the log loss
//	Values    the absolute error  its square
//	Rewards   the reward          unused
//	Rankings  the model's nDCG    that of recent popularity
type sums struct {
	examples      uint64
	first, second float64
	// blanks counts the examples for which a regression had no answer, so it never exceeds examples. first and second
	// include their errors only while all examples are blank, because a mean error of 0 would look perfect.
	blanks uint64
}

// add adds the sums of other examples. The errors of blanks are dropped if the other side has answers.
func (s *sums) add(o sums) {
	switch {
	case s.blank() == o.blank():
		s.first += o.first
		s.second += o.second
	case s.blank(): // the first real errors replace those of the blanks
		s.first, s.second = o.first, o.second
	}

	s.examples += o.examples
	s.blanks += o.blanks
}

// blank reports whether no example has an answer.
func (s *sums) blank() bool { return s.blanks == s.examples }

// terms returns the number of examples in the sums.
func (s *sums) terms() float64 {
	if s.blank() {
		return float64(s.examples)
	}
	return float64(s.examples - s.blanks)
}

// mean divides first or second by the number of its terms. It is 0 without examples.
func (s sums) mean(sum float64) float64 {
	if s.examples == 0 {
		return 0
	}
	return sum / s.terms()
}

// progress is what all kinds of evaluations have in common.
type progress struct {
	// The following fields are kept when the evaluation is cleared.
	now       func() time.Time
	log       *slog.Logger                      // may be nil
	predicted func(label string, value float64) // engine.Env.Predicted; may be nil
	version   func(time.Time) uint64            // engine.Env.VersionBefore; may be nil
	sampler   *sampler
	cluster   bool // whether the evaluation will be merged with those of other servers

	// total and curve cover the same examples: all since the last clear.
	total     sums
	curve     curve
	baselines baselines
	mistakes  *mistakes
	arrived   time.Time // the time of the latest example; zero on a standalone server
	weight    int       // the size of the latest example's stratum

	detector detector
	drifts   uint64    // how often the detector has found that the answers have become worse
	warned   time.Time // when a drift was last logged
}

func newProgress(env engine.Env) progress {
	return progress{now: env.Now, log: env.Log, predicted: env.Predicted, version: env.VersionBefore,
		sampler: &sampler{now: env.Now}, cluster: env.Cluster, mistakes: new(mistakes)}
}

// arrive notes and returns the time of an example of a batch, which may be nil. Only Merge needs that time, so a
// standalone server saves reading the clock, and gets the zero time.
func (p *progress) arrive(b *Batch) time.Time {
	switch {
	case !p.cluster:
	case b != nil:
		p.arrived = b.began
	default:
		p.arrived = p.now()
	}
	return p.arrived
}

// points returns the points of the curve. In a cluster, the last one ends with its latest example. If it ended when it
// is read, Merge would put the old examples of an idle server after the new ones of the others.
func (p *progress) points() []point {
	if !p.cluster {
		return p.curve.list(p.now)
	}
	return p.curve.list(func() time.Time { return p.arrived })
}

// add records an example.
func (p *progress) add(one sums) {
	p.total.add(one)
	p.curve.add(one, p.now)
}

// detect records how bad the answer to the latest example was, from 0 to 1. A negative badness is unknown, and is ignored.
// It returns a change only if the answers have become worse, which is called a drift.
func (p *progress) detect(badness float64) *change {
	if badness < 0 {
		return nil
	}

	change := p.detector.add(badness)
	worse := change != nil && change.after > change.before
	if !worse {
		return nil
	}

	p.drifts++
	p.curve.mark()
	return change
}

// warn logs a drift that happened within the given number of latest examples, at most once a second.
func (p *progress) warn(latest int, format string, metrics ...any) {
	at := p.now()
	if at.Sub(p.warned).Abs() < time.Second {
		return
	}
	p.warned = at

	// The detector knows only roughly where the change has begun.
	p.warnSince(p.curve.when(uint64(latest/2), at), fmt.Sprintf(format, metrics...))
}

// warnSince logs a change, with the last version before it began.
func (p *progress) warnSince(began time.Time, text string) {
	if p.log == nil {
		return
	}
	if p.version != nil {
		if n := p.version(began); n > 0 {
			text += fmt.Sprintf("; the last version before that is %d", n)
		}
	}
	p.log.Warn(text)
}

// clear forgets everything.
func (p *progress) clear() {
	*p = progress{now: p.now, log: p.log, predicted: p.predicted, version: p.version,
		sampler: p.sampler, cluster: p.cluster, mistakes: new(mistakes)}
}

// reporter is an evaluation whose result has optional fields.
type reporter interface {
	report() *result
	appendLatest(b []byte) []byte
	respond(out []byte, args mpack.Reader, result []byte, appendLatest func([]byte) []byte) []byte
}

// handler returns the handler of get_evaluation. It only uses e if on is set.
func (k kind) handler(on bool, e reporter) engine.Handler {
	return func(call *engine.Call) error {
		if !on {
			return ErrOff
		}
		call.Acquire()
		r := e.report()
		r.extended = optional.Wanted(call.Args, 0)
		if r.thresholds != nil && optional.WantsAveragePrecision(call.Args) { // slow to compute with many labels
			r.precisions = r.thresholds.AveragePrecisions()
		}
		call.Out = e.respond(call.Out, call.Args, k.append(nil, r), e.appendLatest)
		return nil
	}
}

// recentWindow returns the number of examples that metrics cover. It grows with the size of the strata, because the short window
// would otherwise rest on a handful of answers, which is too noisy for alerts.
func (p *progress) recentWindow() int { return min(few*p.weight, many) }

// quality returns the metrics that all engines have.
func (p *progress) quality() []engine.Metric {
	return []engine.Metric{
		{Name: "evaluated", Value: float64(p.total.examples)},
		{Name: "drifts", Value: float64(p.drifts)},
	}
}
