package bandit

import (
	"github.com/jubatus/jubatus-go/learner/feedback/evaluation"
)

// offer is the available arms for a context, by their places.
type offer struct {
	estimates     []estimate
	probabilities []float64
	all           sums // the sums of all rewards so far
}

// counterfactual returns the doubly robust estimate of what a random arm would have earned (Dudík, Langford
// and Li, ICML 2011). That is the mean of guesses for all arms, corrected by the error for the chosen arm
// in inverse proportion to its probability. It is unbiased even if the guesses are wrong.
//
// The model is optimistic about arms that it rarely tries. So their guess is the mean of the
// explored rewards: those of earlier choices that were less probable than at random.
func (o offer) counterfactual(chosen int, explored sums) (c evaluation.Counterfactual) {
	arms := float64(len(o.estimates))
	mean, deviation := o.all.spread()
	exploredMean, exploredDeviation := explored.plus(1, sums{1, mean, mean * mean}).spread()
	noise := max(deviation, exploredDeviation)

	for place, e := range o.estimates {
		weight := 1 / (arms * o.probabilities[place])
		guess := mean + e.gain
		if explores(weight) {
			guess = exploredMean
		}
		c.Offset += guess / arms
		// The observed variance would be far too small until an improbable arm happens to be chosen.
		c.Variance += noise * noise * weight / arms
		if place == chosen {
			c.Weight = weight
			c.Offset -= weight * guess
		}
	}
	return c
}

// explores reports whether a choice with the weight of a counterfactual was clearly less probable than at random.
func explores(weight float64) bool { return weight > 2 }

// counterfactuals keeps the counterfactuals of the choices that can still get a reward. They are only in memory.
type counterfactuals struct {
	byChoice map[uint64]evaluation.Counterfactual // by sequence number
	explored sums                                 // the sums of about the latest thousand explored rewards
}

// maxCounterfactuals bounds the memory of counterfactuals. Further choices are not compared with random ones.
const maxCounterfactuals = 100_000

func (c *counterfactuals) add(choice uint64, o offer, chosen int) {
	if c.byChoice == nil {
		c.byChoice = map[uint64]evaluation.Counterfactual{}
	}
	if len(c.byChoice) < maxCounterfactuals {
		c.byChoice[choice] = o.counterfactual(chosen, c.explored)
	}
}

// observe records the feedback on a choice.
func (c *counterfactuals) observe(o feedback) {
	const retention = 0.999
	if !explores(o.random.Weight) {
		return
	}
	if !o.presumed {
		c.explored = sums{n: 1}.plus(retention, c.explored)
	}
	c.explored = c.explored.plus(1, sums{0, o.reward, o.reward * o.reward})
}
