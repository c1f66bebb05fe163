package engines_test

import (
	"encoding/json"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/jubatus/jubatus-go/integration/testkit/goldentest"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/engine/finite"
	"github.com/jubatus/jubatus-go/learner/engines"
)

type list = goldentest.List

// left and right are ordinary data of two kinds.
var left, right = datum("a", 1, "b", 0, "x", 0.5, "y", 0.5), datum("a", 0, "b", 1, "x", 0.5, "y", 0.5)

// datum is a datum of numbers: key, value, key, value, ...
func datum(pairs ...any) list {
	var nums list
	for i := 0; i < len(pairs); i += 2 {
		x, ok := pairs[i+1].(float64)
		if !ok {
			x = float64(pairs[i+1].(int))
		}
		nums = append(nums, list{pairs[i], x})
	}
	return list{list{}, nums, list{}}
}

// server is an engine under test.
type server struct {
	engine.Engine
	call goldentest.Caller
}

func newServer(t testing.TB, typ, cfg string) *server {
	factory, ok := engines.Lookup(typ)
	if !ok {
		t.Fatalf("there is no engine %s", typ)
	}
	env := goldentest.Env(false)
	env.CompatibilityMode = false
	e := goldentest.Build(t, factory, cfg, env)
	return &server{e, goldentest.InProcess(e)}
}

// try calls a method.
func (s *server) try(method string, args ...goldentest.Value) (goldentest.Value, error) {
	out, err := s.call(method, goldentest.Append(nil, list(args)))
	if err != nil {
		return nil, err
	}
	return goldentest.Decode(out)
}

// must calls a method that has to succeed with finite numbers.
func (s *server) must(t *rapid.T, method string, args ...goldentest.Value) goldentest.Value {
	result, err := s.try(method, args...)
	if err != nil {
		t.Fatalf("%s%v: %v", method, args, err)
	}
	if !allFinite(result) {
		t.Fatalf("%s%v is %s", method, args, goldentest.Show(result))
	}
	return result
}

func allFinite(v goldentest.Value) bool {
	switch v := v.(type) {
	case float64:
		return v-v == 0
	case goldentest.List:
		return !slices.ContainsFunc(v, func(e goldentest.Value) bool { return !allFinite(e) })
	case goldentest.Map:
		return !slices.ContainsFunc(v, func(e goldentest.Entry) bool { return !allFinite(e.Value) })
	default:
		return true
	}
}

// service is how to use an engine. That of graphs learns no numbers.
type service struct {
	// feed sends any number n and a datum with any numbers.
	feed func(s *server, n float64, d list) error
	// use teaches ordinary data and checks the answers.
	use func(t *rapid.T, s *server, cfg string) goldentest.Value
}

func method(name string, args func(n float64, d list) list) func(s *server, n float64, d list) error {
	return func(s *server, n float64, d list) error {
		_, err := s.try(name, args(n, d)...)
		return err
	}
}

var services = map[string]service{
	"classifier": {
		method("train", func(_ float64, d list) list { return list{list{list{"up", left}, list{"up", d}}} }),
		func(t *rapid.T, s *server, cfg string) goldentest.Value {
			for range 30 {
				s.must(t, "train", list{list{"up", left}, list{"down", right}})
			}
			result := s.must(t, "classify", list{left, right}).(list)
			for i, want := range []string{"up", "down"} {
				scores := map[string]float64{} // 0 for a label that PA has not needed yet
				for _, e := range result[i].(list) {
					scores[e.(list)[0].(string)] = e.(list)[1].(float64)
				}
				if other := []string{"down", "up"}[i]; scores[want] <= scores[other] {
					t.Fatalf("%s is classified as %s: %s", want, other, goldentest.Show(result))
				}
			}
			return result
		},
	},
	"regression": {
		method("train", func(n float64, d list) list { return list{list{list{1.0, left}, list{n, d}}} }),
		func(t *rapid.T, s *server, cfg string) goldentest.Value {
			rounds := 60
			if strings.Contains(cfg, "learning_rate") {
				rounds = 1000 // the perceptron corrects only a part of each error
			}
			var data list
			for range rounds {
				data = append(data, list{3.0, left}, list{5.0, right})
			}
			s.must(t, "train", data)
			result := s.must(t, "estimate", list{left, right}).(list)
			low, high := result[0].(float64), result[1].(float64)
			ok := math.Abs(low-3) < 1 && math.Abs(high-5) < 1
			if strings.Contains(cfg, "regularization_weight") && !strings.Contains(cfg, `"PA`) {
				// The more these methods have learned, the less they change.
				ok = math.Abs(low) < 100 && math.Abs(high) < 100
			}
			if !ok {
				t.Fatalf("estimates are %v, want 3 and 5", result)
			}
			return result
		},
	},
}

