package evaluation

import (
	"bytes"
	"fmt"
	"log/slog"
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	"pgregory.net/rapid"

	_ "github.com/jubatus/jubatus-go/integration/testkit/seeded"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/rpc/datum"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// clock is a clock that only moves when a test changes it.
type clock struct{ at time.Time }

func newClock() *clock { return &clock{time.Unix(1000, 0)} }

func (c *clock) env() engine.Env { return engine.Env{Now: func() time.Time { return c.at }} }

func decode(t interface{ Fatal(...any) }, k kind, b []byte) *result {
	r := mpack.NewReader(b)
	d := mpack.Decode(&r)
	got := k.read(d)
	if d.Err() != nil || r.Len() > 0 {
		t.Fatal(d.Err(), r.Len())
	}
	return got
}

var exactly = cmp.Options{
	cmp.AllowUnexported(result{}, part{}, baselines{}, coverage{}, sums{}, label{}, counts{}, confusion{}, point{}, mistake{}, pullSums{}, rewardSum{}),
	cmpopts.EquateEmpty(), cmpopts.EquateApprox(1e-9, 1e-9),
}

// Whatever the examples, the windows have the latest ones.
func TestWindows(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var l latest[int]
		n := rapid.IntRange(0, 3*many).Draw(t, "values")
		for i := range n {
			l.add(i, time.Time{})
		}
		if newest := l.newest(); n == 0 && newest != nil || n > 0 && *newest != n-1 {
			t.Fatalf("the newest of %d is %v", n, newest)
		}
		for _, k := range []int{1, few, many, many + 1} {
			next := max(0, n-min(k, many))
			for x := range l.last(k) {
				if *x != next {
					t.Fatalf("%d instead of %d among the last %d of %d", *x, next, k, n)
				}
				next++
			}
			if next != n {
				t.Fatalf("the last %d of %d end at %d", k, n, next)
			}
		}
	})
}

// A curve covers all examples in order, with at most 240 points of one size.
func TestCurve(t *testing.T) {
	for _, n := range []int{0, 1, 239, 240, 241, 480, 481, 5000, 100_000} {
		var c curve
		now := int64(0)
		clock := func() time.Time { return time.Unix(0, now) }
		for i := range n {
			now = int64(i)
			c.add(sums{examples: 1, first: float64(i)}, clock)
			if i%100 == 0 {
				c.mark()
			}
		}
		next, drifts := 0, uint64(0)
		list := c.list(clock)
		now++
		if again := c.list(clock); !slices.Equal(again, list) {
			t.Errorf("%d examples: the curve changes without further ones", n)
		}
		for i, p := range list {
			want := 0.0
			for range p.examples {
				want += float64(next)
				next++
			}
			if p.first != want || p.until != int64(next-1) || i < len(list)-1 && p.examples != c.span {
				t.Errorf("%d examples: point %d is %+v", n, i, p)
			}
			drifts += p.drifts
		}
		if next != n || len(list) > curvePoints || n > curvePoints && len(list) <= curvePoints/2 || drifts != uint64(n+99)/100 {
			t.Errorf("%d examples: %d points with %d, %d drifts", n, len(list), next, drifts)
		}
	}
}

