package prequential

import (
	"math"

	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// Origin says who has chosen the arm of a trial.
type Origin uint8

// The origins of trials.
const (
	Own      Origin = iota // the bandit
	Logged                 // a log that a client has sent
	Replayed               // unknown, because a journal records both alike
)

// Trial is a choice of an arm with its reward.
type Trial struct {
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

// rewardSum is a number of trials and the sum of their rewards.
type rewardSum struct{ trials, sum float64 }

func (s *rewardSum) add(o rewardSum) {
	s.trials += o.trials
	s.sum += o.sum
}

// trialSums is the field baselines of a bandit.
type trialSums struct {
	own, logged rewardSum
	compared    rewardSum // the own trials with a counterfactual
	// random and variance are the sums of the estimates for the compared trials.
	random, variance float64
}

// sums returns what a trial adds. count is 1, or 0 if the trial has already counted with the reward 0.
func (t Trial) sums(count float64) (s trialSums) {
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

func (s *trialSums) add(o trialSums) {
	s.own.add(o.own)
	s.logged.add(o.logged)
	s.compared.add(o.compared)
	s.random += o.random
	s.variance += o.variance
}

// append appends the counts, and the means of those that are not 0.
func (s *trialSums) append(out []byte) []byte {
	var entries []byte
	size := 0
	put := func(key string, x float64) {
		entries = mpack.AppendFloat64(mpack.AppendRaw(entries, key), x)
		size++
	}
	putMean := func(key string, sum, trials float64) {
		if trials > 0 {
			put(key, sum/trials)
		}
	}

	put("own", s.own.trials)
	putMean("own_reward", s.own.sum, s.own.trials)
	put("logged", s.logged.trials)
	putMean("logged_reward", s.logged.sum, s.logged.trials)
	put("compared", s.compared.trials)
	putMean("model_reward", s.compared.sum, s.compared.trials)
	putMean("random_reward", s.random, s.compared.trials)
	putMean("random_error", math.Sqrt(s.variance), s.compared.trials)
	return append(mpack.AppendMapHeader(out, size), entries...)
}

// trialSumsOf reverses trialSums.append.
func trialSumsOf(field map[string]float64) trialSums {
	sumOf := func(count, mean string) rewardSum { return rewardSum{field[count], field[count] * field[mean]} }
	deviation := field["random_error"] * field["compared"]
	return trialSums{
		own:      sumOf("own", "own_reward"),
		logged:   sumOf("logged", "logged_reward"),
		compared: sumOf("compared", "model_reward"),
		random:   field["random_reward"] * field["compared"],
		variance: deviation * deviation,
	}
}
