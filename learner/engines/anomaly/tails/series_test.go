package tails

import (
	"math"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/rpc/datum"
)

var start = time.Date(2024, 1, 1, 0, 0, 0, 0, time.UTC)

// minutes returns the time of the i-th point.
func minutes(i int) time.Time { return start.Add(time.Duration(i) * 5 * time.Minute) }

func point(key string, x float64) *datum.Datum {
	d := &datum.Datum{}
	d.AddNum(key, x)
	return d
}

// alarms feeds a random series of n points and returns which of them are
// anomalies.
func alarms(t *testing.T, seed, n int, number func(i int, r *rand.Rand) float64) (at []int) {
	t.Helper()
	m, s, r := New("node"), &Scratch{}, rand.New(rand.NewPCG(1, uint64(seed)))
	for i := range n {
		d := point("x", number(i, r))
		want := m.Score(d, minutes(i), s)
		got := m.Learn(d, minutes(i), s)
		if got != want {
			t.Fatalf("point %d scores %v, but it was %v before it was learned", i, got, want)
		}
		if got >= Alarm {
			at = append(at, i)
		}
	}
	return at
}

// Anomalies of all kinds are found soon and once, on any scale.
func TestAnomaliesOfSeries(t *testing.T) {
	need.CI(t)
	need.Sequential(t)
	const n, at = 4000, 3500
	for name, number := range map[string]func(i int, r *rand.Rand) float64{
		"spike": func(i int, r *rand.Rand) float64 {
			if i == at {
				return 20
			}
			return r.NormFloat64()
		},
		"shift": func(i int, r *rand.Rand) float64 {
			if i >= at {
				return 8 + r.NormFloat64()
			}
			return r.NormFloat64()
		},
		"noise": func(i int, r *rand.Rand) float64 {
			if i >= at {
				return 30 * r.NormFloat64()
			}
			return r.NormFloat64()
		},
		"stuck": func(i int, r *rand.Rand) float64 {
			if i >= at {
				return 1.5
			}
			return math.Exp(r.NormFloat64())
		},
		"hour": func(i int, r *rand.Rand) float64 { // the working hours of Monday to Friday begin at night
			h := minutes(i).Hour()
			if i >= at {
				h = (h + 12) % 24
			}
			if h > 8 && h < 18 {
				return 100 + r.NormFloat64()
			}
			return r.NormFloat64()
		},
	} {
		for _, scale := range []float64{1, 1e-12, 1e12} {
			found, others := 0, 0
			for seed := range 6 {
				for _, i := range alarms(t, seed, n, func(i int, r *rand.Rand) float64 { return scale * number(i, r) }) {
					if i >= at && i < at+60 {
						found++
					} else {
						others++
					}
				}
			}
			// A false alarm shortly before hides the anomaly.
			if found < 4 || found > 6 || others > 60 {
				t.Errorf("%s, scale %v: %d of 6 anomalies, and %d other alarms", name, scale, found, others)
			}
		}
	}
}

// A single absurd number does not hide later anomalies.
func TestGlitch(t *testing.T) {
	found := 0
	for seed := range 6 {
		if slices.Contains(alarms(t, seed, 4000, func(i int, r *rand.Rand) float64 {
			switch i {
			case 2000:
				return 1e49
			case 3500:
				return 20
			}
			return r.NormFloat64()
		}), 3500) {
			found++
		}
	}
	if found < 5 {
		t.Errorf("%d of 6 spikes were found", found)
	}
}

// Series with different keys do not influence each other.
func TestSeriesAreSeparate(t *testing.T) {
	m, s, r := New("node"), &Scratch{}, rand.New(rand.NewPCG(1, 2))
	for i := range 1000 {
		m.Learn(point("low", 3+r.NormFloat64()), minutes(i), s)
		m.Learn(point("high", 1e6+r.NormFloat64()), minutes(i), s)
	}
	if got := m.Score(point("low", 3), minutes(1000), s); got > 2 {
		t.Errorf("a usual number scores %v", got)
	}
	if got := m.Score(point("low", 1e6), minutes(1000), s); got < Alarm {
		t.Errorf("the number of another series scores %v", got)
	}
	if got := m.Score(point("new", 1e6), minutes(1000), s); got != 0 {
		t.Errorf("the first number of a series scores %v", got)
	}
}
