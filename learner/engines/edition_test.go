package engines_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/integration/testkit/goldentest"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/learner/embedded"
	data "github.com/jubatus/jubatus-go/rpc/datum"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// inEdition2 runs a test for each example configuration of some engines in edition 2, with its own
// converter and with "auto", and with several seeds. Methods that differ in edition 3 also run in that.
func inEdition2(t *testing.T, types []string, test func(t *testing.T, typ, config string, r *rand.Rand)) {
	t.Parallel()
	for _, typ := range types {
		for _, path := range goldentest.Sample(t, "../../docs/examples/"+typ+"/*.json") {
			text, err := os.ReadFile(path)
			if err != nil {
				t.Fatal(err)
			}
			var members map[string]json.RawMessage
			if err := json.Unmarshal(bytes.ReplaceAll(text, []byte(`"bucket_size": 100,`), []byte(`"bucket_size": 30,`)), &members); err != nil {
				t.Fatal(err)
			}
			members["edition"] = []byte("2")
			converters := []string{"own", "auto"}
			if members["converter"] == nil {
				converters = converters[:1]
			}
			if (typ == "classifier" || typ == "regression") && filepath.Base(path) == "adaptive.json" {
				converters = append(converters, "edition 3")
			}
			for _, converter := range converters {
				if converter == "auto" {
					members["converter"] = []byte(`"auto"`)
				} else if converter == "edition 3" {
					members["edition"] = []byte("3")
				}
				config, err := json.Marshal(members)
				if err != nil {
					t.Fatal(err)
				}
				for seed := range need.Sample[uint64](1, 3) {
					t.Run(fmt.Sprintf("%s/%s/%s/%d", typ, filepath.Base(path), converter, seed), func(t *testing.T) {
						test(t, typ, string(config), rand.New(rand.NewPCG(2*seed+1, 2*seed+2)))
					})
				}
			}
		}
	}
}

// randomDatum returns a datum with numbers of different sizes, of which one may be missing, a
// category, a text and a set.
func randomDatum(r *rand.Rand) *data.Datum {
	words := []string{"red", "green", "blue", "cheap", "pills", "lunch"}
	d := &data.Datum{}
	d.AddNum("a", r.NormFloat64())
	d.AddNum("b", 10+3*r.NormFloat64())
	if r.IntN(5) > 0 {
		d.AddNum("c", r.Float64())
	}
	d.AddString("color", words[r.IntN(3)])
	d.AddString("text", words[r.IntN(6)]+" "+words[r.IntN(6)])
	for i, w := range r.Perm(6)[:3] {
		d.AddString(fmt.Sprintf("tags[%d]", i), words[w])
	}
	return d
}

// shuffled returns a datum with its keys, and the strings of its array, in another order.
func shuffled(d *data.Datum, r *rand.Rand) *data.Datum {
	c := d.Clone()
	tags := c.Strings[2:]
	r.Shuffle(len(tags), func(i, j int) { tags[i].Value, tags[j].Value = tags[j].Value, tags[i].Value })
	r.Shuffle(len(c.Strings), func(i, j int) { c.Strings[i], c.Strings[j] = c.Strings[j], c.Strings[i] })
	r.Shuffle(len(c.Nums), func(i, j int) { c.Nums[i], c.Nums[j] = c.Nums[j], c.Nums[i] })
	return &c
}

func array(elements ...[]byte) []byte {
	return append(mpack.AppendArrayHeader(nil, len(elements)), bytes.Join(elements, nil)...)
}

func (r running) must(t *testing.T, method string, args ...[]byte) []byte {
	t.Helper()
	answer, err := r.call(method, array(args...))
	if err != nil {
		t.Fatalf("%s: %v", method, err)
	}
	return bytes.Clone(answer)
}

// learn gives the ith datum to an engine.
func (r running) learn(t *testing.T, typ string, i int, d *data.Datum) {
	t.Helper()
	id, encoded := mpack.AppendRaw(nil, fmt.Sprint(i)), d.Append(nil)
	switch typ {
	case "classifier":
		r.must(t, "train", array(array(mpack.AppendRaw(nil, fmt.Sprint(i%3)), encoded)))
	case "regression":
		r.must(t, "train", array(array(mpack.AppendFloat64(nil, float64(i%7)), encoded)))
	case "clustering":
		r.must(t, "push", array(array(id, encoded)))
	case "weight":
		r.must(t, "update", encoded)
	default:
		r.must(t, map[string]string{"anomaly": "overwrite", "recommender": "update_row", "nearest_neighbor": "set_row"}[typ], id, encoded)
	}
}

// ask returns an engine's answer to a datum.
func (r running) ask(t *testing.T, typ string, d *data.Datum) []byte {
	t.Helper()
	encoded := d.Append(nil)
	switch typ {
	case "classifier":
		return r.must(t, "classify", array(encoded))
	case "regression":
		return r.must(t, "estimate", array(encoded))
	case "recommender", "nearest_neighbor":
		return r.must(t, "similar_row_from_datum", encoded, mpack.AppendUint(nil, 3))
	}
	return r.must(t, map[string]string{"anomaly": "calc_score", "clustering": "get_nearest_center", "weight": "calc_weight"}[typ], encoded)
}