func init() {
	rows := func(update, near string) service {
		return service{
			method(update, func(_ float64, d list) list { return list{"any", d} }),
			func(t *rapid.T, s *server, cfg string) goldentest.Value {
				for range 5 { // the mean of numbers is known only after several data
					s.must(t, update, "left", left)
					s.must(t, update, "right", right)
				}
				for i, d := range []list{left, right} {
					result := s.must(t, near, d, int64(3)).(list)
					want := []string{"left", "right"}[i]
					if len(result) == 0 || result[0].(list)[0] != want && result[0].(list)[0] != "any" {
						t.Fatalf("near %s is %s", want, goldentest.Show(result))
					}
				}
				return s.must(t, near, left, int64(3))
			},
		}
	}
	services["recommender"] = rows("update_row", "similar_row_from_datum")
	services["nearest_neighbor"] = rows("set_row", "neighbor_row_from_datum")
	services["anomaly"] = service{
		method("overwrite", func(_ float64, d list) list { return list{"any", d} }),
		func(t *rapid.T, s *server, cfg string) goldentest.Value {
			for i := range 30 {
				d := datum("a", float64(i%5)+1, "b", float64(i%7)+1, "x", float64(i%3)+0.5)
				if _, err := s.try("overwrite", fmt.Sprint(i), d); err != nil { // the score can be infinite
					t.Fatal(err)
				}
			}
			result, err := s.try("calc_score", datum("a", 2.5, "b", 3.5, "x", 1))
			if err != nil {
				t.Fatal(err)
			}
			return result
		},
	}
	services["clustering"] = service{
		method("push", func(_ float64, d list) list { return list{list{list{"any", d}}} }),
		func(t *rapid.T, s *server, cfg string) goldentest.Value {
			var points list
			n := 100
			if strings.Contains(cfg, "compressive") {
				n = 1000
			}
			for i := range n {
				points = append(points, list{fmt.Sprint(i), datum("a", 20*float64(i%3), "b", float64(i%7)/10)})
			}
			s.must(t, "push", points)
			if strings.Contains(cfg, "means") || strings.Contains(cfg, "gmm") {
				s.must(t, "get_k_center")
			}
			return s.must(t, "get_core_members_light")
		},
	}
	services["weight"] = service{
		method("update", func(_ float64, d list) list { return list{d} }),
		func(t *rapid.T, s *server, cfg string) goldentest.Value { return s.must(t, "update", left) },
	}
	services["stat"] = service{
		method("push", func(n float64, _ list) list { return list{"key", n} }),
		func(t *rapid.T, s *server, cfg string) goldentest.Value {
			for i := range 200 {
				s.must(t, "push", "key", float64(i%2))
			}
			result := list{s.must(t, "sum", "key"), s.must(t, "stddev", "key"), s.must(t, "max", "key"), s.must(t, "min", "key")}
			if err := goldentest.Compare(list{64.0, 0.5, 1.0, 0.0}, result, goldentest.AsIs, 1e-9); err != nil {
				t.Fatalf("sum, deviation, maximum and minimum are %v", result)
			}
			return result
		},
	}
	services["bandit"] = service{
		func(s *server, n float64, _ list) error {
			for _, arm := range []string{"good", "bad"} {
				if _, err := s.try("register_arm", arm); err != nil {
					return err
				}
			}
			_, err := s.try("register_reward", "player", "good", n)
			return err
		},
		func(t *rapid.T, s *server, cfg string) goldentest.Value {
			s.must(t, "register_arm", "good")
			s.must(t, "register_arm", "bad")
			for range 50 {
				s.must(t, "select_arm", "player")
				s.must(t, "register_reward", "player", "good", int64(1))
				s.must(t, "register_reward", "player", "bad", int64(0))
			}
			return s.must(t, "get_arm_info", "player")
		},
	}
	services["burst"] = service{
		method("add_documents", func(n float64, _ list) list { return list{list{list{n, "word"}}} }),
		func(t *rapid.T, s *server, cfg string) goldentest.Value {
			s.must(t, "add_keyword", list{"word", 2.0, 1.0})
			for i := range 20 {
				s.must(t, "add_documents", list{list{float64(i), "word"}, list{float64(i), "other"}})
			}
			return s.must(t, "get_result", "word")
		},
	}
}

// extremes are numbers that a client may send.
var extremes = []float64{
	math.NaN(), math.Inf(1), math.Inf(-1), math.MaxFloat64, -math.MaxFloat64, 1e300, 1e200, -1e155, 1e100, 1e51, 1e49,
	1e9, -1e9, 1e-160, -1e-160, 1e-300, 5e-324, 0, 1, -1,
}

