package paired

import (
	"encoding/json"
	"math"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/rpc/wire/trial"
)

var models = [2]uint64{1, 2}

// bench is a trial in which side 1 is the challenger.
type bench struct {
	Tally
	measure trial.Measure
}

func (b *bench) add(current, challenger trial.Score) {
	b.Add([2]trial.Report{
		{Model: models[0], Measure: b.measure, Scores: []trial.Score{current}},
		{Model: models[1], Measure: b.measure, Scores: []trial.Score{challenger}},
	})
	b.Calls[1].Copied++
}

func (b *bench) verdict() Verdict {
	return Decide(Trial{Regression: b.measure == trial.AbsoluteError, Challenger: 1, Models: models}, []Tally{b.Tally})
}

var fraudLabel, okLabel = []byte("fraud"), []byte("ok")

// scoreOf scores the probability of a fraud.
func scoreOf(p float64, fraud bool, weight float64) trial.Score {
	if fraud {
		return trial.Score{Label: fraudLabel, Loss: -math.Log(p), Right: p > 0.5, Weight: weight}
	}
	return trial.Score{Label: okLabel, Loss: -math.Log(1 - p), Right: p <= 0.5, Weight: 1}
}

// logistic learns by gradient descent from one number.
type logistic struct{ bias, slope float64 }

func (m *logistic) predict(x float64) float64 { return 1 / (1 + math.Exp(-m.bias-m.slope*x)) }

func (m *logistic) learn(x float64, fraud bool, weight float64) {
	off := m.predict(x)
	if fraud {
		off--
	}
	m.bias -= 0.01 * weight * off
	m.slope -= 0.01 * weight * off * x
}

// stream describes payments. Each of two models sees another noisy number, whose mean a fraud raises by its signal.
type stream struct {
	frauds, weight float64
	signals        [2]float64
	delay          int // of labels, in examples
	repeats        int // examples of one sender, with equal numbers
}

// run returns the first verdict with a winner, when it looks after every 100 of n examples.
func (s stream) run(seed uint64, measure trial.Measure, n int) Verdict {
	type example struct {
		fraud bool
		x, p  [2]float64
	}
	random, b := rand.New(rand.NewPCG(seed, 0)), bench{measure: measure}
	var learners [2]logistic
	var waiting []example
	var x example
	for i := 0; b.Pairs.Examples < uint64(n); i++ {
		if i%s.repeats == 0 {
			x = example{fraud: random.Float64() < s.frauds, x: [2]float64{random.NormFloat64(), random.NormFloat64()}}
			if x.fraud {
				x.x = [2]float64{x.x[0] + s.signals[0], x.x[1] + s.signals[1]}
			}
		}
		x.p = [2]float64{learners[0].predict(x.x[0]), learners[1].predict(x.x[1])}
		waiting = append(waiting, x)
		if len(waiting) <= s.delay {
			continue
		}
		labeled := waiting[0]
		waiting = waiting[1:]
		scores := [2]trial.Score{scoreOf(labeled.p[0], labeled.fraud, s.weight), scoreOf(labeled.p[1], labeled.fraud, s.weight)}
		for side := range learners {
			learners[side].learn(labeled.x[side], labeled.fraud, scores[side].Weight)
		}
		b.add(scores[0], scores[1])
		if b.Pairs.Examples%100 != 0 {
			continue
		}
		if v := b.verdict(); v.Better != Undecided {
			return v
		}
	}
	return b.verdict()
}

// In 1,000 trials of equally good models, with late labels, weights and a look every 100 examples, at most 5 % ever name a winner.
func TestEqualModelsRarelyHaveAWinner(t *testing.T) {
	need.Extra(t)
	equal := [2]float64{1.8, 1.8}
	for name, c := range map[string]struct {
		stream
		measure trial.Measure
	}{
		"weighted frauds":     {stream{frauds: 0.02, weight: 25, signals: equal, delay: 300, repeats: 1}, trial.LogLoss},
		"recurring senders":   {stream{frauds: 0.2, weight: 4, signals: equal, delay: 300, repeats: 6}, trial.LogLoss},
		"by their error rate": {stream{frauds: 0.05, weight: 10, signals: equal, delay: 1000, repeats: 3}, trial.ErrorRate},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			winners := 0
			for seed := range uint64(1000) {
				if c.run(seed, c.measure, 3000).Better != Undecided {
					winners++
				}
			}
			t.Logf("%d of 1000 trials name a winner", winners)
			if winners > 50 {
				t.Fail()
			}
		})
	}
}

func TestBetterModelWins(t *testing.T) {
	for want, signals := range map[string][2]float64{Current: {1.8, 0}, Challenger: {1, 2.5}} {
		for seed := range uint64(20) {
			v := stream{frauds: 0.02, weight: 25, signals: signals, delay: 300, repeats: 1}.run(seed, trial.LogLoss, 20000)
			if v.Better != want || len(v.RareLabels) != 1 || v.RareLabels[0].Label != "fraud" || v.Difference.Low > 0 != (want == Current) {
				t.Errorf("seed %d: %+v with %+v, want %s", seed, v, v.Difference, want)
			}
		}
	}
}

