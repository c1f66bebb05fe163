// Package evaluation measures how good a model is while it learns: every
// example is predicted before it is learned. Answers is for classifiers, Values
// for regressions and Rewards for bandits. They keep totals, the latest 5,000
// examples, a curve of the whole time and the latest mistakes, and they detect
// when the model suddenly becomes worse.
//
// Their methods need the model's lock: exclusive to record something, shared to
// read. A nil pointer is an evaluation that is off.
package evaluation

import (
	"errors"
	"fmt"
	"log/slog"
	"time"

	"github.com/jubatus/jubatus-go/learner/config"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/service"
)

// ErrOff is the error of get_evaluation if evaluation is off.
var ErrOff = errors.New(service.NotEvaluated)

// Member is the member of configurations that turns evaluation off.
const Member = "evaluate"

// The latest examples for which there are figures of their own.
const (
	few  = 500
	many = 5000
)

// largest is the largest number that is added to a sum, so that all sums are
// finite.
const largest = 1e280

// Read reads whether evaluation is on, and returns the configuration without
// that.
func Read(cfg *config.Value) (on bool, rest *config.Value, err error) {
	r := config.ReadLenient(cfg, "")
	on, given := r.OptBool(Member)
	if err := r.Err(); err != nil {
		return false, nil, err
	}
	return on || !given, cfg.Without(Member), nil
}

// sums are what several examples add up to. Their meaning depends on the kind
// of the evaluation: right answers and losses, errors and their squares, or only
// rewards.
type sums struct {
	examples      uint64
	first, second float64
}

func (s *sums) add(o sums) {
	s.examples += o.examples
	s.first += o.first
	s.second += o.second
}

func (s sums) mean(sum float64) float64 {
	if s.examples == 0 {
		return 0
	}
	return sum / float64(s.examples)
}

// progress is what all kinds of evaluations have in common.
type progress struct {
	now       func() time.Time
	log       *slog.Logger
	predicted func(label string, value float64) // may be nil
	version   func(time.Time) uint64            // as engine.Env.VersionBefore; may be nil
	total     sums
	curve     curve
	detector  detector
	drifts    uint64
	warned    time.Time
	mistakes  mistakes
}

func newProgress(env engine.Env) progress {
	return progress{now: env.Now, log: env.Log, predicted: env.Predicted, version: env.VersionBefore}
}

// add records an example.
func (p *progress) add(one sums) {
	p.total.add(one)
	p.curve.add(one, p.now)
}

// detect records how bad the answer to the latest example was, from 0 to 1, or
// less if that is not known. It returns how that changed if the answers have become
// worse.
func (p *progress) detect(badness float64) *change {
	if badness < 0 {
		return nil
	}
	change := p.detector.add(badness)
	if change == nil || change.after <= change.before {
		return nil
	}
	p.drifts++
	p.curve.mark()
	return change
}

// warn logs a drift, but not more often than once a second.
func (p *progress) warn(c *change, format string, figures ...any) {
	at := p.now()
	if p.log == nil || at.Sub(p.warned).Abs() < time.Second {
		return
	}
	p.warned = at
	text := fmt.Sprintf(format, figures...)
	if p.version != nil { // the detector knows only roughly where the change has begun
		if n := p.version(p.curve.when(uint64(c.latest/2), at)); n > 0 {
			text += fmt.Sprintf("; the last version before that is %d", n)
		}
	}
	p.log.Warn(text)
}

// clear forgets everything.
func (p *progress) clear() {
	*p = progress{now: p.now, log: p.log, predicted: p.predicted, version: p.version}
}

// quality returns the figures that all engines have.
func (p *progress) quality() []engine.Figure {
	return []engine.Figure{
		{Name: "evaluated", Value: float64(p.total.examples)},
		{Name: "drifts", Value: float64(p.drifts)},
	}
}
