package quality

import (
	"cmp"
	"fmt"
	"math"
)

var baselineNames = []string{"previous label", "average", "copied input"}

// baselines returns the errors of the trivial answers in baselineNames. That of a missing one is NaN.
func (s *stream) baselines(delay int) []float64 {
	average := func(rate float64) float64 { return s.errorOf(s.averages(rate, delay)) }
	return []float64{average(1), min(average(0.1), average(0.005), average(0)), s.copyError()}
}

// averages answers each row with a moving average of the known labels in its series, or in all series
// if its own has none. The rate 1 gives the previous label, and 0 the mean.
func (s *stream) averages(rate float64, delay int) (answers []float64) {
	all := &movingAverage{}
	bySeries := map[string]*movingAverage{}
	for i := range s.rows {
		key, _ := s.outcome(i)
		answers = append(answers, cmp.Or(bySeries[s.seriesOf(i)], all).means[key])
		if i < delay {
			continue
		}
		series := s.seriesOf(i - delay)
		if bySeries[series] == nil {
			bySeries[series] = &movingAverage{}
		}
		key, value := s.outcome(i - delay)
		bySeries[series].add(key, value, rate)
		all.add(key, value, rate)
	}
	return answers
}

// outcome returns a row's label with the value 1, or an empty key with its target.
func (s *stream) outcome(row int) (key string, value float64) {
	if s.regression {
		return "", s.targets[row]
	}
	return s.rows[row].label, 1
}

func (s *stream) seriesOf(row int) (name string) {
	for _, column := range s.series {
		name += fmt.Sprintln(s.rows[row].data[column])
	}
	return name
}

func (s *stream) copyError() float64 {
	if s.copied == "" {
		return math.NaN()
	}
	var answers []float64
	for _, row := range s.rows {
		answers = append(answers, row.data[s.copied].(float64))
	}
	return s.errorOf(answers)
}

// movingAverage has the mean of each key. It is a plain mean until it has 1/rate values.
type movingAverage struct {
	n     float64
	means map[string]float64
}

// add counts a value for one key, and 0 for the others.
func (a *movingAverage) add(key string, value, rate float64) {
	if a.means == nil {
		a.means = map[string]float64{}
	}
	a.n++
	rate = max(rate, 1/a.n)
	for other := range a.means {
		a.means[other] *= 1 - rate
	}
	a.means[key] += rate * value
}
