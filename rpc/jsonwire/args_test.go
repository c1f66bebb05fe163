package jsonwire_test

import (
	"net/url"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/rpc/jsonwire"
	"github.com/jubatus/jubatus-go/rpc/mpack"
	"github.com/jubatus/jubatus-go/rpc/service"
)

func method(t testing.TB, name string) *service.Method {
	t.Helper()
	typ, name, _ := strings.Cut(name, ".")
	s, ok := service.Lookup(typ)
	if !ok {
		t.Fatalf("no service %s", typ)
	}
	m, ok := s.Method(name)
	if !ok {
		t.Fatalf("no method %s.%s", typ, name)
	}
	return m
}

// shown is encoded arguments as untyped JSON, separated by blanks.
func shown(t testing.TB, args []byte) string {
	t.Helper()
	var out []byte
	for r := mpack.NewReader(args); r.Len() > 0; {
		if len(out) > 0 {
			out = append(out, ' ')
		}
		var err error
		if out, err = jsonwire.AppendText(out, &r); err != nil {
			t.Fatal(err)
		}
	}
	return string(out)
}

func TestArgs(t *testing.T) {
	tests := []struct{ method, body, want string }{
		{"classifier.get_labels", ``, ``},
		{"classifier.get_labels", ` {} `, ``},
		{"classifier.set_label", `"spam"`, `"spam"`},
		{"classifier.set_label", `{"$base64":"/w=="}`, `{"$b64":"/w=="}`},
		{
			"classifier.train", `[["spam", {"text": "cheap pills", "price": 3}], {"data": {}, "label": "ham"}]`,
			`[["spam",[[["text","cheap pills"]],[["price",3.0]],[]]],["ham",[[],[],[]]]]`,
		},
		{"classifier.train", `["spam", {"a": 1}]`, `[["spam",[[],[["a",1.0]],[]]]]`},
		{"classifier.train", `[["spam"]]`, `[["spam"]]`},
		{"classifier.train", `[["spam", [[["k","v"]],[["x",1]]], 7]]`, `[["spam",[[["k","v"]],[["x",1.0]]]]]`},
		{"classifier.train", `[]`, `[]`},
		{"classifier.train", `[[7, {}], {"label": -921282716561251189, "data": {}}]`, `[["7",[[],[],[]]],["-921282716561251189",[[],[],[]]]]`},
		{"classifier.train", `[7, {}]`, `[["7",[[],[],[]]]]`},
		{"classifier.label", `["id", 0]`, `"id" "0"`},
		{"classifier.classify", `{"text": "lunch"}`, `[[[["text","lunch"]],[],[]]]`},
		{"classifier.classify", `[{"text": "lunch"}]`, `[[[["text","lunch"]],[],[]]]`},
		{"classifier.classify", `[[["text","lunch"]]]`, `[[[["text","lunch"]]]]`},
		{"classifier.classify", `[[[["text","lunch"]]], []]`, `[[[["text","lunch"]]],[]]`},
		{
			"classifier.classify",
			`{"user": {"age": 31, "tags": ["a", {"b": true}], "none": null}, "img": {"$base64": "/wA="}, "no": false, "": {"x": -1e3}}`,
			`[[[["user/tags[0]","a"]],[["user/age",31.0],["user/tags[1]/b",1.0],["no",0.0],["/x",-1000.0]],[["img",{"$b64":"/wA="}]]]]`,
		},
		{"regression.train", `[[1, {"x": 2}]]`, `[[1.0,[[],[["x",2.0]],[]]]]`},
		{"regression.train", `[["-Infinity", {}], [{"$f64":"NaN"}, {}]]`, `[[{"$f64":"-Infinity"},[[],[],[]]],[{"$f64":"NaN"},[[],[],[]]]]`},
		{"stat.push", `{"value": 1, "key": "a"}`, `"a" 1.0`},
		{"stat.push", `["a", 1.5]`, `"a" 1.5`},
		{"burst.add_documents", `[[1, "a"], [2.5, "b"]]`, `[[1.0,"a"],[2.5,"b"]]`},
		{"graph.update_node", `{"node_id": "0", "property": {"name": "ann"}}`, `"0" {"name":"ann"}`},
		{"graph.create_edge", `{"node_id": "0", "e": {"source": "0", "target": "1"}}`, `"0" [{},"0","1"]`},
		{"graph.get_edge", `["0", 18446744073709551615]`, `"0" 18446744073709551615`},
		{"graph.add_centrality_query", `{}`, `[[],[]]`},
		{
			"graph.add_centrality_query", `{"edge_query": [["kind", "follows"], {"from_id": "k", "to_id": "v"}]}`,
			`[[["kind","follows"],["k","v"]],[]]`,
		},
		{"graph.get_shortest_path", `{"source": "1", "target": "0", "max_hop": 10}`, `["1","0",10,[[],[]]]`},
		{"graph.get_centrality", `{"node_id": "1", "centrality_type": 0}`, `"1" 0 [[],[]]`},
	}
	for _, test := range tests {
		got, err := jsonwire.AppendArgsWithin(nil, method(t, test.method), []byte(test.body), nil)
		if err != nil {
			t.Errorf("%s %s: %v", test.method, test.body, err)
			continue
		}
		if text := shown(t, got); text != test.want {
			t.Errorf("%s %s\ngot  %s\nwant %s", test.method, test.body, text, test.want)
		}
	}
}

