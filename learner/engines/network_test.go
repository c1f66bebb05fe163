package engines_test

import (
	"fmt"
	"math"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/learner/embedded"
	"github.com/jubatus/jubatus-go/rpc/client"
)

// shift returns a datum in which two categories decide only together, and whether they agree.
func shift(r *rand.Rand) (client.Datum, bool) {
	day, night := r.IntN(2), r.IntN(2)
	return client.Datum{"day": []string{"Ann Lee", "bob"}[day], "night": []string{"eve", "joe"}[night], "noise": r.NormFloat64()}, day == night
}

func openAdaptive(t *testing.T, typ, parameter string) *client.Client {
	t.Helper()
	c, err := embedded.Open(embedded.Config{Type: typ, Text: `{"edition": 2, "method": "adaptive", "parameter": {` + parameter + `}}`})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Close)
	return c
}

func must[T any](x T, err error) T {
	if err != nil {
		panic(err)
	}
	return x
}

// wantReasons checks that features add up to a total, and that the categories come first.
func wantReasons(t *testing.T, features []client.Feature, total float64) {
	t.Helper()
	var columns []string
	for _, f := range features {
		total -= f.Value
		if f.Key != "network" {
			columns = append(columns, f.Key)
		}
	}
	if first := strings.Join(columns[:2], " "); math.Abs(total) > 1e-9 || first != "day@network night@network" && first != "night@network day@network" {
		t.Errorf("%v are %v off", features, total)
	}
}

// A fifth of the labels are wrong, so the probability of the right one is 0.8.
func TestNetworkOfClassifier(t *testing.T) {
	t.Parallel()
	for parameter, want := range map[string]float64{`"probabilities": true`: 0.8, `"probabilities": true, "linear": true`: 0.5} {
		c, r, ctx := openAdaptive(t, "classifier", parameter).Classifier(""), rand.New(rand.NewPCG(1, 1)), t.Context()
		for range 3000 {
			d, same := shift(r)
			must(c.Train(ctx, client.Example{Label: fmt.Sprint(same != (r.IntN(5) == 0)), Data: d}))
		}
		mean := 0.0
		for range 200 {
			d, same := shift(r)
			for _, s := range must(c.Classify(ctx, d))[0] {
				if s.Label == fmt.Sprint(same) {
					mean += s.Score / 200
				}
			}
		}
		if math.Abs(mean-want) > 0.04 {
			t.Errorf("with %s, the probability of the right label is %.3f, want %v", parameter, mean, want)
		}
		if want == 0.5 {
			continue
		}
		d := client.Datum{"day": "Ann Lee", "night": "eve", "noise": 0.1}
		best := must(c.Explain(ctx, d))[0]
		wantReasons(t, best.Features, best.Score)
		both := must(c.Classify(ctx, d, client.Datum{"noise": "0.1", "night": "EVE", "day": "lee, ann", "unknown": 5}))
		if best.Label != "true" || fmt.Sprintf("%.9v", both[0]) != fmt.Sprintf("%.9v", both[1]) {
			t.Errorf("the answer is %s, and two spellings get %v", best.Label, both)
		}
		must(c.SetLabel(ctx, "new"))
		must(c.DeleteLabel(ctx, "true"))
		for range 100 {
			must(c.Train(ctx, client.Example{Label: "false", Data: client.Datum{"day": "bob", "night": "eve", "noise": r.NormFloat64()}}))
		}
		if scores := must(c.Classify(ctx, d))[0]; len(scores) != 2 || math.Abs(scores[0].Score+scores[1].Score-1) > 1e-9 {
			t.Errorf("after labels have changed: %v", scores)
		}
	}
}

func TestNetworkOfRegression(t *testing.T) {
	t.Parallel()
	for parameter, want := range map[string]float64{"": 30, `"linear": true`: 20} {
		c, r, ctx := openAdaptive(t, "regression", parameter).Regression(""), rand.New(rand.NewPCG(1, 1)), t.Context()
		for range 1500 {
			d, same := shift(r)
			must(c.Train(ctx, client.Observation{Value: map[bool]float64{true: 30, false: 10}[same] + r.NormFloat64(), Data: d}))
		}
		d := client.Datum{"day": "Ann Lee", "night": "eve", "noise": 0.1}
		if got := must(c.Estimate(ctx, d))[0]; math.Abs(got-want) > 2 {
			t.Errorf("with %q, the estimate is %.1f, want %v", parameter, got, want)
		}
		if x := must(c.Explain(ctx, d)); parameter == "" && (x.Features[0].Key == "noise@network" || !strings.HasSuffix(x.Features[0].Key, "network")) {
			t.Errorf("the reasons are %v", x.Features)
		}
	}
}

func TestTextsStayWithTheLinearModel(t *testing.T) {
	t.Parallel()
	c := openAdaptive(t, "classifier", "").Classifier("")
	for i := range 50 {
		must(c.Train(t.Context(), client.Example{Label: fmt.Sprint(i % 2), Data: client.Datum{"text": fmt.Sprint("one of many texts: ", i), "from": "ann"}}))
	}
	for _, status := range must(c.GetStatus(t.Context())) {
		if status["network_weights"] != "0" || status["network_rows"] != "0" {
			t.Errorf("the network has %s weights and %s rows", status["network_weights"], status["network_rows"])
		}
	}
}
