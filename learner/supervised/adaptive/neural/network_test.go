package neural

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/features/fv"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

func number(key string, x float64) fv.Input {
	return fv.Input{Key: []byte(key), Hash: fv.InputHash(0, []byte(key)), IsNumber: true, Number: x, Scale: fv.Scale{Unit: 1}}
}

// quadrant returns a point and whether its coordinates have the same sign, which no linear model can learn.
func quadrant(r *rand.Rand) ([]fv.Input, string) {
	x, y := r.NormFloat64(), r.NormFloat64()
	return []fv.Input{number("x", x), number("y", y)}, fmt.Sprint(x*y > 0)
}

// ask returns the answer beside a linear model that knows nothing.
func ask(n *Network, inputs []fv.Input) *Answer {
	a := &Answer{Labels: []string{"false", "true"}, Values: []float64{0.5, 0.5}}
	n.Blend(inputs, a)
	return a
}

func teach(n *Network, r *rand.Rand, rows int) {
	for range rows {
		inputs, label := quadrant(r)
		n.LearnLabel(inputs, ask(n, inputs), label)
	}
}

func accuracy(n *Network) (right float64) {
	r := rand.New(rand.NewPCG(9, 9))
	for range 500 {
		if inputs, label := quadrant(r); fmt.Sprint(ask(n, inputs).Values[1] > 0.5) == label {
			right += 1.0 / 500
		}
	}
	return right
}

// stateful is a network as an engine, for its state.
type stateful struct {
	engine.Engine
	n *Network
}

func (s stateful) State(state *engine.State) { s.n.State(state) }

func restore(model, state []byte, shared bool) (*Network, error) {
	n, r := New(true, shared), mpack.NewReader(model)
	commit, err := n.Unpack(&r, engine.FromFile)
	if err != nil {
		return nil, err
	}
	commit()
	r = mpack.NewReader(state)
	return n, engine.ReadState(&r, stateful{n: n})
}

func TestCheckpointContinuesAlike(t *testing.T) {
	n := New(true, true)
	teach(n, rand.New(rand.NewPCG(1, 1)), 700)
	n.LearnLabel([]fv.Input{number("x", 1), {Hash: 7}}, &Answer{}, "deleted")
	n.Delete("deleted")
	copied, err := restore(n.Pack(nil), engine.AppendState(nil, stateful{n: n}), true)
	if err != nil {
		t.Fatal(err)
	}
	for _, n := range []*Network{n, copied} {
		teach(n, rand.New(rand.NewPCG(2, 2)), 300)
	}
	if !bytes.Equal(n.Pack(nil), copied.Pack(nil)) || accuracy(n) < 0.95 || len(n.outputs) != 2 {
		t.Errorf("the copy differs, or the accuracy is %.3f with %d labels", accuracy(n), len(n.outputs))
	}
}

func TestSuddenChange(t *testing.T) {
	n, r := New(true, false), rand.New(rand.NewPCG(1, 1))
	teach(n, r, 3000)
	for range 600 {
		inputs, label := quadrant(r)
		n.LearnLabel(inputs, ask(n, inputs), fmt.Sprint(label == "false"))
	}
	if len(n.ring.rows) > 620 || accuracy(n) > 0.1 {
		t.Errorf("%d rows are kept, and %.2f of the answers are the old ones", len(n.ring.rows), accuracy(n))
	}
}

// With random labels, a network that has memorized the rows must not gain trust from seeing them again.
func TestFurtherPassesAreIgnored(t *testing.T) {
	n := New(true, false)
	for range 10 {
		r := rand.New(rand.NewPCG(1, 1))
		for range 100 {
			inputs, _ := quadrant(r)
			n.LearnLabel(inputs, ask(n, inputs), fmt.Sprint(r.IntN(2) == 0))
		}
	}
	if n.rows > 110 {
		t.Errorf("%v rows were learned of 100 different ones", n.rows)
	}
	// In a small space, rows repeat by nature.
	n, r := New(true, false), rand.New(rand.NewPCG(1, 1))
	for range 500 {
		a, b := r.Uint64N(2), r.Uint64N(2)
		inputs := []fv.Input{{Hash: 1 + a}, {Hash: 3 + b}}
		n.LearnLabel(inputs, ask(n, inputs), fmt.Sprint(a == b))
	}
	if p := ask(n, []fv.Input{{Hash: 1}, {Hash: 3}}).Values[1]; n.rows != 500 || p < 0.9 {
		t.Errorf("%v of 500 rows were learned, and the probability is %.2f", n.rows, p)
	}
}

