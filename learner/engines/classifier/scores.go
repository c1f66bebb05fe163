package classifier

import (
	"bytes"
	"math"
	"slices"

	"github.com/jubatus/jubatus-go/learner/feedback/evaluation"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// scoreList is a decoded answer of classify.
type scoreList struct {
	labels [][]byte
	scores []float64
}

func (l *scoreList) read(answer []byte) {
	l.labels, l.scores = l.labels[:0], l.scores[:0]
	r := mpack.NewReader(answer)
	d := mpack.Decode(&r)
	for range d.Array() {
		d.ArrayOf(2)
		l.labels = append(l.labels, d.Raw())
		l.scores = append(l.scores, d.Float64())
	}
}

// judge reads an answer of classify, and compares it with the right label.
func (l *scoreList) judge(answer, label []byte, scale scoreScale) evaluation.Answer {
	l.read(answer)
	scale.toLogOdds(l.scores)
	right := slices.IndexFunc(l.labels, func(name []byte) bool { return bytes.Equal(name, label) })
	best, loss := evaluation.Judge(l.scores, right)
	x := evaluation.Answer{None: best < 0, Right: best >= 0 && best == right, Loss: loss}
	if !x.None && !x.Right {
		x.Label = string(l.labels[best])
	}
	return x
}

// scoreScale says what scores are: probabilities, or else numbers that a factor turns into log odds.
type scoreScale struct {
	probabilities bool
	factor        float64
}

// toLogOdds converts scores in place. Scores converted from probabilities get the mean 0, which is the score of a new label.
func (s scoreScale) toLogOdds(scores []float64) {
	if !s.probabilities {
		for i := range scores {
			scores[i] *= s.factor
		}
		return
	}
	mean := 0.0
	for i, p := range scores {
		scores[i] = math.Log(max(p, math.SmallestNonzeroFloat64))
		mean += scores[i] / float64(len(scores))
	}
	for i := range scores {
		scores[i] -= mean
	}
}
