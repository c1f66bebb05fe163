package burst

import (
	"bytes"
	"fmt"
	"math"
	"math/rand/v2"
	"testing"

	"github.com/jubatus/jubatus-go/integration/testkit/goal"
	"github.com/jubatus/jubatus-go/integration/testkit/goldentest"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/rpc/jsonwire"
	"github.com/jubatus/jubatus-go/rpc/mpack"
	"github.com/jubatus/jubatus-go/rpc/service"
)

// draw returns a batch in which each document has the keyword with a probability.
func draw(r *rand.Rand, n int, rate float64) share {
	s := share{all: float64(n)}
	for range n {
		if r.Float64() < rate {
			s.relevant++
		}
	}
	return s
}

// Streams have 200 normal batches, a burst, and 100 more.
func TestTrendReportsBursts(t *testing.T) {
	t.Parallel()
	const runs = 20
	for _, test := range []struct {
		documents, length int
		normal, burst     float64
		reported          float64 // at least this share of the bursts' batches
		others            int     // at most this number of other batches
	}{
		{100, 1, 0.02, 0.3, 1, 3},
		{100, 500, 0.02, 0.3, 1, 3},
		{100, 50, 0.02, 0.08, 0.95, 25},
		{100, 20, 0, 0.1, 0.98, 3},
		{100, 20, 0.6, 0.95, 1, 3},
		{2, 100, 0.02, 0.5, 0.9, 120},
		{1000, 30, 0.1, 0.14, 0, 0},
	} {
		r, reported, others := rand.New(rand.NewPCG(1, 2)), 0, 0
		for range runs {
			var state trend
			for i := range 300 + test.length {
				during, rate, weight := 200 <= i && i < 200+test.length, test.normal, 0.0
				if during {
					rate = test.burst
				}
				switch state, weight = state.next(float64(i), draw(r, test.documents, rate), 2, 1); {
				case weight == 0:
				case during && test.reported > 0:
					reported++
				default:
					others++
				}
			}
		}
		t.Logf("%+v: %d of %d batches, and %d others", test, reported, runs*test.length, others)
		if float64(reported) < test.reported*runs*float64(test.length) || others > test.others {
			t.Fail()
		}
	}
}

func TestTrendHasFewFalseAlarms(t *testing.T) {
	t.Parallel()
	for _, documents := range []int{3, 100} {
		for _, rate := range []float64{0.002, 0.02, 0.3} {
			r, alarms := rand.New(rand.NewPCG(3, 4)), 0
			for range 40 {
				var state trend
				for i := range 500 {
					if state, _ = state.next(float64(i), draw(r, documents, rate), 2, 1); state.length == 1 {
						alarms++
					}
				}
			}
			t.Logf("%d documents at %v: %d alarms in 20,000 batches", documents, rate, alarms)
			if alarms > 4 {
				t.Fail()
			}
		}
	}
}

func TestTrendEndsBursts(t *testing.T) {
	var state trend
	state, _ = state.next(0, share{100, 2}, 2, 1)
	state, _ = state.next(1, share{100, 30}, 2, 1)
	if _, weight := state.next(2, share{3, 0}, 2, 1); weight == 0 {
		t.Error("the first documents of a batch end a burst")
	}
	if _, weight := state.next(2+maxGap, share{3, 0}, 2, 1); weight != 0 {
		t.Error("a burst continues after a long silence")
	}
	for i, weight := 1, 0.0; i < maxLength+10; i++ {
		if state, weight = state.next(float64(1+i), share{100, 30}, 2, 1); (weight > 0) != (i < maxLength) {
			t.Fatalf("batch %d of the burst has the weight %v", i, weight)
		}
	}
}

// watcher is a server with the method baseline and the keyword "k".
type watcher struct {
	*client
	*baseline
}

func newWatcher(t testing.TB) watcher {
	e := goldentest.Build(t, New, `{"edition":2,"method":"baseline",
		"parameter":{"batch_interval":10,"window_batch_size":2,"history_batch_size":20}}`, goldentest.Env(true))
	w := watcher{&client{t, goldentest.InProcess(e)}, e.(*baseline)}
	w.answers(true, "add_keyword", kw("k", 2, 1))
	return w
}

// send adds documents to a batch, and returns how many were counted.
func (w watcher) send(index, all, relevant int) value {
	return w.ask("add_documents", documentsOf(index, all, relevant))
}

func documentsOf(index, all, relevant int) list {
	documents := make(list, all)
	for i := range documents {
		documents[i] = doc(float64(10*index+i%10), map[bool]string{true: "a k", false: "a"}[i < relevant])
	}
	return documents
}

func (w watcher) bursting() bool { return len(w.ask("get_all_bursted_results").(goldentest.Map)) > 0 }

func TestBaselineWindows(t *testing.T) {
	w := newWatcher(t)
	w.answers(nothing, "get_result", "k")
	w.answers(`call failed: "the keyword \"x\" is not watched: add it with add_keyword"`, "get_result", "x")
	w.answers(int64(1), "add_documents", list{doc(-5, "k"), doc(math.NaN(), "k"), doc(inf, "k"), doc(1e300, "k")})
	w.answers(list{-20.0, list{batch(0, 0, 0), batch(1, 1, 0)}}, "get_result", "k")
	for i := range 40 {
		during := 10 <= i && i < 35 // longer than the history
		w.send(i, 50, map[bool]int{true: 20, false: 1}[during])
		if w.bursting() != during {
			t.Errorf("batch %d: bursting is %v", i, !during)
		}
	}
	w.answers(list{380.0, list{batch(50, 1, 0), batch(50, 1, 0)}}, "get_result", "k")
	w.answers(goldentest.Map{{Key: "k", Value: w.ask("get_result_at", "k", 341.0)}}, "get_all_bursted_results_at", 349.0)
	for _, pos := range []float64{199, 400, math.NaN()} {
		w.answers(nothing, "get_result_at", "k", pos)
	}
	same(t, "too late", w.send(19, 1, 1), int64(0))

	w.send(1e9, 1, 0)
	w.send(40, 50, 20)
	if !w.bursting() {
		t.Error("a position in the future hides a burst")
	}
	w.send(37, 1, 0)
	if !w.bursting() {
		t.Error("a late document hides a burst")
	}
}

