package classifier

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/integration/testkit/goal"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/rpc/datum"
	"github.com/jubatus/jubatus-go/rpc/mpack"
	"github.com/jubatus/jubatus-go/rpc/service"
)

const plainConverter = `{"string_rules":[{"key":"*","type":"str","sample_weight":"bin","global_weight":"bin"}],"num_rules":[{"key":"*","type":"num"}]}`

// bare calls a handler as the server does, again and again with one Call.
type bare struct {
	handlers map[string]engine.Handler
	model    sync.RWMutex
	call     engine.Call
}

func newBare(e engine.Engine) *bare { return &bare{handlers: e.Handlers()} }

// do calls a method with arguments that are already encoded.
func (b *bare) do(h engine.Handler, lock service.Lock, args []byte, n int) error {
	b.call = engine.Call{Context: context.Background(), Args: mpack.NewReader(args), N: n, Out: b.call.Out[:0]}
	b.call.Begin(&b.model, lock)
	err := h(&b.call)
	b.call.Unlock()
	return err
}

func labeled(label string, d *datum.Datum) []byte {
	b := mpack.AppendArrayHeader(nil, 1)
	b = mpack.AppendArrayHeader(b, 2)
	b = mpack.AppendRaw(b, label)
	return d.Append(b)
}

// categories makes n calls to train and to classify, each with a hundred data
// of 30 strings with a thousand values each, which together are a table that no
// near cache holds.
func categories(n int) (train, classify [][]byte) {
	r := rand.New(rand.NewPCG(1, 2))
	for range n {
		t, c := mpack.AppendArrayHeader(nil, 100), mpack.AppendArrayHeader(nil, 100)
		for range 100 {
			var d datum.Datum
			for j := range 30 {
				d.AddString(fmt.Sprintf("category%d", j), fmt.Sprintf("value%d", r.IntN(1000)))
			}
			t = mpack.AppendArrayHeader(t, 2)
			t = mpack.AppendRaw(t, fmt.Sprintf("label%d", r.IntN(10)))
			t, c = d.Append(t), d.Append(c)
		}
		train, classify = append(train, t), append(classify, c)
	}
	return train, classify
}

