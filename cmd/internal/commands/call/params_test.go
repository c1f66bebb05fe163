package call

import (
	"bytes"
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/rpc/jsonwire"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// The service follows from the method's name and the arguments.
func TestParams(t *testing.T) {
	tests := []struct {
		method, line, want string
		failure            string
	}{
		{method: "train", line: `[["spam", {"a": 1}]]`, want: `["",[["spam",[[],[["a",1.0]],[]]]]]`},
		{method: "train", line: `[[2, {"a": 1}]]`, want: `["",[[2.0,[[],[["a",1.0]],[]]]]]`},
		{method: "label", line: `["id", 2]`, want: `["","id",2.0]`},
		{method: "push", line: `["a", 1]`, want: `["","a",1.0]`},
		{method: "push", line: `[{"key": "a", "value": 1}]`, want: `["","a",1.0]`},
		{method: "push", line: `[["a", {"x": 1}]]`, want: `["",[["a",[[],[["x",1.0]],[]]]]]`},
		{method: "update", line: `["5", {"x": 1}]`, want: `["","5",[[],[["x",1.0]],[]]]`},
		{method: "update", line: `[{"id": "5", "row": {"x": 1}}]`, want: `["",[[["id","5"]],[["row/x",1.0]],[]]]`},
		{method: "get_labels", line: `[1, 2.5]`, want: `["",1,2.5]`},
		{method: "nosuch", line: `[1, {"a": 2.5}]`, want: `["",1,{"a":2.5}]`},
		{method: "train", line: `["x"]`, failure: `expected [labeled_datum], such as [{"label": "label", "data": {"text": "cheap pills", "price": 9.5}}]; or [scored_datum]`},
		{method: "classify", line: `[]`, failure: "there are no arguments; expected data [datum]"},
		{method: "classify", line: `{}`, failure: "not a JSON array"},
	}
	for _, test := range tests {
		args, err := split([]byte(test.line))
		var params []byte
		if err == nil {
			params, err = request{method: test.method, named: true}.params(args)
		}
		if err != nil {
			if test.failure == "" || !strings.Contains(err.Error(), test.failure) {
				t.Errorf("%s %s: %v, want %s", test.method, test.line, err, test.failure)
			}
			continue
		}
		r := mpack.NewReader(params)
		if got, err := jsonwire.AppendText(nil, &r); err != nil || string(got) != test.want {
			t.Errorf("%s %s: %s, %v, want %s", test.method, test.line, got, err, test.want)
		}
	}
}

// The quick division of a line agrees with a parser of JSON.
func FuzzElements(f *testing.F) {
	for _, seed := range []string{`[1]`, ` [ "a,\"]", {"b": [1, 2]} , [] ] `, `["\\", 2]`, `[1,]`, `[1] [2]`, `[]`, `{"a": 1}`, `["`} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, line []byte) {
		got := elements(line)
		want, err := split(line)
		if err == nil && len(want) > 0 && len(want) <= 8 && !slices.EqualFunc(got, want, bytes.Equal) {
			t.Errorf("got %q, want %q", got, want)
		}
		if err != nil && got != nil && !slices.ContainsFunc(got, func(text []byte) bool { return !json.Valid(text) }) {
			t.Errorf("%q is not valid, but its elements %q are", line, got)
		}
	})
}
