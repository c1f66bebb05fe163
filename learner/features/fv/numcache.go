package fv

import (
	"slices"

	"github.com/jubatus/jubatus-go/rpc/datum"
)

// numCache caches the feature keys of the numbers of the last datum. Data of
// the same kind usually have the same names in the same order, so that their
// features differ only in the values. The cache is only used by converters that
// extract one feature from each number, with the number as its value.
type numCache struct {
	keys []byte // the feature keys, concatenated
	nums []cachedNum
}

// cachedNum is the position of the key of a number's feature, which begins with
// the key of the number.
type cachedNum struct {
	span
	numEnd uint32 // the end of the number's key
}

// apply adds the features of numbers if they have the cached names, and reports whether they do.
// repeated means that the names are known to be those of the last call.
func (c *numCache) apply(nums []datum.Num, v *Vector, repeated bool) bool {
	if len(nums) != len(c.nums) {
		return false
	}
	base := len(v.keys)
	if base+len(c.keys) > maxKeyBytes || len(v.features)+len(nums) > maxFeatures {
		return false
	}
	features := slices.Grow(v.features, len(nums))
	for i := range nums {
		n := &c.nums[i]
		if !repeated && string(nums[i].Key) != string(c.keys[n.start:n.numEnd]) {
			return false
		}
		if x := nums[i].Value; x != 0 {
			features = append(features, feature{span{uint32(base) + n.start, uint32(base) + n.end}, x})
		}
	}
	v.keys = append(v.keys, c.keys...)
	v.features = features
	return true
}

// store caches the keys of the features of nums, which are in v from first on,
// with keys from base on. It clears the cache if a number does not have exactly
// one feature.
func (c *numCache) store(nums []datum.Num, v *Vector, first, base int) {
	c.keys, c.nums = c.keys[:0], c.nums[:0]
	if len(nums) != v.Len()-first || len(nums) > largeVector || len(v.keys)-base > largeVectorBytes {
		return
	}
	c.keys = append(c.keys, v.keys[base:]...)
	for i, f := range v.features[first:] {
		start := f.start - uint32(base)
		c.nums = append(c.nums, cachedNum{span{start, f.end - uint32(base)}, start + uint32(len(nums[i].Key))})
	}
}
