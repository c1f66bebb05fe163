package bandit

import (
	"math"

	"github.com/jubatus/jubatus-go/learner/kernels/mt19937"
)

// epsilonGreedy explores at a constant rate (Sutton and Barto, "Reinforcement
// Learning", 1998).
var epsilonGreedy = method{
	parameter: "epsilon",
	condition: "0 <= epsilon <= 1",
	valid:     func(epsilon float64) bool { return 0 <= epsilon && epsilon <= 1 },
	choose:    explore,
}

// epsilonDecreasing explores less and less (Auer, Cesa-Bianchi and Fischer,
// "Finite-time Analysis of the Multiarmed Bandit Problem", Machine Learning
// 47, 2002; with ln t / t as in Cesa-Bianchi and Fischer, ICML 1998).
var epsilonDecreasing = method{
	parameter: "decreasing_rate",
	condition: "0 < d < 1",
	valid:     func(d float64) bool { return 0 < d && d < 1 },
	choose: func(h *history, d float64, r *mt19937.Source) int {
		t := float64(h.pulls + 1)
		return explore(h, min(1, 5*float64(len(h.arms))*(math.Log(t)/t)/float64(d*d)), r)
	},
}

// explore returns a random arm with probability epsilon, otherwise the best.
func explore(h *history, epsilon float64, r *mt19937.Source) int {
	if r.Float64() < epsilon {
		return h.any(r)
	}
	return h.best(h.mean)
}
