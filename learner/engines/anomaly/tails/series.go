package tails

import (
	"math"
	"time"

	"github.com/jubatus/jubatus-go/learner/engine/shared"
)

// The views of a series. Each notices another kind of anomaly.
const (
	jump    = iota // the difference to the last number
	outlier        // the distance from the long mean
	shift          // the distance of the short mean from the long one
	drift          // the distance of the medium mean from the long one
	spread         // the numbers vary more or less than usual
	stuck          // the number stays the same
	daytime        // the number is unusual for the time of day
	views
)

const (
	// Alarm is the score from which a datum is an anomaly.
	Alarm = 3
	// subdued is the highest score of a series for the next rest points after an
	// anomaly.
	subdued, rest = 2.99, 100

	short, medium, long = 10, 50, 1000 // the lengths of means, in points

	// same is how often a number may be repeated before it counts as stuck.
	same = 8
	// glitch limits the influence of a single number on what is normal, in
	// standard deviations.
	glitch = 1000
)

// series is what is known about a series of numbers.
type series struct {
	points float64 // the total number of points
	quiet  float64 // no anomaly is reported until points reaches this number
	levels *levels // never changed after the series has been sent to other servers
	odd    [views]tail
}

// mergeSeries returns what two servers have learned together. The levels are those of the
// server that has seen more of the series.
func mergeSeries(a, b series) series {
	s := series{points: addCounts(a.points, b.points), quiet: max(a.quiet, b.quiet), levels: latest(a.levels, b.levels)}
	for v := range s.odd {
		s.odd[v] = mergeTails(a.odd[v], b.odd[v])
	}
	return s
}

func latest(list ...*levels) (l *levels) {
	for _, x := range list {
		if x != nil && (l == nil || x.points >= l.points) {
			l = x
		}
	}
	return l
}

// levels are what is normal for a series at the moment.
type levels struct {
	points              float64 // the number of points that the levels were computed from
	last, repeated      float64 // the last number, and how often it was repeated
	short, medium, long float64 // moving averages
	center              float64 // a short mean that begins with the first number
	variance, longTerm  float64 // the mean squared distances from the center, short and long
	usual               float64 // the mean logarithm of the variance
	offset              float64 // how far the present numbers are from the means of their hours
	hours               [hours]float64
	seen                [hours]uint8 // the number of points in each hour, up to medium
}

// hours is the number of hourly means: 24 for weekdays and 24 for weekends.
const hours = 48

func hourOf(t time.Time) int {
	t = t.UTC()
	if d := t.Weekday(); d == time.Saturday || d == time.Sunday {
		return 24 + t.Hour()
	}
	return t.Hour()
}

// learn updates the levels with the next number, and returns how odd it is in
// each view.
func (l *levels) learn(x float64, hour int) (odd [views]float64) {
	weight := func(length float64) float64 { return max(1/(l.points+1), 1/length) }
	if l.points == 0 {
		l.center, l.last = x, x
	} else {
		odd[outlier] = math.Abs(x - l.long)
	}
	odd[jump] = math.Abs(x - l.last)
	l.repeated++
	if x != l.last {
		l.repeated = 0
	}
	odd[stuck] = max(l.repeated-same, 0)
	l.last = x
	if limit := glitch * math.Sqrt(l.longTerm); limit > 0 && l.points >= short {
		x = min(max(x, l.center-limit), l.center+limit)
	}

	l.short += (x - l.short) * weight(short)
	l.medium += (x - l.medium) * weight(medium)
	l.long += (x - l.long) * weight(long)
	odd[shift] = math.Abs(l.short - l.long)
	odd[drift] = math.Abs(l.medium - l.long)

	d := x - l.center
	l.center += d * weight(short)
	l.variance += (d*d - l.variance) * weight(short)
	l.longTerm += (d*d - l.longTerm) * weight(long)
	level := math.Log(l.variance + 1e-4*l.longTerm + 1e-300)
	if l.points < 2*short {
		l.usual = level
	}
	odd[spread] = math.Abs(level - l.usual)
	l.usual += (level - l.usual) * weight(long)

	if l.seen[hour] > 0 {
		e := x - l.hours[hour] - l.offset
		odd[daytime] = math.Abs(e)
		l.offset += e / short
	}
	l.seen[hour] = min(l.seen[hour]+1, medium)
	l.hours[hour] += (x - l.hours[hour]) / float64(l.seen[hour])
	l.points++
	return odd
}

// scoreSeries returns the score of the next number of a series.
func (m *Model) scoreSeries(id []byte, x float64, now time.Time) float64 {
	i := m.series.Find(id)
	if i < 0 {
		return 0
	}
	parts := m.series.Parts(i)
	var l levels
	if now := latest(parts[0].levels, parts[1].levels, parts[2].levels); now != nil {
		l = *now
	}
	s, _ := judge(parts, l.learn(x, hourOf(now)))
	return s
}

// learnSeries learns the next number of a series, and returns the score that it
// had before.
func (m *Model) learnSeries(id []byte, x float64, now time.Time) float64 {
	parts := m.series.update(id)
	own := &parts[2]
	if l := latest(parts[0].levels, parts[1].levels, own.levels); l == nil {
		own.levels = &levels{}
	} else if l != own.levels {
		l := *l
		own.levels = &l
	}
	odd := own.levels.learn(x, hourOf(now))
	s, points := judge(parts, odd)
	for v := range odd {
		own.odd[v].add(odd[v])
	}
	own.points++
	if s >= Alarm {
		own.quiet = addCounts(points, 1+rest)
	}
	return s
}

// judge returns the score of a number, and how many points the series had before.
func judge(parts *shared.Parts[series], odd [views]float64) (s, points float64) {
	quiet := 0.0
	for i := range parts {
		points += parts[i].points
		quiet = max(quiet, parts[i].quiet)
	}
	for v := range odd {
		s = max(s, score(odd[v], [3]*tail{&parts[0].odd[v], &parts[1].odd[v], &parts[2].odd[v]}))
	}
	if points < quiet {
		s = min(s, subdued)
	}
	return s, points
}
