// Package shape describes the distribution of a column's numbers, so that models see ranks and
// standard scores whatever the unit is. A shape follows its column when that changes.
package shape

import (
	"math"
	"slices"
)

// cuts is the number of quantiles.
const cuts = 32

// Shape is derived from a sample of numbers. The zero value describes none.
type Shape struct {
	// Raw standardizes numbers, and Log standardizes the results of Squash. Outliers have no influence on either.
	Raw, Log Scale
	// Low and High are the fences, beyond which numbers are outliers.
	Low, High float64

	bend float64 // where the logarithm takes over
	used int     // the number of cuts in use
	// keys are integers in the order of the cuts, followed by the highest value. They halve the time of the search.
	keys [cuts]int64
	cuts [cuts]cut
}

// cut is one of the distinct quantiles.
type cut struct {
	at, rank float64
	slope    float64 // the slope of the rank, up to the next cut
	below    float64 // the share of the sample below the cut
}

// keyOf returns an integer that has the order of the numbers, and leaves room for differences.
func keyOf(x float64) int64 {
	bits := int64(math.Float64bits(x))
	sign := bits >> 63
	return (bits&math.MaxInt64>>1 ^ sign) - sign
}

// Scale standardizes numbers. Its deviation is 0 if all were the same.
type Scale struct{ Mean, Deviation, inverse float64 }

func newScale(mean, deviation float64) Scale {
	if deviation < 1e-150 {
		return Scale{Mean: mean}
	}
	return Scale{mean, deviation, 1 / deviation}
}

// Score returns the distance of a number from the mean, in standard deviations.
func (s *Scale) Score(x float64) float64 { return (x - s.Mean) * s.inverse }

// Value is the inverse of Score.
func (s *Scale) Value(z float64) float64 { return s.Mean + z*s.Deviation }

// Distance returns how far apart two scales are, in the smaller of their deviations. It is 0 if either has none.
func (s *Scale) Distance(other *Scale) float64 {
	if s.Deviation == 0 || other.Deviation == 0 {
		return 0
	}
	return (math.Abs(s.Mean-other.Mean) + math.Abs(s.Deviation-other.Deviation)) / min(s.Deviation, other.Deviation)
}

// outside reports whether a number is beyond the fences.
func (s *Shape) outside(x float64) bool { return x < s.Low || x > s.High }

// Squash is linear for typical numbers, and logarithmic for larger ones.
func (s *Shape) Squash(x float64) float64 {
	return math.Copysign(logarithm(1+math.Abs(x)/s.bend), x)
}

// logarithm is math.Log for normal numbers above 0, to about 1e-10. It takes a third of the time.
func logarithm(x float64) float64 {
	bits := math.Float64bits(x)
	step := &logSteps[bits>>(52-logBits)%uint64(len(logSteps))]
	r := float64(math.Float64frombits(bits&(1<<52-1)|1023<<52)*step.inverse) - 1
	return float64(float64(int(bits>>52)-1023)*math.Ln2) + step.log + float64(r*(1-float64(r*(0.5-float64(r*(1.0/3))))))
}

const logBits = 8

// logSteps divide the numbers from 1 to 2 evenly.
var logSteps = func() (steps [1 << logBits]struct{ inverse, log float64 }) {
	for i := range steps {
		x := 1 + float64(i)/float64(len(steps))
		steps[i].inverse, steps[i].log = 1/x, math.Log(x)
	}
	return steps
}()

// Unsquash is the inverse of Squash, up to about 1e200.
func (s *Shape) Unsquash(t float64) float64 {
	return math.Copysign(min((math.Exp(min(math.Abs(t), 700))-1)*s.bend, 1e200), t)
}

// Cuts returns the number of different quantiles, which is 0 for the zero value.
func (s *Shape) Cuts() int { return s.used }

// Grain returns the smallest distance between the numbers of a column that has few different ones, and 0 for any other column.
func (s *Shape) Grain() float64 {
	const few = cuts * 7 / 8
	if s.used < 2 || s.used > few {
		return 0
	}
	grain := math.MaxFloat64
	for i := 1; i < s.used; i++ {
		grain = min(grain, s.cuts[i].at-s.cuts[i-1].at)
	}
	return grain
}

// Place returns about the share of the numbers that are below x, and the number of cuts that are not above it.
func (s *Shape) Place(x float64) (rank float64, bin int) {
	key, i := keyOf(x), uint64(0)
	if key < s.keys[0] {
		return s.cuts[0].rank, 0
	}
	i += 16 &^ uint64((key-s.keys[16])>>63) // without branches, which could not be predicted
	i += 8 &^ uint64((key-s.keys[(i+8)%cuts])>>63)
	i += 4 &^ uint64((key-s.keys[(i+4)%cuts])>>63)
	i += 2 &^ uint64((key-s.keys[(i+2)%cuts])>>63)
	i += 1 &^ uint64((key-s.keys[(i+1)%cuts])>>63)
	c := &s.cuts[i%cuts]
	if x <= c.at { // x can be just below the cut, because search keys omit the lowest bit
		return c.rank, int(i) + 1
	}
	return c.rank + (x-c.at)*c.slope, int(i) + 1
}

