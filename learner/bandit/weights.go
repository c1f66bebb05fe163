package bandit

// Precisions and variances are in units of those of the rewards.
const (
	priorPrecision  = 1 / 0.03 // of an arm's weight around the weight that all arms share
	sharedPrecision = 100      // of the shared weight around 0
)

// weight is the distribution of a feature's weight.
type weight struct{ mean, variance float64 }

// sharedWeight returns the weight of a feature over the trials of all arms. It is the prior mean of
// each arm's weight, so an untried arm is expected to earn what a context usually brings.
func sharedWeight(byArm []sums) weight {
	all := total(byArm)
	variance := 1 / (sharedPrecision + all.n)
	return weight{all.sum * variance, variance}
}

// armWeight returns the weight of an arm with some sums.
func armWeight(s sums, shared weight) weight {
	variance := 1 / (priorPrecision + s.n)
	reliance := priorPrecision * variance // on the shared weight
	return weight{s.sum*variance + reliance*shared.mean, variance + reliance*reliance*shared.variance}
}

// add adds a feature with the value x.
func (e *estimate) add(x float64, w weight) {
	e.gain += x * w.mean
	e.variance += x * x * w.variance
}
