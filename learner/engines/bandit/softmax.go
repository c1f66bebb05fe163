package bandit

import (
	"github.com/jubatus/jubatus-go/learner/engine/finite"
	"github.com/jubatus/jubatus-go/learner/kernels/mt19937"
)

// softmax chooses arms with probabilities that grow exponentially with their
// mean rewards (Luce, "Individual Choice Behavior", 1959).
var softmax = method{
	parameter: "tau",
	condition: "0 < tau",
	valid:     func(tau float64) bool { return 0 < tau && finite.Ok(tau) && finite.Ok(1/tau) },
	choose: func(h *history, tau float64, r *mt19937.Source) int {
		h.exponentials(func(i int) float64 { return h.mean(i) / tau })
		return h.draw(r)
	},
}
