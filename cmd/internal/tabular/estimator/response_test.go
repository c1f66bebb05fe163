package estimator

import (
	"math"
	"testing"
)

func TestExcessIgnoresChance(t *testing.T) {
	for _, test := range []struct {
		name   string
		value  float64
		decoys []float64
		want   float64
	}{
		{"no collisions", 3, []float64{1, 1, 1}, 2},
		{"far beyond the collisions", 7, []float64{1, 2, 3}, 5},
		{"like the collisions", 5, []float64{1, 2, 3}, 0},
		{"below them", -9, []float64{1, 2, 3}, 0},
		{"rounding", 1 + 1e-15, []float64{1, 1, 1, 1}, 0},
	} {
		if got := excess(test.value, test.decoys); math.Abs(got-test.want) > 1e-12*test.want {
			t.Errorf("%s: %v, want %v", test.name, got, test.want)
		}
	}
}
