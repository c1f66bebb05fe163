package jsonwire_test

import (
	"bytes"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/rpc/jsonwire"
	"github.com/jubatus/jubatus-go/rpc/mpack"
	"github.com/jubatus/jubatus-go/rpc/service"
)

// FuzzArgs converts any text to arguments. What is accepted is one MessagePack
// object for each argument, and the same again after a round trip through the
// JSON of results.
func FuzzArgs(f *testing.F) {
	var methods []*service.Method
	for _, s := range service.Services() {
		for i := range s.Methods {
			methods = append(methods, &s.Methods[i])
		}
	}
	for i, m := range methods {
		f.Add(uint8(i), []byte(jsonwire.ExampleBody(m)))
	}
	f.Add(uint8(24), []byte(`["spam", {"a": [1, {"$base64": "/w=="}, null], "b": {"c": "\u00e9\ud83d"}}]`))
	f.Add(uint8(24), []byte(`[["spam", [[["k","v"],["k","v"]],[["x","NaN"]],[["b","b"]]]]]`))
	for i, m := range methods {
		if m.Name == "get_shortest_path" {
			f.Add(uint8(i), []byte(`{"source": "", "target": "", "max_hop": 0}`))
			f.Add(uint8(i), []byte(`[["", "", 0]]`))
		}
	}
	f.Fuzz(func(t *testing.T, number uint8, body []byte) {
		m := methods[int(number)%len(methods)]
		wire, err := jsonwire.AppendArgs(nil, m, body)
		if err != nil {
			if len(err.Error()) == 0 {
				t.Error("an error without text")
			}
			return
		}
		r := mpack.NewReader(wire)
		for i := range m.Args {
			a := &m.Args[i]
			rest := r.Rest()
			if err := r.Skip(); err != nil {
				t.Fatalf("%s %s: % x: %v", m.Name, body, wire, err)
			}
			text, err := jsonwire.AppendResult(nil, a.Type, rest)
			if err != nil {
				t.Fatalf("%s %s: % x is no %s: %v", m.Name, body, wire, a.Type, err)
			}
			again, err := jsonwire.AppendArg(nil, a, text)
			if err != nil {
				if strings.Contains(err.Error(), "is missing") {
					return // of a struct that was shorter on the wire
				}
				t.Fatalf("%s %s: %s is refused: %v", m.Name, body, text, err)
			}
			if same, err := jsonwire.AppendResult(nil, a.Type, again); err != nil || !bytes.Equal(same, text) {
				t.Fatalf("%s %s: %s became %s, error %v", m.Name, body, text, same, err)
			}
		}
		if r.Len() > 0 {
			t.Fatalf("%s %s: % x has more than its arguments", m.Name, body, wire)
		}
	})
}
