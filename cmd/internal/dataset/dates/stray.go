package dates

import "slices"

// UsualRange returns the range of the times without the few that are far from all others. Times are in seconds. It sorts them.
//
// A time is far if its gap to the others is longer than both their whole range and four weeks.
func UsualRange(times []float64) (first, last float64) {
	const (
		shortestGap   = 28 * 24 * 60 * 60
		timesPerStray = 50
		fewestValues  = 10 // a column with fewer different times has no usual range
	)
	slices.Sort(times)
	n := len(times)
	most := max(n/timesPerStray, 1) // the most strays at each end
	if n < 2*most+fewestValues || !hasDistinct(times[most:n-most], fewestValues) {
		return times[0], times[n-1]
	}

	// The range grows from the middle outwards, until it meets a gap on both sides.
	low, high := most, n-1-most
	for {
		reach := max(times[high]-times[low], shortestGap)
		switch {
		case low > 0 && times[low]-times[low-1] <= reach:
			low--
		case high < n-1 && times[high+1]-times[high] <= reach:
			high++
		default:
			return times[low], times[high]
		}
	}
}

// hasDistinct reports whether sorted numbers have at least n different values.
func hasDistinct(sorted []float64, n int) bool {
	distinct := 1
	for i := 1; i < len(sorted) && distinct < n; i++ {
		if sorted[i] != sorted[i-1] {
			distinct++
		}
	}
	return distinct >= n
}
