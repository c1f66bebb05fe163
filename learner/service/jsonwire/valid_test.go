package jsonwire

import (
	"bytes"
	"encoding/json"
	"testing"
)

func FuzzPlainlyValid(f *testing.F) {
	for _, text := range []string{
		` {"a": [1, -0.5e+3, 0, 1E2, true, false, null, {}, [ ]], "\u00e9\n\"": "é"} `,
		``, `{`, `[1,]`, `{"a"}`, `{"a":1,}`, `{1:2}`, `[1}`, `[1 2]`, `01`, `-`, `1.`, `.5`, `1e`, `tru`, `nulll`, `"\x"`, `"\u12g4"`, `"\`,
		"\"\t\"", `"a" "b"`, "1\x00",
	} {
		f.Add([]byte(text))
	}
	f.Fuzz(func(t *testing.T, text []byte) {
		shallow := bytes.Count(text, []byte("["))+bytes.Count(text, []byte("{")) <= plainDepth
		if got, want := plainlyValid(text), json.Valid(text); got != want && (got || shallow) {
			t.Errorf("%q: got %v, want %v", text, got, want)
		}
	})
}
