package linear

import "math"

// This file implements linear methods that store a variance for each
// weight and change weights with a small variance less. The caller provides the
// error: a margin for classification, a loss for regression.
//
// The papers are: Crammer, Dredze and Pereira, NIPS 2008 for
// confidence-weighted learning; Crammer, Kulesza and Dredze, NIPS 2009 for
// AROW; Crammer and Lee, NIPS 2010 for normal herding. Products and sums are
// computed in a fixed order, so that results are bit-identical on all machines.

// Confidence are values derived from the regularization weight C, rounded to
// single precision where the original does.
type Confidence struct {
	c         float64
	twice     float64 // 2C
	fourfold  float64 // 4C
	eightfold float64 // 8C
	inverse   float64 // 1/C, in double precision
	square    float64 // C², in single precision
}

// NewConfidence returns the constants for a regularization weight, which must be
// positive.
func NewConfidence(c float32) Confidence {
	return Confidence{
		c:         float64(c),
		twice:     float64(2 * c),
		fourfold:  float64(4 * c),
		eightfold: float64(8 * c),
		inverse:   1 / float64(c),
		square:    float64(float32(c * c)),
	}
}

// Finite reports whether no constant is infinite, which a very large or small
// weight causes.
func (c *Confidence) Finite() bool {
	sum := c.c + c.twice + c.fourfold + c.eightfold + c.inverse + c.square
	return sum-sum == 0
}

// Update is how a training step changes the weights and variances of the
// features in its vector.
type Update struct {
	rule    rule
	a, b, c float64
}

type rule uint8

const (
	cw rule = iota
	arow
	nherd
)

// CW returns the update of confidence-weighted learning for a vector with the
// given margin and variance. It returns false if the margin is already large
// enough.
func (c *Confidence) CW(margin, variance float64) (u Update, due bool) {
	b := 1 + float64(c.twice*margin)
	root := math.Sqrt(float64(b*b) - float64(c.eightfold*(margin-float64(c.c*variance))))
	gamma := -b + root
	return Update{rule: cw, a: gamma / float64(c.fourfold*variance), c: c.c}, !(gamma <= 0)
}

// AROW returns the update of adaptive regularization for a vector with the
// given loss and variance.
func (c *Confidence) AROW(loss, variance float64) Update {
	beta := 1 / (variance + c.inverse)
	return Update{rule: arow, a: float64(loss * beta), b: beta}
}

// NHERD returns the update of normal herding for a vector with the given loss
// and variance.
func (c *Confidence) NHERD(loss, variance float64) Update {
	return Update{
		rule: nherd,
		a:    loss,
		b:    c.twice + float64(c.square*variance),
		c:    variance + c.inverse,
	}
}

// Within reports whether the update is finite and moves no weight by more than
// limit times its feature's value.
func (u *Update) Within(limit float64) bool {
	step := math.Abs(u.a)
	if u.rule == nherd {
		step /= u.c
	}
	return step <= limit && u.b-u.b == 0 && u.c-u.c == 0
}

// Step returns the change of a weight with the given variance for a feature of
// value x.
func (u *Update) Step(variance, x float64) float64 {
	if u.rule == nherd {
		return float64(u.a*float64(x*variance)) / u.c
	}
	return float64(float64(u.a*variance) * x)
}

// Shrink returns the new variance of that weight.
func (u *Update) Shrink(variance, x float64) float64 {
	switch u.rule {
	case cw:
		return 1 / (1/variance + float64(float64(float64(float64(2*u.a)*x)*x)*u.c))
	case arow:
		return variance - float64(float64(float64(float64(u.b*variance)*variance)*x)*x)
	default:
		return 1 / (1/variance + float64(float64(u.b*x)*x))
	}
}