func TestVerdicts(t *testing.T) {
	// errors adds examples for which the models are off by these, with some noise.
	errors := func(b *bench, n int, current, challenger float64) {
		for i := range n {
			b.add(trial.Score{Loss: current, Weight: 1}, trial.Score{Loss: challenger + 0.1*float64(i%3-1), Weight: 1})
		}
	}
	better := func(b *bench) { errors(b, 1000, 2, 1) }
	for _, c := range []struct {
		run            func(*bench)
		better, reason string
	}{
		{func(*bench) {}, Undecided, "too early"},
		{func(b *bench) { errors(b, 199, 2, 1) }, Undecided, "too early"},
		{better, Challenger, "the challenger is better"},
		{func(b *bench) { errors(b, 1000, 1, 2) }, Current, "the current model is better"},
		{func(b *bench) { errors(b, 300, 1, 1) }, Undecided, "could be chance"},
		{func(b *bench) { errors(b, 9000, 1, 0.996) }, Undecided, "no practical difference"},
		{func(b *bench) { errors(b, 7000, 1, 1.5); errors(b, 2500, 1, 0.99) }, Undecided, "not lately"},
		{func(b *bench) { better(b); b.Calls[1].Refused, b.Calls[1].Missed = 1, 1 }, Undecided, "refuses calls"},
		{func(b *bench) { errors(b, 1000, 1, 2); b.Calls[1].Refused, b.Calls[1].Missed = 99, 99 }, Current, "is better"},
		{func(b *bench) { better(b); b.Calls[1].Missed = 1 }, Challenger, "is better"},
		{func(b *bench) { errors(b, 1000, 1, 2); b.Calls[1].Missed = 99 }, Undecided, "missed too many"},
		{func(b *bench) { better(b); b.Pairs.Models[0]++ }, Undecided, "too early"}, // the model has been replaced
		{func(b *bench) { better(b); errors(b, 1, math.Inf(1), math.NaN()) }, Undecided, ""},
		{func(b *bench) {
			for range 500 { // while the challenger is empty
				b.add(trial.Score{Loss: 2, Weight: 1}, trial.Score{None: true})
			}
			better(b)
		}, Challenger, "is better"},
		{func(b *bench) {
			better(b)
			for range 500 {
				b.add(trial.Score{Loss: 2, Weight: 1}, trial.Score{None: true})
			}
		}, Undecided, "has no answer"},
		{func(b *bench) {
			for range mostSilent + 1 { // its converter ignores all columns
				b.add(trial.Score{None: true}, trial.Score{Loss: 2, Weight: 1})
			}
		}, Challenger, "the current model has had no answer"},
		{func(b *bench) {
			for range mostSilent + 1 {
				b.add(trial.Score{Loss: 2, Weight: 1}, trial.Score{None: true})
			}
		}, Undecided, "the challenger has had no answer"},
	} {
		b := &bench{measure: trial.AbsoluteError}
		c.run(b)
		var stored Tally
		if err := json.Unmarshal(b.Text(), &stored); err != nil {
			t.Fatal(err)
		}
		b.Tally = stored
		v := b.verdict()
		if v.Better != c.better || !strings.Contains(v.Reason, c.reason) || c.reason != "" && v.Equivalent != (c.reason == "no practical difference") {
			t.Errorf("%s, because %s; want %s, because %s", v.Better, v.Reason, c.better, c.reason)
		}
	}
}

// A model that never reports a fraud has the lower error rate, and must not be recommended for that.
func TestRareLabelOverrulesErrorRate(t *testing.T) {
	b := &bench{measure: trial.ErrorRate}
	for i := range 5000 {
		fraud, suspicion := i%50 == 0, 0.1
		if fraud || i%7 == 0 {
			suspicion = 0.9
		}
		b.add(scoreOf(suspicion, fraud, 1), scoreOf(0.1, fraud, 1))
	}
	if v := b.verdict(); v.Better != Undecided || !strings.Contains(v.Reason, `finds only 0 of 100 examples of "fraud"`) {
		t.Errorf("%s, because %s", v.Better, v.Reason)
	}
}

// The tallies of several proxies count together, whichever side is the challenger.
func TestTalliesAndPromotion(t *testing.T) {
	var tallies []Tally
	for range 3 {
		b := &bench{measure: trial.AbsoluteError}
		for i := range 100 {
			b.add(trial.Score{Loss: 3, Weight: 1}, trial.Score{Loss: float64(i % 3), Weight: 1})
		}
		tallies = append(tallies, b.Tally)
	}
	for side, want := range []string{Current, Challenger} {
		v := Decide(Trial{Regression: true, Challenger: side, Models: models}, tallies)
		if v.Better != want || v.Current.Examples != 300 || math.Abs(v.Difference.Value-(*v.Challenger.MAE-*v.Current.MAE)) > 1e-9 {
			t.Errorf("with the challenger on side %d: %+v", side, v)
		}
	}
}
