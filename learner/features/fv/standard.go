package fv

import (
	"bytes"
	"math"
	"sync"

	"github.com/jubatus/jubatus-go/learner/engine/shared"
	"github.com/jubatus/jubatus-go/learner/features/moments"
)

// standardizer replaces numbers by their distance from the mean in standard
// deviations. It learns both from the data.
type standardizer struct {
	suffix  string         // follows the number's key in the key of a standardized feature
	weights *WeightManager // counts the data

	mu      sync.RWMutex                   // guards numbers
	numbers *shared.Table[moments.Moments] // by key
}

func newStandardizer(suffix string, w *WeightManager) *standardizer {
	return &standardizer{suffix: suffix, weights: w, numbers: moments.Table()}
}

const (
	// constant is the key of a feature with the value 1 in all data with standardized numbers.
	// Linear methods need it, because standardized numbers have the mean 0.
	constant = "constant"
	// furthest limits standardized numbers.
	furthest = 5
	// usual is the share of data that must have a number for its mean to count as the normal case.
	// Otherwise the normal case is its absence, which counts as 0.
	usual = 0.9
)

// standardize standardizes the given features of a datum. data is the number of all
// data. With update, it learns from the features first. It reports whether nearly all
// data have all of these numbers.
func (z *standardizer) standardize(v *Vector, features []int32, data float64, update bool) (always bool) {
	if update {
		z.mu.Lock()
		defer z.mu.Unlock()
	} else {
		z.mu.RLock()
		defer z.mu.RUnlock()
	}
	always = true
	for _, i := range features {
		f := &v.features[i]
		key := v.key(*f)
		key = key[:len(key)-len(z.suffix)]
		row := -1
		if update {
			row = z.numbers.Row(key)
			z.numbers.Own(row).Add(f.value)
		} else {
			row = z.numbers.Find(key)
		}
		center, unit, usual := z.scale(row, data)
		always = always && usual
		if unit > 0 {
			f.value = min(max((f.value-center)/unit, -furthest), furthest)
		} else {
			f.value = 0
		}
	}
	return always
}

// scale returns the mean and the deviation of a number if data usually have it,
// otherwise 0 and the root of its mean square. The row is negative if there is
// none.
func (z *standardizer) scale(row int, data float64) (center, unit float64, always bool) {
	var m moments.Moments
	if row >= 0 {
		m, _ = z.numbers.Value(row)
	}
	center, unit = m.Spread()
	if m.N() >= usual*data {
		return center, unit, true
	}
	return 0, math.Hypot(center, unit), false
}

// restore returns the key and the approximate value of the number that a feature was made from. It
// fails if the feature is not a standardized number.
func (z *standardizer) restore(feature []byte, x float64) (key []byte, value float64, ok bool) {
	key, ok = bytes.CutSuffix(feature, []byte(z.suffix))
	if !ok {
		return nil, 0, false
	}
	data := z.weights.data(false)
	z.mu.RLock()
	defer z.mu.RUnlock()
	row := z.numbers.Find(key)
	if row < 0 {
		return nil, 0, false
	}
	center, unit, _ := z.scale(row, data)
	return key, center + x*unit, true
}
