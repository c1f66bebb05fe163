package regression

import (
	"math"

	"github.com/jubatus/jubatus-go/learner/features/fv"
	"github.com/jubatus/jubatus-go/learner/supervised/linear"
)

// rule is how a linear method learns from an example. What all linear methods
// have in common is in linear.go. To add one, write a rule and list it in
// rules.
type rule struct {
	rated       bool // whether there is a learning rate, instead of a sensitivity
	regularized bool // whether there is a regularization weight
	variances   bool // whether every weight has a variance

	// learn decides what an example changes, if anything.
	learn func(s *settings, x example) (change, bool)
}

// rules are the linear methods by their names in configurations. PA2 has no
// regularization term in Jubatus and is PA.
var rules = map[string]*rule{
	"perceptron": &perceptron,
	"PA":         &pa,
	"PA1":        &pa1,
	"PA2":        &pa2,
	"CW":         &cw,
	"AROW":       &arow,
	"NHERD":      &nherd,
}

// aliases are alternative names of the rules.
var aliases = map[string]string{
	"passive_aggressive":   "PA",
	"passive_aggressive_1": "PA1",
	"passive_aggressive_2": "PA2",
	"confidence_weighted":  "CW",
	"normal_herd":          "NHERD",
}

// settings are the parameters of linear methods. Each rule uses some of them.
type settings struct {
	rate        float64 // the learning rate
	c           float64 // the regularization weight
	sensitivity float64 // the largest error of an estimate that changes nothing
	confident   linear.Confidence
}

// example is a vector to learn from and its current estimate.
type example struct {
	vector    *fv.Vector
	off       float64 // the target minus the estimate
	direction float64 // 1 if the estimate is too low, otherwise -1
	distance  float64 // the absolute value of off
	targets   *spread // the spread of all targets so far, including this example's

	table  *linear.Linear
	scores *linear.Scores
}

// variance returns the variance of the estimate, for rules with variances.
func (x *example) variance() float64 {
	return x.table.Variance(x.vector, x.scores, x.table.Find(label))
}

// change is how the weights change for an example.
type change struct {
	tau       float64       // for rules without variances: how far the weights move along the vector
	confident linear.Update // for rules with variances, in the example's direction
	skipped   bool          // whether the step would be extreme
}

// perceptron moves the weights by a fraction of every error (Rosenblatt 1958).
var perceptron = rule{
	rated: true,
	learn: func(s *settings, x example) (change, bool) {
		return change{tau: float64(x.off * s.rate)}, true
	},
}

// The passive-aggressive methods move the weights just far enough to bring the
// estimate close to the target (Crammer et al., JMLR 7, 2006). The sensitivity
// is relative to the spread of the targets.
var (
	pa = rule{
		learn: func(s *settings, x example) (change, bool) {
			return passiveAggressive(s, x, func(tau float64) float64 { return tau })
		},
	}
	pa1 = rule{
		regularized: true,
		learn: func(s *settings, x example) (change, bool) {
			return passiveAggressive(s, x, func(tau float64) float64 {
				if tau < s.c {
					return tau
				}
				return s.c
			})
		},
	}
	pa2 = rule{regularized: true, learn: pa.learn}
)

func passiveAggressive(s *settings, x example, limit func(tau float64) float64) (change, bool) {
	loss := x.distance - float64(s.sensitivity*x.targets.deviation())
	if !(loss > 0) {
		return change{}, false
	}
	square := x.vector.Square()
	if square < tiny && x.vector.Len() > 0 {
		return change{skipped: true}, true
	}
	tau := limit(loss / square)
	return change{tau: float64(x.direction * tau)}, !math.IsInf(tau, 0)
}

// tiny is the squared length of a vector that is too short to learn from: the answers for other
// vectors would be lost in rounding.
const tiny = 1e-24

// The confidence-weighted methods have a variance for each weight and change a
// weight less the smaller its variance is. The file confidence.go in
// learner/supervised/linear has the formulas and names the papers.
var (
	cw = confident(func(s *settings, x *example, _ float64) linear.Update {
		u, _ := s.confident.CW(-math.Abs(x.off), x.variance())
		return u
	})
	arow = confident(func(s *settings, x *example, loss float64) linear.Update {
		return s.confident.AROW(loss, x.variance())
	})
	nherd = confident(func(s *settings, x *example, loss float64) linear.Update {
		return s.confident.NHERD(loss, x.variance())
	})
)

func confident(update func(s *settings, x *example, loss float64) linear.Update) rule {
	return rule{
		regularized: true, variances: true,
		learn: func(s *settings, x example) (change, bool) {
			loss := x.distance - s.sensitivity
			if !(loss > 0) || x.vector.Len() == 0 {
				return change{}, false
			}
			if x.vector.Square() < tiny {
				return change{skipped: true}, true
			}
			return change{confident: update(s, &x, loss)}, true
		},
	}
}
