package burst

import (
	"math"
	"slices"
)

// options are the parameters of the configuration.
type options struct {
	batches  int     // the number of batches in a window
	interval float64 // the length of a batch
	stored   int     // how many windows of a keyword are kept
	reused   int     // how many batches keep their state in the next window
	cut      float64 // how unlikely a burst must be to be cut off; positive
}

// count is the number of documents in a batch, and of those that contain the
// keyword.
type count struct{ all, relevant int32 }

// add counts one more document. Counts do not overflow.
func (c *count) add(relevant bool) {
	if c.all == math.MaxInt32 {
		return
	}
	c.all++
	if relevant {
		c.relevant++
	}
}

// window is a sequence of batches. Batch i covers the positions from start +
// i*interval up to, but not including, start + (i+1)*interval.
type window struct {
	start  float64
	counts []count
}

// total returns the number of documents in a window.
func (w *window) total() (n int64) {
	for i := range w.counts {
		n += int64(w.counts[i].all)
	}
	return n
}

// end returns the first position after a window.
func (o *options) end(start float64) float64 {
	return start + float64(float64(o.batches)*o.interval)
}

// contains reports whether a position lies in a window.
func (o *options) contains(start, pos float64) bool { return start <= pos && pos < o.end(start) }

// batch returns the index of the batch that contains a position of the window.
func (o *options) batch(start, pos float64) int {
	return min(int((pos-start)/o.interval), o.batches-1)
}

// shift returns how many batches later the second window starts, or o.batches
// if the windows have no batch in common.
func (o *options) shift(from, to float64) int {
	if n := math.Round((to - from) / o.interval); n >= 0 && n < float64(o.batches) {
		return int(n)
	}
	return o.batches
}

// same reports whether windows that start at a and b are the same.
func (o *options) same(a, b float64) bool { return math.Abs(a-b)/o.interval < 0.01 }

// near is the largest number of batches from zero that the original can
// represent.
const near = 1 << 31

// open returns the start of a new window with a position in its middle, a whole
// number of batches from base. It fails for positions so far from base that
// floating-point numbers are coarser than batches.
func (o *options) open(base, pos float64) (start float64, ok bool) {
	n := math.Floor((pos - base) / o.interval)
	start = base + float64(o.interval*(n-float64(o.batches/2)))
	return start, math.Abs(n) < near || o.contains(start, pos)
}

// take adds a window to the front of a list, copies the counts of the batches
// that it shares with the newest one, and drops the oldest windows beyond the
// number to keep.
func (o *options) take(list []window, start float64) []window {
	w := window{start, make([]count, o.batches)}
	if len(list) > 0 {
		copy(w.counts, list[0].counts[o.shift(list[0].start, start):])
	}
	list = slices.Insert(list, 0, w)
	if len(list) > o.stored {
		list = slices.Delete(list, o.stored, len(list))
	}
	return list
}

// prune drops the oldest windows of a list that have no batch in common with
// the newest. No document can be counted in them anymore.
func (o *options) prune(list []window) []window {
	n := len(list)
	for n > 1 && o.shift(list[n-1].start, list[0].start) == o.batches {
		n--
	}
	return slices.Delete(list, n, len(list))
}