// No number makes an engine useless: either the call fails and changes nothing,
// or the engine still learns ordinary data.
func TestNumbersDoNoHarm(t *testing.T) {
	need.CI(t)
	need.Sequential(t)
	for typ, use := range services {
		t.Run(typ, func(t *testing.T) {
			paths, err := filepath.Glob("../../docs/examples/" + typ + "/*.json")
			if err != nil || len(paths) == 0 {
				t.Fatalf("there are no examples: %v", err)
			}
			rapid.Check(t, func(rt *rapid.T) {
				path, converter := rapid.SampledFrom(paths).Draw(rt, "configuration"), rawNumbers
				if !strings.Contains(path, "minhash") && rapid.Bool().Draw(rt, "standardized") { // it needs positive numbers
					converter = standardNumbers
				}
				cfg := configuration(t, path, converter)
				if typ == "clustering" && converter == standardNumbers && !strings.Contains(path, "adaptive") { // which later editions refuse
					cfg = strings.Replace(cfg, `"edition":3`, `"edition":1`, 1)
				}
				any := rapid.OneOf(rapid.SampledFrom(extremes), rapid.Float64())
				n, d := any.Draw(rt, "n"), datum("x", any.Draw(rt, "x"), "y", any.Draw(rt, "y"))
				if typ == "regression" && finite.Ok(n) {
					// Only PA soon recovers from a wrong target, if it can tell that it is
					// wrong and numbers do not change meanwhile. But after one of 1e15, the
					// weights have no room for decimals.
					if strings.Contains(cfg, `"PA"`) && converter == rawNumbers && math.Abs(n) >= 1e4 {
						n = min(max(n, -1e10), 1e10)
					} else {
						n = min(max(n, -10), 10)
					}
				}
				if rapid.Bool().Draw(rt, "with ordinary numbers") {
					d[1] = append(d[1].(list), list{"a", 1.0}, list{"b", 0.5})
				}
				s, control := newServer(t, typ, cfg), newServer(t, typ, cfg)
				failed := use.feed(s, n, d)
				got, want := use.use(rt, s, cfg), use.use(rt, control, cfg)
				if failed != nil && fmt.Sprint(got) != fmt.Sprint(want) {
					rt.Fatalf("after the error %v: %v, want %v", failed, got, want)
				}
				if allFinite(want) && !allFinite(got) {
					rt.Fatalf("%v, want numbers like %v", got, want)
				}
			})
		})
	}
}

// A row of zeros exists if it has a Euclidean distance to others.
func TestZeros(t *testing.T) {
	s := newServer(t, "recommender", configuration(t, "../../docs/examples/recommender/inverted_index_euclid.json", rawNumbers))
	for id, d := range map[string]list{"zero": datum("x", 0), "one": datum("x", 1)} {
		if _, err := s.try("update_row", id, d); err != nil {
			t.Fatal(err)
		}
	}
	got, err := s.try("similar_row_from_datum", datum("x", 0.25), int64(2))
	if err != nil {
		t.Fatal(err)
	}
	if err := goldentest.Compare(list{list{"zero", -0.25}, list{"one", -0.75}}, got, goldentest.AsIs, 1e-12); err != nil {
		t.Error(err)
	}
}

const (
	rawNumbers      = `{"num_rules": [{"key": "*", "type": "num"}]}`
	standardNumbers = `{"num_rules": [{"key": "*", "type": "standard"}], "unit_length": true}`
)

// All engines with a converter can use the one without a configuration.
func TestAutoConverter(t *testing.T) {
	paths, err := filepath.Glob("../../docs/examples/*/*.json")
	if err != nil || len(paths) == 0 {
		t.Fatalf("there are no examples: %v", err)
	}
	for _, path := range paths {
		typ := filepath.Base(filepath.Dir(path))
		for _, converter := range []string{`"auto"`, `{"auto": true, "binary_rules": []}`} {
			if typ == "graph" || strings.HasPrefix(filepath.Base(path), "items") { // which have no converter
				continue
			}
			s := newServer(t, typ, configuration(t, path, converter))
			for _, d := range []list{left, right, {list{list{"text", "some words"}}, list{}, list{list{"bytes", "x"}}}} {
				if err := services[typ].feed(s, 1, d); err != nil {
					t.Errorf("%s with the converter %s: %v", path, converter, err)
				}
			}
		}
	}
}

// configuration returns the configuration in a file, with another converter if it
// has one.
func configuration(t *testing.T, path, converter string) string {
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	var cfg map[string]any
	if err := json.Unmarshal(text, &cfg); err != nil {
		t.Fatal(err)
	}
	if _, ok := cfg["converter"]; ok {
		cfg["converter"] = json.RawMessage(converter)
	}
	text, err = json.Marshal(cfg)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}
