package regression

import (
	"math"
	"testing"
)

func TestDeviation(t *testing.T) {
	sequence := func(n int, f func(i int) float64) (s spread) {
		for i := range n {
			s.add(f(i))
		}
		return s
	}
	ordinary := func(i int) float64 { return float64(i%11) + 100 }
	with := func(at int, x float64) func(int) float64 {
		return func(i int) float64 {
			if i == at {
				return x
			}
			return ordinary(i)
		}
	}
	rare := func(i int) float64 { return float64(i % 20 / 19) }
	for name, c := range map[string]struct {
		s        spread
		from, to float64
	}{
		"one":                    {sequence(1, ordinary), 0, 0},
		"ten equal ones":         {sequence(10, func(int) float64 { return 0.3 }), 0, 1e-16},
		"ordinary":               {sequence(1100, ordinary), 3.162, 3.163},
		"close together":         {sequence(1100, func(i int) float64 { return ordinary(i) + 1.7e9 }), 3.162, 3.163},
		"mostly 0":               {sequence(1000, rare), 0.217, 0.218},
		"an outlier at first":    {sequence(20, with(0, 1e9)), 2, 5},
		"an outlier in between":  {sequence(20, with(12, -1e9)), 2, 5},
		"an outlier at the end":  {sequence(20, with(19, 1e49)), 2, 5},
		"an outlier of long ago": {sequence(10000, with(5, 1e49)), 2, 5},
	} {
		if got := c.s.deviation(); !(c.from <= got && got <= c.to) || math.IsNaN(got) {
			t.Errorf("%s: %v, want from %v to %v", name, got, c.from, c.to)
		}
	}
}
