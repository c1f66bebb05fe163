package compact

import (
	"cmp"
	"math"
	"slices"
)

// Builder makes vectors of features in any order. Its memory is reused.
type Builder struct {
	values []value
	units  []units
	runs   []int16
}

type value struct {
	feature uint32
	x       float64
}

type units struct {
	feature uint32
	x       int16
}

// keep is the maximum number of features for which a Builder keeps memory.
const keep = 1 << 16

// Reset starts a vector.
func (b *Builder) Reset() {
	if cap(b.values) > keep || cap(b.units) > keep {
		*b = Builder{}
	}
	b.values, b.units = b.values[:0], b.units[:0]
}

// Add adds a value to a feature.
func (b *Builder) Add(feature uint32, x float64) { b.values = append(b.values, value{feature, x}) }

// Vector returns the sum of what was added. It is valid until the next Reset, unless it
// is cloned.
func (b *Builder) Vector() Vector {
	b.merge()
	length2 := 0.0
	for _, v := range b.values {
		length2 += v.x * v.x
	}
	if !(length2 > 0) {
		return Vector{}
	}
	unit := math.Sqrt(length2) / Largest
	for _, v := range b.values {
		b.units = append(b.units, units{v.feature, int16(math.Round(v.x / unit))})
	}
	return b.build(unit)
}

// merge sorts the features and adds the values of those that repeat.
func (b *Builder) merge() {
	ascending := true
	for i := 1; i < len(b.values); i++ {
		ascending = ascending && b.values[i-1].feature < b.values[i].feature
	}
	if ascending {
		return
	}
	slices.SortStableFunc(b.values, func(v, w value) int { return cmp.Compare(v.feature, w.feature) })
	n := 0
	for _, v := range b.values {
		if n > 0 && b.values[n-1].feature == v.feature {
			b.values[n-1].x += v.x
			continue
		}
		b.values[n] = v
		n++
	}
	b.values = b.values[:n]
}

// Renumber returns a vector with other numbers of features. If one repeats, the first
// value is used.
// The result is valid until the next call, unless it is cloned.
func (b *Builder) Renumber(v *Vector, number func(feature uint32) uint32) Vector {
	b.Reset()
	for f, x := range v.All {
		if x != 0 {
			b.units = append(b.units, units{number(f), x})
		}
	}
	byFeature := func(v, w units) int { return cmp.Compare(v.feature, w.feature) }
	if !slices.IsSortedFunc(b.units, byFeature) {
		slices.SortStableFunc(b.units, byFeature)
	}
	return b.build(v.Unit)
}

// build makes a vector of the units.
func (b *Builder) build(unit float64) Vector {
	b.runs = b.runs[:0]
	run, next, square := 0, 0, 0 // run is the start of the last run, and next the feature after it
	for _, u := range b.units {
		if u.x == 0 || int(u.feature) < next {
			continue
		}
		run = b.startRun(run, int(u.feature)-next)
		b.runs = append(b.runs, u.x)
		b.runs[run]++ // the number of values, in the lower bits
		next = int(u.feature) + 1
		square += int(u.x) * int(u.x)
	}
	return Vector{Unit: unit, Square: float64(square), runs: b.runs}
}

// maxZeros is the maximum number of zeros that do not end a run.
const maxZeros = 8

// startRun makes room for a feature after a gap, in the last run if possible. It
// returns the start of its run.
func (b *Builder) startRun(run, gap int) int {
	if n := len(b.runs) - run - header; n > 0 && gap <= maxZeros && n+gap < maxRun {
		for range gap {
			b.runs = append(b.runs, 0)
		}
		b.runs[run] += int16(gap)
		return run
	}
	for ; gap > maxGap; gap -= maxGap {
		b.appendHeader(maxGap)
	}
	b.appendHeader(gap)
	return len(b.runs) - header
}

func (b *Builder) appendHeader(gap int) {
	h := uint32(gap) << runBits
	b.runs = append(b.runs, int16(h), int16(h>>16))
}
