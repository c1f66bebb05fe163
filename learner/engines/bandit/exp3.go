package bandit

import "github.com/jubatus/jubatus-go/learner/kernels/mt19937"

// exp3 is for rewards that an adversary may choose (Auer, Cesa-Bianchi, Freund
// and Schapire, "The Nonstochastic Multiarmed Bandit Problem", SIAM Journal on
// Computing 32(1), 2002). Weights are the logarithms of those in the paper.
var exp3 = method{
	parameter: "gamma",
	condition: "0 < gamma <= 1",
	valid:     func(gamma float64) bool { return 0 < gamma && gamma <= 1 },
	lenient:   true,
	choose: func(h *history, gamma float64, r *mt19937.Source) int {
		exp3Odds(h, gamma)
		return h.draw(r)
	},
	gain: func(h *history, gamma float64, place int, reward float64) float64 {
		exp3Odds(h, gamma)
		return float64(reward/h.odds[place]*gamma) / float64(len(h.odds))
	},
}

// exp3Odds mixes the exponential weights with equal probabilities.
func exp3Odds(h *history, gamma float64) {
	sum := h.exponentials(func(i int) float64 { return h.arms[i].weight })
	k := float64(len(h.odds))
	for i, w := range h.odds {
		h.odds[i] = float64((1-gamma)*w)/sum + gamma/k
	}
}
