package dump

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"math"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/docs"
	"github.com/jubatus/jubatus-go/integration/testkit/calltest"
	"github.com/jubatus/jubatus-go/integration/testkit/goldentest"
	"github.com/jubatus/jubatus-go/learner/disk/modelfile"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/engines"
	"github.com/jubatus/jubatus-go/rpc/service"
)

const (
	numbers   = `"converter": {"num_rules": [{"key": "*", "type": "num"}]}`
	originals = "../../../../learner/testdata/golden/models/"
)

// model is an engine that a test trains and dumps.
type model struct {
	engine.Engine
	t      *testing.T
	system modelfile.System
}

func newModel(t *testing.T, typ, config string, cluster bool) model {
	factory, _ := engines.Lookup(typ)
	return model{goldentest.Build(t, factory, config, goldentest.Env(cluster)), t, modelfile.System{Type: typ, Config: config}}
}

// call calls a method with the JSON of its arguments.
func (m model) call(method, format string, args ...any) goldentest.Value {
	m.t.Helper()
	params, err := goldentest.ParseJSON(fmt.Appendf(nil, "["+format+"]", args...))
	if err != nil {
		m.t.Fatal(err)
	}
	out, err := goldentest.Direct(m.Engine, method)(goldentest.Append(nil, params))
	if err != nil {
		m.t.Fatal(err)
	}
	result, _ := goldentest.Decode(out)
	return result
}

func (m model) file() []byte {
	packed := m.Pack(nil)
	return append(modelfile.Head(m.system, packed), packed...)
}

// dump returns the parsed output of the program, which is nil if it fails, and its messages.
func dump(t *testing.T, content []byte) (result any, messages string) {
	t.Helper()
	path := filepath.Join(t.TempDir(), "model")
	if err := os.WriteFile(path, content, 0o600); err != nil {
		t.Fatal(err)
	}
	var stdout, stderr bytes.Buffer
	if code := Run([]string{"-i", path}, &stdout, &stderr); code != 0 {
		if code != 255 || stdout.Len() > 0 {
			t.Errorf("exit code %d after %.100q", code, stdout.Bytes())
		}
	} else if err := json.Unmarshal(stdout.Bytes(), &result); err != nil {
		t.Fatal(err)
	}
	return result, stderr.String()
}

// at returns the value at a path in the dump, or nil.
func (m model) at(path ...string) any {
	m.t.Helper()
	v, messages := dump(m.t, m.file())
	if v == nil {
		m.t.Fatal(messages)
	}
	for _, key := range path {
		parent, _ := v.(object)
		v = parent[key]
	}
	return v
}

func (m model) expect(want string, path ...string) {
	m.t.Helper()
	if got, _ := json.Marshal(m.at(path...)); string(got) != want {
		m.t.Errorf("%s: %s, want %s", path, got, want)
	}
}

// Weights and counts include those that were mixed and those that were not.
func TestLinear(t *testing.T) {
	m := newModel(t, "classifier", `{"method": "PA", "parameter": {"unlearner": "lru", "unlearner_parameter": {"max_size": 9}}, `+numbers+`}`, true)
	m.call("train", `[["a", [[], [["x", 2.0]]]], ["b", [[], [["y", 1.0]]]]]`)
	if _, err := goldentest.Mix(m.Engine); err != nil {
		t.Fatal(err)
	}
	m.call("train", `[["b", [[], [["x", 1.0]]]]]`)
	m.expect(`{"label_count":{"a":1,"b":2},"version_number":1}`, "storage", "label")
	for _, score := range m.call("classify", `[[[], [["x", 1.0]]]]`).(goldentest.List)[0].(goldentest.List) {
		label, want := score.(goldentest.List)[0].(string), score.(goldentest.List)[1].(float64)
		if got := m.at("storage", "storage", "weight", "x@num", label, "v1").(float64); got == 0 || math.Abs(got-want) > 1e-6 {
			t.Errorf("%s has the weight %v, and the score %v", label, got, want)
		}
	}
}

func TestRows(t *testing.T) {
	m := newModel(t, "recommender", `{"method": "inverted_index", "converter": {"num_rules": [{"key": "*", "type": "num"}],
		"string_rules": [{"key": "*", "type": "space", "sample_weight": "bin", "global_weight": "idf"}]}}`, false)
	m.call("update_row", `"r", [[], [["x", 2.5]]]`)
	m.call("update_row", `"s", [[["t", "a"]], []]`)
	m.expect(`{"x@num":2.5}`, "index", "original", "inv", "r")
	m.expect(`{"t$a@space#bin/idf":1,"x@num":1}`, "weights", "document_frequencies")
	m.expect(`2`, "weights", "document_count")
}

