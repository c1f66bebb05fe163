package points

import "math"

// spread returns the mean and the standard deviation of sorted numbers without their outliers.
// The deviation is 0 if they are equal, except for rounding.
func spread(sorted []float64) (mean, deviation float64) {
	values := withoutOutliers(sorted)
	lo, hi := values[0], values[len(values)-1]
	if equal(lo, hi) {
		return lo, 0
	}
	sum, squares, n := 0.0, 0.0, float64(len(values))
	for _, x := range values {
		sum += x - lo
	}
	mean = lo + sum/n
	for _, x := range values {
		squares += (x - mean) * (x - mean)
	}
	return mean, math.Sqrt(squares / n)
}

// equal reports whether two numbers are equal, except for rounding.
func equal(a, b float64) bool { return math.Abs(a-b) <= 4e-16*math.Abs(a) }

// withoutOutliers returns the sorted numbers that are not outliers. It extends a range from the
// median until there is a wide gap on both sides. Quantiles would not do, because they cut off
// the values of a column that is mostly 0.
func withoutOutliers(sorted []float64) []float64 {
	n := len(sorted)
	rank := make([]int, n) // each value's rank among the distinct values
	for i := 1; i < n; i++ {
		rank[i] = rank[i-1]
		if sorted[i] != sorted[i-1] {
			rank[i]++
		}
	}
	lo, hi := n/2, n/2
	varied := 0 // values in the range that differ from the median

	// outliers reports whether the values beyond a gap are outliers: at most a third of all, and
	// either few or repeated, as a sentinel such as -999 is.
	outliers := func(gap float64, values, distinct int) bool {
		return gap > 3*(sorted[hi]-sorted[lo]) && hi-lo >= 3 && !equal(sorted[lo], sorted[hi]) &&
			3*values <= n && distinct <= max(2, varied/8)
	}
	for {
		down := lo > 0 && !outliers(sorted[lo]-sorted[lo-1], lo, rank[lo-1]+1)
		up := hi < n-1 && !outliers(sorted[hi+1]-sorted[hi], n-1-hi, rank[n-1]-rank[hi+1]+1)
		var added int
		switch {
		case down && (!up || sorted[lo]-sorted[lo-1] <= sorted[hi+1]-sorted[hi]):
			lo--
			added = lo
		case up:
			hi++
			added = hi
		default:
			return sorted[lo : hi+1]
		}
		if rank[added] != rank[n/2] {
			varied++
		}
	}
}
