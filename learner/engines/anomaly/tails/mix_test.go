package tails

import (
	"fmt"
	"math"
	"math/rand/v2"
	"testing"

	"pgregory.net/rapid"

	_ "github.com/jubatus/jubatus-go/integration/testkit/seeded"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/rpc/datum"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

type failer interface {
	Helper()
	Fatal(args ...any)
}

// mixer is the model of either edition.
type mixer interface{ Mixables() []engine.Mixable }

// diffs returns what a server sends.
func diffs(m mixer) (list [][]byte) {
	for _, part := range m.Mixables() {
		list = append(list, part.Diff(nil))
	}
	return list
}

// fold returns the result of a MIX.
func fold(t failer, nodes ...[][]byte) [][]byte { return foldFor(t, New(""), nodes...) }

func foldFor(t failer, m mixer, nodes ...[][]byte) (result [][]byte) {
	t.Helper()
	for i, part := range m.Mixables() {
		f := part.NewFold()
		for _, diffs := range nodes {
			r := mpack.NewReader(diffs[i])
			if err := f.Add(&r); err != nil {
				t.Fatal(err)
			}
		}
		result = append(result, f.Append(nil))
	}
	return result
}

func put(t failer, m mixer, result [][]byte) {
	t.Helper()
	for i, part := range m.Mixables() {
		r := mpack.NewReader(result[i])
		if ok, err := part.Put(&r); !ok || err != nil {
			t.Fatal(ok, err)
		}
	}
}

func mix[M mixer](t failer, nodes ...M) {
	t.Helper()
	var all [][][]byte
	for _, m := range nodes {
		all = append(all, diffs(m))
	}
	result := foldFor(t, nodes[0], all...)
	for _, m := range nodes {
		put(t, m, result)
	}
}

// scores are what a model answers to some data.
func scores(m *Model) (list []float64) {
	s, r := &Scratch{}, rand.New(rand.NewPCG(3, 4))
	for i := range 20 {
		list = append(list, m.Score(request(r), start, s), m.Score(point("x", 3*r.NormFloat64()), minutes(i), s))
	}
	return list
}

// near returns an error if scores differ. Servers do not update the scales of their
// samples at the same time, so they may differ a little.
func near(a, b []float64) error {
	for i := range a {
		if math.Abs(a[i]-b[i]) > 0.01 {
			return fmt.Errorf("score %d is %v on one node and %v on another", i, a[i], b[i])
		}
	}
	return nil
}

// After a MIX, all servers return the same scores, and nothing that was learned is
// lost or counted twice.
func TestMix(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		nodes := []*Model{New("a"), New("b"), New("c")}
		r, s := rand.New(rand.NewPCG(1, rapid.Uint64().Draw(t, "seed"))), &Scratch{}
		data, points := 0, 0
		learn := func(what string) {
			for _, m := range nodes {
				for range rapid.IntRange(0, 50).Draw(t, what) {
					m.Learn(request(r), start, s)
					data++
				}
			}
			m := nodes[rapid.IntRange(0, 2).Draw(t, "node")]
			for i := range rapid.IntRange(0, 50).Draw(t, what+" of the series") {
				m.Learn(point("x", r.NormFloat64()), minutes(i), s)
				points++
			}
		}
		for range 3 {
			learn("data before")
			sent := [][][]byte{diffs(nodes[0]), diffs(nodes[1]), diffs(nodes[2])}
			learn("data during")
			if rapid.Bool().Draw(t, "one diff is late") {
				sent = sent[1:]
				for _, part := range nodes[0].Mixables() {
					if q, ok := part.(engine.Requeuer); ok {
						q.Requeue()
					}
				}
			}
			result := fold(t, sent...)
			for _, m := range nodes {
				put(t, m, result)
			}
		}
		mix(t, nodes...)
		want := scores(nodes[0])
		for _, m := range nodes {
			if err := near(want, scores(m)); err != nil {
				t.Fatal(err)
			}
			if got := known(m.keys.parts(allData)); got != float64(data) {
				t.Fatalf("%v data, want %d", got, data)
			}
			p := m.series.parts(s.id(hash(seriesKey, []byte("x"), nil)))
			if got := p[0].points + p[1].points + p[2].points; got != float64(points) {
				t.Fatalf("%v points, want %d", got, points)
			}
			if m.sample.unshared() != nil {
				t.Fatal("a part of the sample is not shared")
			}
		}
	})
}

