package engines_test

import (
	"encoding/json"
	"fmt"
	"math"
	"sync"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"github.com/jubatus/jubatus-go/integration/testkit/goldentest"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/engines"
	"github.com/jubatus/jubatus-go/rpc/jsonwire"
	"github.com/jubatus/jubatus-go/rpc/mpack"
	table "github.com/jubatus/jubatus-go/rpc/service"
	wire "github.com/jubatus/jubatus-go/rpc/wire/optional"
)

// This file tests that the evaluation is what a client has seen.

// totals is a part of the result of get_evaluation.
type totals struct {
	Examples, Right, MAE float64
	LogLoss              float64 `json:"log_loss"`
	Baselines            map[string]float64
}

func (r running) totals(t *testing.T, typ string) (got totals) {
	s, _ := table.Lookup(typ)
	m, _ := s.Method("get_evaluation")
	text := must(jsonwire.AppendResult(nil, m.Result.Type, r.must(t, m.Name, mpack.AppendBool(nil, true))))
	if err := json.Unmarshal(text, &got); err != nil {
		t.Fatal(err)
	}
	return got
}

// predictAt returns the encoded id of a prediction for x, and its other fields.
func (r running) predictAt(t *testing.T, x float64) (id []byte, rest list) {
	fields := must(goldentest.Decode(r.must(t, "predict", keyed("x", x).Append(nil)))).(list)
	return raw(fields[0].(string)), fields[1:]
}

var evaluatedRegressions = []string{
	third, `{"edition":2,"method":"adaptive"}`, `{"method":"adaptive"}`,
	`{"method":"PA","parameter":{"sensitivity":0.1},"converter":{"num_rules":[{"key":"*","type":"num"}]}}`,
}

// The targets are 0, 1, 2 and so on, in two calls.
func TestRegressionEvaluatesCallsInAdvance(t *testing.T) {
	for _, config := range evaluatedRegressions {
		for _, n := range []float64{10, 100} {
			m := start(t, "regression", config)
			var seen float64
			for _, first := range []float64{0, n} {
				var examples [][]byte
				seen = 0
				for y := first; y < first+n; y++ {
					d := keyed("x", math.Sqrt(y))
					seen += math.Abs(y-must(goldentest.Decode(m.ask(t, "regression", d))).(list)[0].(float64)) / n
					examples = append(examples, array(mpack.AppendFloat64(nil, y), d.Append(nil)))
				}
				m.must(t, "train", array(examples...))
			}
			got := m.totals(t, "regression")
			b := got.Baselines
			if diff := cmp.Diff([]float64{2 * n, seen, n, n, seen, n, (n + 1) / 2},
				[]float64{got.Examples, got.MAE, b["compared"], b["unanswered"], b["model_mae"], b["mean_mae"], b["previous_mae"]},
				cmpopts.EquateApprox(1e-9, 0)); diff != "" {
				t.Errorf("%s, calls of %v: %s", config, n, diff)
			}
		}
	}
}

// Late labels and batches get the same figures, whether or not scores are probabilities.
func TestClassifierEvaluatesEarlierAnswers(t *testing.T) {
	for edition := 1; edition <= 3; edition++ {
		for variant := range 4 {
			late, probabilities := variant&1 != 0, variant&2 != 0
			m := start(t, "classifier", fmt.Sprintf(`{"edition":%d,"method":"adaptive","parameter":{"probabilities":%v}}`, edition, probabilities))
			first := threeGroups("classifier", 90)[:50] // 0 is the most frequent label, and 1 the previous
			first[0], first[30] = first[30], first[0]
			m.must(t, "train", array(first...))
			loss := 50 * m.totals(t, "classifier").LogLoss
			if guesses := loss / math.Ln2; guesses < 47.9 || guesses > 50 { // the first examples reveal the labels
				t.Errorf("edition %d: the first call has the loss of %v guesses", edition, guesses)
			}
			var examples, ids, labels [][]byte
			var right float64
			for i := range 40 {
				label := fmt.Sprint(i / 30)
				d := keyed("x", float64(i)/40).Append(nil)
				answer := must(goldentest.Decode(m.must(t, "predict", d, mpack.AppendBool(nil, true)))).(list)
				if p := answer[3].(float64); answer[1] == label {
					right++
					loss -= math.Log(p)
				} else {
					loss -= math.Log(1 - p)
				}
				ids = append(ids, raw(answer[0].(string)))
				labels = append(labels, raw(label))
				examples = append(examples, array(raw(label), d))
			}
			if late {
				for i, id := range ids {
					m.must(t, "label", id, labels[i])
				}
			} else {
				m.must(t, "train", array(examples...))
			}
			want := totals{Examples: 90, Right: right, LogLoss: loss / 90, Baselines: map[string]float64{
				"compared": 40, "unanswered": 50, "sample_size": 40, "model_accuracy": right / 40, "most_frequent_accuracy": 0.75, "previous_accuracy": 0.25,
			}}
			if diff := cmp.Diff(want, m.totals(t, "classifier"), cmpopts.EquateApprox(1e-4, 0)); diff != "" {
				t.Errorf("edition %d, late %v, probabilities %v: %s", edition, late, probabilities, diff)
			}
		}
	}
}

