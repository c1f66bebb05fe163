package tails

import (
	"cmp"
	"math"
	"math/bits"
	"slices"
)

// peak is a short time in which a series was far above or below its level.
type peak struct {
	from, to float64 // the first point and the one after the last, in seconds on the series' clock
	height   float64 // the largest difference to the number before it, with its sign
}

// schedule has the peaks of a series, to recognize those that recur at the same time of day.
type schedule struct {
	changes float64 // how often it has changed; MIX keeps the schedule with the most
	peaks   []peak  // in the order of their arrival; the list is replaced, never changed
	open    peak    // the peak in progress; its height is 0 if there is none
	base    float64 // the baseline value from which the open peak's height is measured
}

const (
	day = 24 * 60 * 60

	maxPeaks    = 64
	longestPeak = day / 6
	// punctuality is the tolerance for the start of a recurring peak, in seconds.
	punctuality = 45 * 60
	// overshoot is the factor by which a recurring peak may be higher or longer than the earlier ones.
	overshoot = 1.5

	// A peak is expected if it has occurred on recurrences of the recent days, or on the same weekday of the recent weeks.
	recurrences = 3
	recentDays  = 10
	recentWeeks = 4
)

// next returns the schedule after a point. last is the number before it, and steep whether the jump from there begins a peak.
func (c schedule) next(x, last, clock float64, steep bool) schedule {
	const dwarfs = 4 // a jump that is this many times as high as the present peak begins another
	if steep && math.Abs(x-last) > dwarfs*math.Abs(c.open.height) {
		return schedule{c.changes + 1, c.peaks, peak{clock, clock, x - last}, last}
	}
	if c.open.height == 0 {
		return c
	}

	const returned = 0.25 // a peak ends when the series is back within this share of its height
	c.changes++
	c.open.to = clock
	switch share := (x - c.base) / c.open.height; {
	case clock < c.open.from || clock > c.open.from+longestPeak:
		c.open = peak{}
	case share < returned:
		c.peaks, c.open = withPeak(c.peaks, c.open), peak{}
	case share > 1:
		c.open.height = x - c.base
	}
	return c
}

// withPeak returns a list with one more peak, without outdated ones, and without the lowest if there are too many.
func withPeak(peaks []peak, p peak) []peak {
	peaks = slices.DeleteFunc(slices.Clone(peaks), func(old peak) bool { return math.Abs(p.from-old.from) > 7*recentWeeks*day })
	if len(peaks) == maxPeaks {
		weight := func(old peak) float64 { return math.Abs(old.height) / (day*recentDays + math.Abs(p.from-old.from)) }
		i := slices.Index(peaks, slices.MinFunc(peaks, func(a, b peak) int { return cmp.Compare(weight(a), weight(b)) }))
		peaks = slices.Delete(peaks, i, i+1)
	}
	return append(peaks, p)
}

// expects reports whether the present peak is like those of earlier days.
func (c schedule) expects() bool {
	return c.open.height != 0 && c.recurs(c.open, c.open.from, func(old peak, later float64) bool {
		return math.Abs(later) <= punctuality && c.open.to-c.open.from <= overshoot*(old.to-old.from)
	})
}

// covers reports whether earlier peaks explain a difference from the usual number, for a point whose predecessors are unknown.
func (c schedule) covers(difference, clock, latest float64) bool {
	return c.recurs(peak{clock, clock, difference}, latest, func(old peak, later float64) bool {
		return later >= -punctuality && later < old.to-old.from+punctuality
	})
}

// recurs reports whether enough days before a time had a peak that was high enough for p, and fits it. later is by how many seconds
// p begins later in its day.
func (c schedule) recurs(p peak, now float64, fits func(old peak, later float64) bool) bool {
	var daily, weekly uint64 // bit sets of the earlier days that had a matching peak
	for _, old := range c.peaks {
		days := math.Round((p.from - old.from) / day)
		share := p.height / old.height
		if share <= 0 || share > overshoot || days == 0 || !fits(old, p.from-old.from-days*day) {
			continue
		}

		age, member := math.Round((now-old.from)/day), uint64(1)<<(int64(days)&63)
		if age <= recentDays {
			daily |= member
		}
		if age <= 7*recentWeeks && math.Mod(days, 7) == 0 {
			weekly |= member
		}
	}
	return max(bits.OnesCount64(daily), bits.OnesCount64(weekly)) >= recurrences
}

// isSteep reports whether a jump is many times as large as most earlier ones.
func isSteep(size float64, jumps [3]*tail) bool {
	const times, most = 3, 0.8
	if size == 0 {
		return false
	}
	level := math.Log(size/times) * math.Log2E
	var larger, all float64
	for _, t := range jumps {
		larger, all = larger+t.above(level), all+float64(t.n)
	}
	return larger < (1-most)*all
}
