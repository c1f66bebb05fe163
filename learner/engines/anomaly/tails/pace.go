package tails

import "math"

// pace is what a series knows about the times of its points. It finds gaps, from edition 3 on.
type pace struct {
	latest    float64 // the latest timestamp, in Unix seconds
	late      float64 // how many consecutive points were older than latest
	period    float64 // the usual interval between points; 0 before the second one
	regular   float64 // the share of recent intervals that were close to period
	intervals tail
}

const (
	// gap is how many periods an interval must have to be an anomaly.
	gap = 5
	// After an interval of at least skipped periods, a point is not compared with the previous point.
	skipped = 2.5
	// A gap is usual, as nights are, if usualGaps intervals were at least half as long, or if
	// about a hundredth of all intervals were gaps.
	usualGaps = 3
)

// isRegular reports whether most recent points have come at the usual interval.
func (p *pace) isRegular() bool { return p.regular >= 0.75 }

// score scores the interval before a point: at least Alarm for a gap, and otherwise 0.
func (p *pace) score(time float64) float64 {
	interval := time - p.latest
	if !p.isRegular() || interval < gap*p.period {
		return 0
	}
	similar, all := p.intervals.above(math.Log2(interval/2)), p.intervals.above(math.Log2(gap*p.period))
	if similar >= usualGaps || all >= usualGaps-1+float64(p.intervals.n)/100 {
		return 0
	}
	return Alarm + math.Log10(interval/(gap*p.period))
}

// learn adds the timestamp of the next point. It ignores points that are out of order. After warmUp
// consecutive ones, it assumes that the latest timestamp was wrong, and replaces it.
func (p *pace) learn(time float64) {
	const jitter, shortest = 1.5, 1e-9
	interval := time - p.latest
	if interval < 0 {
		p.late++
	}
	if p.latest == 0 || p.late >= warmUp {
		p.latest, p.late = time, 0
		return
	}
	if interval < shortest {
		return
	}
	p.latest, p.late = time, 0
	if p.period == 0 {
		p.period = interval
	}
	ratio := interval / p.period
	p.regular *= 1 - 1.0/warmUp
	if ratio < jitter && ratio > 1/jitter {
		p.regular += 1.0 / warmUp
	}
	p.period *= 1 + (min(ratio, jitter)-1)/short
	p.intervals.record(newOddness(interval, 0))
}
