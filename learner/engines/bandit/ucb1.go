package bandit

import (
	"math"

	"github.com/jubatus/jubatus-go/learner/kernels/mt19937"
)

// ucb1 chooses the arm with the highest upper confidence bound (Auer,
// Cesa-Bianchi and Fischer, "Finite-time Analysis of the Multiarmed Bandit
// Problem", Machine Learning 47, 2002).
var ucb1 = method{
	unseeded: true,
	choose: func(h *history, _ float64, _ *mt19937.Source) int {
		for i := range h.arms {
			if h.arms[i].pulls == 0 {
				return i
			}
		}
		ln := math.Log(float64(h.pulls))
		return h.best(func(i int) float64 {
			return h.mean(i) + math.Sqrt(float64(2*ln)/float64(h.arms[i].pulls))
		})
	},
}
