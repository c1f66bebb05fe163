package bandit

import "github.com/jubatus/jubatus-go/learner/kernels/mt19937"

// thompson samples the success rate of each arm from its posterior distribution
// and chooses the highest (Thompson, Biometrika 25, 1933; Chapelle and Li, "An
// Empirical Evaluation of Thompson Sampling", NIPS 2011).
var thompson = method{
	lenient: true,
	binary:  true,
	choose: func(h *history, _ float64, r *mt19937.Source) int {
		return h.best(func(i int) float64 {
			n := &h.arms[i]
			return r.Beta(n.weight+1, float64(n.pulls)-n.weight+1)
		})
	},
}
