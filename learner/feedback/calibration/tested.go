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

// TestedErrors returns the record for the rows that follow a test.
//
// A model that has estimated the test too low is just as likely to estimate the next period too high, because it has learned
// the test's rows by then. So each error also counts with the opposite bias. Its other part keeps its sign, so that the
// ranges of skewed targets stay skewed.
func TestedErrors(pairs []Pair) *Errors {
	const fewestInGroup, mostGroups = 20, 10

	random := rand.New(rand.NewPCG(1, 2))
	sample := slices.DeleteFunc(slices.Clone(pairs), func(p Pair) bool { return !p.valid() })
	random.Shuffle(len(sample), func(i, j int) { sample[i], sample[j] = sample[j], sample[i] })
	sample = last(sample, maxPairs/2)
	slices.SortStableFunc(sample, func(a, b Pair) int { return cmp.Compare(a.Estimate, b.Estimate) })

	lowest := 0.0
	if slices.ContainsFunc(sample, func(p Pair) bool { return p.Target < 0 }) {
		lowest = math.Inf(-1)
	}
	all := slices.Clone(sample)
	groups := min(max(len(sample)/fewestInGroup, 1), mostGroups)
	for i := range groups {
		similar := sample[i*len(sample)/groups : (i+1)*len(sample)/groups]
		b := bias(similar)
		for _, p := range similar {
			all = append(all, Pair{p.Estimate, max(p.Target-2*b, lowest)})
		}
	}

	// A server forgets the first pairs first, and these must not be the ones with the lowest estimates.
	random.Shuffle(len(all), func(i, j int) { all[i], all[j] = all[j], all[i] })
	e := new(Errors)
	for _, p := range all {
		e.Add(p)
	}
	return e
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

// Coverage says how often the 90 % range was right.
type Coverage struct{ Ranges, Right int }

// TestedCoverage checks the second half of a test against the ranges from its first half.
func TestedCoverage(pairs []Pair) (c Coverage) {
	half := len(pairs) / 2
	errors := TestedErrors(pairs[:half])
	for _, p := range pairs[half:] {
		r := errors.Range(p.Estimate)
		if r.Known {
			c.Ranges++
		}
		if r.Contains(p.Target) {
			c.Right++
		}
	}
	return c
}
