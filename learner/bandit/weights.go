package bandit

// priorPrecision is that of an arm's weight around the shared one, in units of the rewards' precision.
const priorPrecision = 1 / 0.03

// weight is the distribution of a feature's weight for an arm. The variance is in units of that of the rewards.
type weight struct{ mean, variance float64 }

// sharedWeight returns the weight of a feature over the trials of all arms. It is the prior mean of
// each arm's weight, so an untried arm is expected to earn what a context usually brings.
//
// It fades in as the feature becomes established. Before that, it would credit all arms with the
// first successes of one, and so delay the decision between them.
func sharedWeight(byArm []sums) float64 {
	const established = 2000 // the precision from which it counts fully
	all := total(byArm)
	share := min(all.n/established, 1)
	return share * all.sum / max(all.n, established)
}

// armWeight returns the weight of an arm with some sums.
func armWeight(s sums, shared float64) weight {
	variance := 1 / (priorPrecision + s.n)
	return weight{(s.sum + priorPrecision*shared) * variance, variance}
}

// add adds a feature with the value x.
func (e *estimate) add(x float64, w weight) {
	e.gain += x * w.mean
	e.variance += x * x * w.variance
}
