package calibration

import (
	"math"
	"math/rand/v2"
	"testing"
)

// testPairs returns pairs with the estimate 100, and the given targets.
func testPairs(n int, target func(r *rand.Rand) float64) (pairs []Pair) {
	r := rand.New(rand.NewPCG(1, 1))
	for range n {
		pairs = append(pairs, Pair{100, target(r)})
	}
	return pairs
}

func TestTestedErrors(t *testing.T) {
	for name, test := range map[string]struct {
		target               func(r *rand.Rand) float64
		low, high, tolerance float64 // a quantile of 200 errors is least exact in a long tail
	}{
		"noise":   {func(r *rand.Rand) float64 { return 100 + 10*r.NormFloat64() }, 83.6, 116.4, 3},
		"too low": {func(r *rand.Rand) float64 { return 120 + r.NormFloat64() }, 71, 129, 2},
		"skewed":  {func(r *rand.Rand) float64 { return 90 + 10*r.ExpFloat64() }, 90.5, 120, 9},
		"far off": {func(*rand.Rand) float64 { return 300 }, 0, 380, 0.01},
	} {
		e := TestedErrors(testPairs(3000, test.target))
		r := e.Range(100)
		if name == "skewed" && r.Low < 89 {
			t.Errorf("the range begins at %v, but no target is below 90", r.Low)
		}
		if off := max(math.Abs(r.Low-test.low), math.Abs(r.High-test.high)); off > test.tolerance || len(e.pairs) != maxPairs {
			t.Errorf("%s: the range is %+v, from %d pairs; want %v to %v", name, r, len(e.pairs), test.low, test.high)
		}
	}
}

func TestTwentyTestedRowsGiveARange(t *testing.T) {
	pairs := append(testPairs(20, func(r *rand.Rand) float64 { return 100 + r.NormFloat64() }), Pair{math.Inf(1), 1})
	if r := TestedErrors(pairs).Range(100); !r.Contains(100) || r.Contains(110) {
		t.Errorf("the range is %+v", r)
	}
}

// The last answers of a test are the furthest ahead, and must not outweigh the others.
func TestTestedAnswersCountEqually(t *testing.T) {
	const answers = 20 * shortestWindow
	record := TestedThresholds(func(yield func(*Answer) bool) {
		for i := range answers {
			yield(answerTo(i%2, 1, float64(1-2*(2*i/answers)), 0))
		}
	})
	table := record.Table("0")
	if top := table[len(table)-1]; math.Abs(top.Recall-0.5) > 0.01 || table[0].Examples > shortestWindow+1 {
		t.Errorf("the table is %v", table)
	}
}

// Most policies have no claim, also if the finished model's estimates are higher than those in the test.
func TestRareClaims(t *testing.T) {
	pairs := testPairs(400, func(*rand.Rand) float64 { return 0 })
	pairs[0].Target, pairs[399].Target = 20000, 20000
	var memory [neighbors]float64
	s := TestedErrors(pairs).spread(150, memory[:0])
	if low, high := s.quantile(0.05), s.quantile(0.7); low != 0 || high != 0 {
		t.Errorf("the quantiles are %v and %v, want 0", low, high)
	}
}
