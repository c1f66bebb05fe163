// Package fastexp computes the terms of a softmax, which are most of the work for an example with many labels.
package fastexp

import "math"

// Of returns e^x for x <= 0, as a part of a sum that is at least 1: parts that
// would not change it are 0. It takes a third of the time of math.Exp.
func Of(x float64) float64 {
	if x < -40 {
		return 0
	}
	// x = k ln 2 / steps + r. Adding and subtracting shift rounds to an integer.
	const shift = 0x1.8p52
	k := x*(steps/math.Ln2) + shift
	bits := math.Float64bits(k)
	r := x - (k-shift)*(math.Ln2/steps)
	power := math.Float64frombits(powers[bits%steps] + bits/steps<<52)
	return power + power*r*(1+r*(1.0/2+r*(1.0/6+r*(1.0/24))))
}

const steps = 256

// powers are the bits of 2^(i/steps).
var powers = func() (p [steps]uint64) {
	for i := range p {
		p[i] = math.Float64bits(math.Exp2(float64(i) / steps))
	}
	return p
}()
