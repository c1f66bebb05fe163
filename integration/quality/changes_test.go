package quality

import (
	"fmt"
	"math"
	"math/rand/v2"
	"testing"

	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/rpc/client"
)

// The recommended classifier follows data that change after 12,000 rows. The last 500 of 3,500 more are the test.
func TestChanges(t *testing.T) {
	need.Sequential(t)
	need.Extra(t)
	const before, learned = 12000, 15000
	for name, change := range map[string]func(latency float64, slow bool) (any, bool){
		"milliseconds":       func(x float64, slow bool) (any, bool) { return 1000 * x, slow },
		"kelvin":             func(x float64, slow bool) (any, bool) { return x + 273, slow },
		"hundredths":         func(x float64, slow bool) (any, bool) { return x / 100, slow },
		"pounds":             func(x float64, slow bool) (any, bool) { return 2.2 * x, slow },
		"names":              func(_ float64, slow bool) (any, bool) { return when(slow, "high", "low"), slow },
		"the other relation": func(x float64, slow bool) (any, bool) { return x, !slow },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			rows := generate(learned+500, func(i int, r *rand.Rand) observation {
				x := 20 + 5*r.NormFloat64()
				value, slow := any(x), x > 22
				if i >= before {
					value, slow = change(x, slow)
				}
				return observation{fmt.Sprint(slow), client.Datum{"latency": value, "x": r.NormFloat64()}}
			})
			if got := answers(t, "adaptive", rows, learned); got < 0.96 {
				t.Errorf("accuracy %.3f, want 0.96", got)
			}
		})
	}
}

// No number is missing because of its digits, and a regression follows a long tail. The targets of the test
// are about 100, 100, 100 and 1,000.
func TestLongTails(t *testing.T) {
	need.Sequential(t)
	const learned = 5000
	amounts := []float64{998, 999, 999.99, 9999}
	labels, values := make([]observation, 0, learned+len(amounts)), generate(learned+len(amounts), func(i int, r *rand.Rand) observation {
		amount := when(r.IntN(20) == 0, 300+11700*r.Float64(), math.Exp(3+r.NormFloat64()/2)).(float64)
		if i >= learned {
			amount = amounts[i-learned]
		}
		return observation{fmt.Sprint(amount/10 + r.NormFloat64()), client.Datum{"amount": amount}}
	})
	for _, v := range values {
		labels = append(labels, observation{fmt.Sprint(v.data["amount"].(float64) > 200), v.data})
	}
	if accuracy, off := answers(t, "adaptive", labels, learned), estimates(t, "adaptive", values, learned); accuracy < 1 || off > 15 {
		t.Errorf("accuracy %.2f and RMSE %.1f, want 1 and 15", accuracy, off)
	}
}

// One row in 300 has a target that is 500 times as large, for a reason.
func TestRareLargeTargets(t *testing.T) {
	need.Sequential(t)
	const learned = 10000
	rows := generate(learned+20, func(i int, r *rand.Rand) observation {
		large := i >= learned || r.IntN(300) == 0
		return observation{fmt.Sprint(when(large, 5000.0, 5+10*r.Float64())), client.Datum{"kind": when(large, "fleet", "car"), "x": r.NormFloat64()}}
	})
	if got := estimates(t, "adaptive", rows, learned); got > 500 {
		t.Errorf("RMSE %.0f, want 500", got)
	}
}

// Rows that occur three times, and labels that have come and gone, leave the probabilities honest and the network in use.
func TestDuplicatesAndDeletedLabels(t *testing.T) {
	need.Sequential(t)
	c, ctx := inProcess(t, "classifier", "adaptive").Classifier(""), t.Context()
	for _, call := range []func(label string) (bool, error){
		func(label string) (bool, error) { return c.SetLabel(ctx, label) },
		func(label string) (bool, error) { return c.DeleteLabel(ctx, label) },
	} {
		for i := range 600 {
			if _, err := call(fmt.Sprint(i)); err != nil {
				t.Fatal(err)
			}
		}
	}
	rows := generate(2000, func(_ int, r *rand.Rand) observation {
		d := client.Datum{"a": fmt.Sprint("a", r.IntN(2)), "b": fmt.Sprint("a", r.IntN(2))}
		for i := range 10 {
			d[fmt.Sprint("x", i)] = r.NormFloat64()
		}
		return observation{fmt.Sprint(d["a"] == d["b"] != (r.IntN(5) == 0)), d}
	})
	for _, i := range rand.New(rand.NewPCG(1, 1)).Perm(3000) {
		if _, err := c.Train(ctx, client.Example{Label: rows[i%1000].label, Data: rows[i%1000].data}); err != nil {
			t.Fatal(err)
		}
	}
	right, claimed := 0.0, 0.0
	for _, row := range rows[1000:] {
		scores, err := c.Classify(ctx, row.data)
		if err != nil {
			t.Fatal(err)
		}
		odds := scores[0][1].Score - scores[0][0].Score
		claimed += 1e-3 / (1 + math.Exp(-math.Abs(odds)))
		if fmt.Sprint(odds > 0) == row.label {
			right += 1e-3
		}
	}
	if right < 0.65 || math.Abs(claimed-right) > 0.08 {
		t.Errorf("%.2f of the answers are right, with a mean probability of %.2f; at best, 0.8 are", right, claimed)
	}
}
