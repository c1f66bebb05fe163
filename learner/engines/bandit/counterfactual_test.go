package bandit

import (
	"math"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/integration/testkit/goldentest"
	"github.com/jubatus/jubatus-go/learner/feedback/evaluation"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

func TestCounterfactualIsUnbiased(t *testing.T) {
	wrong := offer{[]estimate{{gain: 9}, {gain: -4}, {gain: 0}}, []float64{0.9, 0.01, 0.09}, sums{10, 20, 90}}
	expected := 0.0
	for place, reward := range []float64{1, 2, 6} {
		c := wrong.counterfactual(place, sums{5, -5, 9})
		expected += wrong.probabilities[place] * (c.Offset + c.Weight*reward)
	}
	if math.Abs(expected-3) > 1e-9 {
		t.Errorf("the expected estimate is %v, want the mean 3", expected)
	}
}

// baselinesOf merges the evaluations of servers as a proxy does, and returns the baselines of the totals.
func baselinesOf(t *testing.T, servers ...goldentest.Caller) map[string]float64 {
	var results [][]byte
	for _, call := range servers {
		result, err := call("get_evaluation", goldentest.Append(nil, list{true}))
		if err != nil {
			t.Fatal(err)
		}
		results = append(results, result)
	}
	merged, err := evaluation.Merge(nil, results)
	if err != nil {
		t.Fatal(err)
	}

	r := mpack.NewReader(merged)
	d := mpack.Decode(&r)
	for range d.Array() - 1 {
		d.Skip()
	}
	field := map[string]float64{}
	for range d.Map() {
		key := d.String()
		field[key] = d.Float64()
	}
	if d.Err() != nil {
		t.Fatal(d.Err())
	}
	return field
}

func TestEvaluationSeparatesLogsAndEstimatesRandomChoice(t *testing.T) {
	c, nodes := adaptiveNodes(t, "", 2)
	r := rand.New(rand.NewPCG(1, 1))
	nodes[0].log("a", "z", 10, 0)
	late, _, _ := nodes[0].choose("a")
	clicks := 1000 * (nodes[0].serve(r, 1000, 1, math.NaN()) + nodes[1].serve(r, 1000, 1, 0))
	nodes[0].must("reward", late, 1.0)
	c.Passed.Add(int64(time.Hour))
	nodes[0].choose("a")

	got := baselinesOf(t, c.Caller(0), c.Caller(1))
	own := (clicks + 1) / 2001
	for key, want := range map[string]float64{
		"logged": 100, "logged_reward": 0.1, "own": 2001, "own_reward": own, "compared": 2001, "model_reward": own,
	} {
		if math.Abs(got[key]-want) > 1e-9 {
			t.Errorf("%s is %v, want %v", key, got[key], want)
		}
	}
	if got["random_error"] > 0.1 || math.Abs(got["random_reward"]-1.0/3) > 2*got["random_error"] {
		t.Errorf("random choice earns a third, but the baselines are %v", got)
	}

	if kept := len(c.Engines[0].(*adaptive).choices.counterfactuals.byChoice); kept != 1 {
		t.Errorf("%d counterfactuals are kept for one open choice", kept)
	}
	if replayed := baselinesOf(t, goldentest.InProcess(c.Replay(t, 1))); replayed["logged"] != 0 {
		t.Errorf("a replay counts own choices as logged: %v", replayed)
	}
	if released := nodes[0].must("get_evaluation").(list); len(released) != 6 {
		t.Errorf("a released client gets %d fields, want 6", len(released))
	}
}