// The evaluations of several servers add up to that of one server that got all
// examples.
func TestMerge(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		c := newClock()
		servers := []*Answers{NewAnswers(c.env()), NewAnswers(c.env()), NewAnswers(c.env())}
		all := NewAnswers(c.env())
		for range rapid.IntRange(0, 400).Draw(t, "examples") {
			c.at = c.at.Add(time.Second)
			label, answer := rapid.SampledFrom([]string{"a", "b", "c"}).Draw(t, "label"), rapid.SampledFrom([]string{"", "a", "b", "d"}).Draw(t, "answer")
			x := Answer{Label: answer, None: answer == "", Right: answer == label, Loss: rapid.Float64Range(0, 10).Draw(t, "loss")}
			for _, to := range []*Answers{all, rapid.SampledFrom(servers).Draw(t, "server")} {
				if to.Add([]byte(label), x) {
					d := datum.Datum{}
					d.AddString("text", answer)
					to.Explain(&d, []byte(label), answer, nil)
				}
			}
		}
		var results [][]byte
		for _, s := range servers {
			results = append(results, s.Append(nil))
		}
		merged, err := Merge(nil, results)
		if err != nil {
			t.Fatal(err)
		}
		got, want := decode(t, answers, merged), decode(t, answers, all.Append(nil))
		if len(got.curve) > curvePoints {
			t.Fatalf("%d points", len(got.curve))
		}
		var covered uint64
		for i, p := range got.curve {
			covered += p.examples
			if i > 0 && p.until < got.curve[i-1].until {
				t.Fatalf("point %d is older than the one before", i)
			}
		}
		if covered != want.total.examples {
			t.Fatalf("the curve covers %d examples of %d", covered, want.total.examples)
		}
		got.curve, want.curve = nil, nil
		got.drifts, want.drifts = 0, 0
		if diff := cmp.Diff(want, got, exactly); diff != "" {
			t.Fatal(diff)
		}
	})
}

func TestMergeKinds(t *testing.T) {
	c := newClock()
	v, w := NewValues(c.env()), NewValues(c.env())
	v.Add(1, Estimate{Value: 0})
	w.Add(3, Estimate{Value: 0})
	w.Add(1, Estimate{Value: 6})
	r, s := NewRewards(c.env()), NewRewards(c.env())
	r.Add(Pull{Reward: 1})
	s.Add(Pull{Reward: 3})
	s.Add(Pull{Reward: 5})
	for _, tt := range []struct {
		kind    kind
		results [][]byte
		want    sums
	}{
		{values, [][]byte{v.Append(nil), w.Append(nil)}, sums{examples: 3, first: 9, second: 35}},
		{rewards, [][]byte{r.Append(nil), s.Append(nil)}, sums{examples: 3, first: 9}},
	} {
		merged, err := Merge(nil, tt.results)
		if err != nil {
			t.Fatal(err)
		}
		got := decode(t, tt.kind, merged)
		for _, got := range []sums{got.total.sums, got.few.sums, got.many.sums} {
			if diff := cmp.Diff(tt.want, got, exactly); diff != "" {
				t.Error(diff)
			}
		}
	}
	for _, results := range [][][]byte{{{0xc0}, {0xc0}}, {r.Append(nil), v.Append(nil)}, {{0x90}, {0x90}}} {
		if _, err := Merge(nil, results); err == nil {
			t.Errorf("% x were merged", results)
		}
	}
}

// Numbers that are not finite or enormous do not make any metric unusable.
func TestHostileNumbers(t *testing.T) {
	c := newClock()
	v, r, a := NewValues(c.env()), NewRewards(c.env()), NewAnswers(c.env())
	hostile := []float64{math.NaN(), math.Inf(1), math.Inf(-1), math.MaxFloat64, -math.MaxFloat64, 1e200, 1, 0}
	for range 300 {
		for _, x := range hostile {
			for _, y := range hostile {
				v.Add(x, Estimate{Value: y})
				best, loss := Judge([]float64{x, y, 0}, 1)
				a.Add([]byte("a"), Answer{Right: best == 1, Label: "a", Loss: loss})
				if !(loss >= 0 && loss <= maxLoss) {
					t.Fatalf("the loss of %v and %v is %v", x, y, loss)
				}
			}
			r.Add(Pull{Reward: x})
		}
	}
	for _, metrics := range [][]engine.Metric{v.Quality(), r.Quality(), a.Quality()} {
		for _, f := range metrics {
			if math.IsNaN(f.Value) || math.IsInf(f.Value, 0) {
				t.Errorf("%s is %v", f.Name, f.Value)
			}
		}
	}
}

