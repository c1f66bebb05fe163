package columns

import (
	"cmp"
	"math"
	"slices"
)

// Scale describes the numbers of a column. Outliers and sentinels have no influence on the
// center and the unit.
type Scale struct {
	Center, Unit float64 // the mean and the standard deviation; 0 if there are no numbers
	Low, High    float64 // the smallest and the largest number
	fences
}

// Place is where a number is among those of its column.
type Place uint8

const (
	Usual    Place = iota // not an outlier
	Below                 // an outlier below the lower fence
	Above                 // an outlier above the upper fence
	Sentinel              // an outlier such as -999 that stands for a missing value
)

// fences separate the usual numbers of a column from outliers.
type fences struct {
	median float64
	spread float64 // about the median absolute deviation; 0 if no number is an outlier
	reach  float64 // the largest distance of a usual number from the median
}

// A number is an outlier if it is farSpreads spreads from the median. A negative number that looks
// like a sentinel needs only nearSpreads, because few measurements are negative.
const nearSpreads, farSpreads = 6, 20

// Place classifies a number as usual, an outlier or a sentinel.
func (f fences) Place(x float64) Place {
	off := math.Abs(x - f.median)
	switch {
	case f.spread == 0 || off <= nearSpreads*f.spread:
		return Usual
	case likeSentinel(x) && (x < 0 || off > farSpreads*f.spread):
		return Sentinel
	case off <= f.reach:
		return Usual
	case x < f.median:
		return Below
	}
	return Above
}

// likeSentinel reports whether programs commonly write a number for "unknown": all nines, or the
// limit of an integer type.
func likeSentinel(x float64) bool {
	switch math.Abs(x) {
	case 99, 999, 9999, 99999, 999999, 9999999, 99999999, 999999999, 99.9, 999.9, 9999.9, 99.99, 999.99,
		math.MaxInt16, -math.MinInt16, math.MaxUint16, math.MaxInt32, -math.MinInt32, math.MaxUint32:
		return true
	}
	return false
}

// sampleSize is the number of values from which fences are computed.
const sampleSize = 64

// sample is a uniform sample of numbers: those with the lowest pseudorandom ranks, sorted by rank.
// Merging samples in any order gives the same result.
type sample []ranked

type ranked struct {
	rank  uint32
	value float64
}

func compareRanked(a, b ranked) int {
	return cmp.Or(cmp.Compare(a.rank, b.rank), cmp.Compare(a.value, b.value))
}

// golden is 2⁶⁴ divided by the golden ratio. Its multiples are spread evenly.
const golden = 0x9e3779b97f4a7c15

// rank returns the nth number of a column with its rank, by the finalizer of SplitMix64.
func rank(n uint64, x float64) ranked {
	h := n*golden + math.Float64bits(x)
	h = (h ^ h>>30) * 0xbf58476d1ce4e5b9
	h = (h ^ h>>27) * 0x94d049bb133111eb
	return ranked{uint32(h >> 32), x}
}

// add adds a number unless its rank is too high, and reports whether it did.
func (s *sample) add(r ranked) bool {
	if len(*s) == sampleSize {
		if compareRanked(r, (*s)[sampleSize-1]) >= 0 {
			return false
		}
		*s = (*s)[:sampleSize-1]
	}
	at, _ := slices.BinarySearchFunc(*s, r, compareRanked)
	*s = slices.Insert(*s, at, r)
	return true
}

func mergeSamples(a, b sample) sample {
	all := slices.Clone(a)
	for _, r := range b {
		all.add(r)
	}
	return all
}

// fences returns the fences of a sample, and the moments of the numbers within them. They are
// computed from the distinct values, so that a sentinel counts once however frequent it is.
func (s sample) fences() (f fences, usual moments) {
	var memory [sampleSize]float64
	values := memory[:0]
	for _, r := range s {
		if !likeSentinel(r.value) {
			values = append(values, r.value)
		}
	}
	slices.Sort(values)
	if len(values) > 0 {
		middle := median(values)
		values = slices.Compact(values)
		f.median = median(values)
		for i, x := range values {
			values[i] = math.Abs(x - f.median)
		}
		slices.Sort(values)
		// In a column that is mostly 0, 0 is not an outlier even if all other numbers are alike.
		f.spread = max(median(values), math.Abs(middle-f.median))
		// Few values say little about the range of the others.
		doubt := max(12/float64(len(values)), 1)
		f.reach = farSpreads * f.spread * doubt * doubt * doubt
	}
	for _, r := range s {
		if f.Place(r.value) == Usual {
			usual.add(r.value)
		}
	}
	return f, usual
}

func median(sorted []float64) float64 { return (sorted[(len(sorted)-1)/2] + sorted[len(sorted)/2]) / 2 }

// moments are the count, the mean and the sum of squared deviations of some numbers (Welford
// 1962; Chan, Golub, LeVeque 1979).
type moments struct{ n, mean, squares float64 }

func (m *moments) add(x float64) { *m = mergeMoments(*m, moments{n: 1, mean: x}) }

func mergeMoments(a, b moments) moments {
	switch {
	case a.n == 0:
		return b
	case b.n == 0:
		return a
	}
	n, off := a.n+b.n, b.mean-a.mean
	return moments{n, a.mean + off*(b.n/n), a.squares + b.squares + off*off*(a.n*(b.n/n))}
}

// estimate returns the mean and the deviation of a column, given the moments of the usual numbers
// in its sample and of all numbers that were usual when they arrived. The latter are more precise,
// but do not count if they contradict the current fences.
func (f fences) estimate(sampled, all moments) (mean, deviation float64) {
	m, off := sampled, all.mean-f.median
	if f.spread == 0 || all.squares+all.n*off*off <= all.n*f.reach*f.reach/4 {
		m = mergeMoments(m, all)
	}
	if m.n == 0 {
		return 0, 0
	}
	return m.mean, math.Sqrt(m.squares / m.n)
}
