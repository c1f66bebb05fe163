package classifier

import (
	"github.com/jubatus/jubatus-go/learner/features/fv"
	"github.com/jubatus/jubatus-go/learner/supervised/linear"
)

// rule is how a linear method learns from an example. What all linear methods
// have in common is in linear.go. To add one, write a rule and list it in
// rules.
//
// Jubatus's multi-class variants learn from the right label and the best wrong
// one.
type rule struct {
	regularized bool // whether there is a regularization weight
	variances   bool // whether every weight has a variance

	// learn decides what an example changes.
	learn func(c *constants, x example) (change, outcome)
}

// rules are the linear methods by their names in configurations.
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
	"arow":                 "AROW",
	"normal_herd":          "NHERD",
}

// example is a vector to learn from, as scored with the current weights.
type example struct {
	vector   *fv.Vector
	right    bool    // whether the example's label already has the best score
	margin   float64 // that label's score minus the best of the others
	variance float64 // the variance of the margin; 0 for rules without variances
}

// change is how the weights of the right label change for an example. The
// weights of the best wrong label change by the same amount in the opposite
// direction.
type change struct {
	tau       float64       // for rules without variances: how far the weights move along the vector
	confident linear.Update // for rules with variances
}

// outcome is the effect of an example.
type outcome uint8

const (
	ignore   outcome = iota // nothing changes
	register                // the label is listed, but no weight changes
	update                  // the weights change
)

// constants are the regularization weight C and values derived from it, rounded
// to single precision where the original does.
type constants struct {
	c           float64
	halfInverse float64 // 1/(2C)
	confident   linear.Confidence
}

func newConstants(c float32) constants {
	return constants{float64(c), float64(1 / (2 * c)), linear.NewConfidence(c)}
}
