package evaluation

import "math"

// detector finds out when the mean of a sequence of numbers from 0 to 1 changes.
// It is ADWIN (Bifet and Gavaldà, "Learning from Time-Changing Data with Adaptive
// Windowing", SDM 2007): it keeps a window as long as no two parts of it have
// means that differ too much for chance, and otherwise drops the older part. The
// window is stored as an exponential histogram.
type detector struct {
	fresh  stats     // the numbers that are in no part yet
	levels [][]stats // level i has stats of block<<i numbers each, the oldest first
	blocks int       // number of blocks so far
}

const (
	block      = 16 // the number of values in the smallest part of the window
	perLevel   = 5  // the most parts of one size that are kept
	interval   = 4  // blocks between two comparisons
	confidence = 0.0002
)

// change is a change of the mean.
type change struct {
	before, after    float64 // the means before and after the change
	examples, latest int     // how many numbers before and after are the means of
}

// stats are the count, the sum and the sum of squares of some numbers.
type stats struct{ n, sum, squares float64 }

func (s stats) plus(o stats) stats { return stats{s.n + o.n, s.sum + o.sum, s.squares + o.squares} }

// add adds a number and returns the change of the mean, if it notices one now.
func (d *detector) add(x float64) *change {
	if d.fresh = d.fresh.plus(stats{1, x, x * x}); d.fresh.n < block {
		return nil
	}
	d.insert(d.fresh)
	d.fresh = stats{}
	if d.blocks++; d.blocks%interval != 0 {
		return nil
	}
	return d.compare()
}

// insert adds a part to the histogram.
func (d *detector) insert(next stats) {
	for i := 0; ; i++ {
		if i == len(d.levels) {
			d.levels = append(d.levels, make([]stats, 0, perLevel+1))
		}
		level := append(d.levels[i], next)
		if len(level) <= perLevel {
			d.levels[i] = level
			return
		}
		next = level[0].plus(level[1])
		d.levels[i] = level[:copy(level, level[2:])]
	}
}

// compare looks for the place where the window's two parts differ most, and
// drops the older part if that cannot be chance.
func (d *detector) compare() *change {
	var all stats
	for i := len(d.levels) - 1; i >= 0; i-- {
		for _, s := range d.levels[i] {
			all = all.plus(s)
		}
	}
	variance := max(0, all.squares/all.n-all.sum*all.sum/(all.n*all.n))
	certainty := math.Log(2 * math.Log(all.n) / confidence)
	var found *change
	most, level, index := 1.0, 0, 0
	var old stats
	for i := len(d.levels) - 1; i >= 0; i-- {
		for j, s := range d.levels[i] {
			old = old.plus(s)
			n := all.n - old.n
			if n == 0 {
				break
			}
			before, after := old.sum/old.n, (all.sum-old.sum)/n
			share := 1/n + 1/old.n
			bound := math.Sqrt(2*share*variance*certainty) + 2.0/3*share*certainty
			if ratio := math.Abs(after-before) / bound; ratio > most {
				most, level, index = ratio, i, j+1
				found = &change{before, after, int(old.n), int(n)}
			}
		}
	}
	if found != nil {
		d.levels = d.levels[:level+1]
		d.levels[level] = d.levels[level][:copy(d.levels[level], d.levels[level][index:])]
	}
	return found
}

// scale maps numbers of any size to numbers from 0 to 1, and 0 to 0.5. It learns
// how large they are from the first ones.
type scale struct {
	n   int
	sum float64
}

const scaling = 64 // numbers from which the size is learned

// of maps x to the range from 0 to 1. It returns -1 if the size is not known yet.
func (s *scale) of(x float64) float64 {
	switch {
	case s.n < scaling:
		s.n++
		s.sum += math.Abs(x) / scaling
		return -1
	case x == 0:
		return 0.5
	}
	return 0.5 + 0.5*x/(math.Abs(x)+s.sum)
}
