package evaluation

import (
	"math"
	"slices"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// In bulk, few examples are answered, all count, and a periodic pattern does not bias the estimate.
func TestSample(t *testing.T) {
	clock := newClock()
	a := NewAnswers(clock.env())
	train := func(n int) (answered int) {
		var b Batch
		a.Plan(&b, n)
		if err := b.Ask(func(i int) error {
			answered++
			a.Hold(&b, []byte("a"), Answer{Label: "b", Right: i%4 != 0 && i < n/2})
			return nil
		}); err != nil {
			t.Fatal(err)
		}
		for range n {
			a.Learned(&b, []byte("a"))
		}
		return answered
	}
	if got := train(5000); got != 5000 {
		t.Errorf("%d answers in the first call", got)
	}
	for range 200 {
		if got := train(5000); got != 100 {
			t.Fatalf("%d answers in bulk, want 100", got)
		}
	}
	r := a.report()
	if accuracy := r.total.mean(r.total.first); r.total.examples != 1_005_000 || math.Abs(accuracy-0.375) > 0.01 || r.drifts != 0 {
		t.Errorf("%d examples with the accuracy %v and %d drifts", r.total.examples, accuracy, r.drifts)
	}
	if got := r.many.baselines.sampleSize(); got != 100 {
		t.Errorf("the sample size is %v", got)
	}
	if want := (engine.Metric{Name: "accuracy", Value: r.many.mean(r.many.first)}); !slices.Contains(a.Quality(), want) {
		t.Errorf("the metrics are %v, want %v", a.Quality(), want)
	}
	clock.at = clock.at.Add(2 * time.Second)
	if got := train(1000); got != 1000 {
		t.Errorf("%d answers after a pause", got)
	}
}

// A cluster reports the coverage of all servers' ranges, and the average precision only where it is known.
func TestMergeCalibration(t *testing.T) {
	ranged := func(ranges, right float64) []byte {
		p := part{sums: sums{examples: 10}, baselines: baselines{answered: 10, weights: 10, coverage: coverage{ranges, right}}}
		return values.append(nil, &result{total: p, few: p, many: p, extended: true})
	}
	merged, err := Merge(nil, [][]byte{ranged(10, 8), ranged(0, 0), ranged(5, 5)})
	if err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(coverage{15, 13}, decode(t, values, merged).many.baselines.coverage, exactly); diff != "" {
		t.Error(diff)
	}

	want := map[string]float64{"fraud": 0.25}
	labeled := func(precisions map[string]float64) []byte {
		p := part{labels: []label{{name: "fraud"}, {name: "good"}}}
		return answers.append(nil, &result{total: p, few: p, many: p, precisions: precisions})
	}
	if merged, err = Merge(nil, [][]byte{labeled(want), labeled(nil)}); err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(want, decode(t, answers, merged).precisions); diff != "" {
		t.Error(diff)
	}
}

// A server of an earlier release counts in all metrics but the comparison.
func TestMergeBaselines(t *testing.T) {
	server := func(extended bool, targets ...float64) []byte {
		v := NewValues(newClock().env())
		for i, target := range targets {
			v.Add(target, Estimate{Value: target - 1, None: i == 0})
			v.Learned(nil, target)
		}
		r := v.report()
		r.extended = extended
		return values.append(nil, r)
	}
	old, a, b := server(false, 5, 6), server(true, 10, 20, 30), server(true, 1, 3)
	want := baselines{compared: 3, first: [3]float64{3, 27, 22}, second: [3]float64{3, 329, 204}, unanswered: 2, answered: 5, weights: 5}
	for _, results := range [][][]byte{{old, a, b}, {a, b, old}} {
		merged, err := Merge(nil, results)
		if err != nil {
			t.Fatal(err)
		}
		r := decode(t, values, merged)
		for _, p := range []part{r.total, r.few, r.many} {
			if diff := cmp.Diff(part{sums: sums{7, 5, 5, 2}, baselines: want}, p, exactly); diff != "" {
				t.Error(diff)
			}
		}
	}
	if merged, err := Merge(nil, [][]byte{old, old}); err != nil || decode(t, values, merged).extended {
		t.Errorf("a result has fields that no server has sent, or the error %v", err)
	}
}

func TestReadPrediction(t *testing.T) {
	answer, guess := string(mpack.AppendFloat64(nil, 3)), Guess{true, 1, 2}
	for rest, want := range map[string]Guess{
		"": {}, string(Guess{}.Append(nil)): {}, string(guess.Append(nil)): guess, string(mpack.AppendRaw(guess.Append(nil), "more")): guess,
	} {
		if got := ReadPrediction([]byte(answer + rest)); string(got.Answer) != answer || got.Guess != want {
			t.Errorf("%x: %+v", rest, got)
		}
	}
}
