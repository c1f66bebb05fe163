package training

import (
	"context"
	"math"
	"slices"

	"github.com/jubatus/jubatus-go/cmd/internal/dataset/rowdata"
	"github.com/jubatus/jubatus-go/cmd/internal/training/estimator"
	"github.com/jubatus/jubatus-go/cmd/internal/training/examples"
	"github.com/jubatus/jubatus-go/cmd/internal/training/forward"
	"github.com/jubatus/jubatus-go/learner/feedback/calibration"
)

// This file derives a classifier's thresholds from its answers to a test.

// laterThresholds returns the record for the rows that follow a forward test. later are data like theirs, and frequent the
// model's most frequent labels.
//
// How likely a model finds a label in general depends much on the last days that it has learned, and on the month that it is
// asked about. The ranking of the rows hardly does. So the answers are moved to the level that the finished model has for
// the later data.
func (t *calibrationTest) laterThresholds(ctx context.Context, later []examples.Example, frequent []string) (*calibration.Thresholds, error) {
	answers, err := t.model.Answers(ctx, later)
	if err != nil {
		return nil, err
	}

	tested := furthest(t.answers, frequent)
	var before, after [][]estimator.Answer
	for _, a := range tested {
		before = append(before, a.ranking)
	}
	for _, a := range answers {
		after = append(after, a.Ranking)
	}

	from, shifts := t.levels(before), map[string]float64{}
	for label, to := range t.levels(after) {
		if level, ok := from[label]; ok {
			shifts[label] = to - level
		}
	}
	return t.thresholds(tested, shifts), nil
}

// furthest returns the last third of a test's answers, or as many more as it takes to have enough examples of some labels.
// What a model knows about ids goes out of date, so the first answers would promise too much.
func furthest(answers []testAnswer, labels []string) []testAnswer {
	const enough = 40
	counts := map[string]int{}
	isScarce := func(label string) bool { return counts[label] < enough }
	for first := len(answers) - 1; first > 0; first-- {
		counts[answers[first].Label]++
		if 3*first <= 2*len(answers) && !slices.ContainsFunc(labels, isScarce) {
			return answers[first:]
		}
	}
	return answers
}

// thresholds returns the record of some answers, after adding a shift to the score of each label.
func (t *calibrationTest) thresholds(answers []testAnswer, shifts map[string]float64) *calibration.Thresholds {
	return calibration.TestedThresholds(func(yield func(*calibration.Answer) bool) {
		var counted calibration.Answer
		for _, a := range answers {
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
	})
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

// laterData returns a sample of the second half of a forward test, moved to the time that follows it. It returns nil
// if the rows have no times. tested returns one of them.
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
