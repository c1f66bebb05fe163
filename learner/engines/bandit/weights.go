package bandit

// sharedArm is the number of an arm that is never registered. Its regression learns the pulls of all arms, and its
// weights are the prior means of theirs. So an untried arm is expected to earn what a context usually brings.
const sharedArm = 0

// newArmsWithShared returns a set of arms with only sharedArm. Releases before 1.6.0 mix and save its sums like those of a
// deleted arm.
func newArmsWithShared() *arms {
	a := newArms()
	a.number([]byte("\x00shared prior"))
	return a
}

// The precisions of the priors, relative to the precision of the rewards.
const (
	sharedPrecision = 100      // the prior precision of a shared weight around 0
	armPrecision    = 1 / 0.03 // the prior precision of an arm's weight around the shared weight
)

// sharing returns how much the shared weights count after a number of pulls. In a young model, they would
// credit all arms with the first successes of one arm, and so delay the decision between them.
func sharing(pulls uint64) float64 {
	const mature = 10_000
	return min(float64(pulls)/mature, 1)
}

// weight is the distribution of a feature's weight for an arm. The variance is relative to the variance of the rewards.
type weight struct{ mean, variance float64 }

func posterior(s sums, priorMean, priorPrecision float64) weight {
	variance := 1 / (priorPrecision + s.n)
	return weight{(s.sum + priorPrecision*priorMean) * variance, variance}
}

// add adds a feature with the value x.
func (e *estimate) add(x float64, w weight) {
	e.gain += x * w.mean
	e.variance += x * x * w.variance
}
