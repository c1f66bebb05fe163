package classifier

import (
	"github.com/jubatus/jubatus-go/learner/features/rows"
	"github.com/jubatus/jubatus-go/learner/feedback/calibration"
	"github.com/jubatus/jubatus-go/learner/feedback/evaluation"
	"github.com/jubatus/jubatus-go/learner/kernels/layers"
	"github.com/jubatus/jubatus-go/learner/supervised/stacked"
)

// This file feeds the evaluated answers to the thresholds. An answer with a single label ranks nothing, and is left out.

// remember counts the answer to an example. name returns the label of a score.
func (e *stackedEngine) remember(label []byte, row *rows.Row, scores []float64, name func(place int) string) {
	if e.quality != nil && len(scores) > 1 && e.inSample(row, len(scores)) {
		e.answer.Set(label, row.Weight, scores, name)
		e.thresholds.Add(&e.answer)
	}
}

// inSample reports whether an answer is counted. With many labels, counting every answer would slow learning by 5 %.
func (e *stackedEngine) inSample(row *rows.Row, labels int) bool {
	const manyLabels, first, oneIn = 16, 2000, 4
	return labels <= manyLabels || e.model.Examples() < first || layers.Scramble(row.Print+e.model.Examples())%oneIn == 0
}

// note is like remember for an example of a batch, whose answers count when it has been learned (shared lock).
func (e *stackedEngine) note(b *evaluation.Batch, label []byte, row *rows.Row, s *stacked.Scratch) {
	if len(s.Scores) > 1 && !e.outgrown(row) {
		var a calibration.Answer
		a.Set(label, row.Weight, s.Scores, e.model.Label)
		b.Notes = a.Append(b.Notes)
	}
}

func (e *stackedEngine) outgrown(row *rows.Row) bool {
	return calibration.OutgrownBy(row.Batch, e.model.Examples())
}

func (e *stackedEngine) getThresholds(out, label []byte) ([]byte, error) {
	if e.quality == nil {
		return nil, evaluation.ErrOff
	}
	return e.thresholds.Table(string(label)).Append(out), nil
}

// TakeTest implements engine.Tester.
func (e *stackedEngine) TakeTest(record []byte) error {
	return calibration.Replace(&e.thresholds, record)
}
