package engines_test

import (
	"bytes"
	"errors"
	"log/slog"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/integration/testkit/calltest"
	"github.com/jubatus/jubatus-go/integration/testkit/goldentest"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/engines"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// running is an engine that is called like on a server.
type running struct {
	engine.Engine
	call goldentest.Caller
}

func start(t testing.TB, typ, config string) running {
	factory, _ := engines.Lookup(typ)
	e := goldentest.Build(t, factory, config, engine.Env{
		ID: "127.0.0.1_9199", Log: slog.New(slog.DiscardHandler),
		Now: func() time.Time { return time.Unix(1500000000, 0) },
	})
	return running{e, goldentest.InProcess(e)}
}

// do makes a call and returns the answer or the error.
func (r running) do(t testing.TB, c calltest.Call) []byte {
	answer, err := r.call(c.Method.Name, c.Args())
	if _, ok := errors.AsType[*goldentest.CallError](err); ok {
		return mpack.AppendRaw(nil, err.Error())
	}
	if err != nil {
		t.Fatalf("%s: %v", c.Method.Name, err)
	}
	return bytes.Clone(answer)
}

// An engine that loads a model and its state continues exactly like the engine that
// has packed them.
func TestState(t *testing.T) {
	need.Sequential(t)
	t.Parallel()
	for _, path := range goldentest.Sample(t, "../../docs/examples/*/*.json") {
		typ := filepath.Base(filepath.Dir(path))
		text, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		// Clusterings must happen before and after.
		config := strings.NewReplacer(`"bucket_size": 1000`, `"bucket_size": 60`, `"bucket_size": 100`, `"bucket_size": 60`,
			`"compressed_bucket_size": 100`, `"compressed_bucket_size": 5`, `"bicriteria_base_size": 10`, `"bicriteria_base_size": 2`,
		).Replace(string(text))
		name := strings.TrimSuffix(filepath.Base(path), ".json")
		t.Run(typ+"/"+name, func(t *testing.T) {
			t.Parallel()
			// Loading a model changes the order in which features are added up.
			rounded := (typ == "recommender" || typ == "nearest_neighbor") && slices.Contains([]string{"cosine", "euclid"}, name)
			for seed := range need.Sample[uint64](1, 2) {
				continues(t, typ, config, seed, rounded)
			}
		})
	}
}

func continues(t *testing.T, typ, config string, seed uint64, rounded bool) {
	first, second := start(t, typ, config), start(t, typ, config)
	calls := calltest.New(typ, seed)
	for range 40 + 20*seed {
		first.do(t, calls.Update())
	}
	goldentest.Load(t, second, first.Pack(nil), engine.FromFile)
	state := engine.AppendState(nil, first.Engine)
	r := mpack.NewReader(state)
	if err := engine.ReadState(&r, second.Engine); err != nil {
		t.Fatal(err)
	}
	if again := engine.AppendState(nil, second.Engine); !bytes.Equal(state, again) {
		t.Error("the state that was read differs")
	}
	order, tolerance := goldentest.AsIs, 0.0
	if rounded {
		order, tolerance = goldentest.Set, 1e-9
	}
	for i := range 60 {
		c := calls.Update()
		goldentest.SameObject(t, c.Method.Name, first.do(t, c), second.do(t, c), order, tolerance)
		if t.Failed() {
			t.Fatalf("seed %d, call %d", seed, i)
		}
	}
	for _, c := range calls.Reads() {
		goldentest.SameObject(t, c.Method.Name, first.do(t, c), second.do(t, c), order, tolerance)
	}
	if !rounded {
		goldentest.SameObject(t, "model", goldentest.Listed(t, first.Pack(nil)), goldentest.Listed(t, second.Pack(nil)), order, tolerance)
	}
}

// A damaged state is an error or another state, but never a panic.
func TestDamagedState(t *testing.T) {
	need.Sequential(t)
	random := rand.New(rand.NewPCG(1, 1))
	for typ, config := range map[string]string{
		"anomaly":    `{"method":"tails"}`,
		"bandit":     `{"method":"softmax","parameter":{"tau":0.05,"assume_unrewarded":false}}`,
		"clustering": `{"method":"kmeans","parameter":{"k":2,"seed":0},"compressor_method":"simple","compressor_parameter":{"bucket_size":4},"converter":"auto"}`,
		"regression": `{"method":"PA","parameter":{"sensitivity":0.1},"converter":"auto"}`,
		"recommender": `{"method":"euclid_lsh","converter":"auto","parameter":{"hash_num":8,"table_num":2,"bin_width":1,"probe_num":2,
			"seed":1,"threads":1}}`,
	} {
		e := start(t, typ, config)
		calls := calltest.New(typ, 5)
		for range 100 {
			e.do(t, calls.Update())
		}
		model, state := e.Pack(nil), engine.AppendState(nil, e.Engine)
		if len(state) == 0 {
			t.Errorf("%s has no state", typ)
		}
		for range need.Sample(30, 300) {
			damaged := bytes.Clone(state)
			for range 1 + random.IntN(3) {
				damaged[random.IntN(min(len(damaged), 1+random.IntN(len(damaged))))] = byte(random.IntN(256))
			}
			damaged = damaged[:len(damaged)-random.IntN(2)*random.IntN(len(damaged))]
			r := mpack.NewReader(damaged)
			goldentest.Load(t, e, model, engine.FromFile)
			if engine.ReadState(&r, e.Engine) == nil {
				e.do(t, calls.Update())
			}
		}
	}
}

func FuzzReadState(f *testing.F) {
	e := start(f, "clustering", `{"method":"kmeans","parameter":{"k":2,"seed":0},"compressor_method":"simple",
		"compressor_parameter":{"bucket_size":4},"converter":"auto"}`)
	calls := calltest.New("clustering", 5)
	for range 20 {
		e.do(f, calls.Update())
	}
	model := e.Pack(nil)
	f.Add(engine.AppendState(nil, e.Engine))
	f.Fuzz(func(t *testing.T, state []byte) {
		goldentest.Load(t, e, model, engine.FromFile)
		r := mpack.NewReader(state)
		if engine.ReadState(&r, e.Engine) != nil {
			return
		}
		first := engine.AppendState(nil, e.Engine)
		goldentest.Load(t, e, model, engine.FromFile)
		r = mpack.NewReader(first)
		if err := engine.ReadState(&r, e.Engine); err != nil {
			t.Fatalf("the state that was written cannot be read: %v", err)
		}
		if second := engine.AppendState(nil, e.Engine); !bytes.Equal(first, second) {
			t.Errorf("%q is read as %q", first, second)
		}
	})
}
