package bandit

import (
	"math"
	"slices"

	"github.com/jubatus/jubatus-go/learner/kernels/mt19937"
)

// This file has the rules by which the method adaptive chooses. Arms are identified by their places in a list.

func total(arms []sums) (all sums) {
	for _, s := range arms {
		all = all.plus(1, s)
	}
	return all
}

// sampleBest is Thompson sampling for any rewards: it draws each arm's mean from a normal distribution,
// whose prior is one pull with the mean and the variance of all arms, and returns the best.
func sampleBest(arms []sums, r *mt19937.Source) int {
	const enough = 8 // pulls to estimate the variance
	all := total(arms)
	mean, deviation := all.spread()
	if all.n < enough || deviation == 0 {
		return r.Intn(len(arms))
	}
	best, top := 0, math.Inf(-1)
	for i, s := range arms {
		if x := (s.sum+mean)/(s.n+1) + r.Gauss()*deviation/math.Sqrt(s.n+1); x > top {
			best, top = i, x
		}
	}
	return best
}

// estimate is the expected reward of an arm, less the mean of all rewards, and its variance in units
// of the rewards' variance.
type estimate struct{ gain, variance float64 }

// These constants were chosen on classification tables and on simulated clicks.
const (
	optimism = 0.5 // the standard errors that are added to an estimate
	greed    = 10  // scales the gaps between arms in SquareCB
)

// probabilities appends the probability of choosing each arm, by SquareCB (Foster and Rakhlin, "Beyond UCB",
// ICML 2020): it falls with the gap to the best arm and with the number of pulls.
//
// all has the sums of all arms, and the lists describe the available ones. If only rewards other than 0 are
// reported, they arrive before the zeros, and the arms that were chosen lately would seem better than they
// are. The zeros that are not learned yet therefore lower a positive estimate.
func probabilities(dst []float64, all sums, pulls float64, estimates []estimate, learned []sums, zeros []float64) []float64 {
	mean, deviation := all.spread()
	arms := float64(len(estimates))
	for i, e := range estimates {
		expected := mean + e.gain
		if expected > 0 && zeros[i] > 0 {
			expected *= learned[i].n / (learned[i].n + zeros[i])
		}
		dst = append(dst, expected+optimism*deviation*math.Sqrt(e.variance))
	}
	top, sharpness := slices.Max(dst), 0.0
	if deviation > 0 {
		sharpness = greed * math.Sqrt(arms*pulls) / deviation
	}
	// The arms that tie for the best share what the others leave.
	rest, best := 1.0, 0.0
	for _, score := range dst {
		if score == top {
			best++
		} else {
			rest -= 1 / (arms + sharpness*(top-score))
		}
	}
	for i, score := range dst {
		dst[i] = rest / best
		if score != top {
			dst[i] = 1 / (arms + sharpness*(top-score))
		}
	}
	return dst
}

// pick returns the index that x, between 0 and 1, selects from the cumulative probabilities.
func pick(probabilities []float64, x float64) int {
	for i, p := range probabilities {
		if x -= p; x < 0 {
			return i
		}
	}
	return len(probabilities) - 1
}
