package regression

import (
	"math"

	"github.com/jubatus/jubatus-go/learner/feedback/evaluation"
	"github.com/jubatus/jubatus-go/rpc/mpack"
	"github.com/jubatus/jubatus-go/rpc/wire/trial"
)

// This file scores estimates for the comparison with a challenger.

// Measure returns the query for a list of data, and the kind of the losses of Score.
func (Regression) Measure() (query string, m trial.Measure) { return "estimate", trial.AbsoluteError }

// Score judges an answer of estimate or a waiting prediction. The model is locked for reading.
func (e Regression) Score(x trial.Example, answer []byte) trial.Score {
	return score(x, answer, e.Model.trained(), 1)
}

// Measure is like Regression.Measure.
func (*stackedEngine) Measure() (query string, m trial.Measure) {
	return "estimate", trial.AbsoluteError
}

// Score is like Regression.Score.
func (e *stackedEngine) Score(x trial.Example, answer []byte) trial.Score {
	return score(x, answer, e.model.Examples() > 0, e.handlers.Weight(x.Datum))
}

func score(x trial.Example, answer []byte, trained bool, weight float64) trial.Score {
	head := mpack.NewReader(x.Head)
	target := mpack.Decode(&head).Float64()
	estimate, err := readEstimate(evaluation.ReadPrediction(answer))
	if err != nil || estimate.None || !trained {
		return trial.Score{None: true, Weight: weight}
	}
	return trial.Score{Loss: math.Abs(target - estimate.Value), Weight: weight}
}
