package bandit

import "math"

// aging says how evidence loses weight with each step. The option memory sets a retention, and makes each
// pull one step. Without it, there is a drift, and stepsOf gives the steps of a pull.
type aging struct {
	retention float64 // the factor by which all sums shrink
	// drift is added to the variance of each estimate, as a Kalman filter does for a random walk.
	// The more evidence an arm has, the faster it ages, so rarely tried arms keep what little they have.
	drift float64
}

// With these constants, an arm that is always chosen has a memory of 3,000 to 10,000 pulls.
const (
	defaultDrift = 1e-8
	maxSteps     = 10
)

// agingOfEstimates returns the aging of the evidence that decides choices. Counts that clients can read never drift.
func agingOfEstimates(retention float64) aging {
	if retention < 1 {
		return aging{retention: retention}
	}
	return aging{retention: 1, drift: defaultDrift}
}

// stepsOf returns by how many steps a pull ages earlier evidence, given the sums of all rewards.
// Rare rewards need more pulls to rank the arms, so their evidence lasts longer.
func (a aging) stepsOf(all sums) uint64 {
	const frequent = 0.05
	if a.drift == 0 || all.n == 0 || all.squares == 0 {
		return 1
	}
	rate := all.sum / all.n * (all.sum / all.squares) // for rewards of 0 or 1, the share of ones
	return uint64(max(math.Round(maxSteps*min(rate/frequent, 1)), 1))
}

// horizon returns the number of pulls after which exploration must stop decreasing. Otherwise, an
// old model would not notice that an arm has improved. It is a share of each arm's longest memory.
func (a aging) horizon(all sums, arms int) float64 {
	const share = 0.4
	if a.drift == 0 {
		return math.Inf(1)
	}
	return share * float64(arms) / math.Sqrt(a.drift*float64(a.stepsOf(all)))
}

// decay is the effect of a number of aging steps on earlier sums.
type decay struct{ retained, drifted float64 }

func (a aging) decayBy(steps uint64) decay {
	d := decay{retained: 1, drifted: a.drift * float64(steps)}
	if a.retention < 1 {
		d.retained = math.Pow(a.retention, float64(steps))
	}
	return d
}

// none reports whether sums stay as they are.
func (d decay) none() bool { return d.retained == 1 && d.drifted == 0 }

// of returns the aged earlier sums of an arm. later is the n of the arm's later sums.
func (d decay) of(earlier sums, later float64) sums {
	// If the earlier and later sums had been kept together, the later pulls would have sped up the
	// aging. The exact effect depends on their order, which is not stored.
	factor := d.retained / ((1 + d.drifted*earlier.n) * (1 + d.drifted*later))
	return sums{factor * earlier.n, factor * earlier.sum, factor * earlier.squares}
}
