package classifier

import (
	"math"
	"math/rand/v2"
	"os"
	"strconv"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/integration/testkit/goldentest"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/features/fv"
	"github.com/jubatus/jubatus-go/rpc/datum"
)

func text(s string) *datum.Datum {
	d := &datum.Datum{}
	d.AddString("text", s)
	return d
}

func vectorOf(t *testing.T, e engine.Engine, d *datum.Datum) *fv.Vector {
	t.Helper()
	v := &fv.Vector{}
	if err := e.(Classifier).Converter.Convert(d, v); err != nil {
		t.Fatal(err)
	}
	return v
}

func TestAdaptive(t *testing.T) {
	e := build(t, `{"method":"adaptive","evaluate":true}`, false)
	c := newBare(e)
	for range 5 {
		c.train(t, "spam", text("cheap pills now"))
		c.train(t, "ham", text("lunch at\nnoon now"))
	}
	for s, want := range map[string]string{"pills": "spam", "noon": "ham", "cheap": "spam"} {
		if scores := c.scores(t, text(s)); len(scores) != 2 || scores[want] <= scores[map[string]string{"spam": "ham", "ham": "spam"}[want]] {
			t.Errorf("%s: %v, want %s", s, scores, want)
		}
	}
	if q := e.(Classifier).Quality(); q[0].Value != 10 {
		t.Errorf("quality %v", q)
	}
	for _, x := range e.(Classifier).Model.explain(vectorOf(t, e, text("cheap pills")), &scratch{}) {
		sum := 0.0
		for _, f := range x.features {
			sum += f.Value
		}
		if math.Abs(sum-x.score) > 1e-9 || x.label == "spam" && len(x.features) != 2 {
			t.Errorf("%s: the features of %v add up to %v", x.label, x, sum)
		}
	}
	again := build(t, `{"method":"adaptive"}`, true)
	goldentest.Load(t, again, e.Pack(nil), engine.FromFile)
	if got, want := newBare(again).scores(t, text("cheap noon")), c.scores(t, text("cheap noon")); got["spam"] != want["spam"] {
		t.Errorf("the loaded model answers %v, want %v", got, want)
	}
	if got := c.labels(t); got != "\x82\xa3ham\x05\xa4spam\x05" {
		t.Errorf("labels %q", got)
	}
	if !c.label(t, "set_label", "new") || c.label(t, "set_label", "new") || len(c.scores(t, text("x"))) != 3 {
		t.Error("set_label does not add one label")
	}
	if !c.label(t, "delete_label", "ham") || c.label(t, "delete_label", "ham") || len(c.scores(t, text("x"))) != 2 {
		t.Error("delete_label does not remove one label")
	}
}

func TestAdaptiveProbabilities(t *testing.T) {
	c := newBare(build(t, `{"method":"adaptive","parameter":{"probabilities":true}}`, false))
	r := rand.New(rand.NewPCG(1, 2))
	// Three of four data with the word are of one kind, the others of the other.
	for range 3000 {
		label := "often"
		if r.IntN(4) == 0 {
			label = "rarely"
		}
		c.train(t, label, text("word"))
	}
	p := c.scores(t, text("word"))
	if math.Abs(p["often"]+p["rarely"]-1) > 1e-9 || math.Abs(p["often"]-0.75) > 0.15 {
		t.Errorf("probabilities %v, want about 0.75 and 0.25", p)
	}
}

func TestAdaptiveUnlearner(t *testing.T) {
	const cfg = `{"method":"adaptive","parameter":{"unlearner":"lru","unlearner_parameter":{"max_size":2}}}`
	a, b := build(t, cfg, true), build(t, cfg, true)
	na, nb := newBare(a), newBare(b)
	for _, label := range []string{"a", "b", "c"} {
		na.train(t, label, text(label))
	}
	nb.train(t, "d", text("d"))
	mix(t, []engine.Engine{a, b})
	for i, c := range []*bare{na, nb} {
		if scores := c.scores(t, text("c d")); len(scores) != 2 {
			t.Errorf("server %d has the labels %v, want 2", i, scores)
		}
	}
}

// Raw columns need no preparation.
func TestAdaptiveColumns(t *testing.T) {
	for _, set := range []struct {
		file, separator string
		want            float64
	}{
		{"iris.csv", ",", 0.9},
		{"winequality-white.csv", ";", 0.5},
	} {
		table, err := os.ReadFile(need.Data(t, set.file))
		if err != nil {
			t.Fatal(err)
		}
		var rows []document
		for line := range strings.Lines(string(table)) {
			at := strings.LastIndex(line, set.separator)
			if at > 0 && line[0] != '"' {
				rows = append(rows, document{strings.TrimSpace(line[at+1:]), []byte(line[:at])})
			}
		}
		rand.New(rand.NewPCG(1, 2)).Shuffle(len(rows), func(i, j int) { rows[i], rows[j] = rows[j], rows[i] })
		c, right, cut := newBare(build(t, `{"method":"adaptive"}`, false)), 0, len(rows)*7/10
		for i, row := range rows {
			d := &datum.Datum{}
			for j, column := range strings.Split(string(row.text), set.separator) {
				x, err := strconv.ParseFloat(column, 64)
				if err != nil {
					t.Fatal(err)
				}
				d.AddNum(strconv.Itoa(j), x)
			}
			if i < cut {
				c.train(t, row.label, d)
				continue
			}
			best, scores := "", c.scores(t, d)
			for label, score := range scores {
				if best == "" || score > scores[best] {
					best = label
				}
			}
			if best == row.label {
				right++
			}
		}
		accuracy := float64(right) / float64(len(rows)-cut)
		t.Logf("%s: %.3f right", set.file, accuracy)
		if accuracy < set.want {
			t.Errorf("%s: %.3f right, want %.2f", set.file, accuracy, set.want)
		}
	}
}
