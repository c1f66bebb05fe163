package tails

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/learner/engine/config"
	"github.com/jubatus/jubatus-go/learner/features/columns"
	"github.com/jubatus/jubatus-go/rpc/datum"
)

// of returns a datum from keys, each followed by its string or number.
func of(pairs ...any) *datum.Datum {
	d := &datum.Datum{}
	for p := range slices.Chunk(pairs, 2) {
		switch key := p[0].(string); v := p[1].(type) {
		case string:
			d.AddString(key, v)
		case int:
			d.AddNum(key, float64(v))
		default:
			d.AddNum(key, v.(float64))
		}
	}
	return d
}

// tested is a detector that fails a test on errors.
type tested struct {
	*Detector
	t   failer
	s   Scratch
	now time.Time
}

// detector returns a detector with the columns that a JSON object declares.
func detector(t failer, server, declared string) *tested {
	t.Helper()
	cfg, err := config.Parse([]byte(`{"columns": ` + declared + `}`))
	if err != nil {
		t.Fatal(err)
	}
	list, _, err := columns.Split(cfg)
	if err != nil {
		t.Fatal(err)
	}
	return &tested{Detector: NewDetector(server, columns.New(list)), t: t, now: start}
}

func plain(t failer) *tested { return detector(t, "node", "{}") }

func (m *tested) score(d *datum.Datum) float64 {
	score, err := m.Score(d, m.now, &m.s)
	if err != nil {
		m.t.Fatal(err)
	}
	return score
}

// add learns a datum, and checks that Score predicts the result.
func (m *tested) add(d *datum.Datum) float64 {
	want := m.score(d)
	got, err := m.Learn(d, m.now, &m.s)
	if err != nil || got != want || !(got >= 0 && got < 1e9) {
		m.t.Fatal("a datum scores ", got, ", but ", want, " before it was learned; the error is ", err)
	}
	return got
}

func seeded(seed int) *rand.Rand { return rand.New(rand.NewPCG(1, uint64(seed))) }

// shapes are data around one number of interest.
var shapes = map[string]func(x float64, r *rand.Rand) *datum.Datum{
	"series":       func(x float64, _ *rand.Rand) *datum.Datum { return of("v", x) },
	"named series": func(x float64, _ *rand.Rand) *datum.Datum { return of("host", "web1", "v", x) },
	"constant row": func(x float64, _ *rand.Rand) *datum.Datum { return of("a", 5, "b", 10, "v", x) },
	"noisy row":    func(x float64, r *rand.Rand) *datum.Datum { return of("a", r.NormFloat64(), "b", r.Float64(), "v", x) },
	"named row": func(x float64, r *rand.Rand) *datum.Datum {
		return of("host", "web1", "a", r.NormFloat64(), "b", 10, "v", x)
	},
}

// A jump after constant or nearly constant numbers is an anomaly, and a larger one scores higher.
func TestJumpAfterConstant(t *testing.T) {
	need.Sequential(t)
	t.Parallel()
	for name, shape := range shapes {
		for _, c := range []struct {
			level float64
			n     int
			other map[int]float64 // by position
		}{
			{5, 50, nil}, {5, 400, nil}, {5, 3000, nil}, {0, 400, nil}, {-0.1, 400, nil},
			{5, 400, map[int]float64{0: 1e9}},
			{5, 400, map[int]float64{3: 1e9, 5: -9999}},
			{5, 400, map[int]float64{100: 1e9}},
			{5, 400, map[int]float64{100: 6, 200: 4, 390: 6}},
		} {
			m, r := plain(t), seeded(1)
			for i := range c.n {
				x, ok := c.other[i]
				if !ok {
					x = c.level
				}
				m.add(shape(x, r))
			}
			last := 0.0
			for _, jump := range []float64{5000, -1e6, 1e12} {
				got := m.score(shape(c.level+jump, seeded(2)))
				if got < Alarm || got <= last {
					t.Errorf("%s, %v: a jump by %v scores %.2f, a smaller one %.2f", name, c, jump, got, last)
				}
				last = got
			}
			if got := m.score(shape(c.level, seeded(2))); got > 2 {
				t.Errorf("%s, %v: the usual number scores %.2f", name, c, got)
			}
		}
	}
}