// Neither late documents nor saving and loading change the results.
func TestBaselineDependsOnlyOnCounts(t *testing.T) {
	relevant := func(i int) int { return []int{1, 0, 2, 1, 1, 9, 8}[i%7] }
	sorted, late := newWatcher(t), newWatcher(t)
	for i := range 50 {
		sorted.send(i, 20, relevant(i))
	}
	for i := range 53 {
		if i < 50 {
			late.send(i, 10, 0)
		}
		if i >= 3 {
			late.send(i-3, 10, relevant(i-3))
		}
		next := newWatcher(t)
		goldentest.Load(t, next, late.Pack(nil), engine.FromFile)
		late = next
	}
	bursts := 0
	for pos := 300.0; pos < 500; pos += 10 {
		late.answers(sorted.ask("get_result_at", "k", pos), "get_result_at", "k", pos)
		bursts += len(late.ask("get_all_bursted_results_at", pos).(goldentest.Map))
	}
	same(t, "batches in bursts", bursts, 6)
}

func TestBaselineInCluster(t *testing.T) {
	a, b, c := newWatcher(t), newWatcher(t), newWatcher(t)
	mix := func() {
		if ok, err := goldentest.Mix(a, b, c); !ok || err != nil {
			t.Fatal(ok, err)
		}
	}
	for i := range 5 {
		a.send(i, 50, 1)
		b.send(i, 50, 1)
	}
	a.send(5, 50, 25)
	mix()
	b.send(5, 50, 25) // the same call, which arrives here after the MIX
	mix()
	want := a.ask("get_result", "k")
	same(t, "documents", want.(list)[1].(list)[1].(list)[0], int64(50))
	for _, w := range []watcher{b, c} {
		w.answers(want, "get_result", "k")
		if !w.bursting() {
			t.Error("a server lacks the burst")
		}
	}
	same(t, "diff without news", len(a.diff()), 0)

	goldentest.Load(t, c, a.Pack(nil), engine.FromPeer)
	for _, w := range []watcher{a, c} {
		w.send(5, 10, 0)
	}
	c.answers(a.ask("get_result", "k"), "get_result", "k")

	sent := a.diff()
	a.mixables[0].(engine.Requeuer).Requeue()
	a.put(nil)
	same(t, "diff after a missed MIX", len(a.diff()["k"]), 1)
	a.ask("remove_keyword", "k")
	a.ask("add_keyword", kw("k", 2, 1))
	a.put(sent)
	a.answers(nothing, "get_result", "k")
}

func TestExampleKeywordIsAccepted(t *testing.T) {
	s, _ := service.Lookup("burst")
	m, _ := s.Method("add_keyword")
	args, err := jsonwire.AppendArgs(nil, m, []byte(jsonwire.ExampleBody(m)))
	if err != nil {
		t.Fatal(err)
	}
	if _, err := newWatcher(t).call("add_keyword", append(mpack.AppendArrayHeader(nil, 1), args...)); err != nil {
		t.Error(err)
	}
}

// Any bytes are either refused as a model or a diff, or leave a model with finite weights that can be
// loaded again.
func FuzzBaseline(f *testing.F) {
	w := newWatcher(f)
	for i := range 22 {
		w.send(i, 20, i/20*15)
	}
	start := w.Pack(nil)
	f.Add(start)
	f.Add(w.mixables[0].Diff(nil))
	f.Fuzz(func(t *testing.T, input []byte) {
		w, again := newWatcher(t), newWatcher(t)
		goldentest.Load(t, w, start, engine.FromFile)
		model, diff := mpack.NewReader(input), mpack.NewReader(input)
		if commit, err := w.Unpack(&model, engine.FromFile); err == nil {
			commit()
		}
		w.mixables[0].Put(&diff) //nolint:errcheck // most inputs are refused
		w.send(22, 20, 15)
		for _, s := range w.series {
			for _, b := range s.batches {
				if _, weight := s.at(b.index); !(0 <= weight && weight < inf) {
					t.Errorf("the weight %v", weight)
				}
			}
		}
		goldentest.Load(t, again, w.Pack(nil), engine.FromFile)
		if !bytes.Equal(w.Pack(nil), again.Pack(nil)) {
			t.Error("loading changes the model")
		}
	})
}

// Ten times the documents cost at most fifteen times the time, even with a query after each call.
func BenchmarkGoalLinearTime(b *testing.B) {
	run := func(n int) func(int) {
		return func(int) {
			w := newWatcher(b)
			for i := range n {
				w.send(i/10, 10, i/500%2*5)
				w.bursting()
			}
		}
	}
	const n = 5000
	goal.Ratio(b, fmt.Sprintf("bursts in %d documents and in %d", 100*n, 10*n), 3, run(n), run(10*n), 15)
}
