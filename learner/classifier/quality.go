package classifier

import (
	"bytes"
	"math"
	"slices"
	"time"

	"github.com/jubatus/jubatus-go/internal/wire/optional"
	"github.com/jubatus/jubatus-go/learner/datum"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/evaluation"
	"github.com/jubatus/jubatus-go/learner/fv"
	"github.com/jubatus/jubatus-go/learner/internal/columns"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// quality evaluates the answers of a method to the examples that it learns.
type quality struct {
	*evaluation.Answers
	now   func() time.Time
	model method
}

// record records the answer to an example.
func (q *quality) record(label []byte, x evaluation.Answer, d *datum.Datum, v *fv.Vector, s *scratch) {
	if q.Add(label, x) {
		q.Explain(d, label, x.Label, q.model.blame(string(label), x.Label, v, s))
	}
}

// predict appends the scores of a vector, or none if no key of its datum is known.
func (c Classifier) predict(out []byte, v *fv.Vector, s *scratch) []byte {
	if v.Unknown() {
		return mpack.AppendArrayHeader(out, 0)
	}
	return c.Model.classify(out, v, s)
}

// predictionFunc appends the result of predict, given the answer of classify.
type predictionFunc = func(out []byte, id string, scores []byte) []byte

// probabilityFunc returns the probability of the label with the best score. The model is locked.
type probabilityFunc func(scores []float64, best int) float64

// predictHandler returns the handler of predict. probability is nil for a method that has none.
func predictHandler(build func(predictionFunc) engine.Handler, probability probabilityFunc) engine.Handler {
	with, without := build(probability.appendPrediction), build(probabilityFunc(nil).appendPrediction)
	return func(call *engine.Call) error {
		if optional.Wanted(call.Args, 1) {
			return with(call)
		}
		return without(call)
	}
}

// appendPrediction appends [id, best label, scores], followed by the label's probability if there is one.
func (probability probabilityFunc) appendPrediction(out []byte, id string, scores []byte) []byte {
	labels, values, _ := readScores(scores, nil)
	best, _ := evaluation.Judge(values, -1)
	var answer []byte
	if best >= 0 {
		answer = labels[best]
	}
	if best < 0 || probability == nil {
		return append(mpack.AppendRaw(mpack.AppendRaw(mpack.AppendArrayHeader(out, 3), id), answer), scores...)
	}
	out = append(mpack.AppendRaw(mpack.AppendRaw(mpack.AppendArrayHeader(out, 4), id), answer), scores...)
	return mpack.AppendFloat64(out, probability(values, best))
}

// softmax returns the probability of the best of some scores, which a factor turns into log odds.
func softmax(scores []float64, best int, factor float64) float64 {
	sum := 0.0
	for _, score := range scores {
		sum += math.Exp(factor * (score - scores[best]))
	}
	return 1 / sum
}

func (a *adaptiveMethod) probability(scores []float64, best int) float64 {
	if a.probabilities {
		return scores[best]
	}
	return softmax(scores, best, a.table.Factor())
}

// readScores reads the answer of classify, and the index of a label in it, or -1.
func readScores(answer, label []byte) (labels [][]byte, scores []float64, at int) {
	r := mpack.NewReader(answer)
	d := mpack.Decode(&r)
	at = -1
	for i := range d.Array() {
		var name []byte
		var score float64
		d.Tuple(&name, &score)
		labels, scores = append(labels, name), append(scores, score)
		if bytes.Equal(name, label) {
			at = i
		}
	}
	return labels, scores, at
}

// judge compares the answer of classify with the right label.
func judge(answer, label []byte) evaluation.Answer {
	labels, scores, right := readScores(answer, label)
	best, loss := evaluation.Judge(scores, right)
	x := evaluation.Answer{None: best < 0, Right: best >= 0 && best == right, Loss: loss}
	if best >= 0 {
		x.Label = string(labels[best])
	}
	return x
}

// learnLater handles the method label: it evaluates an earlier answer and learns
// the right one.
func (c Classifier) learnLater(out, label, answer []byte, d *datum.Datum, v *fv.Vector, s *scratch) ([]byte, error) {
	x := judge(answer, label)
	if c.quality != nil {
		c.quality.record(label, x, d, v, s)
	}
	s.evaluated = true
	if err := c.Model.train(label, d, v, s); err != nil {
		return nil, err
	}
	return mpack.AppendBool(out, x.Right), nil
}

func (c Classifier) getEvaluation(out []byte) ([]byte, error) {
	if c.quality == nil {
		return nil, evaluation.ErrOff
	}
	return c.quality.Append(out), nil
}

var _ engine.Evaluated = Classifier{}

// Quality implements engine.Evaluated.
func (c Classifier) Quality() []engine.Figure {
	if c.quality == nil {
		return nil
	}
	return c.quality.Quality()
}

// explanation is how the score of a label comes about: with linear methods by
// features, otherwise by neighbors.
type explanation struct {
	label               string
	score               float64
	features, neighbors []evaluation.Feature
}

// maxNeighbors is the number of neighbors in an explanation.
const maxNeighbors = evaluation.MaxFeatures

func (c Classifier) explain(out []byte, v *fv.Vector, s *scratch) ([]byte, error) {
	if v.Unknown() {
		return nil, columns.ErrUnknown
	}
	return appendExplanations(out, c.Model.explain(v, s)), nil
}

// appendExplanations appends a list, the highest score first.
func appendExplanations(out []byte, list []explanation) []byte {
	slices.SortStableFunc(list, func(a, b explanation) int {
		switch {
		case a.score > b.score:
			return -1
		case a.score < b.score:
			return 1
		}
		return 0
	})
	out = mpack.AppendArrayHeader(out, len(list))
	for _, x := range list {
		out = mpack.AppendRaw(mpack.AppendArrayHeader(out, 4), x.label)
		out = mpack.AppendFloat64(out, x.score)
		out = evaluation.AppendFeatures(evaluation.AppendFeatures(out, x.features), x.neighbors)
	}
	return out
}
