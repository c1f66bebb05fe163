package engines_test

import (
	"bytes"
	"fmt"
	"log/slog"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/integration/testkit/goldentest"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/learner/embedded"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/engines"
	"github.com/jubatus/jubatus-go/rpc/client"
	data "github.com/jubatus/jubatus-go/rpc/datum"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// This file tests edition 3 of the method adaptive.

const third, thirdLinear = `{"edition":3,"method":"adaptive"}`, `{"edition":3,"method":"adaptive","parameter":{"linear":true}}`

func node(t testing.TB, typ, config string) running {
	factory, _ := engines.Lookup(typ)
	e := goldentest.Build(t, factory, config, goldentest.Env(true))
	return running{e, goldentest.InProcess(e)}
}

// everyKind returns a datum with values of all kinds.
func everyKind(r *rand.Rand) *data.Datum {
	d := randomDatum(r)
	d.AddString("at", fmt.Sprintf("2024-05-%02d %02d:00", 1+r.IntN(28), r.IntN(24)))
	d.AddString("code", fmt.Sprint(r.IntN(5)))
	d.AddString("note", fmt.Sprint("one of many texts: ", r.IntN(50)))
	for i := range 32 {
		d.AddNum(fmt.Sprintf("v[%d]", i), r.NormFloat64())
	}
	return d
}

// mixLate is a MIX in which the servers learn more between their diffs and the result, and in which the diff
// of one server may be missing.
func mixLate(t *testing.T, nodes []running, missing int, between func()) {
	var results [][]byte
	for part, m := range nodes[0].Mixables() {
		fold := m.NewFold()
		for i, n := range nodes {
			if own := n.Mixables()[part]; i == missing {
				own.Diff(nil)
				own.(engine.Requeuer).Requeue()
			} else if err := engine.FoldDiff(fold, own); err != nil {
				t.Fatal(err)
			}
		}
		results = append(results, engine.AppendResult(nil, fold))
	}
	between()
	for _, n := range nodes {
		for part, m := range n.Mixables() {
			if ok, err := engine.PutResult(m, new(mpack.NewReader(results[part]))); !ok {
				t.Fatalf("the result is refused: %v", err)
			}
		}
	}
}

// Whatever happens during MIXes, each row counts once, and the servers agree in the end.
func TestThirdEditionAgreesAfterMix(t *testing.T) {
	need.Sequential(t)
	t.Parallel()
	for seed := range need.Sample[uint64](3, 24) {
		typ, config := []string{"classifier", "classifier", "regression"}[seed%3], []string{third, thirdLinear, thirdLinear, thirdLinear}[seed%4]
		r, rows := rand.New(rand.NewPCG(seed, 3)), 0
		nodes := []running{node(t, typ, config), node(t, typ, config), node(t, typ, config)}
		learn := func() {
			for range r.IntN(30) {
				rows++
				if n, d := nodes[r.IntN(3)], everyKind(r); typ == "regression" {
					n.learn(t, typ, rows, d)
				} else { // labels appear one by one, and on any server
					n.must(t, "train", array(array(mpack.AppendRaw(nil, fmt.Sprint(r.IntN(1+rows*rows/(100+1000*int(seed%2)))%15)), d.Append(nil))))
				}
			}
		}
		for round := range 8 {
			learn()
			mixLate(t, nodes, r.IntN(6), learn)
			if round == 4 { // a restart
				restarted := node(t, typ, config)
				goldentest.Load(t, restarted, nodes[1].Pack(nil), engine.FromFile)
				nodes[1] = restarted
			}
		}
		joiner := node(t, typ, config)
		goldentest.Load(t, joiner, nodes[0].Pack(nil), engine.FromPeer)
		nodes = append(nodes, joiner)
		mixLate(t, nodes, -1, func() {})
		for _, n := range nodes {
			for d := range 3 {
				d := everyKind(rand.New(rand.NewPCG(uint64(d), 0)))
				goldentest.SameObject(t, fmt.Sprint("answer with seed ", seed), nodes[0].ask(t, typ, d), n.ask(t, typ, d), goldentest.AsIs, 1e-4)
			}
			columns, _ := goldentest.Decode(n.must(t, "get_columns"))
			if a := columns.(list)[0].(list); a[0] != "a" || a[3] != int64(rows) {
				t.Errorf("seed %d: the first column is %v after %d rows", seed, a, rows)
			}
			goldentest.SameObject(t, "columns", nodes[0].must(t, "get_columns"), n.must(t, "get_columns"), goldentest.AsIs, 0)
		}
	}
}

// What a server learns while its cluster has a single label is not lost.
func TestThirdEditionSharesItsFirstLabel(t *testing.T) {
	nodes := []running{node(t, "classifier", third), node(t, "classifier", third)}
	texts := []string{"cheap pills", "see you"}
	for i, n := range nodes {
		d := &data.Datum{}
		d.AddString("text", texts[i])
		n.learn(t, "classifier", i, d)
		mixLate(t, nodes, -1, func() {})
	}
	for i, n := range nodes {
		d := &data.Datum{}
		d.AddString("text", texts[1-i])
		answer, _ := goldentest.Decode(n.ask(t, "classifier", d))
		if scores := answer.(list)[0].(list); scores[1-i].(list)[1].(float64) < 0.01 {
			t.Errorf("node %d answers %v for %q", i, scores, texts[1-i])
		}
	}
}

// A damaged model, state or diff is an error or another one, but never a panic.
func FuzzThirdEdition(f *testing.F) {
	types := []string{"classifier", "regression"}
	var parts [2][4][]byte
	for i, typ := range types {
		n, r := node(f, typ, third), rand.New(rand.NewPCG(1, 1))
		for row := range 12 {
			head := [][]byte{mpack.AppendRaw(nil, fmt.Sprint(row)), mpack.AppendFloat64(nil, float64(row))}[i]
			n.call("train", array(array(array(head, randomDatum(r).Append(nil)))))
		}
		m := n.Mixables()[0]
		parts[i] = [4][]byte{n.Pack(nil), engine.AppendState(nil, n.Engine), m.Diff(nil), m.(engine.Supplemented).AppendSupplement(nil)}
		for seed := range 200 {
			f.Add(uint8(i), uint8(seed%4), r.Uint32N(uint32(min(len(parts[i][seed%4]), 12000))), []byte{byte(r.Uint32())})
		}
	}
	f.Fuzz(func(t *testing.T, kind, which uint8, at uint32, damage []byte) {
		typ, given := types[kind%2], parts[kind%2]
		damaged := bytes.Clone(given[which%4])
		copy(damaged[int(at)%len(damaged):], damage)
		given[which%4] = damaged
		n := node(t, typ, third)
		commit, err := n.Unpack(new(mpack.NewReader(given[0])), engine.FromFile)
		if err != nil {
			return
		}
		commit()
		if engine.ReadState(new(mpack.NewReader(given[1])), n.Engine) != nil {
			return
		}
		if fold := n.Mixables()[0].NewFold(); fold.Add(new(mpack.NewReader(given[2]))) == nil {
			n.Mixables()[0].Put(new(mpack.NewReader(fold.Append(nil))))
		}
		d := randomDatum(rand.New(rand.NewPCG(2, 2)))

		other := node(t, typ, third) // which adopts the shapes in the supplement
		fold := other.Mixables()[0].NewFold()
		supplemented := fold.(engine.SupplementedFold)
		if supplemented.AddSupplemented(new(mpack.NewReader(given[2])), new(mpack.NewReader(given[3]))) == nil {
			result, supplement := mpack.NewReader(fold.Append(nil)), mpack.NewReader(supplemented.AppendSupplement(nil))
			other.Mixables()[0].(engine.Supplemented).PutSupplemented(&result, &supplement)
		}
		other.learn(t, typ, 1, d)
		other.ask(t, typ, d)

		n.learn(t, typ, 1, d)
		n.call("explain", array(d.Append(nil)))
		if len(n.ask(t, typ, d)) == 0 || len(n.must(t, "get_columns")) == 0 || len(n.Mixables()[0].Diff(nil)) == 0 {
			t.Error("an answer is empty")
		}
	})
}

func openThird(t *testing.T, typ, members string, log *slog.Logger) *client.Client {
	t.Helper()
	c := must(embedded.Open(embedded.Config{Type: typ, Text: `{"edition":3,"method":"adaptive"` + members + `}`, Log: log}))
	t.Cleanup(c.Close)
	return c
}

// Weights count like repetitions, whatever their unit is.
func TestWeights(t *testing.T) {
	need.Extra(t)
	t.Parallel()
	for _, unit := range []float64{1, 1e-6, 1e6} {
		const columns = `,"columns":{"w":"weight"}`
		c, ctx := openThird(t, "classifier", columns+`,"parameter":{"probabilities":true}`, nil).Classifier(""), t.Context()
		g, r := openThird(t, "regression", columns, nil).Regression(""), rand.New(rand.NewPCG(1, 1))
		for range 4000 {
			rare := r.IntN(10) == 0
			d := client.Datum{"x": r.NormFloat64(), "w": unit * map[bool]float64{true: 9, false: 1}[rare]}
			must(c.Train(ctx, client.Example{Label: fmt.Sprint(rare), Data: d}, client.Example{Label: "never", Data: client.Datum{"x": 0, "w": 0}}))
			must(g.Train(ctx, client.Observation{Value: map[bool]float64{true: 100}[rare], Data: d}))
		}
		answers, value := must(c.Classify(ctx, client.Datum{"x": 0}, client.Datum{"x": 0, "w": "any"})), must(g.Estimate(ctx, client.Datum{"x": 0}))[0]
		if len(answers[0]) != 2 || math.Abs(answers[0][0].Score-0.5) > 0.1 || !slices.Equal(answers[0], answers[1]) || math.Abs(value-50) > 10 {
			t.Errorf("with the unit %v, the answers are %v and %v; want halves", unit, answers, value)
		}
		if _, err := c.Train(ctx, client.Example{Label: "true", Data: client.Datum{"w": -1}}); err == nil || !strings.Contains(err.Error(), "negative") {
			t.Errorf("a negative weight: %v", err)
		}
	}
}

func TestDeclarationsOfThirdEdition(t *testing.T) {
	for config, want := range map[string]string{
		`{"edition":2,"method":"adaptive","columns":{"w":"weight"}}`:                                    `"edition": 3`,
		`{"edition":3,"method":"PA","converter":"auto","columns":{"k":{"kind":"text","guessed":true}}}`: `"adaptive"`,
		`{"edition":3,"method":"adaptive","columns":{"v":"weight","w":"weight"}}`:                       "only one column",
		`{"edition":3,"method":"adaptive","parameter":{"rate":1}}`:                                      "rate",
		`{"edition":2,"method":"adaptive","columns":{"k":{"kind":"text","ngrams":true}}}`:               `has "ngrams"`,
		`{"edition":3,"method":"adaptive","colums":{}}`:                                                 "colums",
		`{"edition":4,"method":"adaptive"}`:                                                             "needs a later version",
	} {
		if _, err := embedded.Open(embedded.Config{Type: "classifier", Text: config}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v", config, err)
		}
	}
}

// A guess gives way to the data. A declaration does not, and the model says so.
func TestGuessesAndDeclarations(t *testing.T) {
	t.Parallel()
	for declaration, learns := range map[string]bool{`"number"`: false, `"ignored"`: false, `{"kind":"number","guessed":true}`: true, `{"kind":"ignored","guessed":true}`: true} {
		var log strings.Builder
		c, ctx := openThird(t, "classifier", `,"columns":{"tariff":`+declaration+`}`, slog.New(slog.NewTextHandler(&log, nil))).Classifier(""), t.Context()
		for i := range 100 {
			must(c.Train(ctx, client.Example{Label: fmt.Sprint(i % 2), Data: client.Datum{"tariff": []string{"free", "pro"}[i%2], "x": 1}}))
		}
		answers := must(c.Classify(ctx, client.Datum{"tariff": "free"}, client.Datum{"tariff": "pro"}))
		column, logged := must(c.GetColumns(ctx))[0], strings.Count(log.String(), "are not learned")
		if got := answers[0][0].Score > answers[1][0].Score+1; got != learns || column.Declared == learns || (logged == 1) == learns || logged > 1 {
			t.Errorf("%s: the answers are %v, the column is %+v, and the log %q", declaration, answers, column, log.String())
		}
	}
}

// A list with a number that is not finite teaches nothing. One with a wrong vector teaches the examples before it.
func TestThirdEditionChecksLists(t *testing.T) {
	for _, n := range []int{2, 32, 33, 100} {
		c, ctx := openThird(t, "classifier", `,"columns":{"v":"vector"}`, nil).Classifier(""), t.Context()
		list := slices.Repeat([]client.Example{{Label: "a", Data: client.Datum{"x": 1}}}, n)
		for i, last := range []client.Datum{{"x": math.Inf(1)}, {"v": 1}} {
			list[n-1].Data = last
			if _, err := c.Train(ctx, list...); err == nil || int(must(c.GetLabels(ctx))["a"]) != i*(n-1) {
				t.Errorf("%v after %d examples: %v, and the labels are %v", last, n-1, err, must(c.GetLabels(ctx)))
			}
		}
	}
}

// The parts of an explanation add up to its score, and name the column that decides.
func TestThirdEditionExplains(t *testing.T) {
	t.Parallel()
	for _, parameter := range []string{"", `,"parameter":{"linear":true}`} {
		c, g := openThird(t, "classifier", parameter, nil).Classifier(""), openThird(t, "regression", parameter, nil).Regression("")
		r, ctx := rand.New(rand.NewPCG(1, 1)), t.Context()
		for range 1000 {
			k := r.IntN(3)
			d := client.Datum{"color": []string{"Red", "green", "blue"}[k], "x": r.NormFloat64(), "y": r.NormFloat64()}
			must(c.Train(ctx, client.Example{Label: fmt.Sprint(k), Data: d}))
			must(g.Train(ctx, client.Observation{Value: 10*float64(k) + r.NormFloat64(), Data: d}))
		}
		d := client.Datum{"color": "red", "x": 0.5, "y": -1}
		label, value := must(c.Explain(ctx, d))[0], must(g.Explain(ctx, d))
		for total, features := range map[float64][]client.Feature{label.Score: label.Features, value.Value - 10: value.Features} {
			rest := total
			for _, f := range features {
				rest -= f.Value
			}
			if math.Abs(rest) > 0.06*math.Abs(total) || !strings.HasPrefix(features[0].Key, "color") {
				t.Errorf("%v are %v off %v", features, rest, total)
			}
		}
	}
}

func TestThirdEditionWithUnlearner(t *testing.T) {
	c, ctx := openThird(t, "classifier", `,"parameter":{"unlearner":"lru","unlearner_parameter":{"max_size":3}}`, nil).Classifier(""), t.Context()
	for i := range 200 {
		label := fmt.Sprint(i/20 + i%2)
		must(c.Train(ctx, client.Example{Label: label, Data: client.Datum{"k": "v" + label, "x": i}}))
	}
	scores := must(c.Classify(ctx, client.Datum{"k": "v9"}))[0]
	if len(scores) != 3 || scores[2].Label != "9" || scores[2].Score < max(scores[0].Score, scores[1].Score) {
		t.Errorf("the scores are %v", scores)
	}
}

// Without numbers, a regression has no trend, but it still stores and mixes its steady blend.
func TestSteadyBlendIsStoredAndMixed(t *testing.T) {
	learning, idle, loaded := node(t, "regression", thirdLinear), node(t, "regression", thirdLinear), node(t, "regression", thirdLinear)
	r, sum := rand.New(rand.NewPCG(1, 1)), 0.0
	d := new(data.Datum)
	d.AddString("area", "north")
	const rows = 1000
	for range rows {
		claim := math.Floor(r.Float64()+0.05) * math.Exp(7+1.5*r.NormFloat64())
		sum += claim
		learning.must(t, "train", array(array(mpack.AppendFloat64(nil, claim), d.Append(nil))))
	}

	goldentest.Load(t, loaded, learning.Pack(nil), engine.FromFile)
	mixLate(t, []running{learning, idle}, -1, func() {})
	for name, n := range map[string]running{"learning": learning, "idle": idle, "loaded": loaded} {
		answer := mpack.Decode(new(mpack.NewReader(n.must(t, "estimate", array(d.Append(nil))))))
		answer.ArrayOf(1)
		if got := answer.Float64(); math.Abs(got*rows/sum-1) > 0.03 {
			t.Errorf("the %s server estimates %v, want %v", name, got, sum/rows)
		}
	}
}
