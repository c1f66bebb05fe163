package classifier

import (
	"github.com/jubatus/jubatus-go/learner/feedback/evaluation"
	"github.com/jubatus/jubatus-go/learner/feedback/excerpt"
	"github.com/jubatus/jubatus-go/rpc/mpack"
	"github.com/jubatus/jubatus-go/rpc/wire/trial"
)

// This file scores answers for the comparison with a challenger.

// Measure returns the query for a list of data, and the kind of the losses of Score.
func (c Classifier) Measure() (query string, m trial.Measure) {
	if _, calibrated := c.Model.(*adaptiveMethod); calibrated {
		return "classify", trial.LogLoss
	}
	return "classify", trial.ErrorRate
}

// Score judges an answer of classify or a waiting prediction. The model is locked for reading.
func (c Classifier) Score(x trial.Example, answer []byte) trial.Score {
	p := evaluation.ReadPrediction(answer)
	return score(x, p, c.scaleOf(p), 1)
}

// Measure is like Classifier.Measure.
func (*stackedEngine) Measure() (query string, m trial.Measure) { return "classify", trial.LogLoss }

// Score is like Classifier.Score.
func (e *stackedEngine) Score(x trial.Example, answer []byte) trial.Score {
	return score(x, evaluation.ReadPrediction(answer), scoreScale{probabilities: e.probabilities, factor: 1}, e.handlers.Weight(x.Datum))
}

func score(x trial.Example, p evaluation.Prediction, scale scoreScale, weight float64) trial.Score {
	head := mpack.NewReader(x.Head)
	label := mpack.Decode(&head).Raw()
	a := new(scoreList).judge(p.Answer, label, scale)
	return trial.Score{None: a.None, Loss: a.Loss, Weight: weight, Label: []byte(excerpt.Clip(label)), Right: a.Right}
}
