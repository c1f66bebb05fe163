package engines_test

import (
	"bytes"
	"fmt"
	"math"
	"math/rand/v2"
	"reflect"
	"sync"
	"testing"

	"github.com/jubatus/jubatus-go/integration/testkit/goldentest"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/rpc/mpack"
	table "github.com/jubatus/jubatus-go/rpc/service"
)

// This file tests the order in which edition 3 learns the examples of a call.

// trainRecorded calls train, and returns the number of learned examples and what a journal would get.
func (r running) trainRecorded(examples [][]byte) (learned int, journal recording, err error) {
	c := engine.Call{N: 1, Args: mpack.NewReader(array(examples...))}
	c.Begin(new(sync.RWMutex), table.Update)
	c.Record(&journal, "train", 1)
	err = r.Handlers()["train"](&c)
	c.Recorded()
	return c.Learned, journal, err
}

// replayTrain replays calls of train, and returns the error of the last one.
func (r running) replayTrain(journal recording) (err error) {
	for _, change := range journal {
		var c engine.Call
		c.Begin(new(sync.RWMutex), table.Update)
		c.Replay(change)
		err = r.Handlers()["train"](&c)
	}
	return err
}

// threeGroups returns n examples, sorted by their head of 0, 1 or 2, which x reveals.
func threeGroups(typ string, n int) (examples [][]byte) {
	r := rand.New(rand.NewPCG(1, 2))
	for i := range n {
		group := float64(3 * i / n)
		head := raw(fmt.Sprint(group))
		if typ == "regression" {
			head = mpack.AppendFloat64(nil, group)
		}
		examples = append(examples, array(head, keyed("x", group+r.NormFloat64()/10).Append(nil)))
	}
	return examples
}

func TestSortedCallTeachesAllGroups(t *testing.T) {
	t.Parallel()
	const roomy = `{"edition":3,"method":"adaptive","parameter":{"unlearner":"lru","unlearner_parameter":{"max_size":3}}}`
	for _, c := range []struct{ typ, config string }{{"classifier", third}, {"classifier", roomy}, {"regression", third}} {
		for _, n := range []int{150, 6000} {
			m := start(t, c.typ, c.config)
			m.must(t, "train", array(threeGroups(c.typ, n)...))
			for group := range 3 {
				answer := must(goldentest.Decode(m.ask(t, c.typ, keyed("x", float64(group))))).(list)[0]
				if estimate, ok := answer.(float64); ok {
					if math.Abs(estimate-float64(group)) > 0.25 {
						t.Errorf("%d rows: the estimate for group %d is %v", n, group, estimate)
					}
					continue
				}
				score := func(label int) float64 { return answer.(list)[label%3].(list)[1].(float64) }
				if score(group) <= max(score(group+1), score(group+2)) {
					t.Errorf("%s, %d rows: the scores for group %d are %v", c.config, n, group, answer)
				}
			}
		}
	}
}

func TestShuffledCallsAreRepeatable(t *testing.T) {
	t.Parallel()
	for _, n := range []int{1, 9, 32, 33, 5000} {
		examples := threeGroups("regression", n)
		live, twin, restored := start(t, "regression", third), start(t, "regression", third), start(t, "regression", third)
		_, journal, err := live.trainRecorded(examples)
		if err != nil || restored.replayTrain(journal) != nil {
			t.Fatalf("%d rows are refused: %v", n, err)
		}
		twin.must(t, "train", array(examples...))
		if want := live.Pack(nil); !bytes.Equal(want, twin.Pack(nil)) || !bytes.Equal(want, restored.Pack(nil)) {
			t.Errorf("%d rows: the same call or its replay gives another model", n)
		}
	}
}

func TestHistoryKeepsTheOrder(t *testing.T) {
	var examples [][]byte
	for i := range 20 {
		examples = append(examples, array(raw("a"), keyed("card", "c", "x", float64(i)).Append(nil)))
	}
	const config = `{"edition":3,"method":"adaptive","columns":{"card":{"kind":"category","history":true}}}`
	_, journal, err := start(t, "classifier", config).trainRecorded(examples)
	if err != nil || len(journal) != 1 || !bytes.Contains(journal[0].Args, bytes.Join(examples, nil)) {
		t.Errorf("the examples are learned in another order (%v)", err)
	}
}

