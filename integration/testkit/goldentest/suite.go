package goldentest

import (
	"log/slog"
	"path/filepath"
	"regexp"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/engine/config"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// Suite compares an engine with everything that was recorded with the
// original's: conversations, both standalone and in a cluster before the first
// MIX, model files, and MIX.
type Suite struct {
	Factory engine.Factory
	Folder  string // the folder of the recordings
	Engine  string // prefix of the recordings' names

	// Skip, if set, reports whether to skip a recording.
	Skip func(name string) bool
	// SkipMix, if set, reports whether to skip a recorded MIX.
	SkipMix func(name string) bool
	// Tolerance returns the maximum difference of doubles in a recording. If it
	// is nil, they must be equal.
	Tolerance func(name string) float64
	// ModelOrder and DiffOrder determine in which respects the order of lists
	// in packed models and diffs may differ.
	ModelOrder, DiffOrder Order
	// Joined is set if the recorded servers had mixed once per server before they
	// were trained, as servers do when they join.
	Joined bool
	// RingOrder is set for engines that call other servers. It returns the order of
	// servers for a key on the ring of a recorded MIX.
	RingOrder func(name, key string) []int
	// Named contains the names of the servers of a recorded MIX, for engines that
	// share their name.
	Named []string
	// Owners is set if rows contain the names of the servers that have written
	// them. Servers then have the recorded names.
	Owners bool
	// Replay, if set, is called before an engine is trained like a recorded
	// one, with the recorded model or diff. It is for engines that store random
	// values, which it can make them reuse.
	Replay func(t *testing.T, e engine.Engine, outcome []byte)
	// Prepare, if set, modifies packed values before they are compared with
	// recorded ones, some parts of which are unpredictable.
	Prepare func(packed Value) Value
	// AskOnly reports whether to compare only the results of calls, but not
	// packed models, which may depend on clocks or hash tables.
	AskOnly func(name string) bool
}

// Env returns an environment for engines in tests: a server with a fixed name and
// a fixed time.
func Env(cluster bool) engine.Env {
	return engine.Env{
		ID: "127.0.0.1_9199", Cluster: cluster, CompatibilityMode: true, Log: slog.New(slog.DiscardHandler),
		Now: func() time.Time { return time.Unix(1500000000, 0) },
	}
}

// Build builds an engine from the text of its configuration.
func Build(t testing.TB, factory engine.Factory, cfg string, env engine.Env) engine.Engine {
	t.Helper()
	v, err := config.Parse([]byte(cfg))
	if err != nil {
		t.Fatal(err)
	}
	e, err := factory(v, env)
	if err != nil {
		t.Fatal(err)
	}
	return e
}

// Load loads a model into an engine.
func Load(t testing.TB, e engine.Engine, model []byte, from engine.Source) {
	t.Helper()
	r := mpack.NewReader(model)
	commit, err := e.Unpack(&r, from)
	if err != nil {
		t.Fatal(err)
	}
	commit()
}

// SameObject reports an error if an encoded object differs from the expected
// one.
func SameObject(t testing.TB, what string, want, got []byte, order Order, tolerance float64) {
	t.Helper()
	SamePrepared(t, what, want, got, order, tolerance, func(v Value) Value { return v })
}

// SamePrepared is like SameObject, but calls prepare on both objects before
// comparing them.
func SamePrepared(t testing.TB, what string, want, got []byte, order Order, tolerance float64, prepare func(Value) Value) {
	t.Helper()
	w, err := Decode(want)
	if err != nil {
		t.Fatal(err)
	}
	g, err := Decode(got)
	if err != nil {
		t.Fatal(err)
	}
	if err := Compare(prepare(w), prepare(g), order, tolerance); err != nil {
		t.Errorf("%s: %v", what, err)
	}
}

// Listed returns a list of the objects in a packed model, which others may follow, such as its recent answers.
func Listed(t testing.TB, packed []byte) []byte {
	t.Helper()
	n := 0
	for r := mpack.NewReader(packed); r.Len() > 0; n++ {
		if err := r.Skip(); err != nil {
			t.Fatal(err)
		}
	}
	return append(mpack.AppendArrayHeader(nil, n), packed...)
}

// same is SamePrepared with the suite's Prepare.
func (s Suite) same(t *testing.T, what string, want, got []byte, order Order, tolerance float64) {
	t.Helper()
	if s.Prepare == nil {
		SameObject(t, what, want, got, order, tolerance)
		return
	}
	SamePrepared(t, what, want, got, order, tolerance, s.Prepare)
}

// Run runs all tests of the suite.
func (s Suite) Run(t *testing.T) {
	t.Run("transcripts", func(t *testing.T) { s.transcripts(t, false) })
	t.Run("transcripts in a cluster", func(t *testing.T) { s.transcripts(t, true) })
	t.Run("models", s.models)
	t.Run("mixes", s.mixes)
}

func (s Suite) options(name string) Options {
	o := Options{Skip: ServerOnly}
	if s.Tolerance != nil {
		o.Tolerance = s.Tolerance(name)
	}
	return o
}

func (s Suite) left(name string) bool { return s.Skip != nil && s.Skip(name) }

func (s Suite) glob(t *testing.T, folder, suffix string) []string {
	t.Helper()
	return Glob(t, filepath.Join(s.Folder, folder, s.Engine+"*"+suffix))
}

func (s Suite) transcripts(t *testing.T, cluster bool) {
	for _, path := range s.glob(t, "", ".json") {
		x := Read(t, path)
		if s.left(x.Name) {
			continue
		}
		t.Run(x.Name, func(t *testing.T) {
			Replay(t, x.Calls, InProcess(Build(t, s.Factory, string(x.Config), Env(cluster))), s.options(x.Name))
		})
	}
}

// models tests recorded models: it loads them, trains an engine with the
// recorded calls and compares its packed model, and loads that into a server of a
// cluster.
func (s Suite) models(t *testing.T) {
	for _, path := range s.glob(t, "models", ".model.json") {
		x := ReadModel(t, path)
		if s.left(x.Name) {
			continue
		}
		o := s.options(x.Name)
		t.Run(x.Name, func(t *testing.T) {
			e := Build(t, s.Factory, string(x.ConfigText), Env(false))
			Load(t, e, x.Model, engine.FromFile)
			Replay(t, x.AskedAfterLoad, InProcess(e), o)

			again := Build(t, s.Factory, string(x.ConfigText), s.env(false, x.Model))
			if s.Replay != nil {
				s.Replay(t, again, x.Model)
			}
			Replay(t, x.Fed, InProcess(again), o)
			if s.AskOnly == nil || !s.AskOnly(x.Name) {
				s.same(t, "packed model", x.Model, again.Pack(nil), s.ModelOrder, o.Tolerance)
			}

			cluster := Build(t, s.Factory, string(x.ConfigText), Env(true))
			Load(t, cluster, again.Pack(nil), engine.FromFile)
			Replay(t, x.AskedAfterLoad, InProcess(cluster), o)
		})
	}
}

// mixes tests recorded MIXes: it trains engines with the recorded calls,
// compares their diffs, and compares their results after a MIX.
func (s Suite) mixes(t *testing.T) {
	for _, path := range s.glob(t, "mix", ".mix.json") {
		x := ReadMix(t, path)
		if s.left(x.Name) || s.SkipMix != nil && s.SkipMix(x.Name) {
			continue
		}
		o := s.options(x.Name)
		t.Run(x.Name, func(t *testing.T) {
			engines, callers := s.nodes(t, x)
			if s.Joined {
				for range x.Nodes {
					mixAll(t, engines)
				}
			}
			for i, n := range x.Nodes {
				if s.Replay != nil {
					s.Replay(t, engines[i], n.Diff)
				}
				Replay(t, n.Fed, callers[i], o)
				Replay(t, n.Before, callers[i], o)
				s.same(t, "diff", n.Diff, Diff(engines[i]), s.DiffOrder, o.Tolerance)
			}
			mixAll(t, engines)
			for i, n := range x.Nodes {
				Replay(t, n.After, callers[i], o)
				if n.ModelAfter != nil && (s.AskOnly == nil || !s.AskOnly(x.Name)) {
					s.same(t, "model", n.ModelAfter, engines[i].Pack(nil), s.ModelOrder, o.Tolerance)
				}
			}
		})
	}
}

// nodes builds the engines of a recorded MIX and their Callers.
func (s Suite) nodes(t *testing.T, x *MixCase) (engines []engine.Engine, callers []Caller) {
	t.Helper()
	if s.RingOrder != nil {
		c := NewCluster(t, s.Factory, s.Engine, string(x.Config), len(x.Nodes))
		c.RingOrder = func(key string) []int { return s.RingOrder(x.Name, key) }
		for i := range x.Nodes {
			callers = append(callers, c.Caller(i))
		}
		return c.Engines, callers
	}
	for i := range x.Nodes {
		env := s.env(true, x.Nodes[i].Diff)
		if s.Named != nil {
			env.ID = s.Named[i]
		}
		e := Build(t, s.Factory, string(x.Config), env)
		engines, callers = append(engines, e), append(callers, InProcess(e))
	}
	return engines, callers
}

// owner matches the name of a recorded server in rows.
var owner = regexp.MustCompile(`127\.0\.0\.1_[0-9]+`)

// env is like Env for a server whose name is in its packed model.
func (s Suite) env(cluster bool, packed []byte) engine.Env {
	env := Env(cluster)
	if name := owner.Find(packed); s.Owners && name != nil {
		env.ID = string(name)
	}
	return env
}

func mixAll(t testing.TB, engines []engine.Engine) {
	t.Helper()
	if ok, err := Mix(engines...); err != nil || !ok {
		t.Fatalf("mixed: %v, %v", ok, err)
	}
}
