package bandit

import (
	"bytes"
	"math"
	"slices"

	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/engine/shared"
	"github.com/jubatus/jubatus-go/learner/features/fv"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// contexts predicts rewards from the features of a context. For each arm, it is a Bayesian linear
// regression with a diagonal covariance. Rewards are centered but not scaled: only ratios of
// variances enter an update, so the unit of rewards has no effect.
type contexts struct {
	features features
	rewards  ledger // has the sums of all rewards under one id, as for a player
}

var (
	rewardsID = []byte("all")
	biasID    = []byte("bias") // the feature that is 1 in every context; the converter makes none with this name
	// centersID is not a feature. Its sums weight each pull as those of the bias do, but add up the
	// mean rewards on which the pulls were centered.
	centersID = []byte("centers")
)

// features has the evidence by feature.
type features struct{ ledger }

// NewFold implements engine.Mixable. Between two MIXes, all servers correct the same errors with the same
// correlated features, so the plain sum of their diffs would overshoot. The sums of a feature and an arm from
// k servers are therefore divided by √k. The fold counts the servers in the squares, which features do not use.
func (f features) NewFold() engine.Fold {
	plain := evidenceKind(newArms(), aging{retention: f.retention}) // the diffs cover the same period, so none drifts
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

// sumsOf returns the sums of a feature by the numbers of arms, for rewards that are centered on a mean.
func (c contexts) sumsOf(id []byte, mean float64, w *workspace) []sums {
	w.byArm = c.features.load(w.byArm, id)
	if bytes.Equal(id, biasID) {
		// Each pull was centered on the mean of its time. Without a correction, arms that
		// ran in different periods would be measured against different means.
		w.second = c.features.load(w.second, centersID)
		for arm, centers := range w.second {
			w.byArm[arm].sum += centers.sum - centers.n*mean
		}
	}
	return w.byArm
}

// estimate sets the estimates of all arms, by their numbers.
func (c contexts) estimate(v *fv.Vector, byArm []estimate, w *workspace) {
	clear(byArm)
	mean, _ := c.total(w).spread()
	share := sharing(c.rewards.steps(rewardsID))
	for id, x := range featuresOf(v) {
		all := c.sumsOf(id, mean, w)
		prior := share * posterior(all[sharedArm], 0, sharedPrecision).mean
		for arm, s := range all {
			byArm[arm].add(x, posterior(s, prior, armPrecision))
		}
	}
}

// total returns the sums of all arms' rewards.
func (c contexts) total(w *workspace) sums {
	w.byArm = c.rewards.load(w.byArm, rewardsID)
	return total(w.byArm)
}

// learn learns the reward of an arm in a context. If it corrects a reward of 0 that was learned for
// the same choice, it does not count as another pull.
func (c contexts) learn(v *fv.Vector, arm uint32, reward float64, corrects bool, w *workspace) {
	earlier := c.total(w)
	reward = truncate(reward, earlier)
	pulls := uint64(1)
	if corrects {
		pulls = 0
	}
	steps := pulls * c.features.stepsOf(earlier)
	c.rewards.record(rewardsID, arm, sums{float64(pulls), reward, reward * reward}, pulls)
	mean, _ := c.total(w).spread()

	share := sharing(c.rewards.steps(rewardsID))
	w.own, w.shared = w.own[:0], w.shared[:0]
	for id := range featuresOf(v) {
		all := c.sumsOf(id, mean, w)
		common := posterior(all[sharedArm], 0, sharedPrecision)
		w.shared = append(w.shared, common)
		w.own = append(w.own, posterior(all[arm], share*common.mean, armPrecision))
	}

	t := pull{context: v, reward: reward, mean: mean, corrects: corrects}
	c.regress(t, arm, w.own, steps)
	c.regress(t, sharedArm, w.shared, 0) // the rows have just aged
}

// pull is one training example for an arm's regression: a context and its reward.
type pull struct {
	context  *fv.Vector
	reward   float64
	mean     float64 // the mean of all rewards
	corrects bool    // whether the reward corrects a presumed 0
}

// regress adds a pull to the regression of an arm, given its present weights for the context's features.
func (c contexts) regress(t pull, arm uint32, weights []weight, steps uint64) {
	var e estimate
	i := 0
	for _, x := range featuresOf(t.context) {
		e.add(x, weights[i])
		i++
	}

	surprise := t.reward - t.mean - e.gain
	i = 0
	for id, x := range featuresOf(t.context) {
		// Given the other weights, the reward measures this weight, with their uncertainty as further noise.
		noise := 1 + max(e.variance-x*x*weights[i].variance, 0)
		measured := sums{n: x * x / noise, sum: x * (surprise + x*weights[i].mean) / noise}
		if t.corrects {
			measured = sums{sum: x * t.reward / noise}
		}
		c.features.record(id, arm, measured, steps)
		if bytes.Equal(id, biasID) {
			c.features.record(centersID, arm, sums{n: measured.n, sum: measured.n * t.mean}, steps)
		}
		i++
	}
}

// truncate limits a reward so that it multiplies the variance of all rewards by ten at most. A single
// wrong one then does little harm. Rewards of 0 or 1 stay as they are, however rare the ones are.
// So does any 0, because the correction of a presumed one adds the whole reward.
func truncate(reward float64, all sums) float64 {
	const enough = 100 // the pulls needed before rewards are truncated
	mean, deviation := all.spread()
	if reward == 0 || all.n < enough || deviation <= 1e-6*math.Abs(mean) || all.sum == 0 && all.squares == 0 {
		return reward
	}
	limit := 3 * math.Sqrt(all.n) * deviation
	return min(max(reward, mean-limit), mean+limit)
}
