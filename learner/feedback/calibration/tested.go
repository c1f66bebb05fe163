package calibration

import (
	"cmp"
	"iter"
	"math"
	"math/rand/v2"
	"slices"
)

// This file makes records from the answers to a test. Unlike in those of a learning model, all answers count equally.

// TestedThresholds returns the record of some answers.
func TestedThresholds(answers iter.Seq[*Answer]) *Thresholds {
	var all tally
	for a := range answers {
		all.count(a)
	}
	return &Thresholds{own: joined(new(tally), &all)}
}

// TestedErrors returns the record for the rows that follow a test, given its pairs in their order.
//
// For a while, a forecast is too low, and then too high. Which of the two comes next is open, especially once the model has
// learned the test's rows. So the bias of each part of the test counts with both signs. The rest of an error keeps its sign,
// and the ranges of skewed targets stay skewed.
func TestedErrors(pairs []Pair) *Errors {
	const margin = 1.4 // a few periods understate how large a bias can be

	pairs = slices.DeleteFunc(slices.Clone(pairs), func(p Pair) bool { return !p.valid() })
	lowest := 0.0
	if slices.ContainsFunc(pairs, func(p Pair) bool { return p.Target < 0 }) {
		lowest = math.Inf(-1)
	}
	var all []Pair
	for _, parts := range similarParts(pairs) {
		for i, b := range biases(parts) {
			swing := float64(margin * b)
			for _, p := range parts[i] {
				unbiased := p.Target - b
				all = append(all, Pair{p.Estimate, max(unbiased+swing, lowest)}, Pair{p.Estimate, max(unbiased-swing, lowest)})
			}
		}
	}

	// The record keeps only the last pairs, and a server replaces the first ones first.
	rand.New(rand.NewPCG(1, 2)).Shuffle(len(all), func(i, j int) { all[i], all[j] = all[j], all[i] })
	e := new(Errors)
	for _, p := range last(all, maxPairs) {
		e.Add(p)
	}
	return e
}

// similarParts divides pairs into a few periods. It returns the lower half of each period's estimates, and the higher one. It
// reorders the pairs.
func similarParts(pairs []Pair) (halves [2][][]Pair) {
	const fewestInPeriod, mostPeriods = 40, 5
	periods := min(len(pairs)/fewestInPeriod, mostPeriods)
	if periods == 0 {
		halves[0] = [][]Pair{pairs}
	}

	for i := range periods {
		period := pairs[i*len(pairs)/periods : (i+1)*len(pairs)/periods]
		slices.SortStableFunc(period, func(a, b Pair) int { return cmp.Compare(a.Estimate, b.Estimate) })
		halves[0] = append(halves[0], period[:len(period)/2])
		halves[1] = append(halves[1], period[len(period)/2:])
	}
	return halves
}

// biases returns the mean errors of some similar parts, less what chance explains. The noise is that of all parts, because
// one part may lack the rare large errors.
func biases(parts [][]Pair) []float64 {
	means, variance := make([]float64, len(parts)), 0.0
	for i, part := range parts {
		for _, p := range part {
			means[i] += (p.Target - p.Estimate) / float64(len(part))
		}
		for _, p := range part {
			off := p.Target - p.Estimate - means[i]
			variance += off * off / float64(len(part)*len(parts))
		}
	}

	for i, mean := range means {
		chance := math.Sqrt(variance / float64(len(parts[i])))
		means[i] = math.Copysign(max(math.Abs(mean)-chance, 0), mean)
	}
	return means
}
