package calibration

import (
	"cmp"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"github.com/jubatus/jubatus-go/rpc/mpack"
	"github.com/jubatus/jubatus-go/rpc/outcome"
)

const (
	// The quantiles of an estimate come from the errors of the 20 % of the pairs with the nearest estimates, within these limits.
	fewestNeighbors, neighbors = 60, 200
	// fewestPairs puts two errors on each side of the 90 % range.
	fewestPairs = 40
	// maxLevels bounds the result for each datum.
	maxLevels = 100
)

// CheckLevels returns an error unless estimate_quantiles accepts the levels.
func CheckLevels(levels []float64) error {
	if err := checkCount(len(levels)); err != nil {
		return err
	}
	for _, level := range levels {
		if !(0 < level && level < 1) {
			return fmt.Errorf("a level must be above 0 and below 1, such as 0.95, but one is %v", level)
		}
	}
	return nil
}

func checkCount(levels int) error {
	if levels < 1 || levels > maxLevels {
		return fmt.Errorf("quantiles need from 1 to %d levels, not %d", maxLevels, levels)
	}
	return nil
}

// ReadLevels reads and checks the second argument of estimate_quantiles.
func ReadLevels(args mpack.Reader) ([]float64, error) {
	d := mpack.Decode(&args)
	d.Skip()
	n := d.Array()
	if err := cmp.Or(d.Err(), checkCount(n)); err != nil {
		return nil, err
	}

	levels := make([]float64, n)
	for i := range levels {
		levels[i] = d.Float64()
	}
	return levels, cmp.Or(d.Err(), CheckLevels(levels))
}

// Check returns an error if there are too few pairs for quantiles.
func (e *Errors) Check() error {
	if len(e.pairs) >= fewestPairs {
		return nil
	}
	return fmt.Errorf("%w: it has %d, and needs %d. Each example that it learns adds one",
		outcome.TooFewErrors, len(e.pairs), fewestPairs)
}

// AppendQuantiles appends a list with the quantiles of an estimate's target at the given levels. Check must have succeeded.
func (e *Errors) AppendQuantiles(b []byte, estimate float64, levels []float64) []byte {
	var memory [neighbors]float64
	s := e.spread(estimate, memory[:0])
	b = mpack.AppendArrayHeader(b, len(levels))
	for _, level := range levels {
		b = mpack.AppendFloat64(b, s.quantile(level))
	}
	return b
}

// spread is the distribution of the target for an estimate.
type spread struct {
	estimate    float64
	errors      []float64 // ascending
	nonNegative bool      // whether all recent targets are at least 0
}

func (e *Errors) spread(estimate float64, memory []float64) spread {
	x := e.sorted()
	n := min(max(len(x.pairs)/5, fewestNeighbors), neighbors, len(x.pairs))

	// Of many pairs with the same estimate, take the latest.
	below, upTo := x.below(estimate), x.upTo(estimate)
	first := max((below+upTo-n)/2, upTo-n)
	first = min(max(first, 0), len(x.pairs)-n)

	s := spread{estimate, memory, x.negatives == 0}
	isHighest := first+n == len(x.pairs)
	for _, p := range x.pairs[first : first+n] {
		// The errors of lower estimates would not reach down to 0, although that can be by far the most frequent target.
		if isHighest && s.nonNegative && p.Target == 0 {
			p.Estimate = max(p.Estimate, estimate)
		}
		s.errors = append(s.errors, p.Target-p.Estimate)
	}
	slices.Sort(s.errors)
	return s
}

// quantile interpolates between the errors. A further error is below the kth of n with the probability k / (n + 1).
func (s spread) quantile(level float64) float64 {
	n := len(s.errors)
	place := min(max(level*float64(n+1)-1, 0), float64(n-1))
	i := min(int(place), n-2)
	low, high := s.errors[i], s.errors[i+1]

	// The limit keeps rounding from reversing the order of two levels.
	q := s.estimate + min(low+float64((place-float64(i))*(high-low)), high)
	if s.nonNegative {
		return max(q, 0)
	}
	return q
}

// Range is the 90 % range of an estimate. The zero value is unknown.
type Range struct {
	Low, High float64
	Known     bool
}

// Contains reports whether the range is known, and contains the target.
func (r Range) Contains(target float64) bool { return r.Known && r.Low <= target && target <= r.High }

// Range returns the range of an estimate, if there are enough pairs.
func (e *Errors) Range(estimate float64) Range {
	if len(e.pairs) < fewestPairs {
		return Range{}
	}
	var memory [neighbors]float64
	s := e.spread(estimate, memory[:0])
	return Range{s.quantile(0.05), s.quantile(0.95), true}
}

// sample limits the ranges for the evaluation, because a range costs more than an estimate. It is safe for concurrent use.
type sample struct {
	asked   atomic.Uint64
	granted atomic.Uint64 // ranges are allowed in the current second until asked reaches this count
	second  atomic.Int64
}

// allows reports whether an estimate gets its range. All do, unless they arrive in bulk.
func (s *sample) allows(now func() time.Time) bool {
	const (
		first      = 1000
		perSecond  = 256
		clockEvery = 16 // the number of calls between readings of the clock
	)
	n := s.asked.Add(1)
	if n <= max(first, s.granted.Load()) {
		return true
	}
	if n%clockEvery != 0 {
		return false
	}
	if second := now().Unix(); s.second.Swap(second) != second {
		s.granted.Store(n + perSecond)
	}
	return false
}

// SampledRange is Range for the evaluation. Under heavy load, most estimates get none.
func (e *Errors) SampledRange(estimate float64, now func() time.Time) Range {
	if !e.sample.allows(now) {
		return Range{}
	}
	return e.Range(estimate)
}