// Neither many nor long labels exhaust the memory, and all examples count.
func TestHostileLabels(t *testing.T) {
	a := NewAnswers(newClock().env())
	long := strings.Repeat("x", maxLabelBytes/4)
	const n = 3 * maxLabels
	for i := range n {
		a.Add(fmt.Append(nil, i), Answer{Label: fmt.Sprint(i * 7)})
		if i < 10 {
			a.Add([]byte(long+fmt.Sprint(i)), Answer{Label: long})
		}
	}
	got := decode(t, answers, a.Append(nil))
	if got.total.examples != n+10 || len(a.names) > maxLabels || a.nameBytes > maxLabelBytes || len(a.confused.rest) > maxPairs {
		t.Errorf("%d examples, %d labels of %d bytes, %d pairs", got.total.examples, len(a.names), a.nameBytes, len(a.confused.rest))
	}
}

func TestMistakes(t *testing.T) {
	c := newClock()
	a := NewAnswers(c.env())
	d := datum.Datum{}
	d.AddString("text", strings.Repeat("ü", 5000))
	d.AddBinary("picture", make([]byte, 1<<20))
	for range 1000 {
		d.AddNum("n", 1)
	}
	wrong := Answer{Label: "b"}
	kept := 0
	for i := range 1000 {
		if i == 500 {
			c.at = c.at.Add(time.Second)
		}
		if a.Add([]byte("a"), wrong) {
			a.Explain(&d, []byte("a"), "b", append(mpack.AppendArrayHeader(nil, 100), slices.Repeat(mpack.AppendFloat64([]byte("\x92\xa0"), 0), 100)...))
			kept++
		}
	}
	got := decode(t, answers, a.Append(nil)).mistakes
	if kept != maxMistakes+1 || len(got) != maxMistakes || got[0].at != 1001 || got[1].at != 1000 || len(got[0].encoded) > 4000 {
		t.Errorf("%d mistakes were kept, %d are left, the newest is from %v and has %d bytes", kept, len(got), got[0].at, len(got[0].encoded))
	}
}

// A drift is counted, marked and logged once.
func TestDrift(t *testing.T) {
	var log bytes.Buffer
	env := newClock().env()
	env.Log = slog.New(slog.NewTextHandler(&log, nil))
	a, v, r := NewAnswers(env), NewValues(env), NewRewards(env)
	for i := range 4000 {
		bad := i >= 2000
		a.Add([]byte("a"), Answer{Label: "a", Right: !bad || i%2 == 0})
		noise := float64(i%10) / 10
		if bad {
			v.Add(0, Estimate{Value: 50 + noise})
			r.Add(Pull{Reward: noise})
		} else {
			v.Add(0, Estimate{Value: 10 + noise})
			r.Add(Pull{Reward: 5 + noise})
		}
	}
	for name, p := range map[string]*progress{"classifier": &a.progress, "regression": &v.progress, "bandit": &r.progress} {
		marks := uint64(0)
		for _, p := range p.curve.points {
			marks += p.drifts
		}
		if p.drifts != 1 || marks != 1 {
			t.Errorf("%s: %d drifts, %d of them on the curve", name, p.drifts, marks)
		}
		if n := strings.Count(log.String(), "the "+name+" has become worse"); n != 1 {
			t.Errorf("%s: %d lines in the log:\n%s", name, n, &log)
		}
	}
	a.Clear()
	if got := decode(t, answers, a.Append(nil)); got.total.examples != 0 || got.drifts != 0 || len(got.curve) != 0 {
		t.Errorf("after clear: %+v", got)
	}
}

// Predictions that are only evaluated take a twentieth of the time.
func TestBudget(t *testing.T) {
	c := newClock()
	var b Budget
	var ran []int
	for i := range 100 {
		if b.Run(c.env().Now, func() { c.at = c.at.Add(time.Millisecond) }) {
			ran = append(ran, i)
		}
		c.at = c.at.Add(time.Millisecond)
	}
	if !slices.Equal(ran, []int{0, 20, 40, 60, 80}) {
		t.Errorf("ran %v", ran)
	}
}
