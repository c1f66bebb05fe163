package stat

import (
	"fmt"
	"math"
	"slices"
)

// sample is the values of a key, the oldest first. It is not empty.
type sample []float64

// accumulator is a sum with compensation for rounding errors (Neumaier, 1974).
type accumulator struct{ sum, lost float64 }

func (t *accumulator) add(x float64) {
	next := t.sum + x
	if math.Abs(t.sum) >= math.Abs(x) {
		t.lost += (t.sum - next) + x
	} else {
		t.lost += (x - next) + t.sum
	}
	t.sum = next
}

func (t *accumulator) value() float64 { return t.sum + t.lost }

func (s sample) sum() float64 {
	var t accumulator
	for _, x := range s {
		t.add(x)
	}
	return t.value()
}

func (s sample) min() float64 { return slices.Min(s) }
func (s sample) max() float64 { return slices.Max(s) }

// mean returns the mean. The mean of equal values is exactly their value.
func (s sample) mean() float64 { return min(max(s.sum()/float64(len(s)), s.min()), s.max()) }

// deviation returns the population standard deviation. The second term removes the rounding error of the mean.
func (s sample) deviation() float64 {
	mean := s.mean()
	offset := s.moment(1, mean)
	return math.Sqrt(max(s.moment(2, mean)-float64(offset*offset), 0))
}

// moment returns the mean of (value - center)^degree.
func (s sample) moment(degree int32, center float64) float64 {
	var t accumulator
	for _, x := range s {
		t.add(math.Pow(x-center, float64(degree)))
	}
	return t.value() / float64(len(s))
}

// quantile returns the quantile for a probability, with linear interpolation between the values:
// definition 7 of Hyndman and Fan (1996), the default of R and NumPy. It sorts s.
func (s sample) quantile(p float64) (float64, error) {
	if !(0 <= p && p <= 1) {
		return 0, fmt.Errorf("the probability must be from 0 to 1, such as 0.95 for the 95th percentile, not %v", p)
	}
	slices.Sort(s)
	whole, fraction := math.Modf(p * float64(len(s)-1))
	low, high := s[int(whole)], s[min(int(whole)+1, len(s)-1)]
	return min(low+float64(fraction*(high-low)), high), nil
}

// sampler returns a copy of the values of a key, or an error if it has none.
type sampler func(key []byte) (sample, error)

func errNoValues(key []byte) error { return fmt.Errorf("the key %.100q has no values", key) }
