// Package evaluation measures how good a model is while it learns: every
// example is predicted before it is learned. It reads the setting, and merges
// the results of several servers. Package prequential keeps the metrics.
package evaluation

import (
	"github.com/jubatus/jubatus-go/learner/engine/config"
	"github.com/jubatus/jubatus-go/learner/feedback/prequential"
)

// ErrOff is the error of get_evaluation if evaluation is off.
var ErrOff = prequential.ErrOff

// Member is the member of configurations that turns evaluation off.
const Member = "evaluate"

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

// Merge appends what several servers have evaluated together. The results are
// those of get_evaluation of the same service.
func Merge(out []byte, results [][]byte) ([]byte, error) { return prequential.Merge(out, results) }

// Judge compares the scores of all labels with the right label, which has the
// index right, or -1 if it has no score. It returns the index of the answer, the
// first label with the highest score, or -1 if there is none, and its loss.
func Judge(scores []float64, right int) (answer int, loss float64) {
	return prequential.Judge(scores, right)
}

// Loss returns the log loss of an answer: -ln p, where p is the softmax of the
// right label's score, e^score / Σ e^scores. top is the highest of the scores, and
// own that of the right label. If it is not known, so that it has no score, own
// must be 0. The loss is at most 700, also if a score is not a number.
func Loss(scores []float64, top, own float64, known bool) float64 {
	return prequential.Loss(scores, top, own, known)
}
