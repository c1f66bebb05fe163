package engines_test

import (
	"bytes"
	"fmt"
	"math"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/integration/testkit/goldentest"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/rpc/client"
	data "github.com/jubatus/jubatus-go/rpc/datum"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// This file tests unusual situations of edition 3 of the method adaptive.

// keyed returns a datum of keys and values.
func keyed(kv ...any) *data.Datum {
	d := &data.Datum{}
	for i := 0; i < len(kv); i += 2 {
		if s, ok := kv[i+1].(string); ok {
			d.AddString(kv[i].(string), s)
		} else {
			d.AddNum(kv[i].(string), kv[i+1].(float64))
		}
	}
	return d
}

func shown(b []byte) string { v, _ := goldentest.Decode(b); return fmt.Sprint(v) }
func raw(s string) []byte   { return mpack.AppendRaw(nil, s) }

func trainOne(n running, head []byte, d *data.Datum) error {
	_, err := n.call("train", array(array(array(head, d.Append(nil)))))
	return err
}

// A server that joins before the first MIX has shapes, but no rows.
func TestJoinBeforeFirstMix(t *testing.T) {
	for _, typ := range []string{"classifier", "regression"} {
		a, b, r := node(t, typ, third), node(t, typ, third), rand.New(rand.NewPCG(1, 1))
		for i := range 200 {
			a.learn(t, typ, i, keyed("x", r.NormFloat64()))
		}
		goldentest.Load(t, b, a.Pack(nil), engine.FromPeer)
		before := shown(b.ask(t, typ, keyed("x", 0.5)))
		for i := range 50 {
			b.learn(t, typ, i, keyed("x", r.NormFloat64()))
		}
		after := shown(b.ask(t, typ, keyed("x", 0.5)))
		_, load := b.Unpack(new(mpack.NewReader(b.Pack(nil))), engine.FromFile)
		diff := b.Mixables()[0].NewFold().Add(new(mpack.NewReader(b.Mixables()[0].Diff(nil))))
		if strings.Contains(before+after, "NaN") || load != nil || diff != nil {
			t.Error(typ, before, after, load, diff)
		}
	}
}

// A number may differ from a cut only in its last bit.
func TestAdjacentFloats(t *testing.T) {
	n := node(t, "classifier", third)
	for i := range 500 {
		x := 0.30000000000000004
		if i == 0 {
			x = 0.3
		} else if i == 1 {
			x = 0.5
		}
		n.learn(t, "classifier", i, keyed("x", x))
	}
	if answer := shown(n.ask(t, "classifier", keyed("x", 0.29999999999999993))); strings.Contains(answer, "NaN") {
		t.Error(answer)
	}
}

func TestFailedTrainEvictsNothing(t *testing.T) {
	n := node(t, "classifier", `{"edition":3,"method":"adaptive","columns":{"v":"vector"},"parameter":{"unlearner":"lru","unlearner_parameter":{"max_size":2}}}`)
	for i := range 30 {
		trainOne(n, raw(fmt.Sprint(i%2)), keyed("v[0]", 1.5, "v[1]", float64(i)))
	}
	before := shown(n.must(t, "get_labels"))
	err := trainOne(n, raw("new"), keyed("v[0]", 1.5))
	if after := shown(n.must(t, "get_labels")); err == nil || after != before {
		t.Error(err, before, after)
	}
}

func TestLabelDeletedDuringMix(t *testing.T) {
	nodes := []running{node(t, "classifier", third), node(t, "classifier", third)}
	r := rand.New(rand.NewPCG(1, 1))
	for i := range 60 {
		nodes[i%2].learn(t, "classifier", i, randomDatum(r))
	}
	mixLate(t, nodes, -1, func() {})
	mixLate(t, nodes, -1, func() {
		for _, n := range nodes {
			n.must(t, "delete_label", raw("2"))
		}
	})
	mixLate(t, nodes, -1, func() {})
	if s := shown(nodes[0].ask(t, "classifier", randomDatum(r))); strings.Contains(s, "[2 ") {
		t.Error(s, shown(nodes[0].must(t, "get_labels")), shown(nodes[0].must(t, "delete_label", raw("2"))))
	}
}

// Rows that return with other labels are no further pass.
func TestNewLabelsForKnownRows(t *testing.T) {
	need.Sequential(t)
	for _, cycle := range []bool{false, true} {
		c, ctx, r := openThird(t, "classifier", "", nil).Classifier(""), t.Context(), rand.New(rand.NewPCG(1, 1))
		row := func(i, flip int) client.Example {
			a, b := i%9, i/9%9
			return client.Example{Label: fmt.Sprint((a/3 + b/3 + flip) % 2), Data: client.Datum{"a": a, "b": b}}
		}
		order := r.Perm(81)
		var right [2]int
		for flip, rows := range []int{2700, 9000} {
			for i := range rows {
				k := order[i%81]
				if !cycle {
					k = r.IntN(81)
				}
				must(c.Train(ctx, row(k, flip)))
			}
			for i := range 81 {
				x := row(i, flip)
				if s := must(c.Classify(ctx, x.Data))[0]; (s[0].Score > s[1].Score) == (s[0].Label == x.Label) {
					right[flip]++
				}
			}
		}
		if right[1] < 70 {
			t.Errorf("in a cycle: %v; %v of 81 answers are right before and after the change", cycle, right)
		}
	}
}

func TestLabelWithWeightZero(t *testing.T) {
	const config = `{"edition":3,"method":"adaptive","columns":{"w":"weight"}}`
	a, b, r := node(t, "regression", config), node(t, "regression", config), rand.New(rand.NewPCG(1, 1))
	for i := range 100 {
		a.learn(t, "regression", i, keyed("x", r.NormFloat64(), "c", "old"))
	}
	p, _ := goldentest.Decode(a.must(t, "predict", keyed("x", 1.0, "c", "fresh", "w", 0.0).Append(nil)))
	before := a.Pack(nil)
	a.must(t, "label", raw(fmt.Sprint(p.(list)[0])), mpack.AppendFloat64(nil, 1))
	if !bytes.Equal(before, a.Pack(nil)) {
		t.Error("the model has changed")
	}
	goldentest.Load(t, b, a.Pack(nil), engine.FromFile)
	if err := engine.ReadState(new(mpack.NewReader(engine.AppendState(nil, a.Engine))), b.Engine); err != nil {
		t.Fatal(err)
	}
	for _, n := range []running{a, b} {
		for i := range 20 {
			n.learn(t, "regression", i, keyed("x", float64(i), "c", "fresh"))
		}
	}
	if !bytes.Equal(a.Pack(nil), b.Pack(nil)) {
		t.Error("replay differs")
	}
}

// Whatever the numbers, targets and weights are, answers are finite and the model can be loaded.
func TestExtremeNumbersInThirdEdition(t *testing.T) {
	need.Sequential(t)
	pool := []float64{0, 1, -1, 5e-324, 1e-300, 1e-149, 1e-140, 1e-100, 1e-30, 1e14, 1e30, 4e49, -4e49, 3}
	for seed := range need.Sample[uint64](6, 60) {
		typ, r := []string{"regression", "regression", "classifier"}[seed%3], rand.New(rand.NewPCG(seed, 9))
		n := node(t, typ, `{"edition":3,"method":"adaptive","columns":{"w":"weight","v":"vector"},"parameter":{"linear":`+fmt.Sprint(seed%4 > 0)+`}}`)
		gen := func() func() float64 {
			a, b, noisy := pool[r.IntN(len(pool))], pool[r.IntN(len(pool))], r.IntN(2)
			return func() float64 {
				x := a
				if k := r.IntN(100); k == 0 {
					x = pool[r.IntN(len(pool))]
				} else if k < 6 {
					x = b
				}
				return x * (1 + float64(noisy)*r.Float64())
			}
		}
		x, y, v, w := gen(), gen(), gen(), gen()
		for i := range 400 {
			d, head := keyed("x", x(), "z", r.NormFloat64(), "v[0]", v(), "v[1]", v(), "w", math.Abs(w())), mpack.AppendFloat64(nil, y())
			if typ == "classifier" {
				head = raw(fmt.Sprint(r.IntN(2 + int(seed%2))))
			}
			trainOne(n, head, d)
			if i%20 != 19 {
				continue
			}
			s := shown(n.ask(t, typ, d))
			if _, err := n.Unpack(new(mpack.NewReader(n.Pack(nil))), engine.FromFile); err != nil || strings.Contains(s, "NaN") || strings.Contains(s, "Inf") {
				t.Error(seed, typ, i, s, err)
				break
			}
		}
	}
}

// Both have only the shared lock, which the race detector checks.
func TestColumnsDuringDiff(t *testing.T) {
	n := node(t, "classifier", third)
	n.learn(t, "classifier", 0, keyed("x", 1.0))
	done := make(chan bool)
	go func() { n.Mixables()[0].Diff(nil); close(done) }()
	if list := shown(n.must(t, "get_columns")); !strings.Contains(list, "x number") {
		t.Error(list)
	}
	<-done
}