// The order of keys, and of the strings in an array, changes no answer: neither in queries nor in
// what is learned.
func TestOrderChangesNothing(t *testing.T) {
	need.Sequential(t)
	types := []string{"anomaly", "classifier", "clustering", "nearest_neighbor", "recommender", "regression", "weight"}
	inEdition2(t, types, func(t *testing.T, typ, config string, r *rand.Rand) {
		n := 60
		if typ == "clustering" {
			config, n = strings.NewReplacer(`"bucket_size":1000`, `"bucket_size":200`).Replace(config), 200
		}
		first, second := start(t, typ, config), start(t, typ, config)
		for i := range n {
			d := randomDatum(r)
			first.learn(t, typ, i, d)
			second.learn(t, typ, i, shuffled(d, r))
		}
		if strings.Contains(config, "dbscan") { // which has no centers
			goldentest.SameObject(t, "clusters", first.must(t, "get_core_members_light"), second.must(t, "get_core_members_light"), goldentest.AsIs, 0)
			return
		}
		for range 10 {
			d := randomDatum(r)
			goldentest.SameObject(t, "answer", first.ask(t, typ, d), second.ask(t, typ, shuffled(d, r)), goldentest.AsIs, 0)
		}
	})
}

// Neither keys that were never learned nor the spelling of a number change a prediction.
func TestUnknownKeysChangeNothing(t *testing.T) {
	inEdition2(t, []string{"classifier", "regression"}, func(t *testing.T, typ, config string, r *rand.Rand) {
		e := start(t, typ, config)
		for i := range 60 {
			e.learn(t, typ, i, randomDatum(r))
		}
		for range 10 {
			d := randomDatum(r)
			want := e.ask(t, typ, d)
			d.AddString("note", "cheap pills")
			d.AddNum("row", 1e6*r.Float64())
			d.AddString("a", fmt.Sprint(d.Nums[0].Value))
			if d.Nums = d.Nums[1:]; !slices.ContainsFunc(d.Nums, func(n data.Num) bool { return string(n.Key) == "c" }) {
				d.AddString("c", "NA")
			}
			goldentest.SameObject(t, "answer", want, e.ask(t, typ, d), goldentest.AsIs, 0)
		}
	})
}

// Every engine with a converter reports the number of its columns.
func TestStatusHasColumns(t *testing.T) {
	types := []string{"anomaly", "classifier", "clustering", "nearest_neighbor", "recommender", "regression", "weight"}
	inEdition2(t, types, func(t *testing.T, typ, config string, _ *rand.Rand) {
		want := "0"
		if strings.Contains(config, `"items"`) { // a method without a converter
			want = ""
		}
		c, err := embedded.Open(embedded.Config{Type: typ, Text: config})
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close()
		status, err := c.Classifier("").GetStatus(t.Context()) // which all types have
		if all := slices.Collect(maps.Values(status)); err != nil || all[0]["num_columns"] != want {
			t.Errorf("status %v, %v", status, err)
		}
	})
}

// Methods that store rows and cannot rescale them refuse standardized numbers.
func TestStoredRowsAreNotStandardized(t *testing.T) {
	_, err := embedded.Open(embedded.Config{Type: "nearest_neighbor", Text: `{"edition":2,"method":"euclid_lsh","parameter":{"hash_num":8},
		"converter":{"num_rules":[{"key":"*","type":"standard"}]}}`})
	if err == nil || !strings.Contains(err.Error(), `cannot have the type "standard"`) {
		t.Errorf("error %v", err)
	}
}

// No row is nearer to a stored row's data than that row, although the data drift.
func TestRowsFindThemselves(t *testing.T) {
	inEdition2(t, []string{"nearest_neighbor", "recommender"}, func(t *testing.T, typ, config string, r *rand.Rand) {
		e := start(t, typ, config)
		var rows []*data.Datum
		for i := range 40 {
			d := randomDatum(r)
			d.AddNum("drift", float64(i))
			e.learn(t, typ, i, d)
			rows = append(rows, d)
		}
		for i, d := range rows {
			answer := mpack.NewReader(e.must(t, "similar_row_from_datum", d.Append(nil), mpack.AppendUint(nil, 40)))
			scores, best, list := map[string]float64{}, 0.0, mpack.Decode(&answer)
			for n := range list.Array() {
				list.ArrayOf(2)
				id := list.String()
				scores[id] = list.Float64()
				if n == 0 {
					best = scores[id]
				}
			}
			if own, ok := scores[fmt.Sprint(i)]; !ok || own < best-1e-6 {
				t.Errorf("row %d has the score %v for its own data, and the best one has %v", i, own, best)
			}
		}
	})
}

// A long tail does not move the typical value of a column.
func TestExampleHasMedians(t *testing.T) {
	inEdition2(t, []string{"classifier", "regression"}, func(t *testing.T, typ, config string, r *rand.Rand) {
		e := node(t, typ, config)
		for i, n := range r.Perm(9) {
			var d data.Datum
			d.AddNum("amount", 0.5+float64(int(1)<<n))
			d.AddString("shop", "north")
			e.learn(t, typ, i, &d)
		}
		var want data.Datum
		searches := regexp.MustCompile(`"method":"(NN|cosine|euclidean)"`).MatchString(config)
		standardizes := !strings.Contains(config, `"converter":{`) || strings.Contains(config, `"standard"`)
		if standardizes && !searches { // the others keep no sample of their numbers
			want.AddNum("amount", 16.5)
		}
		if got := e.must(t, "get_example"); !bytes.Equal(got, want.Append(nil)) {
			t.Errorf("the example is %s", mpack.AppendText(nil, got))
		}
	})
}
