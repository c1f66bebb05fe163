package evaluation

import (
	"math"

	"github.com/jubatus/jubatus-go/learner/kernels/fastexp"
)

// maxLoss limits the loss of one example. A probability whose logarithm is smaller than -maxLoss is
// close to underflowing a float64.
const maxLoss = 700

// Judge compares the scores of all labels with the right label, which has the
// index right, or -1 if it has no score. It returns the index of the answer, the
// first label with the highest score, or -1 if there is none, and its loss.
func Judge(scores []float64, right int) (answer int, loss float64) {
	top, own := 0.0, 0.0
	if answer = Best(scores); answer >= 0 {
		top = scores[answer]
	}
	if right >= 0 {
		own = scores[right]
	}
	return answer, Loss(scores, top, own, right >= 0)
}

// Best returns the index of the first label with the highest score, or -1 if there is none.
func Best(scores []float64) int {
	if len(scores) == 0 {
		return -1
	}
	best, top := 0, scores[0]
	for i, s := range scores {
		if s > top {
			best, top = i, s
		}
	}
	return best
}

// Loss returns the log loss of an answer: -ln p, where p is the softmax of the right label's score,
// e^score / Σ e^scores. top is the highest of the scores, and own is the right label's score. If
// that label is not known, and so has no score, own must be 0. The loss is at most 700, also if a
// score is not a number.
func Loss(scores []float64, top, own float64, known bool) float64 {
	sum := 0.0
	if !known {
		top = max(top, 0)
		sum = fastexp.Of(-top)
	}
	for _, s := range scores {
		sum += fastexp.Of(s - top)
	}
	if loss := math.Log(sum) + (top - own); loss < maxLoss {
		return max(loss, 0)
	}
	return maxLoss
}
