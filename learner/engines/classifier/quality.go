package classifier

import (
	"math"
	"slices"
	"time"

	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/features/columns"
	"github.com/jubatus/jubatus-go/learner/features/fv"
	"github.com/jubatus/jubatus-go/learner/feedback/evaluation"
	"github.com/jubatus/jubatus-go/rpc/datum"
	"github.com/jubatus/jubatus-go/rpc/mpack"
	"github.com/jubatus/jubatus-go/rpc/wire/optional"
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
		q.keepMistake(label, x, d, v, s)
	}
}

func (q *quality) keepMistake(label []byte, x evaluation.Answer, d *datum.Datum, v *fv.Vector, s *scratch) {
	q.Explain(d, label, x.Label, evaluation.AppendFeatures(nil, q.model.blame(string(label), x.Label, v, s)))
}

// answers returns the evaluation, or nil if it is off.
func (q *quality) answers() *evaluation.Answers {
	if q == nil {
		return nil
	}
	return q.Answers
}

// preview answers an example of a batch.
func (c Classifier) preview(b *evaluation.Batch, label []byte, d *datum.Datum, v *fv.Vector, s *scratch) {
	s.encoded = c.Model.classify(s.encoded[:0], v, s)
	if x := s.decoded.judge(s.encoded, label, c.scale()); c.quality.Hold(b, label, x) {
		v.SortMerge()
		c.quality.keepMistake(label, x, d, v, s)
	}
}

// scale returns what the scores of classify mean. The model is locked.
func (c Classifier) scale() scoreScale {
	if a, ok := c.Model.(*adaptiveMethod); ok {
		return scoreScale{probabilities: a.probabilities, factor: a.table.Factor()}
	}
	return scoreScale{factor: 1}
}

// scaleOf is like scale for the scores of a prediction.
func (c Classifier) scaleOf(p evaluation.Prediction) scoreScale {
	scale := c.scale()
	extra := mpack.NewReader(p.Extra)
	if factor, err := extra.Float64(); err == nil {
		scale.factor = factor
	}
	return scale
}

// predict appends an evaluation.Prediction. It has no scores if no key of the vector's datum is
// known. Its extra bytes are the factor of the scores.
func (c Classifier) predict(out []byte, v *fv.Vector, s *scratch) []byte {
	if v.Unknown() {
		out = mpack.AppendArrayHeader(out, 0)
	} else {
		out = c.Model.classify(out, v, s)
	}
	return mpack.AppendRaw(c.quality.answers().Guess().Append(out), mpack.AppendFloat64(nil, c.scale().factor))
}

// predictionFunc appends the result of predict, given an evaluation.Prediction.
type predictionFunc = func(out []byte, id string, stored []byte) []byte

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
func (probability probabilityFunc) appendPrediction(out []byte, id string, stored []byte) []byte {
	scores := evaluation.ReadPrediction(stored).Answer
	var list scoreList
	list.read(scores)
	best, _ := evaluation.Judge(list.scores, -1)
	var answer []byte
	if best >= 0 {
		answer = list.labels[best]
	}
	if best < 0 || probability == nil {
		return append(mpack.AppendRaw(mpack.AppendRaw(mpack.AppendArrayHeader(out, 3), id), answer), scores...)
	}
	out = append(mpack.AppendRaw(mpack.AppendRaw(mpack.AppendArrayHeader(out, 4), id), answer), scores...)
	return mpack.AppendFloat64(out, probability(list.scores, best))
}

// softmax returns the probability of scores[best]. factor converts the scores to log odds.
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

// learnLater handles the method label: it evaluates an earlier answer and learns
// the right one.
func (c Classifier) learnLater(out, label, stored []byte, d *datum.Datum, v *fv.Vector, s *scratch) ([]byte, error) {
	earlier := evaluation.ReadPrediction(stored)
	x := s.decoded.judge(earlier.Answer, label, c.scaleOf(earlier))
	if c.quality != nil && c.quality.AddLate(label, x, earlier.Guess) {
		c.quality.keepMistake(label, x, d, v, s)
	}
	if err := c.train(label, d, v, s, true); err != nil {
		return nil, err
	}
	if c.quality != nil && !v.Call.Replaying() {
		c.quality.Learned(nil, label)
	}
	return mpack.AppendBool(out, x.Right), nil
}

// NewEpoch implements engine.EpochAware.
func (c Classifier) NewEpoch() { c.quality.answers().Restart() }

var _ engine.Evaluated = Classifier{}

// Quality implements engine.Evaluated.
func (c Classifier) Quality() []engine.Metric {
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
