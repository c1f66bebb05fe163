package tails

import (
	"math"
	"slices"

	"github.com/jubatus/jubatus-go/learner/engine/shared"
)

// stream is what a Detector knows about a series.
type stream struct {
	track *track // never changed after the stream has been sent to other servers
	odd   [views]tail
}

// track is the part of a stream that depends on the order of the points.
type track struct {
	count    float64 // the total number of points
	glitches float64 // the number of glitches left out of the levels; it decays like the long mean
	pause    float64 // for how many more points an alarm is not repeated
	peak     float64 // the largest distance from the long mean since that alarm

	// The first points wait here until there are warmUp of them.
	first      []float64
	firstHours []uint8

	levels

	// The remaining fields are zero before edition 3.
	restarts float64 // how often the series has restarted; count and the tails cover the time since the last restart
	calm     float64 // grows with each point that varies far less than the remembered ones
	pace     pace
}

// During the pause after an alarm, a point raises another alarm only if it is escalation times as
// far from the mean as the peak.
const escalation = 2

// mergeStreams returns what two servers have learned together. The track is that of the server that
// has seen more of the series.
func mergeStreams(a, b stream) stream {
	s := stream{track: longer(a.track, b.track)}
	for v := range s.odd {
		s.odd[v] = mergeTails(*a.tail(v, s.track), *b.tail(v, s.track))
	}
	return s
}

var noTail tail

// tail returns the tail of a view, or an empty tail if t shows that the series has restarted since.
func (s *stream) tail(view int, t *track) *tail {
	if s.track != nil && s.track.restarts != t.restarts {
		return &noTail
	}
	return &s.odd[view]
}

// tails returns the tail of a view from each part of the stream.
func (t *track) tails(view int, p *shared.Parts[stream]) [3]*tail {
	return [3]*tail{p[0].tail(view, t), p[1].tail(view, t), p[2].tail(view, t)}
}

func longer(a, b *track) *track {
	if a == nil || b != nil && (b.restarts > a.restarts || b.restarts == a.restarts && b.count >= a.count) {
		return b
	}
	return a
}

func trackOf(p *shared.Parts[stream]) *track {
	return longer(longer(p[0].track, p[1].track), p[2].track)
}

// established reports whether a series has enough points for reliable scores.
func established(p *shared.Parts[stream]) bool {
	t := trackOf(p)
	return t != nil && (t.count >= few || t.restarts > 0)
}

// hasCalmed counts a jump, and reports whether the remembered ones would hide anomalies, as after a change of the
// unit: because their extreme ones have been four times as large as nearly all of the last 2,000.
func (t *track) hasCalmed(odd oddness, jumps tail) bool {
	fourfold := math.Inf(-1)
	if odd.size > 0 {
		fourfold = odd.log + 2
	}
	t.calm++
	if jumps.above(fourfold) < extreme*float64(jumps.n) {
		t.calm = max(t.calm-1/extreme, 0)
	}
	return t.calm >= 2*long
}

func (t *track) clone() *track {
	c := *t
	c.first, c.firstHours = slices.Clone(t.first), slices.Clone(t.firstHours)
	c.pace.intervals.bins = slices.Clone(t.pace.intervals.bins)
	return &c
}

// collect adds one of the first points. With the last of them, it learns the points that are not
// glitches.
func (s *stream) collect(x float64, hour int) {
	t := s.track
	t.first, t.firstHours = append(t.first, x), append(t.firstHours, uint8(hour))
	if t.count++; t.count < warmUp {
		return
	}
	usual := robustBounds(t.first)
	for i, x := range t.first {
		if !usual.isGlitch(x, warmUp) {
			odd := t.view(x, int(t.firstHours[i]))
			s.record(&odd)
		}
	}
	t.first, t.firstHours = nil, nil
}

// record adds a point to the tails.
func (s *stream) record(odd *[views]oddness) {
	for v := range odd {
		s.odd[v].record(odd[v])
	}
}

// advance updates the track with the next number, and returns how odd it is in each view. A
// glitch leaves the means and variances as they are.
func (t *track) advance(x float64, hour int) [views]oddness {
	t.count = addCounts(t.count, 1)
	t.glitches *= 1 - 1.0/long
	if t.glitches >= tolerated || !(bounds{t.center, math.Sqrt(t.longTerm)}).isGlitch(x, t.count) {
		return t.view(x, hour)
	}
	t.glitches++
	tentative := t.levels
	odd := tentative.view(x, hour)
	t.last, t.repeated = tentative.last, tentative.repeated
	return odd
}

// view is like learn, and adds the units.
func (l *levels) view(x float64, hour int) (odd [views]oddness) {
	unit := unitOf(l.center, math.Sqrt(l.longTerm))
	sizes := l.learn(x, hour)
	if l.longTerm == 0 { // a series that has never changed is not stuck
		sizes[stuck] = 0
	}
	for v, size := range sizes {
		odd[v] = newOddness(size, 0)
	}
	odd[jump].unit, odd[outlier].unit = unit, unit
	return odd
}

// report returns the score to report for a point at a distance from the long mean, so that an
// anomaly raises one alarm, and another only if it gets much worse.
func (t *track) report(score, distance float64) float64 {
	if score >= Alarm && (t.pause == 0 || distance > escalation*t.peak) {
		t.pause, t.peak = rest, distance
		return score
	}
	if t.pause == 0 {
		return score
	}
	t.pause, t.peak = t.pause-1, max(t.peak, distance)
	return min(score, subdued)
}
