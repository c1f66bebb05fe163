package tails

import (
	"math/rand/v2"
	"testing"

	"pgregory.net/rapid"

	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/rpc/datum"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// variety returns a point, a row with strings and a row without.
func variety(r *rand.Rand) []*datum.Datum {
	return []*datum.Datum{of("x", r.NormFloat64()), request(r), of("a", r.NormFloat64(), "b", r.Float64())}
}

func (m *tested) teach(n int, r *rand.Rand) *tested {
	for range n {
		for _, d := range variety(r) {
			m.add(d)
		}
	}
	return m
}

func (m *tested) scores() (list []float64) {
	r := seeded(7)
	for range 20 {
		for _, d := range variety(r) {
			d.Nums[0].Value += 2 * r.NormFloat64()
			list = append(list, m.score(d))
		}
	}
	return list
}

func (m *tested) load(packed []byte, from engine.Source) error {
	r := mpack.NewReader(packed)
	commit, err := m.Unpack(&r, from)
	if err == nil {
		commit()
	}
	return err
}

// After a MIX, all servers return the same scores and routes, and nothing that was learned is lost
// or counted twice.
func TestDetectorMix(t *testing.T) {
	need.CI(t)
	need.Sequential(t)
	rapid.Check(t, func(t *rapid.T) {
		nodes := []*tested{detector(t, "a", "{}"), detector(t, "b", "{}"), detector(t, "c", "{}")}
		r, rounds := seeded(rapid.Int().Draw(t, "seed")), 0
		learn := func(what string) {
			route := ""
			for i, m := range nodes {
				n := rapid.IntRange(0, 25).Draw(t, what)
				m.teach(n, r)
				rounds += n
				key, err := m.Route(of("service", "web", "status", "missing", "time", 1), &m.s)
				if err != nil || key == nil || i > 0 && string(key) != route {
					t.Fatalf("the route of node %d is %x, of the last one %x: %v", i, key, route, err)
				}
				route = string(key)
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
			result := foldFor(t, nodes[0], sent...)
			for _, m := range nodes {
				put(t, m, result)
			}
		}
		mix(t, nodes...)
		want := nodes[0].scores()
		for _, m := range nodes {
			if err := near(want, m.scores()); err != nil {
				t.Fatal(err)
			}
			if got := m.rows(); got != float64(2*rounds) {
				t.Fatalf("%v rows, want %d", got, 2*rounds)
			}
		}
	})
}

// A glitch on a server that has seen few numbers does not spoil what the others know.
func TestGlitchInMix(t *testing.T) {
	for _, n := range []int{12, 1000} {
		a, b, r := detector(t, "a", "{}").teach(n, seeded(1)), detector(t, "b", "{}"), seeded(2)
		b.add(of("a", 1e9, "b", 0.5))
		b.add(of("a", 1e12, "b", 0.5))
		b.teach(10, r)
		mix(t, a, b)
		if got := b.teach(500, r).score(of("a", 20, "b", 0.5)); got < Alarm {
			t.Errorf("with %d rows on the other node, a spike scores %.2f", n, got)
		}
	}
}

// A loaded detector continues like the saved one, also within the warm-up and within a pause, and
// a server that joins has what its peer has received through MIX.
func TestDetectorPack(t *testing.T) {
	for _, n := range []int{0, 7, warmUp, 1000} {
		m, loaded := plain(t).teach(n, seeded(1)), plain(t)
		m.add(of("x", 1e6))
		if err := loaded.load(m.Pack(nil), engine.FromFile); err != nil {
			t.Fatal(err)
		}
		m.scaleSample(&m.s) // as loading does
		if err := near(m.teach(30, seeded(2)).scores(), loaded.teach(30, seeded(2)).scores()); err != nil {
			t.Errorf("%d data: %v", n, err)
		}
		mix(t, m)
		want, joined := m.scores(), plain(t)
		for range 100 {
			m.add(of("x", 1e3))
		}
		if err := joined.load(m.Pack(nil), engine.FromPeer); err != nil {
			t.Fatal(err)
		}
		if err := near(want, joined.scores()); err != nil {
			t.Errorf("%d data, after joining: %v", n, err)
		}
	}
}

// Whatever a server or a file sends, the detector is either unchanged or usable.
func FuzzDetector(f *testing.F) {
	for _, n := range []int{3, 30} {
		m := plain(f).teach(n, seeded(1))
		f.Add(-1, m.Pack(nil))
		for i, diff := range diffs(m) {
			f.Add(i, diff)
		}
	}
	f.Fuzz(func(t *testing.T, part int, b []byte) {
		m := plain(t).teach(10, seeded(2))
		before := string(m.Pack(nil))
		var err error
		if r := mpack.NewReader(b); part >= 0 && part < len(m.Mixables()) {
			_, err = m.Mixables()[part].Put(&r)
		} else {
			err = m.load(b, engine.FromFile)
		}
		if err != nil && string(m.Pack(nil)) != before {
			t.Fatal("input that is not valid has changed the model")
		}
		mix(t, m.teach(warmUp, seeded(3)), plain(t).teach(10, seeded(4)))
		if err := plain(t).load(m.Pack(nil), engine.FromFile); err != nil {
			t.Fatal(err)
		}
	})
}