func TestArgsErrors(t *testing.T) {
	tests := []struct{ method, body, want string }{
		{"classifier.classify", `[{"text":`, `data: not JSON: unexpected end of JSON input at line 1, column 9; expected [datum], such as [{"text": "cheap pills", "price": 9.5}]`},
		{"classifier.classify", ``, `there are no arguments; expected data [datum], such as`},
		{"classifier.classify", `"lunch"`, `data: got a string instead of datum at line 1, column 1; expected [datum]`},
		{"classifier.classify", `["text", "lunch"]`, `data[0]: got a string instead of datum at line 1, column 2; expected`},
		{"classifier.classify", "[{},\n {\"x\": 1e999}]", `data[1].x: 1e999 is out of range at line 2, column 8`},
		{"classifier.classify", `{"img": {"$base64": "*"}}`, `data: not base64`},
		{"classifier.classify", strings.Repeat(`{"a":`, 40) + "1" + strings.Repeat("}", 40), `too many containers`},
		{"classifier.classify", "{\"a\":\"\xff\"}", `not UTF-8`},
		{"classifier.classify", `{} {}`, `not JSON`},
		{"classifier.train", `[["spam", 5]]`, `data[0].data: got a number instead of datum at line 1, column 11; expected [labeled_datum], such as [{"label": "label", "data": `},
		{"classifier.train", `["spam", 5]`, `data.data: got a number instead of datum`},
		{"classifier.train", `[{"label": "a", "text": "b"}]`, `data[0]: there is no member "text" at line 1, column 17`},
		{"classifier.train", `[{"label": "a"}]`, `data[0]: the member "data" is missing`},
		{"classifier.train", `[[1.0, {}]]`, `data[0].label: got a number instead of string`},
		{"classifier.predict", `[[["price", 9]]]`, `got a number instead of string`},
		{"classifier.get_labels", `1`, `the method has no arguments`},
		{"stat.push", `"a"`, `the method has 2 arguments at line 1, column 1; expected key string, value double, such as {"key": "key", "value": 0.5}`},
		{"stat.push", `{"key": "a"}`, `the member "value" is missing`},
		{"stat.push", `["a"]`, `value: the argument is missing`},
		{"stat.push", `["a", "1"]`, `value: got a string instead of double at line 1, column 7; expected double, such as 0.5`},
		{"stat.moment", `["a", 1.0, 0]`, `degree: got 1.0 instead of an integer`},
		{"stat.moment", `["a", 4294967296, 0]`, `degree: 4294967296 is out of range for int32`},
		{"recommender.similar_row_from_id", `["a", -1]`, `size: -1 is out of range for uint32`},
	}
	for _, test := range tests {
		got, err := jsonwire.AppendArgsWithin(nil, method(t, test.method), []byte(test.body), nil)
		if err == nil {
			t.Errorf("%s %s became %s", test.method, test.body, shown(t, got))
		} else if !strings.Contains(err.Error(), test.want) {
			t.Errorf("%s %s\nsays %s\nwant %s", test.method, test.body, err, test.want)
		}
	}
}

