package stat

import (
	"bytes"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/integration/testkit/goal"
	"github.com/jubatus/jubatus-go/integration/testkit/goldentest"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/engine/config"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

const twoKeys = `{"edition": 2, "window_size": 5, "max_keys": 2}`

func (n node) want(want goldentest.Value, method string, params ...goldentest.Value) {
	n.t.Helper()
	if got, err := n.try(method, params...); got != want {
		n.t.Errorf("%s%v: %v, %v, want %v", method, params, got, err, want)
	}
}

func (n node) refuses(want, method string, params ...goldentest.Value) {
	n.t.Helper()
	if got, err := n.try(method, params...); err == nil || !strings.Contains(err.Error(), want) {
		n.t.Errorf("%s%v: %v, %v, want the error %q", method, params, got, err, want)
	}
}

func TestPerKeyConfig(t *testing.T) {
	for _, text := range []string{
		`{"edition":2}`, `{"edition":2,"window_size":0}`, `{"edition":2,"window_size":1,"max_keys":0}`, `{"window_size":1,"max_keys":1}`,
	} {
		cfg, err := config.Parse([]byte(text))
		if err != nil {
			t.Fatal(err)
		}
		if _, err := New(cfg, goldentest.Env(false)); err == nil {
			t.Errorf("%s is accepted", text)
		}
	}
}

// Each key answers like a server of edition 1 that has only this key, also after its model is loaded.
func TestEachKeyHasAWindow(t *testing.T) {
	const cfg = `{"edition": 2, "window_size": 7}`
	n, r := newNode(t, cfg), rand.New(rand.NewPCG(1, 2))
	alone := map[string]node{}
	for i := range 600 {
		key, value := fmt.Sprint(r.IntN(20)), r.NormFloat64()
		if _, ok := alone[key]; !ok {
			alone[key] = newNode(t, `{"window_size": 7}`)
		}
		n.push(key, value)
		alone[key].push(key, value)
		if i%100 == 50 {
			model := n.Pack(nil)
			n = newNode(t, cfg)
			goldentest.Load(t, n.Engine, model, engine.FromFile)
		}
		for _, call := range [][]goldentest.Value{{"sum"}, {"mean"}, {"stddev"}, {"min"}, {"max"}, {"quantile", 0.3}, {"moment", int64(3), 0.5}} {
			method, params := call[0].(string), slices.Concat([]goldentest.Value{key}, call[1:])
			if got, want := n.ask(method, params...), alone[key].ask(method, params...); math.Abs(got-want) > 1e-9 {
				t.Fatalf("%s%v: %v, want %v", method, params, got, want)
			}
		}
	}
}

func TestMethodsOfBothEditions(t *testing.T) {
	for _, cfg := range []string{twoKeys, `{"window_size": 6}`} {
		n := newNode(t, cfg)
		n.push("a", 99, 40, 10, 30, 20, 100)
		n.push("b", 7)
		n.want(int64(5), "count", "a")
		n.want(40.0, "mean", "a")
		for p, want := range map[float64]float64{0: 10, 0.125: 15, 0.5: 30, 0.875: 70, 1: 100} {
			n.want(want, "quantile", "a", p)
			n.want(7.0, "quantile", "b", p)
		}
		for _, p := range []float64{-0.1, 95, math.NaN()} {
			n.refuses("must be from 0 to 1", "quantile", "a", p)
		}
		n.want(true, "remove_key", "a")
		n.want(false, "remove_key", "a")
		n.want(int64(0), "count", "a")
		n.refuses("has no values", "mean", "a")
		n.refuses("has no values", "quantile", "a", 0.5)
		n.want(7.0, "sum", "b")
	}
}

func TestHardValues(t *testing.T) {
	n := newNode(t, twoKeys)
	n.push("a", 1e50, 1, -1e50)
	n.want(1.0, "sum", "a")
	n.refuses("not a finite number", "moment", "a", int64(9), 0.0)
	n.refuses("at least 0", "moment", "a", int64(-1), 0.0)
	n.push("a", 0.1, 0.1, 0.1, 0.1, 0.1)
	n.want(0.1, "mean", "a")
	n.want(0.0, "stddev", "a")
	n.push("b", 1<<52, 1<<52+1)
	n.want(0.5, "stddev", "b")
}

func TestLimitOfKeys(t *testing.T) {
	n := newNode(t, twoKeys)
	n.push("a", 1)
	n.push("b", 2)
	n.refuses("max_keys is 2", "push", "c", 3.0)
	n.push("a", 4)
	n.want(5.0, "sum", "a")
	status := map[string]string{}
	n.Status(func(key, value string) { status[key] = value })
	if status["num_keys"] != "2" || status["max_keys"] != "2" || status["num_refused_pushes"] != "1" {
		t.Errorf("the status is %v", status)
	}
	n.want(true, "remove_key", "b")
	n.push("c", 3)

	// A backup of several servers keeps all keys.
	other := newNode(t, twoKeys)
	other.push("d", 6)
	env := goldentest.Env(false)
	env.Combine = true
	combined := goldentest.Build(t, New, twoKeys, env)
	goldentest.Load(t, combined, n.Pack(nil), engine.FromFile)
	goldentest.Load(t, combined, other.Pack(nil), engine.FromFile)
	goldentest.Load(t, n.Engine, combined.Pack(nil), engine.FromFile)
	for key, sum := range map[string]float64{"a": 5, "c": 3, "d": 6} {
		n.want(sum, "sum", key)
	}
	n.refuses("has 3 keys", "push", "e", 1.0)
}

func TestPerKeyEntropy(t *testing.T) {
	a, b := newNode(t, twoKeys), newNode(t, twoKeys)
	a.want(0.0, "entropy", "")
	a.push("a", 1, 2, 3)
	a.want(0.0, "entropy", "")
	b.push("b", 1)
	if _, err := goldentest.Mix(a.Engine, b.Engine); err != nil {
		t.Fatal(err)
	}
	joined := newNode(t, twoKeys)
	goldentest.Load(t, joined.Engine, a.Pack(nil), engine.FromPeer)
	joined.want(int64(0), "count", "a")
	for _, n := range []node{a, b, joined} {
		if got := n.ask("entropy", ""); !near(got, -0.75*math.Log(0.75)-0.25*math.Log(0.25)) {
			t.Errorf("the entropy is %v", got)
		}
	}
}

func FuzzPerKeyModel(f *testing.F) {
	n := newNode(f, twoKeys)
	n.push("a", 1, 2, 3, 4, 5, 6)
	n.push("b", -1)
	f.Add(n.Pack(nil))
	f.Fuzz(func(t *testing.T, model []byte) {
		n, r := newNode(t, twoKeys), mpack.NewReader(model)
		commit, err := n.Unpack(&r, engine.FromFile)
		if err != nil {
			return
		}
		commit()
		packed := n.Pack(nil)
		goldentest.Load(t, n.Engine, packed, engine.FromFile)
		if !bytes.Equal(packed, n.Pack(nil)) {
			t.Error("what was packed is unpacked as something else")
		}
		for key := range n.Engine.(*perKey).windows {
			n.push(key, 1)
			if median := n.ask("quantile", key, 0.5); !(n.ask("min", key) <= median && median <= n.ask("max", key)) {
				t.Errorf("the median of %q is %v", key, median)
			}
		}
		if entropy := n.ask("entropy", ""); !(entropy >= 0) || math.IsInf(entropy, 0) {
			t.Errorf("the entropy is %v", entropy)
		}
	})
}

// BenchmarkGoalPerKeyScaling pushes 200 values to each key in turns, and asks for a quantile of each.
func BenchmarkGoalPerKeyScaling(b *testing.B) {
	use := func(keys int) func(int) {
		return func(int) {
			n := newNode(b, `{"edition": 2, "window_size": 128}`)
			push, r := goldentest.Direct(n.Engine, "push"), rand.New(rand.NewPCG(1, 2))
			var params []byte
			for i := range 200 * keys {
				params = mpack.AppendRaw(mpack.AppendArrayHeader(params[:0], 2), fmt.Sprint("host", i%keys))
				if _, err := push(mpack.AppendFloat64(params, r.NormFloat64())); err != nil {
					b.Fatal(err)
				}
			}
			for i := range keys {
				n.ask("quantile", fmt.Sprint("host", i), 0.95)
			}
		}
	}
	goal.Ratio(b, "stat: time for 10,000 keys as a multiple of that for 1,000", 5, use(1_000), use(10_000), 15)
}

func BenchmarkPerKey(b *testing.B) {
	n, r := newNode(b, `{"edition": 2, "window_size": 128}`), rand.New(rand.NewPCG(1, 2))
	for range 128 {
		n.push("key", r.NormFloat64())
	}
	for _, method := range []string{"stddev", "quantile", "push"} {
		handle, params := goldentest.Direct(n.Engine, method), goldentest.Append(nil, goldentest.List{"key", 0.95})
		b.Run(method, func(b *testing.B) {
			for b.Loop() {
				if _, err := handle(params); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}
