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
	for _, part := range similarParts(pairs) {
		b := bias(part)
		swing := float64(margin * b)
		for _, p := range part {
			unbiased := p.Target - b
			all = append(all, Pair{p.Estimate, max(unbiased+swing, lowest)}, Pair{p.Estimate, max(unbiased-swing, lowest)})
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

// similarParts divides pairs into a few periods, and each of these into its lower and its higher estimates. It reorders them.
func similarParts(pairs []Pair) (parts [][]Pair) {
	const fewestInPeriod, mostPeriods = 40, 5
	periods := min(len(pairs)/fewestInPeriod, mostPeriods)
	if periods == 0 {
		return [][]Pair{pairs}
	}

	for i := range periods {
		period := pairs[i*len(pairs)/periods : (i+1)*len(pairs)/periods]
		slices.SortStableFunc(period, func(a, b Pair) int { return cmp.Compare(a.Estimate, b.Estimate) })
		parts = append(parts, period[:len(period)/2], period[len(period)/2:])
	}
	return parts
}

// bias returns the mean error of some pairs, less the part that chance explains.
func bias(pairs []Pair) float64 {
	n := float64(len(pairs))
	mean, variance := 0.0, 0.0
	for _, p := range pairs {
		mean += (p.Target - p.Estimate) / n
	}
	for _, p := range pairs {
		off := p.Target - p.Estimate - mean
		variance += off * off / n
	}
	return math.Copysign(max(math.Abs(mean)-math.Sqrt(variance/n), 0), mean)
}
