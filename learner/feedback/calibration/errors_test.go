package calibration

import (
	"bytes"
	"errors"
	"math"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/rpc/mpack"
	"github.com/jubatus/jubatus-go/rpc/outcome"
)

// noisy returns pairs with positive targets, whose errors grow with the estimate. Many estimates are equal.
func noisy(seed uint64, n int) (pairs []Pair) {
	r := rand.New(rand.NewPCG(seed, 0))
	for range n {
		estimate := float64(1 + r.IntN(100))
		pairs = append(pairs, Pair{estimate, estimate * r.ExpFloat64()})
	}
	return pairs
}

func observe(e *Errors, seed uint64, n int) {
	for _, p := range noisy(seed, n) {
		e.Add(p)
	}
}

func quantiles(e *Errors, estimate float64, levels ...float64) []float64 {
	return mpack.List(mpack.Decode(new(mpack.NewReader(e.AppendQuantiles(nil, estimate, levels)))), (*mpack.Decoder).Float64)
}

func TestRangeHoldsForSmallAndLargeEstimates(t *testing.T) {
	var e Errors
	var all, right [2]float64
	for _, p := range noisy(1, 10000) {
		if r, size := e.Range(p.Estimate), int(p.Estimate-1)/50; r.Known {
			all[size]++
			if r.Contains(p.Target) {
				right[size]++
			}
		}
		e.Add(p)
	}
	for size := range all {
		if share := right[size] / all[size]; !(0.85 <= share && share <= 0.94) {
			t.Errorf("the range has %.3f of the targets in half %d", share, size)
		}
	}
}

func TestQuantilesAreOrderedAndKeepTheSign(t *testing.T) {
	var levels []float64
	for i := range 100 {
		levels = append(levels, (float64(i)+0.01)/99.02)
	}
	var e Errors
	observe(&e, 2, 300)
	for _, estimate := range []float64{-5, 0.5, 50, 1e9} {
		if q := quantiles(&e, estimate, levels...); !slices.IsSorted(q) || q[0] < 0 {
			t.Errorf("the quantiles of %v are %v", estimate, q)
		}
	}

	e.Add(Pair{50, -1})
	negative := quantiles(&e, 0.5, 0.05)[0]
	observe(&e, 3, maxPairs)
	if later := quantiles(&e, 0.5, 0.05)[0]; negative >= 0 || later != 0 {
		t.Errorf("the quantile is %v after a negative target, and %v once that is forgotten", negative, later)
	}
}

// A restarted server builds its index at once, and must answer like one that has updated it all along.
func TestIndexDoesNotDependOnQueries(t *testing.T) {
	var asked, restarted Errors
	for _, p := range noisy(4, 3*maxPairs) {
		asked.sorted()
		asked.Add(p)
	}
	load(t, &restarted, asked.Pack(nil), engine.FromFile)
	if !slices.Equal(asked.sorted().pairs, restarted.sorted().pairs) || len(asked.pairs) != maxPairs {
		t.Errorf("the indexes of %d pairs differ", len(asked.pairs))
	}
}

func TestRangesAreSampledOnlyInBulk(t *testing.T) {
	for pause, want := range map[time.Duration][2]int{10 * time.Millisecond: {18000, 20000}, 100 * time.Microsecond: {1250, 1800}} {
		var s sample
		now, allowed := time.Unix(1e9, 0), 0
		for range 20000 {
			now = now.Add(pause)
			if s.allows(func() time.Time { return now }) {
				allowed++
			}
		}
		if allowed < want[0] || allowed > want[1] {
			t.Errorf("with an estimate every %v, %d get a range, want %v", pause, allowed, want)
		}
	}
}

func TestTooFewPairs(t *testing.T) {
	var e Errors
	observe(&e, 0, fewestPairs-1)
	e.Add(Pair{math.NaN(), 1})
	e.Add(Pair{1e300, 1})
	if err := e.Check(); !errors.Is(err, outcome.TooFewErrors) || e.Range(1).Known {
		t.Errorf("the error is %v", err)
	}
	if e.AddEncoded(Pair{1, 2}.Append(nil)); e.Check() != nil {
		t.Error(e.Check())
	}
}

func TestLevels(t *testing.T) {
	for _, levels := range [][]float64{{}, {0}, {0.5, 1}, {-0.1}, {95}, {math.NaN()}, slices.Repeat([]float64{0.5}, maxLevels+1)} {
		args := mpack.AppendArrayHeader(mpack.AppendNil(nil), len(levels))
		for _, level := range levels {
			args = mpack.AppendFloat64(args, level)
		}
		if _, err := ReadLevels(mpack.NewReader(args)); err == nil {
			t.Errorf("%v is accepted", levels)
		}
	}
}

func TestErrorsMix(t *testing.T) {
	var a, b, joiner Errors
	observe(&a, 0, 100)
	observe(&b, 1, 200)
	mix(t, []mixable{&a, &b}, 1, func() { observe(&a, 2, 400) })
	load(t, &joiner, a.Pack(nil), engine.FromPeer)

	servers := []mixable{&a, &b, &joiner}
	mix(t, servers, -1, func() {})
	if want := slices.Concat(noisy(0, 100), noisy(2, 400), noisy(1, 200)); !slices.Equal(a.pairs, want) {
		t.Errorf("a server has %d pairs, want each of %d once", len(a.pairs), len(want))
	}

	observe(&a, 3, 3*maxPairs)
	observe(&b, 4, maxPairs)
	mix(t, servers, -1, func() {})
	for _, s := range servers {
		if !bytes.Equal(s.Pack(nil), a.Pack(nil)) {
			t.Error("the servers differ")
		}
	}
	if want := slices.Concat(last(noisy(3, 3*maxPairs), maxPairs/2), last(noisy(4, maxPairs), maxPairs/2)); !slices.Equal(a.pairs, want) {
		t.Error("the result lacks the latest pairs of a server")
	}
}

func BenchmarkEvaluatedPair(b *testing.B) {
	var e Errors
	pairs := noisy(1, 4096)
	for i := 0; b.Loop(); i++ {
		p := pairs[i%len(pairs)]
		e.SampledRange(p.Estimate, time.Now)
		e.Add(p)
	}
}
