package tails

import (
	"math"
	"slices"
)

// A glitch is a number of a completely different size than the usual ones. It is scored like
// any other, but does not change means and deviations, where it would hide later anomalies.
const (
	// warmUp is how many numbers are collected before glitches among them are recognized.
	warmUp = 20
	// tolerated is how many recent glitches are left out. If there are more, they are part of
	// what is normal.
	tolerated = 5
)

// bounds are the center and the standard deviation of usual numbers.
type bounds struct{ center, deviation float64 }

// isGlitch reports whether a number after n others is a glitch: it would move their mean by a tenth
// of a deviation, and is at least 15 deviations away; or it is 100 away.
func (b bounds) isGlitch(x, n float64) bool {
	return math.Abs(x-b.center) > min(max(n/10, 15), 100)*b.deviation
}

// robustBounds estimates bounds from the median and the median absolute deviation, so that
// nearly half of the numbers may be glitches. The list must not be empty.
func robustBounds(list []float64) bounds {
	const normal = 1.4826 // standard deviations in a median absolute deviation
	sorted := slices.Clone(list)
	slices.Sort(sorted)
	median := sorted[len(sorted)/2]
	for i, x := range sorted {
		sorted[i] = math.Abs(x - median)
	}
	slices.Sort(sorted)
	return bounds{median, normal * sorted[len(sorted)/2]}
}
