package engines_test

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/rpc/client"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

const ngramsColumn = `,"columns":{"text":{"kind":"text","ngrams":true}}`

func TestNGramsSeeOrderAndTypos(t *testing.T) {
	t.Parallel()
	texts := []string{"from savings to checking", "from checking to savings", "tell the weather", "tell the balance"}
	c, ctx := openThird(t, "classifier", ngramsColumn, nil).Classifier(""), t.Context()
	g := openThird(t, "regression", ngramsColumn, nil).Regression("")
	for i := range 200 {
		n := i % len(texts)
		must(c.Train(ctx, client.Example{Label: fmt.Sprint(n), Data: client.Datum{"text": texts[n]}}))
		must(g.Train(ctx, client.Observation{Value: float64(10 * (n % 2)), Data: client.Datum{"text": texts[n]}}))
	}

	for n, text := range []string{texts[0], texts[1], "tell the wether", "tell the ballance"} {
		query := client.Datum{"text": text}
		scores := must(c.Classify(ctx, query))[0]
		for other, s := range scores {
			if other != n && s.Score > scores[n].Score-1 {
				t.Errorf("%q gets %v, want the label %d", text, scores, n)
			}
		}
		if got, want := must(g.Estimate(ctx, query))[0], float64(10*(n%2)); math.Abs(got-want) > 4 {
			t.Errorf("%q gets the estimate %v, want %v", text, got, want)
		}
	}

	// An explanation has words and pairs instead of fragments, and still adds up.
	for _, e := range must(c.Explain(ctx, client.Datum{"text": "Tell the wether"})) {
		var keys []string
		sum := 0.0
		for _, f := range e.Features {
			keys = append(keys, f.Key)
			sum += f.Value
		}
		slices.Sort(keys)
		const want = "constant,text$^ tell,text$tell,text$tell the,text$the,text$wether"
		if got := strings.Join(keys, ","); e.Label == "2" && got != want || math.Abs(sum-e.Score) > 1e-3 {
			t.Errorf("the label %s has the score %v and the parts %v, want %s", e.Label, e.Score, e.Features, want)
		}
	}
}

func TestNGramsStayWithinTheLimit(t *testing.T) {
	t.Parallel()
	n, r := start(t, "regression", `{"edition":3,"method":"adaptive","parameter":{"linear":true}`+ngramsColumn+`}`), rand.New(rand.NewPCG(1, 1))
	n.bound(1 << 20)
	for range 4000 {
		var text []rune
		for range 20 {
			text = append(text, rune(0xac00+r.IntN(10000)))
		}
		if err := trainOne(n, mpack.AppendFloat64(nil, r.Float64()), keyed("text", string(text))); err != nil {
			t.Fatal(err)
		}
	}

	if size, status := len(n.Pack(nil)), n.status(); size > 1<<19 || n.figure("dropped_features") == 0 || status["dropped_column"] != "text" {
		t.Errorf("the model has %d bytes; its status is %v", size, status)
	}
}