func TestQuery(t *testing.T) {
	tests := []struct{ method, query, want, failure string }{
		{method: "recommender.similar_row_from_id", query: "id=5&size=10", want: `"5" 10`},
		{method: "classifier.classify", query: `data={"text":"lunch"}`, want: `[[[["text","lunch"]],[],[]]]`},
		{method: "graph.get_centrality", query: `node_id=1&centrality_type=0`, want: `"1" 0 [[],[]]`},
		{method: "classifier.get_labels", query: ``, want: ``},
		{method: "recommender.similar_row_from_id", query: "id=5", failure: `size: the argument is missing; expected uint32`},
		{method: "recommender.similar_row_from_id", query: "id=5&size=x", failure: `size: not JSON`},
		{method: "recommender.similar_row_from_id", query: "id=5&siez=1", failure: `there is no argument "siez"; expected id string, size uint32`},
	}
	for _, test := range tests {
		query, err := url.ParseQuery(test.query)
		if err != nil {
			t.Fatal(err)
		}
		got, err := jsonwire.AppendQuery(nil, method(t, test.method), query)
		switch {
		case err == nil && test.failure == "":
			if text := shown(t, got); text != test.want {
				t.Errorf("%s %s: %s, want %s", test.method, test.query, text, test.want)
			}
		case err == nil || test.failure == "" || !strings.Contains(err.Error(), test.failure):
			t.Errorf("%s %s: error %v, want %s", test.method, test.query, err, test.failure)
		}
	}
}

func TestResult(t *testing.T) {
	tests := []struct{ method, wire, want string }{
		{"classifier.train", `1`, `1`},
		{"classifier.classify", `[[["ham",1.0],["spam",0.25]]]`, `[[{"label":"ham","score":1.0},{"label":"spam","score":0.25}]]`},
		{"classifier.classify", `[[["ham",{"$f64":"Infinity"}]]]`, `[[{"label":"ham","score":"Infinity"}]]`},
		{"classifier.get_labels", `{"ham":1,"\"":2}`, `{"ham":1,"\"":2}`},
		{"stat.sum", `2`, `2.0`},
		{"graph.get_node", `[{"name":"ann"},[5],[3,6]]`, `{"property":{"name":"ann"},"in_edges":[5],"out_edges":[3,6]}`},
		{"recommender.decode_row", `[[["a","b"]],[["x",1.5]],[["i","abc"]]]`, `{"a":"b","x":1.5,"i":{"$base64":"YWJj"}}`},
		{"recommender.decode_row", `[[["a","b"],["a","c"]],[["a",1.5]],[]]`, `[[["a","b"],["a","c"]],[["a",1.5]],[]]`},
		{"recommender.decode_row", `[[["a",{"$b64":"/w=="}]],[],[]]`, `[[["a",{"$base64":"/w=="}]],[],[]]`},
		{"recommender.decode_row", `[[],[["x",{"$f64":"NaN"}]],[]]`, `[[],[["x","NaN"]],[]]`},
	}
	for _, test := range tests {
		wire, err := jsonwire.AppendAny(nil, []byte(test.wire))
		if err != nil {
			t.Fatal(err)
		}
		got, err := jsonwire.AppendResult(nil, method(t, test.method).Result.Type, wire)
		if err != nil || string(got) != test.want {
			t.Errorf("%s %s\ngot  %s, error %v\nwant %s", test.method, test.wire, got, err, test.want)
		}
	}
	if got, err := jsonwire.AppendResult(nil, method(t, "stat.sum").Result.Type, []byte{0xa1, 'x'}); err == nil {
		t.Errorf("text became the double %s", got)
	}
}

// Examples in errors and documentation are accepted.
func TestExamples(t *testing.T) {
	for _, s := range service.Services() {
		for _, m := range append(s.Methods, service.Common()...) {
			if _, err := jsonwire.AppendArgs(nil, &m, []byte(jsonwire.ExampleBody(&m))); err != nil {
				t.Errorf("%s.%s: %v", s.Type, m.Name, err)
			}
		}
	}
}
