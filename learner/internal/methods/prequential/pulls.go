package prequential

import (
	"math"

	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// Origin says who has chosen the arm of a pull.
type Origin uint8

// The origins of pulls.
const (
	Own      Origin = iota // the bandit
	Logged                 // a log that a client has sent
	Replayed               // unknown, because a journal records both alike
)

// Pull is a choice of an arm with its reward.
type Pull struct {
	Reward float64
	Origin Origin
	Random Counterfactual // zero if there is none
}

// Counterfactual estimates what a random arm would have earned instead of the chosen one:
// Offset + Weight × the reward.
type Counterfactual struct {
	Offset, Weight float64
	Variance       float64 // of that estimate
}

// rewardSum is a number of pulls and the sum of their rewards.
type rewardSum struct{ pulls, sum float64 }

func (s *rewardSum) add(o rewardSum) {
	s.pulls += o.pulls
	s.sum += o.sum
}

// pullSums is the field baselines of a bandit.
type pullSums struct {
	own, logged rewardSum
	compared    rewardSum // the own pulls with a counterfactual
	// random and variance are the sums of the estimates for the compared pulls.
	random, variance float64
}

// sums returns what a pull adds. count is 1, or 0 if the pull has already counted with the reward 0.
func (t Pull) sums(count float64) (s pullSums) {
	one := rewardSum{count, t.Reward}
	switch t.Origin {
	case Own:
		s.own = one
	case Logged:
		s.logged = one
	case Replayed:
	}
	if t.Random.Weight > 0 {
		s.compared = one
		s.random = count*t.Random.Offset + t.Random.Weight*t.Reward
		s.variance = count * t.Random.Variance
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

// append appends the counts, and the means of those that are not 0.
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

// pullSumsOf reverses pullSums.append.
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
