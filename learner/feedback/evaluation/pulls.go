package evaluation

import (
	"math"

	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// This file adds up a bandit's rewards by the origin of the pull, and compares them with the rewards of a random choice.

// Origin is who chose the arm of a pull: the bandit or a client's log.
type Origin uint8

const (
	Own      Origin = iota // the bandit has chosen the arm
	Logged                 // a client has sent the pull from a log
	Replayed               // the origin is unknown, because a journal records the other two alike
)

// Pull is a choice of an arm with its reward.
type Pull struct {
	Reward float64
	Origin Origin
	Random Counterfactual // the zero value if no estimate is possible, as for a logged pull
}

// Counterfactual estimates what a random arm would have earned instead of the chosen one:
// Offset + Weight × the reward. The estimate is linear in the reward, so a late reward can be added to it.
type Counterfactual struct {
	Offset, Weight float64 // Weight is above 0 in every estimate
	Variance       float64 // the variance of the estimate
}

// rewardSum is a number of pulls and the sum of their rewards.
type rewardSum struct{ pulls, sum float64 }

func (s *rewardSum) add(o rewardSum) {
	s.pulls += o.pulls
	s.sum += o.sum
}

// pullSums has the sums for the field baselines of a bandit's evaluation. Replayed pulls are in neither own nor logged.
type pullSums struct {
	own, logged rewardSum

	// compared has the own pulls with a counterfactual. random and variance add up the estimates and their variances
	// for exactly these pulls, so that the two mean rewards are comparable.
	compared         rewardSum
	random, variance float64
}

// sums returns what a pull adds. count is 1, or 0 if the pull has already counted with the reward 0.
func (p Pull) sums(count float64) (s pullSums) {
	one := rewardSum{count, p.Reward}
	switch p.Origin {
	case Own:
		s.own = one
	case Logged:
		s.logged = one
	case Replayed:
	}

	estimated := p.Random.Weight > 0
	if estimated {
		s.compared = one
		s.random = count*p.Random.Offset + p.Random.Weight*p.Reward
		s.variance = count * p.Random.Variance
	}
	return s
}

func (s *pullSums) add(o pullSums) {
	s.own.add(o.own)
	s.logged.add(o.logged)
	s.compared.add(o.compared)
	s.random += o.random
	s.variance += o.variance
}

// append appends a map with the numbers of pulls. A mean is included only if it has at least one pull.
func (s *pullSums) append(out []byte) []byte {
	var entries []byte
	size := 0
	put := func(key string, x float64) {
		entries = mpack.AppendFloat64(mpack.AppendRaw(entries, key), x)
		size++
	}
	putMean := func(key string, sum, pulls float64) {
		if pulls > 0 {
			put(key, sum/pulls)
		}
	}

	put("own", s.own.pulls)
	putMean("own_reward", s.own.sum, s.own.pulls)
	put("logged", s.logged.pulls)
	putMean("logged_reward", s.logged.sum, s.logged.pulls)
	put("compared", s.compared.pulls)
	putMean("model_reward", s.compared.sum, s.compared.pulls)
	putMean("random_reward", s.random, s.compared.pulls)
	putMean("random_error", math.Sqrt(s.variance), s.compared.pulls)
	return append(mpack.AppendMapHeader(out, size), entries...)
}

// pullSumsOf reverses pullSums.append, so that a proxy can add up sums instead of means.
func pullSumsOf(field map[string]float64) pullSums {
	sumOf := func(count, mean string) rewardSum { return rewardSum{field[count], field[count] * field[mean]} }
	deviation := field["random_error"] * field["compared"]
	return pullSums{
		own:      sumOf("own", "own_reward"),
		logged:   sumOf("logged", "logged_reward"),
		compared: sumOf("compared", "model_reward"),
		random:   field["random_reward"] * field["compared"],
		variance: deviation * deviation,
	}
}