// BenchmarkCategories is per hundred data.
func BenchmarkCategories(b *testing.B) {
	train, classify := categories(300)
	for _, m := range []struct {
		method string
		lock   service.Lock
		inputs [][]byte
	}{{"train", service.Update, train}, {"classify", service.Analysis, classify}} {
		b.Run(m.method, func(b *testing.B) {
			c := newBare(build(b, arowConfig, false))
			for _, args := range train {
				if err := c.do(c.handlers["train"], service.Update, args, 1); err != nil {
					b.Fatal(err)
				}
			}
			b.ReportAllocs()
			for i := 0; b.Loop(); i++ {
				if err := c.do(c.handlers[m.method], m.lock, m.inputs[i%len(m.inputs)], 1); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}

// words makes n calls to train and to classify, each with one datum. Its
// strings and numbers depend slightly on its label.
func words(n, strings, nums, labels int) (train, classify [][]byte) {
	r := rand.New(rand.NewPCG(1, 2))
	for i := range n {
		var d datum.Datum
		label := i % labels
		for j := range strings {
			d.AddString(fmt.Sprintf("key%02d", j), fmt.Sprintf("word%d", (r.IntN(50)+label*7)%100))
		}
		for j := range nums {
			d.AddNum(fmt.Sprintf("num%02d", j), r.NormFloat64()+float64(label%3))
		}
		train = append(train, labeled(fmt.Sprintf("label%d", label), &d))
		classify = append(classify, d.Append(mpack.AppendArrayHeader(nil, 1)))
	}
	return train, classify
}

func benchmark(b *testing.B, cfg, method string, lock service.Lock, strings, nums int) {
	e := build(b, cfg, false)
	train, classify := words(2000, strings, nums, 10)
	c := newBare(e)
	for _, args := range train {
		if err := c.do(c.handlers["train"], service.Update, args, 1); err != nil {
			b.Fatal(err)
		}
	}
	inputs := train
	if method == "classify" {
		inputs = classify
	}
	handler := c.handlers[method]
	b.ReportAllocs()
	i := 0
	for b.Loop() {
		if err := c.do(handler, lock, inputs[i%len(inputs)], 1); err != nil {
			b.Fatal(err)
		}
		i++
	}
}

const arowConfig = `{"method":"AROW","parameter":{"regularization_weight":1.0},"converter":` + plainConverter + `}`

func BenchmarkTrainAROW30x10(b *testing.B) {
	benchmark(b, arowConfig, "train", service.Update, 30, 0)
}

func BenchmarkTrainPA30x10(b *testing.B) {
	benchmark(b, `{"method":"PA","converter":`+plainConverter+`}`, "train", service.Update, 30, 0)
}

func BenchmarkClassify30x10(b *testing.B) {
	benchmark(b, arowConfig, "classify", service.Analysis, 30, 0)
}

func BenchmarkTrain64num(b *testing.B) {
	benchmark(b, arowConfig, "train", service.Update, 0, 64)
}

// BenchmarkEvaluation reports how much time evaluation adds to training, in
// percent; it may be 5. Both are measured in turns, and slow runs are ignored,
// because other processes slow down some.
func BenchmarkEvaluation(b *testing.B) {
	const calls = 200 // in a run
	off := strings.Replace(arowConfig, "{", `{"evaluate":false,`, 1)
	for _, data := range []struct {
		name                  string
		strings, nums, labels int
	}{{"strings=30/labels=10", 30, 0, 10}, {"strings=30/labels=20", 30, 0, 20}, {"nums=64/labels=10", 0, 64, 10}} {
		b.Run(data.name, func(b *testing.B) {
			train, _ := words(2000, data.strings, data.nums, data.labels)
			models := []*bare{newBare(build(b, arowConfig, false)), newBare(build(b, off, false))}
			var took [2][]float64
			for i := 0; i < 10 || b.Loop(); i++ {
				for k := range models {
					if i%2 == 1 {
						k = 1 - k // the second one finds the data in the cache
					}
					c := models[k]
					learn, start := c.handlers["train"], time.Now()
					for j := range calls {
						if err := c.do(learn, service.Update, train[(i*calls+j)%len(train)], 1); err != nil {
							b.Fatal(err)
						}
					}
					took[k] = append(took[k], float64(time.Since(start).Nanoseconds())/calls)
				}
			}
			for k := range took {
				slices.Sort(took[k])
			}
			on, off := took[0][len(took[0])/10], took[1][len(took[1])/10]
			b.ReportMetric(0, "ns/op")
			b.ReportMetric(off, "ns/example")
			b.ReportMetric(100*(on/off-1), "%more")
		})
	}
}

// BenchmarkEditions compares the cost of learning one datum with the recommended method.
func BenchmarkEditions(b *testing.B) {
	for _, shape := range [][2]int{{30, 0}, {0, 8}, {0, 64}, {8, 6}, {1, 20}} {
		train, _ := words(2000, shape[0], shape[1], 10)
		for edition := 1; edition <= 2; edition++ {
			b.Run(fmt.Sprintf("strings=%d/numbers=%d/edition=%d", shape[0], shape[1], edition), func(b *testing.B) {
				c := newBare(build(b, fmt.Sprintf(`{"edition":%d,"method":"adaptive"}`, edition), false))
				b.ReportAllocs()
				for i := 0; b.Loop(); i++ {
					if err := c.do(c.handlers["train"], service.Update, train[i%len(train)], 1); err != nil {
						b.Fatal(err)
					}
				}
			})
		}
	}
}

// Training takes at most 1.2 times as long in edition 2 as in edition 1. Data with both strings
// and few numbers have no goal with "auto", because only edition 2 learns their products.
func BenchmarkGoalEditions(b *testing.B) {
	const adaptive, pa = `{"method":"adaptive"}`, `{"method":"PA","converter":` + plainConverter + `}`
	strings30, _ := words(2000, 30, 0, 10)
	numbers8, _ := words(2000, 0, 8, 10)
	numbers64, _ := words(2000, 0, 64, 10)
	bulk, _ := categories(300)
	compareEditions(b, "adaptive, 30 strings", adaptive, strings30, 200, 500)
	compareEditions(b, "adaptive, 8 numbers", adaptive, numbers8, 200, 500)
	compareEditions(b, "adaptive, 64 numbers", adaptive, numbers64, 200, 500)
	compareEditions(b, "PA, 30 strings", pa, strings30, 200, 500)
	compareEditions(b, "AROW, 30 strings", arowConfig, strings30, 200, 500)
	compareEditions(b, "AROW, 30 strings with 1,000 values", arowConfig, bulk, 2, 500)
	compareEditions(b, "AROW, 64 numbers", arowConfig, numbers64, 200, 500)
	compareEditions(b, "NN, 64 numbers", neighborConfig("lsh", threeNearest), numbers64, 100, 100)
}

// The same holds for learning 20 Newsgroups once.
func BenchmarkGoalEditionsOfTexts(b *testing.B) {
	documents, _ := newsgroups(b)
	var train [][]byte
	for _, d := range documents {
		train = append(train, labeled(d.label, &datum.Datum{Strings: []datum.Pair{{Key: []byte("message"), Value: d.text}}}))
	}
	compareEditions(b, "adaptive, 20 Newsgroups", `{"method":"adaptive"}`, train, 50, len(train)/50)
	compareEditions(b, "PA, 20 Newsgroups", newsConfig, train, 50, len(train)/50)
}

const withoutNetwork = `{"edition":2,"method":"adaptive","parameter":{"linear":true}}`

// trainer returns a function that trains a new model with some calls in each step.
func trainer(b *testing.B, cfg string, train [][]byte, calls int) func(step int) {
	c := newBare(build(b, cfg, false))
	return func(step int) {
		for i := range calls {
			if err := c.do(c.handlers["train"], service.Update, train[(step*calls+i)%len(train)], 1); err != nil {
				b.Fatal(err)
			}
		}
	}
}

// compareEditions trains a model of each edition, without a network, in some steps of some calls.
func compareEditions(b *testing.B, what, cfg string, train [][]byte, calls, steps int) {
	second := strings.Replace(cfg, "{", `{"edition":2,`, 1)
	if cfg == `{"method":"adaptive"}` {
		second = withoutNetwork
	}
	goal.Ratio(b, "edition 2 to 1: classifier "+what, steps, trainer(b, cfg, train, calls), trainer(b, second, train, calls), 1.2)
}

// With its network, the recommended method takes at most ten times as long. No row repeats, because
// the network would ignore it.
func BenchmarkGoalNetwork(b *testing.B) {
	const calls, steps = 200, 200
	for _, shape := range [][2]int{{30, 0}, {0, 8}, {0, 64}, {8, 6}} {
		train, _ := words(calls*steps, shape[0], shape[1], 10)
		what := fmt.Sprintf("with the network to without: %d strings and %d numbers", shape[0], shape[1])
		goal.Ratio(b, what, steps, trainer(b, withoutNetwork, train, calls), trainer(b, `{"edition":2,"method":"adaptive"}`, train, calls), 10)
	}
}
