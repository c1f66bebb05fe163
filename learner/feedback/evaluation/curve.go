package evaluation

import (
	"cmp"
	"slices"
	"sync"
	"time"
)

// curve divides all examples into at most 240 points that cover the same number
// of successive examples, except for the last one.
//
// The time is only read when a point is complete, or when the curve is read.
type curve struct {
	points []point
	span   uint64 // examples in a point
	read   *reading
}

// reading records when the last point was first read with its current examples. Until more examples
// arrive, later reads return the same time.
type reading struct {
	mu       sync.Mutex
	examples uint64
	at       int64
}

const curvePoints = 240

type point struct {
	until int64 // Unix nanoseconds; 0 if the point is not complete
	sums
	drifts uint64
	shift  float64 // when the first label shift that was noticed here began, in Unix seconds; or 0
}

func (p point) plus(next point) point {
	p.add(next.sums)
	p.until = max(p.until, next.until)
	p.drifts += next.drifts
	p.shift = cmp.Or(min(p.shift, next.shift), p.shift, next.shift)
	return p
}

// add adds an example to the last point. If all points are full, they are
// merged in pairs, which then cover twice as many examples.
func (c *curve) add(one sums, now func() time.Time) {
	last := len(c.points) - 1
	if last < 0 || c.points[last].examples >= c.span {
		if c.read == nil {
			c.read, c.span = new(reading), 1
		}
		if len(c.points) == curvePoints {
			c.points = merged(c.points, 2)
			c.span *= 2
		}
		c.points = append(c.points, point{})
		last = len(c.points) - 1
	}
	p := &c.points[last]
	p.sums.add(one)
	if p.examples == c.span {
		p.until = now().UnixNano()
	}
}

// list returns the points. If the last one is not complete, end returns its time.
func (c *curve) list(end func() time.Time) []point {
	list := slices.Clone(c.points)
	if last := len(list) - 1; last >= 0 && list[last].until == 0 {
		c.read.mu.Lock()
		defer c.read.mu.Unlock()
		if all := uint64(last)*c.span + list[last].examples; c.read.examples != all {
			c.read.examples, c.read.at = all, end().UnixNano()
		}
		list[last].until = c.read.at
		if last > 0 { // a batch has the time of its beginning, which is before the points that it completes
			list[last].until = max(c.read.at, list[last-1].until)
		}
	}
	return list
}

// when returns the earliest known time by which all examples had arrived, except for the given number of latest ones.
func (c *curve) when(latest uint64, now time.Time) time.Time {
	for _, p := range slices.Backward(c.points) {
		if p.until != 0 {
			now = time.Unix(0, p.until)
		}
		if p.examples > latest {
			break
		}
		latest -= p.examples
	}
	return now
}

// mark adds a drift to the last point.
func (c *curve) mark() { c.points[len(c.points)-1].drifts++ }

// markShift adds a label shift to the last point, if there is one.
func (c *curve) markShift(began time.Time) {
	if last := len(c.points) - 1; last >= 0 && c.points[last].shift == 0 {
		c.points[last].shift = seconds(began.UnixNano())
	}
}

// merged merges groups of n successive points.
func merged(points []point, n int) []point {
	out := points[:0]
	for i := 0; i < len(points); i += n {
		p := points[i]
		for _, next := range points[i+1 : min(i+n, len(points))] {
			p = p.plus(next)
		}
		out = append(out, p)
	}
	return out
}
