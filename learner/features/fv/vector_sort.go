package fv

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"math/bits"
	"slices"
)

// SortMerge sorts the features by the bytes of their keys, equal keys by
// value, and sums the values of equal keys in that order. A sum of zero stays.
func (v *Vector) SortMerge() {
	v.merged = true
	if v.ascends() {
		return
	}
	unique := v.ascendsAsBefore()
	if !unique {
		v.sort()
	}
	merged := v.sorted[:0]
	for _, o := range v.order {
		f := v.features[place(o)]
		if n := len(merged); !unique && n > 0 && bytes.Equal(v.key(merged[n-1]), v.key(f)) {
			merged[n-1].value += f.value
			continue
		}
		merged = append(merged, f)
	}
	v.features, v.sorted = merged, v.features
}

// placeBits is the number of low bits of an element of order that contain the
// index of a feature. The bits above are the first bytes in which keys of the
// vector differ.
const placeBits = 24

func place(o uint64) int { return int(o & (1<<placeBits - 1)) }

// sort computes the order of the features.
func (v *Vector) sort() {
	// Keys of one vector often have a common prefix, which does not matter here.
	skip := v.sharedPrefix()
	v.order = slices.Grow(v.order[:0], len(v.features))[:len(v.features)]
	for i := range v.order {
		v.order[i] = first8(v.Key(i)[skip:])>>placeBits<<placeBits | uint64(i)
	}
	// Sorting numbers is much faster than sorting with a comparison function,
	// which is then only needed for features whose keys begin with the same bytes.
	slices.Sort(v.order)
	for start := 0; start < len(v.order); {
		end := start + 1
		for end < len(v.order) && v.order[start]>>placeBits == v.order[end]>>placeBits {
			end++
		}
		if end > start+1 {
			slices.SortFunc(v.order[start:end], func(a, b uint64) int { return v.compare(place(a), place(b)) })
		}
		start = end
	}
}

// compare compares features by key and value.
func (v *Vector) compare(i, j int) int {
	if c := bytes.Compare(v.Key(i), v.Key(j)); c != 0 {
		return c
	}
	// NaN is equal to everything here, as in comparisons by "<".
	x, y := v.features[i].value, v.features[j].value
	if x != x || y != y {
		return 0
	}
	return cmp.Compare(x, y)
}

// first8 returns the first 8 bytes of a key as a number with the same order.
// Missing bytes are 0.
func first8(key []byte) uint64 {
	if len(key) >= 8 {
		return binary.BigEndian.Uint64(key)
	}
	var n uint64
	for i, c := range key {
		n |= uint64(c) << (56 - 8*i)
	}
	return n
}

// ascends reports whether the keys are in strictly ascending order.
func (v *Vector) ascends() bool {
	for i := 1; i < len(v.features); i++ {
		if bytes.Compare(v.Key(i-1), v.Key(i)) >= 0 {
			return false
		}
	}
	return true
}

// ascendsAsBefore reports whether the order of the last sorted vector puts the
// keys in strictly ascending order. This is true for most data of the same
// kind, which have the same names in the same order (see BenchmarkSortMerge).
func (v *Vector) ascendsAsBefore() bool {
	if len(v.order) != len(v.features) {
		return false
	}
	last := v.Key(place(v.order[0]))
	for _, o := range v.order[1:] {
		key := v.Key(place(o))
		if bytes.Compare(last, key) >= 0 {
			return false
		}
		last = key
	}
	return true
}

// sharedPrefix returns the length of the common prefix of all keys.
func (v *Vector) sharedPrefix() int {
	first := v.Key(0)
	shared := len(first)
	for i := 1; i < len(v.features) && shared > 0; i++ {
		shared = commonPrefix(first[:shared], v.Key(i))
	}
	return shared
}

// commonPrefix returns the length of the common prefix of a and b.
func commonPrefix(a, b []byte) int {
	n := min(len(a), len(b))
	i := 0
	for ; i+8 <= n; i += 8 {
		if x := binary.LittleEndian.Uint64(a[i:]) ^ binary.LittleEndian.Uint64(b[i:]); x != 0 {
			return i + bits.TrailingZeros64(x)/8
		}
	}
	for i < n && a[i] == b[i] {
		i++
	}
	return i
}
