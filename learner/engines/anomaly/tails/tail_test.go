package tails

import (
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"pgregory.net/rapid"
)

// alone returns a tail as the only one of three.
func alone(t *tail) [3]*tail { return [3]*tail{{}, {}, t} }

// About one in 10^s data has a score of at least s, whatever the distribution.
func TestScoresAreProbabilities(t *testing.T) {
	for name, draw := range map[string]func(r *rand.Rand) float64{
		"normal":      func(r *rand.Rand) float64 { return math.Abs(r.NormFloat64()) },
		"tiny":        func(r *rand.Rand) float64 { return 1e-30 * r.ExpFloat64() },
		"log-normal":  func(r *rand.Rand) float64 { return math.Exp(3 * r.NormFloat64()) },
		"heavy tail":  func(r *rand.Rand) float64 { return 1 / r.Float64() },
		"mostly zero": func(r *rand.Rand) float64 { return max(r.ExpFloat64()-2, 0) },
	} {
		r := rand.New(rand.NewPCG(1, 2))
		var h tail
		n := 100_000
		reached := [4]float64{}
		for range n {
			x := draw(r)
			for s := range min(int(score(x, alone(&h))), 3) + 1 {
				reached[s]++
			}
			h.add(x)
		}
		for s, count := range reached {
			want := math.Pow(10, -float64(s))
			if got := count / float64(n); s > 0 && (got < want/3 || got > want*2) {
				t.Errorf("%s: a share of %.5f scores %d, want %.5f", name, got, s, want)
			}
		}
	}
}

// A higher oddness never has a lower score, and scores are finite.
func TestScoresRise(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		odd := rapid.OneOf(rapid.Float64Range(0, 1e120), rapid.Float64Range(0, 10), rapid.SampledFrom([]float64{0, 5e-324, 1e-300, 1}))
		var parts [3]tail
		for i := range parts {
			for _, x := range rapid.SliceOfN(odd, 0, 50).Draw(t, "data") {
				parts[i].add(x)
			}
		}
		list := rapid.SliceOfN(odd, 2, 20).Draw(t, "scored")
		slices.Sort(list)
		last := 0.0
		for _, x := range list {
			s := score(x, [3]*tail{&parts[0], &parts[1], &parts[2]})
			if !(s >= last-1e-9 && s < 1e4) {
				t.Fatalf("%v scores %v after %v", x, s, last)
			}
			last = s
		}
	})
}

// The data of several tails score like those of one.
func TestMergeTails(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		odd := rapid.Float64Range(0, 100)
		var all, a, b tail
		for i, x := range rapid.SliceOfN(odd, 0, 100).Draw(t, "data") {
			all.add(x)
			[]*tail{&a, &b}[i%2].add(x)
		}
		x, merged := odd.Draw(t, "x"), mergeTails(a, b)
		want := score(x, alone(&all))
		for _, got := range []float64{score(x, alone(&merged)), score(x, [3]*tail{&a, {}, &b})} {
			if math.Abs(got-want) > 1e-6 {
				t.Fatalf("%v, want %v", got, want)
			}
		}
	})
}

// Old data fade, so that a tail becomes neither large nor inert.
func TestFade(t *testing.T) {
	var h tail
	for range 100_000 {
		h.add(1)
	}
	for i := range 100_000 {
		h.add(1000 * (1 + float64(i%10)))
	}
	if s := score(1000, alone(&h)); s > 0.5 {
		t.Errorf("what has been usual for long scores %v", s)
	}
	if len(h.bins) > 20 || h.n >= 2*memory {
		t.Errorf("%d bins for %v data", len(h.bins), h.n)
	}
}
