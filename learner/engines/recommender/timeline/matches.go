package timeline

import (
	"math"
	"math/bits"
	"slices"
)

// match is a neighbor with a positive similarity.
type match struct {
	index      int // the index in Search.neighbors
	similarity float64
}

func compareMatches(a, b match) int {
	switch {
	case a.similarity > b.similarity:
		return -1
	case a.similarity < b.similarity:
		return 1
	}
	return a.index - b.index
}

// bestMatches returns the first n matches in their order, in the memory of dst. It is a bucket sort by the bits of the
// similarities, which is several times as fast as comparing all of them.
func bestMatches(dst, all []match, n int) []match {
	const bucketBits = 10
	lowest, highest := uint64(math.MaxUint64), uint64(0)
	for _, m := range all {
		lowest = min(lowest, math.Float64bits(m.similarity))
		highest = max(highest, math.Float64bits(m.similarity))
	}
	shift := max(bits.Len64(highest-lowest)-bucketBits, 0)
	bucketOf := func(m match) uint64 { return (highest - math.Float64bits(m.similarity)) >> shift }

	var next [1<<bucketBits + 1]int // the free place in each bucket
	for _, m := range all {
		next[bucketOf(m)+1]++
	}
	for i := 1; i < len(next); i++ {
		next[i] += next[i-1]
	}

	dst = slices.Grow(dst[:0], len(all))[:len(all)]
	for _, m := range all {
		dst[next[bucketOf(m)]] = m
		next[bucketOf(m)]++
	}

	n = min(n, len(all))
	for first := 0; first < n; {
		end := next[bucketOf(dst[first])]
		if end-first > 1 {
			slices.SortFunc(dst[first:end], compareMatches)
		}
		first = end
	}
	return dst[:n]
}
