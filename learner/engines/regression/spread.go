package regression

import (
	"errors"
	"math"
	"slices"

	"github.com/jubatus/jubatus-go/learner/engine"
)

// spread computes the standard deviation of a sequence of numbers. It is local
// to this server: neither in models nor mixed.
type spread struct {
	n, sum, squares float64

	// The mean and the sum of squared differences from it, which are exact for
	// numbers that are nearly equal.
	mean, differences float64

	recent [recentTargets]float64 // the latest targets, as a ring buffer
	sorted [recentTargets]float64 // the latest targets in ascending order
}

// recentTargets is the number of latest targets from which the ordinary range is estimated.
const recentTargets = 32

// add adds a number.
func (s *spread) add(x float64) {
	i, known := int(s.n)%recentTargets, int(min(s.n, recentTargets))
	sorted := s.sorted[:known]
	if known == recentTargets {
		at, _ := slices.BinarySearch(sorted, s.recent[i])
		sorted = slices.Delete(sorted, at, at+1)
	}
	at, _ := slices.BinarySearch(sorted, x)
	_ = slices.Insert(sorted, at, x) // inserts in place, because sorted has spare capacity
	s.recent[i] = x

	s.n++
	s.sum += x
	s.squares += float64(x * x)
	off := x - s.mean
	s.mean += off / s.n
	s.differences += float64(off * (x - s.mean))
}

var errTarget = errors.New("a target is not a number")

// State saves or restores all fields.
func (s *spread) State(st *engine.State) {
	for _, x := range []*float64{&s.n, &s.sum, &s.squares, &s.mean, &s.differences} {
		st.Float64(x)
	}
	if !(s.n >= 0) {
		st.Fail(errTarget)
		return
	}
	known := int(min(s.n, recentTargets))
	for i := range known {
		st.Float64(&s.recent[i])
		if s.recent[i] != s.recent[i] {
			st.Fail(errTarget)
			return
		}
	}
	if st.Reading() {
		slices.Sort(s.sorted[:copy(s.sorted[:], s.recent[:known])])
	}
}

// deviation returns the standard deviation. It leaves out a few numbers that are
// far from all others.
func (s *spread) deviation() float64 {
	mean := s.sum / s.n
	variance := s.squares/s.n - float64(mean*mean)
	if !(variance > 1e-6*mean*mean) { // the variance is only rounding error
		variance = s.differences / s.n
	}
	all := math.Sqrt(variance)
	if s.n < 8 {
		return all
	}
	known := int(min(s.n, recentTargets))
	middle := s.sorted[known/4 : known-known/4]
	median := middle[len(middle)/2]
	if all <= 10*math.Abs(median) {
		return all
	}
	// The deviation of the middle half of a normal distribution is 0.377 times that of the whole.
	ordinary := deviationOf(middle) / 0.377
	if typical := ordinary + math.Abs(median); typical > 0 && all > 10*typical {
		return ordinary
	}
	return all
}

func deviationOf(list []float64) float64 {
	mean, sum := 0.0, 0.0
	for _, x := range list {
		mean += x / float64(len(list))
	}
	for _, x := range list {
		sum += float64((x - mean) * (x - mean))
	}
	return math.Sqrt(sum / float64(len(list)))
}