// After an alarm, only a spike that is much larger raises another one.
func TestSpikeAfterSpike(t *testing.T) {
	need.Sequential(t)
	need.Extra(t)
	t.Parallel()
	for name, shape := range shapes {
		for _, c := range []struct {
			first, second float64
			gap           int
		}{{7, 4950, 20}, {7, 30, 0}, {10, -40, 90}, {5000, 1e6, 5}} {
			m, r := plain(t), seeded(c.gap)
			for i := range 2001 + c.gap {
				x := r.NormFloat64()
				if i == 2000 {
					x = c.first
				}
				m.add(shape(50+x, r))
			}
			if got := m.add(shape(50+c.second, r)); got < Alarm {
				t.Errorf("%s, %v: the second spike scores %.2f", name, c, got)
			}
			if got := m.add(shape(50+c.second, r)); name == "series" && got >= Alarm {
				t.Errorf("%s, %v: the alarm is repeated with %.2f", name, c, got)
			}
		}
	}
}

// Noise raises about as few alarms as in edition 1, and these never hide a plain spike.
func TestNoise(t *testing.T) {
	need.Sequential(t)
	m, first, r := plain(t), New("node"), seeded(1)
	alarms, before := 0, 0
	for i := range 20_000 {
		d := of("v", 20+r.NormFloat64())
		if m.add(d) >= Alarm {
			alarms++
		}
		if first.Learn(d, start, &m.s) >= Alarm {
			before++
		}
		if got := m.score(of("v", 80)); i >= few && got < Alarm {
			t.Fatalf("after %d points, a spike scores %.2f", i, got)
		}
	}
	if alarms > before*5/4 {
		t.Errorf("%d false alarms, in edition 1 %d", alarms, before)
	}
}

// Glitches, however early, hide neither a spike nor, in a series, a ramp.
func TestEarlyGlitches(t *testing.T) {
	need.CI(t)
	need.Sequential(t)
	for name, shape := range shapes {
		for _, glitches := range []map[int]float64{
			nil, {0: 1e9}, {3: 1e9}, {2: -9999, 5: -9999}, {0: 0, 1: 0, 2: 1e49, 3: -1e30, 9: 1e9},
			{19: 1e9, 20: 1e9, 21: 1e9}, {25: 1e6, 60: 1e9},
		} {
			m, r := plain(t), seeded(1)
			for i := range 3000 {
				x, ok := glitches[i]
				if !ok {
					x = 50 + r.NormFloat64()
				}
				m.add(shape(x, r))
				if i%500 == 499 && m.score(shape(70, r)) < Alarm {
					t.Errorf("%s with %v: after %d points, a spike scores %.2f", name, glitches, i, m.score(shape(70, r)))
				}
			}
			highest := 0.0
			for i := range 100 {
				highest = max(highest, m.add(shape(50+float64(i)/5+r.NormFloat64(), r)))
			}
			if len(m.series.IDs()) > 0 && highest < Alarm {
				t.Errorf("%s with %v: a ramp scores %.2f", name, glitches, highest)
			}
		}
	}
}

// A level that lasts is no glitch, and becomes usual.
func TestNewLevel(t *testing.T) {
	need.Sequential(t)
	t.Parallel()
	for name, shape := range shapes {
		m, r, alarms := plain(t), seeded(1), 0
		for i := range 6000 {
			if m.add(shape(1000*float64(min(i/1000, 1))+r.NormFloat64(), r)) >= Alarm && i >= 4000 {
				alarms++
			}
		}
		if got := m.score(shape(1e5, r)); alarms > 10 || got < Alarm {
			t.Errorf("%s: %d false alarms at the new level, and a spike scores %.2f", name, alarms, got)
		}
	}
}