func TestUntrainedRegressionHasNoAnswer(t *testing.T) {
	const neighbors = `{"method":"euclidean","parameter":{"nearest_neighbor_num":1},"converter":{"num_rules":[{"key":"*","type":"num"}]}}`
	for _, config := range append(evaluatedRegressions, neighbors) {
		m := start(t, "regression", config)
		first, none := m.predictAt(t, 1)
		second, _ := m.predictAt(t, 1)
		m.must(t, "label", first, mpack.AppendFloat64(nil, 1000))
		last, answer := m.predictAt(t, 1)
		m.must(t, "label", second, mpack.AppendFloat64(nil, 5000))
		m.must(t, "label", last, mpack.AppendFloat64(nil, 1010))
		got := m.totals(t, "regression")
		if !math.IsNaN(none[0].(float64)) || got.Examples != 3 || got.MAE != math.Abs(1010-answer[0].(float64)) || got.Baselines["previous_mae"] != 10 {
			t.Errorf("%s: the answers %v and %v give %+v", config, none, answer, got)
		}
	}
}

func TestOnlyLearnedExamplesAreEvaluated(t *testing.T) {
	m := start(t, "classifier", `{"edition":3,"method":"adaptive","columns":{"w":"weight"},
		"parameter":{"unlearner":"lru","unlearner_parameter":{"max_size":2,"sticky_pattern":"*"}}}`)
	examples := threeGroups("classifier", 90)
	examples[5] = array(raw("0"), keyed("w", 0.0).Append(nil))
	_, _, err := m.trainRecorded(examples)
	if got := m.totals(t, "classifier"); err == nil || got.Examples != 59 {
		t.Errorf("%v examples, want 59; the error is %v", got.Examples, err)
	}
}

// A replay lacks the answers from before a call, and must not report better ones.
func TestReplayDoesNotEvaluateBatches(t *testing.T) {
	for _, config := range evaluatedRegressions {
		live, restored := start(t, "regression", config), start(t, "regression", config)
		for _, n := range []int{10, 1, 100} {
			_, journal, err := live.trainRecorded(threeGroups("regression", n))
			if err != nil || restored.replayTrain(journal) != nil {
				t.Fatalf("%s refuses %d examples: %v", config, n, err)
			}
		}
		if got := restored.totals(t, "regression"); got.Examples != 1 {
			t.Errorf("%s: %v examples, want the single one", config, got.Examples)
		}
	}
}

func TestNeighborsEvaluateAFewInAdvance(t *testing.T) {
	m := start(t, "classifier", `{"method":"euclidean","parameter":{"nearest_neighbor_num":1,"local_sensitivity":1},"converter":"auto"}`)
	m.must(t, "train", array(threeGroups("classifier", 90)...))
	if got := m.totals(t, "classifier"); got.Examples != 8 || got.Right != 0 {
		t.Errorf("an empty model reports %+v", got)
	}
}

func TestConcurrentBatchesCountOnce(t *testing.T) {
	for _, typ := range []string{"classifier", "regression"} {
		for _, config := range []string{third, `{"edition":2,"method":"adaptive"}`} {
			m := start(t, typ, config)
			train := m.Handlers()["train"]
			var lock sync.RWMutex
			var clients sync.WaitGroup
			for range 4 {
				clients.Go(func() {
					for _, n := range []int{5, 50, 45} {
						c := engine.Call{N: 1, Args: mpack.NewReader(array(threeGroups(typ, n)...))}
						c.Begin(&lock, table.Update)
						if err := train(&c); err != nil {
							t.Error(err)
						}
					}
				})
			}
			clients.Wait()
			if got := m.totals(t, typ); got.Examples != 400 {
				t.Errorf("%s %s: %v examples, want 400", typ, config, got.Examples)
			}
		}
	}
}

// Without these lists, a proxy could only add up the windows of its servers.
func TestServersOfClustersListTheirLatestExamples(t *testing.T) {
	request := mpack.NewReader(wire.AskForLatest(array(raw("name"))))
	must(request.ArrayHeader())
	must(request.Raw())
	params := append(mpack.AppendArrayHeader(nil, 2), request.Rest()...) // handlers do not get the name

	for _, model := range [][2]string{
		{"classifier", third}, {"classifier", `{"method":"adaptive"}`},
		{"regression", third}, {"regression", `{"method":"adaptive"}`},
		{"bandit", third}, {"bandit", `{"method":"ucb1","parameter":{"assume_unrewarded":false}}`},
		{"recommender", `{"edition":3,"method":"items"}`},
	} {
		factory, _ := engines.Lookup(model[0])
		call := goldentest.InProcess(goldentest.Build(t, factory, model[1], goldentest.Env(true)))
		result, err := call("get_evaluation", params)
		if _, list := wire.SplitLatest(result); err != nil || list == nil {
			t.Errorf("%v returns no list: %v", model, err)
		}
	}
}
