package embedded

import (
	"fmt"
	"math"
	"testing"

	"github.com/jubatus/jubatus-go/rpc/client"
)

// The evaluation of a regression is that of a client that predicts each value
// before it trains it.
func TestRegressionEvaluation(t *testing.T) {
	for _, method := range []string{"PA", "AROW"} {
		c, err := Open(Config{Type: "regression", Text: `{"method":"` + method +
			`","parameter":{"sensitivity":0.1` + map[bool]string{true: `,"regularization_weight":0.5`}[method == "AROW"] + `},` + plain})
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close()
		m := c.Regression("")
		var errs []float64
		for _, x := range irises(t) {
			target, _ := x.Data["n9"].(float64)
			delete(x.Data, "n9")
			x.Data["base"] = 1.0
			got, err := m.Estimate(t.Context(), x.Data)
			if err != nil {
				t.Fatal(err)
			}
			errs = append(errs, target-got[0])
			if _, err := m.Train(t.Context(), client.Observation{Value: target, Data: x.Data}); err != nil {
				t.Fatal(err)
			}
		}
		measure := func(errs []float64) client.RegressionWindow {
			sum, squares, n := 0.0, 0.0, float64(len(errs))
			for _, x := range errs {
				sum += math.Abs(x)
				squares += float64(x * x) // the conversion keeps arm64 from fusing the operations
			}
			return client.RegressionWindow{Examples: uint64(n), Mae: sum / n, Rmse: math.Sqrt(squares / n)}
		}
		got, err := m.GetEvaluation(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		all := measure(errs)
		if total := (client.RegressionWindow{Examples: got.Examples, Mae: got.Mae, Rmse: got.Rmse}); total != all || got.Last5000 != all {
			t.Errorf("%s: %+v and %+v, want %+v", method, total, got.Last5000, all)
		}
		if want := measure(errs[len(errs)-500:]); got.Last500 != want {
			t.Errorf("%s: the last 500: %+v, want %+v", method, got.Last500, want)
		}
		start := 0
		for _, p := range got.Curve {
			want := measure(errs[start : start+int(p.Examples)])
			// Points are merged, so that sums have another order.
			if math.Abs(p.Mae-want.Mae)+math.Abs(p.Rmse-want.Rmse) > 1e-12 {
				t.Errorf("%s: the curve says %+v after %d, want %+v", method, p, start, want)
			}
			start += int(p.Examples)
		}
		if len(got.Mistakes) == 0 || start != len(errs) {
			t.Errorf("%s: %d large errors, and the curve covers %d of %d examples", method, len(got.Mistakes), start, len(errs))
		}
	}
}

func TestBanditEvaluation(t *testing.T) {
	c, err := Open(Config{Type: "bandit", Text: `{"method":"ucb1","parameter":{"assume_unrewarded":false}}`})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	m := c.Bandit("")
	for i := range 3 {
		if _, err := m.RegisterArm(t.Context(), fmt.Sprint("arm", i)); err != nil {
			t.Fatal(err)
		}
	}
	var rewards []float64
	for i := range 700 {
		reward := float64(i%7) / 10
		if _, err := m.RegisterReward(t.Context(), fmt.Sprint("player", i%5), fmt.Sprint("arm", i%3), reward); err != nil {
			t.Fatal(err)
		}
		rewards = append(rewards, reward)
	}
	mean := func(list []float64) client.BanditWindow {
		sum := 0.0
		for _, x := range list {
			sum += x
		}
		return client.BanditWindow{Rewards: uint64(len(list)), MeanReward: sum / float64(len(list))}
	}
	got, err := m.GetEvaluation(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	if total := (client.BanditWindow{Rewards: got.Rewards, MeanReward: got.MeanReward}); total != mean(rewards) ||
		got.Last500 != mean(rewards[200:]) || got.Last5000 != mean(rewards) || got.Drifts != 0 {
		t.Errorf("got %+v", got)
	}
}

// If unrewarded choices are not reported, they count with the reward 0.
func TestUnrewardedChoices(t *testing.T) {
	c, err := Open(Config{Type: "bandit", Text: `{"method":"ucb1","parameter":{"assume_unrewarded":true}}`})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	m := c.Bandit("")
	if _, err := m.RegisterArm(t.Context(), "arm"); err != nil {
		t.Fatal(err)
	}
	for i := range 100 {
		if _, err := m.SelectArm(t.Context(), "player"); err != nil {
			t.Fatal(err)
		}
		if i%4 == 0 {
			if _, err := m.RegisterReward(t.Context(), "player", "arm", 2); err != nil {
				t.Fatal(err)
			}
		}
	}
	got, err := m.GetEvaluation(t.Context())
	if want := (client.BanditWindow{Rewards: 100, MeanReward: 0.5}); err != nil || got.Last500 != want || got.Rewards != 100 || got.MeanReward != 0.5 {
		t.Errorf("got %+v, %v, want %+v", got, err, want)
	}
}

// predict and label evaluate the earlier answer, not a new one, and then learn
// like train.
func TestLaterLabels(t *testing.T) {
	config := `{"method":"AROW","parameter":{"regularization_weight":0.5},` + plain
	later, err := Open(Config{Type: "classifier", Text: config})
	if err != nil {
		t.Fatal(err)
	}
	defer later.Close()
	now, err := Open(Config{Type: "classifier", Text: config})
	if err != nil {
		t.Fatal(err)
	}
	defer now.Close()
	m, reference := later.Classifier(""), now.Classifier("")
	var offline []outcome
	examples := texts(300)
	for i := 0; i < len(examples); i += 10 {
		var ids []string
		for _, x := range examples[i : i+10] {
			p, err := m.Predict(t.Context(), x.Data)
			if err != nil {
				t.Fatal(err)
			}
			ids = append(ids, p.ID)
			offline = append(offline, judge(p.Scores, x.Label))
			if want := offline[len(offline)-1].answer; p.Label != want {
				t.Errorf("the answer is %q, want %q", p.Label, want)
			}
		}
		for j, x := range examples[i : i+10] {
			right, err := m.Label(t.Context(), ids[j], x.Label)
			if o := offline[i+j]; err != nil || right != (!o.none && o.answer == o.label) {
				t.Errorf("label: %v, %v, want %+v", right, err, o)
			}
			if _, err := reference.Train(t.Context(), x); err != nil {
				t.Fatal(err)
			}
		}
		if _, err := m.Label(t.Context(), ids[0], "l0"); err == nil {
			t.Error("a label was accepted twice")
		}
	}
	got, err := m.GetEvaluation(t.Context())
	if want := evaluate(offline); err != nil || got.Accuracy != want.Accuracy || got.LogLoss != want.LogLoss || got.Examples != want.Examples {
		t.Errorf("%d examples, accuracy %v, loss %v, %v, want %+v", got.Examples, got.Accuracy, got.LogLoss, err, want)
	}
	for _, x := range examples[:20] {
		a, err := m.Classify(t.Context(), x.Data)
		if err != nil {
			t.Fatal(err)
		}
		b, err := reference.Classify(t.Context(), x.Data)
		if err != nil || fmt.Sprint(a) != fmt.Sprint(b) {
			t.Errorf("%v after label, %v after train, %v", a, b, err)
		}
	}
}

// What features and neighbors contribute adds up to the score.
func TestExplain(t *testing.T) {
	for _, method := range []string{
		`"perceptron","parameter":{}`, `"PA","parameter":{}`, `"AROW","parameter":{"regularization_weight":0.5}`,
		`"cosine","parameter":{"nearest_neighbor_num":20,"local_sensitivity":1.0}`,
		`"NN","parameter":{"method":"lsh","parameter":{"hash_num":64},"nearest_neighbor_num":20,"local_sensitivity":1.0}`,
	} {
		c, err := Open(Config{Type: "classifier", Text: `{"method":` + method + `,` + plain})
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close()
		m := c.Classifier("")
		examples := append(texts(200), irises(t)[:200]...)
		if _, err := m.Train(t.Context(), examples...); err != nil {
			t.Fatal(err)
		}
		for _, x := range []client.Datum{examples[0].Data, examples[200].Data, {}} {
			scores, err := m.Classify(t.Context(), x)
			if err != nil {
				t.Fatal(err)
			}
			list, err := m.Explain(t.Context(), x)
			if err != nil || len(list) != len(scores[0]) {
				t.Fatalf("%s: %d explanations of %d scores, %v", method, len(list), len(scores[0]), err)
			}
			want := map[string]float64{}
			for _, s := range scores[0] {
				want[s.Label] = s.Score
			}
			for i, e := range list {
				sum := 0.0
				for _, f := range e.Features {
					sum += f.Value
				}
				for _, n := range e.Neighbors {
					sum += n.Score
				}
				if e.Score != want[e.Label] || math.Abs(sum-e.Score) > 1e-9 || i > 0 && e.Score > list[i-1].Score {
					t.Errorf("%s: %s has the score %v, want %v; its parts add up to %v", method, e.Label, e.Score, want[e.Label], sum)
				}
			}
		}
	}
	for _, method := range []string{
		`"AROW","parameter":{"regularization_weight":0.5,"sensitivity":0.1}`,
		`"cosine","parameter":{"nearest_neighbor_num":5,"weight":"distance"}`,
		`"euclidean","parameter":{"nearest_neighbor_num":5}`,
	} {
		c, err := Open(Config{Type: "regression", Text: `{"method":` + method + `,` + plain})
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close()
		m := c.Regression("")
		examples := irises(t)
		for i, x := range examples[:200] {
			if _, err := m.Train(t.Context(), client.Observation{Value: float64(i % 10), Data: x.Data}); err != nil {
				t.Fatal(err)
			}
		}
		for _, x := range []client.Datum{examples[0].Data, {"n9": 1.5}, {}} {
			values, err := m.Estimate(t.Context(), x)
			if err != nil {
				t.Fatal(err)
			}
			e, err := m.Explain(t.Context(), x)
			sum := 0.0
			for _, f := range e.Features {
				sum += f.Value
			}
			for _, n := range e.Neighbors {
				sum += n.Score
			}
			if err != nil || e.Value != values[0] || math.Abs(sum-e.Value) > 1e-9 {
				t.Errorf("%s: the value is %v, want %v; its parts add up to %v, %v", method, e.Value, values[0], sum, err)
			}
		}
	}
}
