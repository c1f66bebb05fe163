package outliergroup

import (
	"math"
	"math/rand/v2"
	"slices"
	"testing"
)

func draw(n int, next func() float64) []float64 {
	numbers := make([]float64, n)
	for i := range numbers {
		numbers[i] = next()
	}
	return numbers
}

func TestOrdinaryNumbersHaveNoGap(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 1))
	rarely := func() float64 { return float64(r.IntN(100) / 99) }
	for _, test := range []struct {
		name string
		next func() float64
	}{
		{"normal", r.NormFloat64},
		{"log-normal", func() float64 { return math.Exp(2 * r.NormFloat64()) }},
		{"Cauchy", func() float64 { return r.NormFloat64() / r.NormFloat64() }},
		{"Pareto", func() float64 { return math.Exp(2 * r.ExpFloat64()) }},
		{"counts", func() float64 { return math.Floor(r.ExpFloat64() / 2) }},
		{"flags", rarely},
		{"mostly 0", func() float64 { return rarely() * r.ExpFloat64() }},
		{"two modes", func() float64 { return r.NormFloat64() + float64(r.IntN(3)/2*50) }},
	} {
		for n := 0; n < 2000; n += 60 {
			if usual, found := findGap(draw(n, test.next)); found {
				t.Errorf("%s: %d numbers have a gap beyond %+v", test.name, n, usual)
			}
		}
	}
}

func TestGapSeparatesTheGroup(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 1))
	for _, shifts := range [][]float64{{20}, {-12}, {20, -20}, {20, 1e6}} {
		const size = 10
		numbers := draw(2000, r.NormFloat64)
		for i := range size {
			numbers[i] += shifts[i%len(shifts)]
		}

		usual, found := findGap(slices.Clone(numbers))
		if rest := slices.DeleteFunc(slices.Clone(numbers), usual.excludes); !found || !slices.Equal(rest, numbers[size:]) {
			t.Errorf("shifted by %v, %d numbers are usual", shifts, len(rest))
		}
	}
}

func TestAdvice(t *testing.T) {
	for name, test := range map[string]struct {
		scores
		want Advice
	}{
		"default":     {scores{[]float64{4, 5}, []float64{1}, 1}, Advice{Threshold: 3, Found: 2}},
		"margin":      {scores{[]float64{2.85, 2.9}, []float64{1.95}, 1}, Advice{Threshold: 2.4, Found: 2}},
		"overlap":     {scores{[]float64{2.15, 2.9}, []float64{2.05, 2.5}, 3}, Advice{Threshold: 2.1, Found: 2, Others: 3}},
		"inseparable": {scores{[]float64{1.5, math.NaN()}, []float64{2}, 100}, Advice{}},
	} {
		if got := test.advice(); got != test.want {
			t.Errorf("%s: got %+v, want %+v", name, got, test.want)
		}
	}
}
