package training

import (
	"context"
	"math/rand/v2"
	"slices"

	"github.com/jubatus/jubatus-go/cmd/internal/training/estimator"
	"github.com/jubatus/jubatus-go/cmd/internal/training/examples"
	"github.com/jubatus/jubatus-go/learner/feedback/calibration"
)

// calibrationTest collects the answers to a test, for the thresholds of a classifier or the ranges of a regression.
type calibrationTest struct {
	model         *estimator.Model
	probabilities bool   // whether a classifier's scores are probabilities
	weight        string // the key of the rows' weights, if they have any

	answers []testAnswer // a random sample, in their order
	keeps   float64      // the share of the answers that are in the sample
	random  *rand.Rand
}

type testAnswer struct {
	examples.Truth
	weight   float64
	estimate float64
	ranking  []estimator.Answer // a classifier's best labels
}

const (
	maxTestAnswers = 40000
	rankedLabels   = 10 // further labels of an answer count as impossible
)

// beginCalibration returns nil unless a model has thresholds or quantiles. k describes its configuration.
func beginCalibration(m *estimator.Model, k *examples.Knowledge) *calibrationTest {
	if !k.Guessing {
		return nil
	}
	m.Top = rankedLabels
	_, weight := k.Given()
	return &calibrationTest{model: m, probabilities: k.Probabilities, weight: weight, keeps: 1, random: rand.New(rand.NewPCG(1, 2))}
}

// add counts the answer to a row of the test. It does nothing if the receiver is nil.
func (t *calibrationTest) add(x *examples.Example, a estimator.Answer) {
	if t == nil || t.random.Float64() >= t.keeps {
		return
	}

	answer := testAnswer{Truth: x.Truth, weight: 1, estimate: a.Value, ranking: a.Ranking}
	if t.weight != "" {
		if weight, ok := x.Data()[t.weight].(float64); ok {
			answer.weight = weight
		}
	}
	t.answers = append(t.answers, answer)
	if len(t.answers) > maxTestAnswers {
		t.answers = slices.DeleteFunc(t.answers, func(testAnswer) bool { return t.random.IntN(2) == 0 })
		t.keeps /= 2
	}
}

// pairs returns a regression's answers.
func (t *calibrationTest) pairs() (all []calibration.Pair) {
	for _, a := range t.answers {
		all = append(all, calibration.Pair{Estimate: a.estimate, Target: a.Value})
	}
	return all
}

// record returns what the test says about the finished model. later is the result of laterData. A local model takes the record
// instead of its own recent answers, unless the test is too small for that.
func (t *calibrationTest) record(ctx context.Context, later []examples.Example) (record calibration.Record, err error) {
	k, err := t.model.Knowledge(ctx)
	if err != nil {
		return nil, err
	}

	frequent := func(n int) []string { return k.Labels[:min(len(k.Labels), n)] }
	switch {
	case t.model.Type == "regression":
		record = calibration.TestedErrors(t.pairs())
	case later == nil:
		record = t.thresholds(t.answers, nil)
	default:
		record, err = t.laterThresholds(ctx, later, frequent(rankedLabels))
	}

	if err == nil && t.model.Local != nil && t.suffices(k.Examples(), frequent(2)) {
		err = t.model.Local.TakeTest(record)
	}
	return record, err
}

// suffices reports whether the test has enough rows to replace the recent answers of a model that has learned some examples,
// and enough of each of some labels.
func (t *calibrationTest) suffices(learned uint64, labels []string) bool {
	const plenty, fewest, fewestOfLabel = 200, 20, 10
	if len(t.answers) < min(plenty, max(fewest, int(learned/10))) {
		return false
	}

	counts := map[string]int{}
	for _, a := range t.answers {
		counts[a.Label]++
	}
	return !slices.ContainsFunc(labels, func(label string) bool { return counts[label] < fewestOfLabel })
}
