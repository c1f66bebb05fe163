package tails

import (
	"math"
	"slices"
)

// tail is a histogram of how odd earlier data were, by powers of 2^(1/4). It
// converts the oddness of a datum, on whatever scale, to a score. Old data fade:
// there are always fewer than 2*memory in it.
type tail struct {
	n    float32 // all data, including those with oddness 0
	bins []bin   // in ascending order, without empty ones
}

// bin counts the data with an oddness from 2^(at/4) to 2^((at+1)/4).
type bin struct {
	at    int16
	count float32
}

const (
	// memory is how many data are remembered at least, if there are as many.
	memory = 5000
	// extreme is the share of data in the part of the tail that is extrapolated.
	extreme = 0.02
	// faded is the count that a bin must have to be kept.
	faded = 0.1
)

// add adds a datum.
func (t *tail) add(oddness float64) {
	t.n++
	if oddness > 0 {
		at := int16(math.Floor(4 * math.Log2(oddness)))
		i, ok := slices.BinarySearchFunc(t.bins, at, func(b bin, at int16) int { return int(b.at) - int(at) })
		if !ok {
			t.bins = slices.Insert(t.bins, i, bin{at: at})
		}
		t.bins[i].count++
	}
	t.fade()
}

// fade halves the weight of the data if there are too many.
func (t *tail) fade() {
	for t.n >= 2*memory {
		t.n /= 2
		for i := range t.bins {
			t.bins[i].count /= 2
		}
		t.bins = slices.DeleteFunc(t.bins, func(b bin) bool { return b.count < faded })
	}
}

// mergeTails returns the sum of two tails.
func mergeTails(a, b tail) tail {
	t := tail{n: a.n + b.n, bins: make([]bin, 0, max(len(a.bins), len(b.bins)))}
	w := walk{a.bins, b.bins}
	for b, ok := w.next(); ok; b, ok = w.next() {
		t.bins = append(t.bins, b)
	}
	slices.Reverse(t.bins)
	t.fade()
	return t
}

// walk yields the bins of several tails together, from the last to the first.
type walk [3][]bin

func (w *walk) next() (next bin, ok bool) {
	if len(w[0])+len(w[1]) == 0 { // the common and sent parts are empty, as on a standalone server
		n := len(w[2])
		if n == 0 {
			return bin{}, false
		}
		next, w[2] = w[2][n-1], w[2][:n-1]
		return next, true
	}
	next.at = math.MinInt16
	for _, bins := range w {
		if n := len(bins); n > 0 && (bins[n-1].at > next.at || !ok) {
			next.at, ok = bins[n-1].at, true
		}
	}
	for i, bins := range w {
		if n := len(bins); n > 0 && bins[n-1].at == next.at {
			next.count += bins[n-1].count
			w[i] = bins[:n-1]
		}
	}
	return next, ok
}

// While a tail has fewer than few data, a score is at most log10(few).
const few = 200

// farthest limits the influence of a single datum on the extrapolation, in powers
// of 2 beyond the usual data.
const farthest = 10

// score returns -log10 of the probability that a datum is at least this odd,
// given the data in three tails together. Beyond the most extreme data, the tail
// is extrapolated as a power law (Hill 1975).
func score(oddness float64, of [3]*tail) float64 {
	w, n := walk{}, 0.0
	for i, t := range of {
		n += float64(t.n)
		w[i] = t.bins
	}
	if n < 1 || oddness <= 0 {
		return 0
	}
	all, x, rare := w, math.Log2(oddness), extreme*n
	highest := math.Inf(1)
	if n < few {
		highest = math.Log10(n + 1)
	}
	above := 0.0 // the number of data above the current bin
	for b, ok := w.next(); ok; b, ok = w.next() {
		if above+float64(b.count) < rare {
			above += float64(b.count)
			continue
		}
		// The extreme data begin in this bin, at the logarithm u.
		u := float64(b.at+1)/4 - (rare-above)/float64(b.count)/4
		if x <= u {
			break
		}
		excess := (rare - above) * (float64(b.at+1)/4 - u) / 2
		for w := all; ; {
			far, _ := w.next()
			if far.at == b.at {
				break
			}
			excess += float64(far.count) * min(float64(far.at)/4+0.125-u, farthest)
		}
		exponent := max((excess+0.35)/(rare+1), 0.05) // as if there were another datum
		return min((x-u)/(exponent*math.Ln10)-math.Log10((rare+0.5)/(n+1)), highest)
	}
	// There are enough data that are at least as odd to count them.
	above = 0
	for b, ok := all.next(); ok && float64(b.at+1)/4 > x; b, ok = all.next() {
		above += float64(b.count) * min(float64(b.at+1)-4*x, 1)
	}
	return min(max(-math.Log10((above+0.5)/(n+1)), 0), highest)
}