// distribution is a sorted sample with its different values. Each weighs the root of its count, so that a
// frequent one leaves cuts for the others.
type distribution struct {
	sorted, distinct []float64
	upTo             []float64 // the weight of the distinct values up to and including each
}

func newDistribution(values []float64) (d distribution) {
	slices.Sort(values)
	d.sorted = values
	total := 0.0
	for i, j := 0, 0; i < len(values); i = j {
		for j < len(values) && values[j] == values[i] {
			j++
		}
		total += math.Sqrt(float64(j - i))
		d.distinct, d.upTo = append(d.distinct, values[i]), append(d.upTo, total)
	}
	return d
}

func (d *distribution) quantile(share float64) float64 {
	i, _ := slices.BinarySearch(d.upTo, share*d.upTo[len(d.upTo)-1])
	return d.distinct[min(i, len(d.distinct)-1)]
}

// rank returns the weight below a number, and half of its own, as a share.
func (d *distribution) rank(x float64) float64 {
	i, found := slices.BinarySearch(d.distinct, x)
	below := 0.0
	if i > 0 {
		below = d.upTo[i-1]
	}
	if found {
		below = (below + d.upTo[i]) / 2
	}
	return below / d.upTo[len(d.upTo)-1]
}

// build returns the shape of a distribution. A far value that is frequent, such as a code for "unknown",
// is an outlier unless the numbers are targets.
func build(d *distribution, targets bool) (s Shape) {
	for i := range cuts {
		if x := d.quantile(float64(i) / (cuts - 1)); s.used == 0 || keyOf(x) > keyOf(s.cuts[s.used-1].at) {
			below, _ := slices.BinarySearch(d.sorted, x)
			s.cuts[s.used] = cut{at: x, rank: d.rank(x), below: float64(below) / float64(len(d.sorted))}
			s.used++
		}
	}
	s.interpolate()
	var sizes []float64
	for _, x := range d.sorted {
		if x != 0 {
			sizes = append(sizes, math.Abs(x))
		}
	}
	s.bend = 1
	if len(sizes) > 0 {
		slices.Sort(sizes)
		s.bend = max(4*sizes[(len(sizes)-1)/2], 1e-100)
	}
	s.fence(d, targets)
	from, _ := slices.BinarySearch(d.sorted, s.Low)
	to, _ := slices.BinarySearch(d.sorted, math.Nextafter(s.High, math.Inf(1)))
	s.Raw, s.Log = scaleOf(d.sorted[from:to], func(x float64) float64 { return x }), scaleOf(d.sorted[from:to], s.Squash)
	return s
}

// interpolate derives the keys and the slopes from the cuts.
func (s *Shape) interpolate() {
	for i := range cuts {
		c := &s.cuts[i]
		s.keys[i] = keyOf(c.at)
		if i >= s.used {
			s.keys[i] = keyOf(math.Inf(1))
		} else if i+1 < s.used {
			c.slope = (s.cuts[i+1].rank - c.rank) / max(s.cuts[i+1].at-c.at, 1e-300)
		}
	}
}

// noFence is beyond all numbers.
const noFence = 1e200

// fence sets the fences beyond the outer deciles by four times the distance between them, after
// Squash. They are wider if that would exclude more than about a hundredth of the values on a side,
// or a thousandth of the targets.
func (s *Shape) fence(d *distribution, targets bool) {
	const few = 12 // this few values say little about the range of others
	s.Low, s.High = -noFence, noFence
	n := len(d.distinct)
	low, high := d.distinct[n/10], d.distinct[n-1-n/10]
	if n < few {
		low, high = d.quantile(0.1), d.quantile(0.9)
	}
	if len(d.sorted) < few || low == high {
		return
	}
	a, b := s.Squash(low), s.Squash(high)
	outer, k, least, most := d.distinct, 2+n/100, a, b
	if targets {
		outer, k = d.sorted, 2+len(d.sorted)/2000
	}
	if len(outer) >= few {
		least, most = s.Squash(outer[k]), s.Squash(outer[len(outer)-1-k])
	}
	s.Low, s.High = min(s.Unsquash(min(a-4*(b-a), least-(b-least)/2)), low), max(s.Unsquash(max(b+4*(b-a), most+(most-a)/2)), high)
}

// scaleOf returns the scale of f applied to the sorted numbers.
func scaleOf(sorted []float64, f func(float64) float64) Scale {
	var mean, squares, y float64
	for i, x := range sorted {
		if i == 0 || x != sorted[i-1] {
			y = f(x)
		}
		off := y - mean
		mean += off / float64(i+1)
		squares += off * (y - mean)
	}
	return newScale(mean, math.Sqrt(squares/float64(len(sorted))))
}

// LargestError limits the errors of standardized targets. A lower limit would make models
// underestimate rare large targets, such as insurance claims.
const LargestError = 20

// Standardize returns a target within the fences in the scales Raw and Log.
func (s *Shape) Standardize(y float64) [2]float64 {
	y = min(max(y, s.Low), s.High)
	return [2]float64{s.Raw.Score(y), s.Log.Score(s.Squash(y))}
}