// A jump of one number of one host is found, although other hosts have such numbers.
func TestHosts(t *testing.T) {
	need.CI(t)
	need.Sequential(t)
	for _, c := range []struct {
		hosts, numbers int
		more           func(r *rand.Rand) []any
	}{
		{10, 1, nil}, {50, 1, nil}, {5, 3, nil}, {50, 3, nil},
		{5, 1, func(*rand.Rand) []any { return []any{"site", "east", "tags[0]", "a", "tags[1]", "b"} }},
		{5, 3, func(r *rand.Rand) []any { return []any{"request", fmt.Sprintf("%08x", r.Uint32())} }},
		{5, 1, func(r *rand.Rand) []any { return []any{"user", "u" + strconv.Itoa(r.IntN(1000))} }},
	} {
		m, r := plain(t), seeded(c.hosts)
		means := make([]float64, c.hosts*c.numbers)
		for i := range means {
			means[i] = 10 + 70*r.Float64()
		}
		report := func(host, jumping int) *datum.Datum {
			pairs := []any{"host", "web" + strconv.Itoa(host)}
			for k := range c.numbers {
				x := means[host*c.numbers+k] + r.NormFloat64()
				if k == jumping {
					x += math.Copysign(20, 45-x)
				}
				pairs = append(pairs, "n"+strconv.Itoa(k), x)
			}
			if c.more != nil {
				pairs = append(pairs, c.more(r)...)
			}
			return of(pairs...)
		}
		alarms, n := 0, 600*c.hosts
		for i := range n {
			if m.add(report(i%c.hosts, -1)) >= Alarm {
				alarms++
			}
		}
		if alarms > n/200 { // twice the rate of separate series in their first 1,000 points
			t.Errorf("%d hosts, %d numbers: %d of %d usual data are anomalies", c.hosts, c.numbers, alarms, n)
		}
		for i := range means {
			if d := report(i/c.numbers, i%c.numbers); m.score(d) < Alarm {
				t.Errorf("%d hosts, %d numbers: %s scores %.2f", c.hosts, c.numbers, d.Strings, m.score(d))
			}
		}
	}
}

// daily returns the i-th point of a series that is high during the day, with a spike.
func daily(i int, r *rand.Rand) float64 {
	x := r.NormFloat64()
	if h := minutes(i).Hour(); h > 8 && h < 18 || i == 2600 {
		x += 100
	}
	return x
}

// Other ways to write a series give the scores of bare numbers that arrive at their times.
func TestSameSeries(t *testing.T) {
	need.Sequential(t)
	t.Parallel()
	bare, r := plain(t), seeded(1)
	var values, want []float64
	for i := range 3000 {
		bare.now = minutes(i)
		values = append(values, daily(i, r))
		want = append(want, bare.add(of("v", values[i])))
	}
	if want[2600] < Alarm {
		t.Errorf("a number of the day scores %.2f at night", want[2600])
	}
	iso := func(i int) string { return minutes(i).Format(time.RFC3339) }
	tokyo := time.FixedZone("", 9*3600)
	for name, c := range map[string]struct {
		from int // the first point with the same score
		more func(i int) []any
	}{
		"ISO time":      {0, func(i int) []any { return []any{"t", iso(i)} }},
		"with a blank":  {0, func(i int) []any { return []any{"t", minutes(i).Format(time.DateTime)} }},
		"another zone":  {0, func(i int) []any { return []any{"t", minutes(i).In(tokyo).Format(time.RFC3339)} }},
		"seconds":       {0, func(i int) []any { return []any{"unix", int(minutes(i).Unix())} }},
		"milliseconds":  {0, func(i int) []any { return []any{"unix", float64(minutes(i).UnixMilli())} }},
		"several times": {0, func(i int) []any { return []any{"a", "2001-02-03", "t", iso(i), "z", iso(i - 100)} }},
		"weeks out of order": {0, func(i int) []any {
			return []any{"t", minutes(i).AddDate(0, 0, 7*(i*7919%11-5)).Format(time.RFC3339)}
		}},
		"repeated times": {0, func(i int) []any { return []any{"t", iso(i / 12 * 12)} }},
		"far future":     {0, func(i int) []any { return []any{"t", minutes(i).AddDate(0, 0, i%2*7*300_000).Format(time.RFC3339)} }},
		"ignored":        {0, func(i int) []any { return []any{"t", iso(i), "skip", math.NaN(), "skip", "x"} }},
		"missing":        {0, func(i int) []any { return []any{"t", iso(i), "w", "NA", "x", ""} }},
		"constant":       {few, func(i int) []any { return []any{"t", iso(i), "host", "web1"} }},
	} {
		m := detector(t, "node", `{"unix": "time", "skip": "ignored"}`)
		for i, x := range values {
			var v any = x
			if i%2 == 0 {
				v = strconv.FormatFloat(x, 'g', -1, 64)
			}
			if got := m.add(of(append(c.more(i), "v", v)...)); i >= c.from && got != want[i] {
				t.Errorf("%s: point %d scores %v, want %v", name, i, got, want[i])
				break
			}
		}
	}
}

