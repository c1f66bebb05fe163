package training

import (
	"context"
	"math"
	"math/rand/v2"
	"slices"

	"github.com/jubatus/jubatus-go/cmd/internal/dataset/rowdata"
	"github.com/jubatus/jubatus-go/cmd/internal/training/estimator"
	"github.com/jubatus/jubatus-go/cmd/internal/training/examples"
	"github.com/jubatus/jubatus-go/cmd/internal/training/forward"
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
	if t.answers = append(t.answers, answer); len(t.answers) == maxTestAnswers {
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

// thresholds returns the record of a classifier's answers. later are encoded data like those that the finished model will
// get, or nil.
//
// How likely a model finds a label in general depends much on the last days that it has learned, and on the month that it is
// asked about. The ranking of the rows hardly does. So the answers are moved to the level that the finished model has for
// the later data.
func (t *calibrationTest) thresholds(ctx context.Context, later []examples.Example) (*calibration.Thresholds, error) {
	answers, err := t.model.Answers(ctx, later)
	if err != nil {
		return nil, err
	}
	var before, after [][]estimator.Answer
	for _, a := range t.answers {
		before = append(before, a.ranking)
	}
	for _, a := range answers {
		after = append(after, a.Ranking)
	}
	from, to := t.levels(before), t.levels(after)
	shifts := map[string]float64{}
	for label, level := range to {
		if earlier, ok := from[label]; ok {
			shifts[label] = level - earlier
		}
	}

	return calibration.TestedThresholds(func(yield func(*calibration.Answer) bool) {
		var counted calibration.Answer
		for _, a := range t.answers {
			scores := t.scores(a.ranking)
			if len(scores) < 2 {
				continue
			}
			for i := range scores {
				scores[i] += shifts[a.ranking[i].Label]
			}
			counted.Set([]byte(a.Label), a.weight, scores, func(i int) string { return a.ranking[i].Label })
			if !yield(&counted) {
				return
			}
		}
	}), nil
}

// scores returns the logarithms of the probabilities in a ranking, less their mean.
func (t *calibrationTest) scores(ranking []estimator.Answer) []float64 {
	const least = 1e-30
	scores, mean := make([]float64, len(ranking)), 0.0
	for i, a := range ranking {
		probability := a.Share
		if t.probabilities {
			probability = a.Value
		}
		scores[i] = math.Log(max(probability, least))
		mean += scores[i] / float64(len(ranking))
	}
	for i := range scores {
		scores[i] -= mean
	}
	return scores
}

// levels returns the median scores of the labels that all rankings have.
func (t *calibrationTest) levels(rankings [][]estimator.Answer) map[string]float64 {
	byLabel := map[string][]float64{}
	for _, ranking := range rankings {
		for i, score := range t.scores(ranking) {
			byLabel[ranking[i].Label] = append(byLabel[ranking[i].Label], score)
		}
	}

	medians := map[string]float64{}
	for label, scores := range byLabel {
		if len(scores) == len(rankings) {
			slices.Sort(scores)
			medians[label] = scores[len(scores)/2]
		}
	}
	return medians
}

// laterData returns a sample of the second half of a forward test, moved to the time that follows it. tested returns one of
// the test's rows.
func laterData(rows int, tested func(i int) examples.Example, clock forward.Clock, reach float64) (later []examples.Example) {
	if clock.Unit == forward.NoUnit {
		return nil
	}
	for _, i := range rowdata.Sample(rows-rows/2, examples.MaxBatch) {
		x := tested(rows/2 + i)
		x.Datum = clock.Postpone(x.Datum, reach)
		later = append(later, x)
	}
	return later
}

// record returns what the test says about the finished model, with the arguments of thresholds. A local model takes it instead
// of its own recent answers, unless the test is too small for that.
func (t *calibrationTest) record(ctx context.Context, later []examples.Example) (record calibration.Record, err error) {
	if t.model.Type == "regression" {
		record = calibration.TestedErrors(t.pairs())
	} else if record, err = t.thresholds(ctx, later); err != nil {
		return nil, err
	}
	if t.model.Local == nil {
		return record, nil
	}

	k, err := t.model.Knowledge(ctx)
	if err == nil && t.suffices(k) {
		err = t.model.Local.TakeTest(record)
	}
	return record, err
}

// suffices reports whether the test has enough rows to replace the recent answers of a model.
func (t *calibrationTest) suffices(k *examples.Knowledge) bool {
	const plenty, fewest, fewestOfLabel = 200, 20, 10
	rows := len(t.answers)
	if rows < min(plenty, max(fewest, int(k.Examples()/10))) {
		return false
	}

	counts := map[string]int{}
	for _, a := range t.answers {
		counts[a.Label]++
	}
	frequent := k.Labels[:min(len(k.Labels), 2)]
	return !slices.ContainsFunc(frequent, func(label string) bool { return counts[label] < fewestOfLabel })
}