// Each night's call ends with the early frauds. In that order, they would find only each other in the card's recent history.
func TestHistoryIsShuffledWithEarlyLabels(t *testing.T) {
	payments := func(from, to, step int) (examples [][]byte) {
		for serial := from; serial < to; serial += step {
			examples = append(examples, array(raw(fmt.Sprint(serial%10 == 0)), keyed("card", "c", "serial", float64(serial)).Append(nil)))
		}
		return examples
	}
	const config = `{"edition":3,"method":"adaptive","parameter":{"linear":true},"columns":{"card":{"kind":"category","history":true}}}`
	m := start(t, "classifier", config)
	m.must(t, "train", array(payments(0, 600, 1)...))
	m.must(t, "train", array(payments(600, 900, 10)...))

	night := append(payments(601, 610, 1), payments(900, 950, 10)...)
	_, journal, err := m.trainRecorded(night)
	if err != nil || len(journal) != 1 || bytes.Contains(journal[0].Args, bytes.Join(night, nil)) {
		t.Errorf("the examples are learned in their order (%v)", err)
	}
}

func TestOneByOneKeepsTheOrder(t *testing.T) {
	examples := threeGroups("classifier", 100)
	whole, single := start(t, "classifier", third), start(t, "classifier", third)
	whole.must(t, "train", array(examples...), mpack.AppendBool(nil, true))
	for _, x := range examples {
		single.must(t, "train", array(x))
	}
	if !bytes.Equal(whole.Pack(nil), single.Pack(nil)) {
		t.Error("the models differ")
	}
}

func TestRefusedCallLearnsThePrecedingExamples(t *testing.T) {
	t.Parallel()
	const config = `{"edition":3,"method":"adaptive","columns":{"w":"weight","v":"vector"},
		"parameter":{"unlearner":"lru","unlearner_parameter":{"max_size":3,"sticky_pattern":"*"}}}`
	examples := func(n int, label string, values ...any) (all [][]byte) {
		for i := range n {
			all = append(all, array(raw(label), keyed(append(values, "x", float64(i))...).Append(nil)))
		}
		return all
	}
	short, long := []any{"v[0]", 1.0}, []any{"v[0]", 1.0, "v[1]", 2.0}
	for name, c := range map[string]struct{ earlier, good, bad [][]byte }{
		"weight":              {nil, examples(70, "a"), examples(1, "b", "w", -1.0)},
		"weight, not cached":  {nil, examples(4200, "a"), examples(1, "b", "w", -1.0)},
		"length in the call":  {nil, examples(20, "a", short...), examples(50, "b", long...)},
		"length in the model": {examples(20, "a", short...), examples(70, "a"), examples(50, "b", long...)},
		"full unlearner":      {append(examples(1, "c"), examples(1, "d")...), examples(70, "a"), examples(50, "b")},
	} {
		live, want, restored := start(t, "classifier", config), start(t, "classifier", config), start(t, "classifier", config)
		for _, m := range []running{live, want, restored} {
			m.must(t, "train", array(c.earlier...))
		}
		want.must(t, "train", array(c.good...))
		learned, journal, err := live.trainRecorded(append(append(c.good, c.bad...), examples(100, "c")...))
		if err == nil || learned != len(c.good) {
			t.Errorf("%s: %d examples are learned, want %d; the error is %v", name, learned, len(c.good), err)
		}
		labels := func(m running) any { return must(goldentest.Decode(m.must(t, "get_labels"))) }
		if !reflect.DeepEqual(labels(live), labels(want)) {
			t.Errorf("%s: the labels are %v, want %v", name, labels(live), labels(want))
		}
		if err := restored.replayTrain(journal); !bytes.Equal(live.Pack(nil), restored.Pack(nil)) {
			t.Errorf("%s: the replay gives another model, and the error %v", name, err)
		}
	}
}
