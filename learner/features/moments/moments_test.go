package moments

import (
	"math"
	"testing"

	"pgregory.net/rapid"

	_ "github.com/jubatus/jubatus-go/integration/testkit/seeded"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

func of(list ...float64) (m Moments) {
	for _, x := range list {
		m.Add(x)
	}
	return m
}

func TestSpread(t *testing.T) {
	for _, test := range []struct {
		list            []float64
		mean, deviation float64
	}{
		{nil, 0, 0},
		{[]float64{3}, 3, 0},
		{[]float64{1, 3}, 2, 1},
		{[]float64{0.7, 0.7, 0.7, 0.7, 0.7}, 0.7, 0},
		{[]float64{1700000001, 1700000002, 1700000003}, 1700000002, math.Sqrt(2.0 / 3)},
		{[]float64{1e300, 1, 2, 3, 4}, 2.5, math.Sqrt(5.0 / 4)},
		{[]float64{1, 2, 3, 4, -1e9}, 2.5, math.Sqrt(5.0 / 4)},
	} {
		mean, deviation := of(test.list...).Spread()
		if math.Abs(mean-test.mean) > 1e-6 || math.Abs(deviation-test.deviation) > 1e-6 {
			t.Errorf("%v: %v ± %v, want %v ± %v", test.list, mean, deviation, test.mean, test.deviation)
		}
	}
}

// A few outliers among many numbers do not hide the differences between these.
func TestOutliers(t *testing.T) {
	var m Moments
	for i := range 1000 {
		m.Add(float64(i % 10))
		if i%300 == 299 {
			m.Add(1e100)
		}
	}
	if mean, deviation := m.Spread(); math.Abs(mean-4.5) > 1 || deviation > 5 {
		t.Errorf("%v ± %v", mean, deviation)
	}
}

// Sequences have the same moments together as one after the other.
func TestMerge(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		numbers := rapid.SliceOfN(rapid.Float64Range(-10, 10), 0, 5) // too few for outliers
		a, b := numbers.Draw(t, "a"), numbers.Draw(t, "b")
		all := of(append(append([]float64{}, a...), b...)...)
		for _, m := range []Moments{Merge(of(a...), of(b...)), Merge(of(b...), of(a...))} {
			if m.N() != all.N() || m.Low != all.Low || m.High != all.High || math.Abs(m.rest.mean-all.rest.mean) > 1e-9 ||
				math.Abs(m.rest.squares-all.rest.squares) > 1e-6 {
				t.Fatalf("%+v, want %+v", m, all)
			}
			r := mpack.NewReader(Append(nil, m))
			if again := Read(mpack.Decode(&r)); again != m {
				t.Fatalf("%+v became %+v", m, again)
			}
		}
	})
}

// Old numbers fade, and so do outliers.
func TestFade(t *testing.T) {
	m := of(1e49)
	for range 30 {
		for range 100 {
			m.Add(5)
			m.Add(7)
		}
		m.Fade()
	}
	if mean, deviation := m.Spread(); math.Abs(mean-6) > 0.1 || math.Abs(deviation-1) > 0.1 || m.N() > 200 {
		t.Errorf("%v ± %v of %v", mean, deviation, m.N())
	}
}