// Three servers that each learn a third of the data detect as much as one that learns
// everything.
func TestMixIsAsAccurate(t *testing.T) {
	detect := func(names ...string) (auc float64) {
		var nodes []*Model
		for _, name := range names {
			nodes = append(nodes, New(name))
		}
		r, s := rand.New(rand.NewPCG(1, 2)), &Scratch{}
		var usual, odd []float64
		for i := range 6000 {
			d := request(r)
			if i%50 == 49 { // a usual time for the other service
				d.Nums[0].Value = 110 - d.Nums[0].Value
			}
			score := nodes[i%len(nodes)].Learn(d, start, s)
			if i%50 == 49 {
				odd = append(odd, score)
			} else {
				usual = append(usual, score)
			}
			if len(nodes) > 1 && i%100 == 99 {
				mix(t, nodes...)
			}
		}
		for _, a := range odd {
			for _, b := range usual {
				if a > b {
					auc += 1 / float64(len(odd)*len(usual))
				}
			}
		}
		return auc
	}
	one, three := detect("a"), detect("a", "b", "c")
	if one < 0.9 || three < one-0.01 {
		t.Errorf("the AUC of one node is %.3f, of three %.3f", one, three)
	}
}

func load(t failer, packed []byte, from engine.Source) *Model {
	t.Helper()
	m, r := New("new"), mpack.NewReader(packed)
	commit, err := m.Unpack(&r, from)
	if err != nil {
		t.Fatal(err)
	}
	commit()
	return m
}

func taught(n int) *Model {
	m, s, r := New("taught"), &Scratch{}, rand.New(rand.NewPCG(1, 2))
	for i := range n {
		m.Learn(request(r), start, s)
		m.Learn(point("x", r.NormFloat64()), minutes(i), s)
	}
	return m
}

// A loaded model returns the same scores, and a server that joins has what its peer
// has received through MIX.
func TestPack(t *testing.T) {
	m := taught(1000)
	if err := near(scores(m), scores(load(t, m.Pack(nil), engine.FromFile))); err != nil {
		t.Error(err)
	}
	mix(t, m)
	want := scores(m)
	s, r := &Scratch{}, rand.New(rand.NewPCG(5, 6))
	for i := range 100 {
		m.Learn(point("x", 100*r.NormFloat64()), minutes(i), s)
	}
	joined := load(t, m.Pack(nil), engine.FromPeer)
	if err := near(want, scores(joined)); err != nil {
		t.Error(err)
	}
	mix(t, m, joined)
	if err := near(scores(m), scores(joined)); err != nil {
		t.Error(err)
	}
}

// Whatever a server or a file sends, the model is either unchanged or usable.
func FuzzModel(f *testing.F) {
	m := taught(20)
	f.Add(-1, m.Pack(nil))
	for i, diff := range diffs(m) {
		f.Add(i, diff)
	}
	f.Fuzz(func(t *testing.T, part int, b []byte) {
		m := taught(10)
		r := mpack.NewReader(b)
		if part < 0 || part > 3 {
			if commit, err := m.Unpack(&r, engine.FromFile); err == nil {
				commit()
			}
		} else {
			x := m.Mixables()[part]
			fold := x.NewFold()
			before := string(m.Pack(nil))
			switch err := fold.Add(&r); err {
			case nil:
				r = mpack.NewReader(fold.Append(nil))
				if ok, err := x.Put(&r); !ok || err != nil {
					t.Fatalf("the fold of a valid diff: %v, %v", ok, err)
				}
			default:
				r = mpack.NewReader(b)
				if ok, _ := x.Put(&r); ok || string(m.Pack(nil)) != before {
					t.Fatal("a diff that is not valid was put")
				}
			}
		}
		s := &Scratch{}
		for _, d := range []*datum.Datum{point("x", 3), request(rand.New(rand.NewPCG(1, 2)))} {
			if score := m.Learn(d, start, s); !(score >= 0 && score < 1e9) {
				t.Fatalf("score %v", score)
			}
		}
		mix(t, m, taught(10))
		load(t, m.Pack(nil), engine.FromFile)
	})
}