// Each row has its own words of a signature, and one norm.
func TestLongSignatures(t *testing.T) {
	m := newModel(t, "nearest_neighbor", `{"method": "euclid_lsh", "parameter": {"hash_num": 100}, `+numbers+`}`, false)
	for i, x := range []float64{3, -4, 3} {
		m.call("set_row", `"%d", [[], [["x", %.1f]]]`, i, x)
	}
	m.expect(`[{"bit_vector_length":100,"type":"bit_vector"},{"bit_vector_length":0,"type":"double"}]`, "table", "schema")
	row := func(id string) []any { return m.at("table", "data", id, "values").([]any) }
	if !reflect.DeepEqual(row("0"), row("2")) || len(row("1")[0].([]any)) != 2 || fmt.Sprint(row("1")[1]) != "[4]" {
		t.Errorf("rows %v, %v and %v", row("0"), row("1"), row("2"))
	}
}

func TestRecommendedWeights(t *testing.T) {
	config, _ := docs.Starter("classifier")
	m := newModel(t, "classifier", string(config), false)
	for range 20 {
		m.call("train", `[["spam", [[["from", "x"]], []]], ["ham", [[["from", "y"]], []]]]`)
	}
	m.expect(`{"ham":20,"spam":20}`, "storage", "label", "label_count")
	m.expect(`"adaptive"`, "config", "method")
	if columns := fmt.Sprint(m.at("columns")); !strings.Contains(columns, "key:from kind:category") {
		t.Error(columns)
	}
	found := false
	for feature, weights := range m.at("storage", "storage", "weight").(object) {
		if strings.Contains(feature, "from") && strings.Contains(feature, "x") {
			found = weights.(object)["spam"].(object)["v1"].(float64) > 0
		}
	}
	if !found {
		t.Errorf("no weight of x favors spam: %v", m.at("storage"))
	}
}

// Every configuration is printed, or is one of the original's that its jubadump refuses.
func TestAllMethods(t *testing.T) {
	trained := func(typ string, config []byte) []byte {
		m, calls := newModel(t, typ, string(config), false), calltest.New(typ, 1)
		for range 20 {
			call := calls.Update()
			goldentest.Direct(m.Engine, call.Method.Name)(call.Args()) //nolint:errcheck // some ids are unknown
		}
		return m.file()
	}
	for _, s := range service.Services() {
		config, _ := docs.Starter(s.Type)
		if result, messages := dump(t, trained(s.Type, config)); result == nil || !strings.Contains(messages, "leaves out the") {
			t.Errorf("the recommended %s: %s", s.Type, messages)
		}
	}
	for _, path := range append(goldentest.Glob(t, "../../../../docs/examples/*/*.json"), goldentest.Glob(t, originals+"*.jubatus")...) {
		content, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		if filepath.Ext(path) == ".json" {
			content = trained(filepath.Base(filepath.Dir(path)), content)
		}
		if result, messages := dump(t, content); result == nil && !strings.Contains(messages, "is not supported for dump") {
			t.Errorf("%s: %s", path, messages)
		}
	}
}

func TestDamaged(t *testing.T) {
	m := newModel(t, "regression", `{"method": "PA", "parameter": {"sensitivity": 0.1}, `+numbers+`}`, false)
	flipped := m.file()
	flipped[len(flipped)-1]++
	for want, content := range map[string][]byte{
		"checksum":            flipped,
		"unexpected EOF":      m.file()[:60],
		"invalid file format": bytes.Repeat([]byte("a,b\n"), 20),
		"user data is broken": append(modelfile.Head(m.system, []byte{1}), 1),
	} {
		if result, messages := dump(t, content); result != nil || !strings.Contains(messages, want) {
			t.Errorf("%q, want %q", messages, want)
		}
	}
}

func TestValues(t *testing.T) {
	got, err := json.Marshal(object{name("é\xff"): number(1), name("é\xfe"): number(math.Inf(1))})
	if want := `{"é\\xfe":null,"é\\xff":1.0}`; string(got) != want {
		t.Errorf("%s, %v", got, err)
	}
}

func FuzzDump(f *testing.F) {
	var systems []modelfile.System
	for i, name := range []string{"classifier-AROW-idf", "regression-PA1", "recommender-inverted_index", "anomaly-lof", "nearest_neighbor-euclid_lsh"} {
		file, err := modelfile.Read(originals + name + ".jubatus")
		if err != nil {
			f.Fatal(err)
		}
		systems = append(systems, file.System)
		f.Add(uint8(i), file.User)
	}
	f.Fuzz(func(t *testing.T, which uint8, user []byte) {
		var out bytes.Buffer
		err := write(&modelfile.File{System: systems[int(which)%len(systems)], User: user}, &out, io.Discard)
		if json.Valid(out.Bytes()) != (err == nil) {
			t.Errorf("error %v after %.100q", err, out.Bytes())
		}
	})
}