func TestRingIsBounded(t *testing.T) {
	for _, columns := range []int{1, fv.MaxInputs} {
		var r ring
		for i := range 2 * maxValues / max(columns, maxValues/maxRows) {
			r.add(example{values: make([]value, columns), print: uint64(i)})
		}
		if want := min(maxRows, maxValues/columns); len(r.rows) != want || len(r.prints) != want || r.values != want*columns {
			t.Errorf("%d rows, %d fingerprints and %d values of %d columns", len(r.rows), len(r.prints), r.values, columns)
		}
	}
}

// mix makes a MIX of the diffs of some servers, and calls between before all servers get the result.
func mix(t *testing.T, nodes []*Network, senders int, between func()) (size int) {
	t.Helper()
	f := nodes[0].NewFold()
	for i, n := range nodes {
		if r := mpack.NewReader(n.Diff(nil)); i >= senders {
			n.Requeue()
		} else if err := f.Add(&r); err != nil {
			t.Fatal(err)
		}
	}
	between()
	result := f.Append(nil)
	for _, n := range nodes {
		r := mpack.NewReader(result)
		if ok, err := n.Put(&r); !ok || err != nil {
			t.Fatal(ok, err)
		}
	}
	return len(result)
}

func TestMixCountsEachRowOnce(t *testing.T) {
	nodes, r := []*Network{New(true, true), New(true, true), New(true, true)}, rand.New(rand.NewPCG(1, 1))
	learn := func() {
		for _, n := range nodes {
			teach(n, r, 40)
		}
	}
	for round := range 8 {
		learn()
		mix(t, nodes, 2+round%2, learn) // the third diff is late in every other round
	}
	// The rows that arrived during the last MIX are learned again with the next batch.
	for _, n := range nodes {
		if n.trained != n.mixed || n.ring.added-n.mixed < 40 {
			t.Errorf("of %d rows, %d are learned and %d mixed", n.ring.added, n.trained, n.mixed)
		}
	}
	learn()
	mix(t, nodes, 3, func() {})
	for _, n := range nodes {
		if n.rows != 17*3*40 || !bytes.Equal(n.Pack(nil), nodes[0].Pack(nil)) || accuracy(n) < 0.95 {
			t.Errorf("%v rows, the accuracy %.3f, or another model", n.rows, accuracy(n))
		}
	}
	rounds := 0
	for ; nodes[0].Unsettled() && rounds < 10; rounds++ {
		mix(t, nodes, 3, func() {})
	}
	if n := nodes[2]; rounds != settlingRounds || n.rows != 17*3*40 || !bytes.Equal(n.Pack(nil), nodes[0].Pack(nil)) || accuracy(n) < 0.97 {
		t.Errorf("after %d rounds of settling: %v rows, the accuracy %.3f, or another model", rounds, n.rows, accuracy(n))
	}
	large := 0
	for range 60 {
		teach(nodes[0], r, 1)
		if mix(t, nodes, 3, func() {}) > 100 {
			large++
		}
	}
	if large > 1+settlingRounds {
		t.Errorf("%d of 60 rounds with a single row have carried the weights", large)
	}
}

func TestNetworksThatGrewApartAreNotAveraged(t *testing.T) {
	nodes, r := []*Network{New(true, true), New(true, true)}, rand.New(rand.NewPCG(1, 1))
	teach(nodes[0], r, 600)
	teach(nodes[1], r, 900)
	want := ask(nodes[1], []fv.Input{number("x", 1), number("y", 0.1)}).Values[0]
	mix(t, nodes, 2, func() {})
	if got := ask(nodes[0], []fv.Input{number("x", 1), number("y", 0.1)}).Values[0]; got != want {
		t.Errorf("the answer is %v, and was %v on the busier node", got, want)
	}
}

func FuzzRestore(f *testing.F) {
	n := New(true, true)
	f.Add(n.Pack(nil), engine.AppendState(nil, stateful{n: n}))
	teach(n, rand.New(rand.NewPCG(1, 1)), 3)
	f.Add(n.Pack(nil), engine.AppendState(nil, stateful{n: n}))
	f.Fuzz(func(t *testing.T, model, state []byte) {
		n, err := restore(model, state, true)
		if err != nil {
			return
		}
		teach(n, rand.New(rand.NewPCG(1, 1)), 3)
		if p := ask(n, []fv.Input{number("x", 1)}).Values[0]; !(-1e-9 <= p && p <= 1+1e-9) {
			t.Errorf("the probability is %v", p)
		}
	})
}
