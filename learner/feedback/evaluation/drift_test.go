package evaluation

import (
	"math"
	"math/rand/v2"
	"testing"
)

// The detector notices that answers become worse within a few hundred examples,
// or later if the difference is small, and says since when.
func TestDetector(t *testing.T) {
	for _, c := range []struct {
		before, after float64 // how often a badness is 1
		within        int
	}{{0.1, 0.5, 200}, {0.3, 0.9, 200}, {0.05, 0.2, 400}, {0.2, 0.3, 2000}, {0.01, 1, 100}} {
		for seed := range uint64(20) {
			r := rand.New(rand.NewPCG(seed, 1))
			var d detector
			draw := func(p float64) float64 {
				if r.Float64() < p {
					return 1
				}
				return 0
			}
			for range 5000 {
				d.add(draw(c.before))
			}
			n := 0
			var found *change
			for ; found == nil && n < 2*c.within; n++ {
				found = d.add(draw(c.after))
			}
			if found == nil || n > c.within || found.latest > n+500 || found.after <= found.before {
				t.Errorf("from %v to %v, seed %d: found %+v after %d", c.before, c.after, seed, found, n)
			}
		}
	}
}

// As long as nothing changes, there are hardly any alarms.
func TestFalseAlarms(t *testing.T) {
	alarms := 0
	for seed := range uint64(20) {
		r := rand.New(rand.NewPCG(seed, 2))
		var d detector
		p := float64(seed) / 20
		for range 100_000 {
			x := 0.0
			if r.Float64() < p {
				x = 1
			}
			if d.add(x) != nil {
				alarms++
			}
		}
	}
	if alarms > 2 {
		t.Errorf("%d alarms in 2,000,000 examples", alarms)
	}
}

// The histogram describes the numbers in the window.
func TestHistogram(t *testing.T) {
	r := rand.New(rand.NewPCG(3, 4))
	var d detector
	sum, squares, n := 0.0, 0.0, 16*1000
	for range n {
		x := r.Float64()
		sum += x
		squares += x * x
		if c := d.add(x); c != nil {
			t.Fatalf("found %+v", c)
		}
	}
	var all stats
	parts := 0
	for i, level := range d.levels {
		for _, s := range level {
			if s.n != float64(int(block)<<i) {
				t.Errorf("a part of level %d has %v numbers", i, s.n)
			}
			all = all.plus(s)
			parts++
		}
	}
	if all.n != float64(n) || math.Abs(all.sum-sum)+math.Abs(all.squares-squares) > 1e-8 || parts > 60 {
		t.Errorf("%d parts with %+v, want %d numbers with the sum %v", parts, all, n, sum)
	}
}

func TestScale(t *testing.T) {
	var s scale
	for range scaling {
		if x := s.of(10); x >= 0 {
			t.Fatalf("%v before the size is known", x)
		}
	}
	for x, want := range map[float64]float64{0: 0.5, 10: 0.75, -10: 0.25, 1e300: 1, -1e300: 0} {
		if got := s.of(x); math.Abs(got-want) > 1e-12 {
			t.Errorf("scale of %v: %v, want %v", x, got, want)
		}
	}
}
