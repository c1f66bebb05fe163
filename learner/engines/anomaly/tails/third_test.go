package tails

import (
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/engine/edition"
	"github.com/jubatus/jubatus-go/learner/features/columns"
	"github.com/jubatus/jubatus-go/rpc/datum"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// third returns a detector of edition 3.
func third(t failer, server string) *tested {
	m := detector(t, server, `{"secret": "ignored"}`)
	m.columns.Edition = edition.Third
	m.Detector = NewDetector(server, m.columns)
	return m
}

// at returns a point of a series at some minutes after the start.
func at(minutes float64, r *rand.Rand) *datum.Datum {
	return of("at", start.Add(time.Duration(minutes*float64(time.Minute))).Format(time.RFC3339), "v", 10+r.NormFloat64())
}

// After the numbers of a series have changed their size, it soon finds spikes again, without many false alarms.
func TestChangeOfUnit(t *testing.T) {
	need.CI(t)
	need.Sequential(t)
	for _, name := range []string{"series", "named series", "named row", "constant row", "noisy row"} {
		for _, factor := range []float64{1e-6, 0.01, 0.1, 100} {
			m, r, alarms := third(t, "node"), seeded(1), 0
			for range 6000 {
				m.add(shapes[name](5000+200*r.NormFloat64(), r))
			}
			for i := range 3000 {
				if m.add(shapes[name](factor*(5000+200*r.NormFloat64()), r)) >= Alarm {
					alarms++
				}
				if i == rest && !m.s.observation.inSeries() { // only a series pauses after an alarm
					alarms = min(alarms, 1)
				}
				if score := m.score(shapes[name](factor*9000, r)); (i == 2300 || i == 2999) && score < subdued {
					t.Errorf("%s times %v: a spike has the score %.1f after %d points", name, factor, score, i)
				}
			}
			if alarms == 0 || alarms > 20 {
				t.Errorf("%s times %v: %d alarms", name, factor, alarms)
			}
		}
	}
}

// Numbers whose distribution stays the same keep their history, however uneven they are.
func TestSteadyKeysDoNotRestart(t *testing.T) {
	t.Parallel()
	m, r := third(t, "node"), seeded(1)
	for i := range 12_000 {
		m.add(of("amount", math.Exp(1.5*r.NormFloat64()), "flag", r.IntN(700)/699, "count", r.IntN(30)/29*r.IntN(100), "wave", math.Sin(float64(i)/200)))
	}
	for _, key := range []string{"amount", "flag", "count", "wave"} {
		p := m.keys.parts(m.s.id(hash(numberKey, []byte(key), nil)))
		if restartsOf(p) > 0 || windowOf(p).index < 10 {
			t.Errorf("%s has restarted %v times in %v windows", key, restartsOf(p), windowOf(p).index)
		}
	}
}

// Servers fill a window together, and what a key has forgotten does not come back from a server that was away.
func TestKeyRestartsInMix(t *testing.T) {
	need.Sequential(t)
	need.Extra(t)
	t.Parallel()
	a, b, away, loaded, r, row := third(t, "a"), third(t, "b"), third(t, "c"), third(t, "d"), seeded(1), shapes["noisy row"]
	for i := range 3000 {
		factor := map[bool]float64{true: 100, false: 1}[i < 1700]
		for _, m := range []*tested{a, b} {
			m.add(row(factor*(50+2*r.NormFloat64()), r))
		}
		if i < 500 {
			away.add(row(5000+200*r.NormFloat64(), r))
		}
		if i%7 == 0 {
			mix(t, a, b)
		}
	}
	if err := loaded.load(a.Pack(nil), engine.FromFile); err != nil {
		t.Fatal(err)
	}
	mix(t, a, b, away)
	for i, m := range []*tested{a, b, loaded} {
		if spike, usual := m.score(row(90, r)), m.score(row(51, r)); spike < Alarm || usual > 2 {
			t.Errorf("detector %d scores a spike as %.1f, and a usual row as %.1f", i, spike, usual)
		}
	}
}

// Learning a datum without a known key raises an alarm, unless such data are usual.
func TestNewKeysAreScored(t *testing.T) {
	for _, m := range []*tested{plain(t), third(t, "node")} {
		for i := range 1999 {
			m.add(of("cpu", i%7))
		}
		for i := range 100 {
			want := math.Log10(float64(2000+i) / float64(1+i))
			if got, err := m.Learn(of(fmt.Sprint("CPU", i), 3), start, &m.s); err != nil || got != want {
				t.Fatalf("new key %d has the score %v, %v, want %v", i, got, err, want)
			}
		}
	}
}

// What a series has forgotten does not come back through MIX or a saved model.
func TestRestartInMix(t *testing.T) {
	a, b, r := third(t, "a"), third(t, "b"), seeded(1)
	for range 3000 {
		a.add(of("v", 5000+200*r.NormFloat64()))
	}
	mix(t, a, b)
	for range 300 {
		b.add(of("v", 5000+200*r.NormFloat64()))
	}
	for range 2500 {
		a.add(of("v", 50+2*r.NormFloat64()))
	}
	want, loaded := a.score(of("v", 90)), third(t, "c")
	if err := loaded.load(a.Pack(nil), engine.FromFile); err != nil {
		t.Fatal(err)
	}
	mix(t, a, b)
	for i, m := range []*tested{a, b, loaded} {
		if got := m.add(of("v", 90)); got != want || got < Alarm {
			t.Errorf("detector %d has the score %v, want %v", i, got, want)
		}
	}
}

func TestGaps(t *testing.T) {
	for name, c := range map[string]struct {
		interval func(i int, r *rand.Rand) float64 // before a point, in minutes
		want     []int
	}{
		"one gap":         {func(i int, _ *rand.Rand) float64 { return 1 + map[int]float64{700: 1000}[i] }, []int{700}},
		"in a pause":      {func(i int, _ *rand.Rand) float64 { return 1 + map[int]float64{50: 30, 60: 30}[i] }, []int{50, 60}},
		"a lost point":    {func(i int, _ *rand.Rand) float64 { return 1 + map[int]float64{700: 1}[i] }, nil},
		"jitter":          {func(i int, r *rand.Rand) float64 { return 0.8 + 0.4*r.Float64() + map[int]float64{700: 15}[i] }, []int{700}},
		"random times":    {func(_ int, r *rand.Rand) float64 { return r.ExpFloat64() }, nil},
		"nights":          {func(i int, _ *rand.Rand) float64 { return 1 + map[int]float64{99: 900}[i%100] }, []int{99, 199, 299}},
		"a late point":    {func(i int, _ *rand.Rand) float64 { return 1 + map[int]float64{300: -500, 301: 500}[i] }, nil},
		"a wrong year":    {func(i int, _ *rand.Rand) float64 { return 1 + map[int]float64{300: 6e5, 301: -6e5, 700: 60}[i] }, []int{300, 700}},
		"a longer period": {func(i int, _ *rand.Rand) float64 { return float64(1+9*min(i/300, 1)) + map[int]float64{700: 100}[i] }, []int{300, 301, 302, 700}},
	} {
		m, old, loaded, r, minutes := third(t, "node"), plain(t), third(t, "node"), seeded(1), 0.0
		var got []int
		for i := range 1000 {
			minutes += c.interval(i, r)
			d := at(minutes, r)
			d.Nums[0].Value = 10 // so that only times are unusual
			if i == 600 {
				if err := loaded.load(m.Pack(nil), engine.FromFile); err != nil {
					t.Fatal(err)
				}
				m = loaded
			}
			if m.add(d) >= Alarm {
				got = append(got, i)
			}
			if old.add(d) >= Alarm {
				t.Errorf("%s: edition 2 has an anomaly at %d", name, i)
			}
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%s: the anomalies are at %v, want %v", name, got, c.want)
		}
	}
}

func TestUnknownKeys(t *testing.T) {
	m, old, r := third(t, "node"), plain(t), seeded(1)
	if score := m.score(of("cpu", 1)); score != 0 {
		t.Errorf("an empty detector has the score %v", score)
	}
	for i := range 100 {
		m.add(at(float64(i), r))
		old.add(at(float64(i), r))
	}
	for i, d := range []*datum.Datum{
		of(), of("cpu", 90), of("v", "NA"), of("secret", 1), of("at", "2030-01-01"), of("at", "2030-01-01", "cpu", 90), of("v", 90, "cpu", 1), of("host", "a"),
	} {
		if _, err := m.Score(d, start, &m.s); !errors.Is(err, columns.ErrUnknown) {
			t.Errorf("datum %d: %v", i, err)
		}
		old.score(d)
	}
	if _, err := m.Learn(of("at", "2030-01-01", "v", "NA"), start, &m.s); !errors.Is(err, columns.ErrUnknown) {
		t.Errorf("learning no value: %v", err)
	}
	if _, err := m.Learn(of("cpu", 90), start, &m.s); err != nil {
		t.Errorf("learning a new key: %v", err)
	}
	m.score(of("cpu", 90))
}

// The example is a usual datum without its ignored values, also in a saved model.
func TestExample(t *testing.T) {
	m, loaded, r := third(t, "node"), third(t, "node"), seeded(1)
	for i := range 500 {
		m.add(of("host", fmt.Sprint("web", i%2), "v", float64(i%2*100)+r.NormFloat64(), "secret", "x"))
	}
	m.add(of("host", "web0", "v", 100))
	if err := loaded.load(m.Pack(nil), engine.FromFile); err != nil {
		t.Fatal(err)
	}
	var d datum.Datum
	encoded := mpack.NewReader(loaded.columns.Example)
	if err := d.Decode(&encoded); err != nil || len(d.Strings) != 1 || len(d.Nums) != 1 || loaded.score(&d) > 2 {
		t.Errorf("the example is %+v, %v", d, err)
	}
	loaded.Clear()
	if len(loaded.columns.Example) > 0 {
		t.Error("the example remains after Clear")
	}
}
