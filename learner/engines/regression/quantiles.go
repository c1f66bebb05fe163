package regression

import (
	"cmp"

	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/features/rows"
	"github.com/jubatus/jubatus-go/learner/feedback/calibration"
	"github.com/jubatus/jubatus-go/learner/feedback/evaluation"
	"github.com/jubatus/jubatus-go/learner/supervised/stacked"
)

// This file derives quantiles from the estimates that are evaluated.

// remember keeps the error of an estimate.
func (e *stackedEngine) remember(target float64, x evaluation.Estimate) {
	if e.quality != nil && !x.None {
		e.errors.Add(calibration.Pair{Estimate: x.Value, Target: target})
	}
}

func (e *stackedEngine) outgrown(row *rows.Row) bool {
	return calibration.OutgrownBy(row.Batch, e.model.Examples())
}

// withRange gives a sample of the estimates their ranges, for the evaluation (shared lock).
func (e *stackedEngine) withRange(x evaluation.Estimate) evaluation.Estimate {
	if e.quality != nil && !x.None {
		x.Range = e.errors.SampledRange(x.Value, e.now)
	}
	return x
}

func (e *stackedEngine) estimateQuantiles(call *engine.Call) error {
	if e.quality == nil {
		return evaluation.ErrOff
	}
	levels, err := calibration.ReadLevels(call.Args)
	if err != nil {
		return err
	}

	return e.handlers.Ask(func(out []byte, row *rows.Row, s *stacked.Scratch) ([]byte, error) {
		if err := cmp.Or(e.errors.Check(), e.model.Ask(row, s)); err != nil {
			return nil, err
		}
		return e.errors.AppendQuantiles(out, s.Scores[0], levels), nil
	})(call)
}

// TakeTest implements engine.Tester.
func (e *stackedEngine) TakeTest(record []byte) error {
	return calibration.Replace(&e.errors, record)
}