// Strings that are always new cost a series only its first points, even if some look like numbers.
func TestIdentifiers(t *testing.T) {
	with, without, r := plain(t), plain(t), seeded(1)
	for i := range 3000 {
		x := r.NormFloat64()
		got := with.add(of("request", fmt.Sprintf("%08x", r.Uint32()), "v", x))
		if i < recurring {
			continue
		}
		if want := without.add(of("v", x)); got != want {
			t.Fatalf("point %d scores %v, want %v", i, got, want)
		}
	}
}

// With a time, each number of a row is a point of a series.
func TestTimedRows(t *testing.T) {
	m, r := plain(t), seeded(1)
	for i := range 2601 {
		got := m.add(of("t", minutes(i).Format(time.RFC3339), "a", r.NormFloat64(), "v", daily(i, r)))
		if i == 2600 && got < Alarm {
			t.Errorf("a number of the day scores %.2f at night", got)
		}
	}
}

// The order of keys and of the strings in an array changes no score.
func TestOrder(t *testing.T) {
	a, b, r := plain(t), plain(t), seeded(1)
	for i := range 1000 {
		tags := []string{"red", "new", "t" + strconv.Itoa(r.IntN(2))}
		d := request(r)
		other := d.Clone()
		for k, tag := range tags {
			d.AddString(fmt.Sprintf("tags[%d]", k), tag)
			other.AddString(fmt.Sprintf("tags[%d]", (k+i)%len(tags)), tag)
		}
		r.Shuffle(len(other.Strings), func(i, j int) { other.Strings[i], other.Strings[j] = other.Strings[j], other.Strings[i] })
		slices.Reverse(other.Nums)
		if want, got := a.add(d), b.add(&other); got != want {
			t.Fatalf("datum %d scores %v, in another order %v", i, want, got)
		}
	}
}

func TestAnomaliesOfRows(t *testing.T) {
	m, r, alarms := plain(t), seeded(2), 0
	for range 5000 {
		if m.add(request(r)) >= Alarm {
			alarms++
		}
	}
	if alarms > 15 {
		t.Errorf("%d of 5000 usual data are anomalies", alarms)
	}
	for name, d := range map[string]*datum.Datum{
		"a new value":       of("service", "web", "status", "broken", "time", 10, "size", 5.5),
		"an extreme number": of("service", "web", "status", "ok", "time", 10, "size", 1000),
		"a combination":     of("service", "web", "status", "ok", "time", 10, "size", 50.5),
	} {
		if got := m.score(d); got < Alarm {
			t.Errorf("%s scores %.2f", name, got)
		}
	}
}

// Data without values, with repeated keys and with vectors are data, too.
func TestUnusualRows(t *testing.T) {
	m, r := plain(t), seeded(1)
	binary := &datum.Datum{}
	binary.AddBinary("b", []byte{1})
	vector := func(scale float64) *datum.Datum {
		d := of("kind", "image")
		for i := range 40 {
			d.AddNum(fmt.Sprintf("v[%d]", i), scale*r.Float64())
		}
		return d
	}
	for i := range 500 {
		for _, d := range []*datum.Datum{{}, binary, of("x", "NA"), of("x", 1, "x", 1, "s", "y", "s", "y")} {
			if got, err := m.Learn(d, start, &m.s); got > 1 || err != nil {
				t.Fatalf("round %d: %+v scores %v: %v", i, d, got, err)
			}
		}
		m.add(vector(1))
	}
	if got := m.score(vector(100)); got < Alarm || len(m.series.IDs()) != 1 {
		t.Errorf("a long vector scores %v, and there are %d series", got, len(m.series.IDs()))
	}
}

// The number of series is limited, and those that go on are kept.
func TestSeriesAreLimited(t *testing.T) {
	need.Sequential(t)
	t.Parallel()
	m, r := plain(t), seeded(1)
	for i := range usualSeries * 3 / 2 {
		m.add(of("host", "web1", "n"+strconv.Itoa(i), 1))
		if i%10 == 0 {
			m.add(of("v", r.NormFloat64()))
		}
	}
	if n, got := len(m.series.IDs()), m.score(of("v", 20)); n != usualSeries || got < Alarm {
		t.Errorf("there are %d series, and a spike scores %.2f", n, got)
	}
	m.Clear()
	if got, want := string(m.Pack(nil)), string(plain(t).Pack(nil)); got != want {
		t.Errorf("after Clear, the model is %x", got)
	}
}
