package bandit

import (
	"math"
	"slices"

	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/fv"
	"github.com/jubatus/jubatus-go/learner/shared"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// contexts predicts rewards from the features of a context. For each arm, it is a Bayesian linear
// regression with a diagonal covariance. Rewards are centered but not scaled: only ratios of
// variances enter an update, so the unit of rewards has no effect.
type contexts struct {
	features features
	rewards  ledger // has the sums of all rewards under one id, as for a player
}

// priorPrecision is that of a weight, in units of the rewards' precision.
const priorPrecision = 1 / 0.03

var (
	rewardsID = []byte("all")
	biasID    = []byte("bias") // the feature that is 1 in every context; the converter makes none with this name
)

// features has the evidence by feature.
type features struct{ ledger }

// NewFold implements engine.Mixable. Between two MIXes, all nodes correct the same errors with the same
// correlated features, so the plain sum of their diffs would overshoot. The sums of a feature and an arm from
// k nodes are therefore divided by √k. The fold counts the nodes in the squares, which features do not use.
func (f features) NewFold() engine.Fold {
	plain := evidenceKind(newArms(), f.retention)
	damped := plain
	damped.Read = func(d *mpack.Decoder) evidence {
		e := plain.Read(d)
		for i := range e.arms {
			e.arms[i].squares = 1
		}
		return e
	}
	damped.Append = func(b []byte, e evidence) []byte {
		e.arms = slices.Clone(e.arms)
		for i, a := range e.arms {
			root := math.Sqrt(max(a.squares, 1))
			e.arms[i].sums = sums{n: a.n / root, sum: a.sum / root}
		}
		return plain.Append(b, e)
	}
	return shared.NewFold(damped)
}

// featuresOf yields the features of a context, whose keys do not repeat.
func featuresOf(v *fv.Vector) func(yield func(id []byte, x float64) bool) {
	return func(yield func(id []byte, x float64) bool) {
		for i := range v.Len() {
			if !yield(v.Key(i), v.Value(i)) {
				return
			}
		}
		yield(biasID, 1)
	}
}

// add adds a feature with the value x, given its sums for the arm.
func (e *estimate) add(x float64, s sums) {
	share := x / (priorPrecision + s.n)
	e.gain += share * s.sum
	e.variance += share * x
}

// estimate sets the estimates of all arms, by their numbers. scratch has the same length.
func (c contexts) estimate(v *fv.Vector, byArm []estimate, scratch []sums) {
	clear(byArm)
	for id, x := range featuresOf(v) {
		clear(scratch)
		c.features.addTo(scratch, id)
		for arm, s := range scratch {
			byArm[arm].add(x, s)
		}
	}
}

// total returns the sums of all arms' rewards.
func (c contexts) total() (all sums) {
	for e, factor := range c.rewards.parts(rewardsID) {
		for _, a := range e.arms {
			all = all.plus(factor, a.sums)
		}
	}
	return all
}

// learn learns the reward of an arm in a context. If it corrects a reward of 0 that was learned for the
// same choice, it is no further trial. learn returns scratch, which is reusable memory.
func (c contexts) learn(v *fv.Vector, arm uint32, reward float64, corrects bool, scratch []sums) []sums {
	reward = truncate(reward, c.total())
	outcome := sums{1, reward, reward * reward}
	if corrects {
		outcome.n = 0
	}
	c.rewards.record(rewardsID, arm, outcome, !corrects)
	mean, _ := c.total().spread()

	var e estimate
	scratch = slices.Grow(scratch[:0], v.Len()+1)
	for id, x := range featuresOf(v) {
		scratch = append(scratch, c.features.of(id, arm))
		e.add(x, scratch[len(scratch)-1])
	}
	surprise, i := reward-mean-e.gain, 0
	for id, x := range featuresOf(v) {
		// Given the other weights, the reward measures this one, with their uncertainty as further noise.
		precision := priorPrecision + scratch[i].n
		noise := 1 + max(e.variance-x*x/precision, 0)
		measured := surprise + x*scratch[i].sum/precision
		if corrects {
			measured = reward
		}
		c.features.record(id, arm, sums{n: outcome.n * x * x / noise, sum: x * measured / noise}, !corrects)
		i++
	}
	return scratch
}

// truncate limits a reward so that it multiplies the variance of all rewards by ten at most. A single
// wrong one then does little harm. Rewards of 0 or 1 stay as they are, however rare the ones are.
// So does any 0, because the correction of a presumed one adds the whole reward.
func truncate(reward float64, all sums) float64 {
	const enough = 100 // trials
	mean, deviation := all.spread()
	if reward == 0 || all.n < enough || deviation <= 1e-6*math.Abs(mean) || all.sum == 0 && all.squares == 0 {
		return reward
	}
	limit := 3 * math.Sqrt(all.n) * deviation
	return min(max(reward, mean-limit), mean+limit)
}
