package dataset

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
)

// messageCases have the values of a message's row, or a part of its error.
var messageCases = map[string]string{
	`{"a": 1, "b": {"c": "x"}, "d": null}`: "b/c=x a=1",
	"{\n \"a\": 1\n}\n":                    "a=1",
	"\xef\xbb\xbf" + `{"a": NaN, "b": 2}`:  "b=2",
	`{"a": "NA"}`:                          "",
	"{\"a\": \"caf\xe9\"}":                 "error: the text is not valid UTF-8",
	"{\"a\": \"\ufffd\"}":                  "a=\ufffd",
	`{"rows": [{"a": 1}]}`:                 "rows[0]/a=1",
	`{not json`:                            "error: not JSON",
	`{"a": }`:                              "error: not JSON",
	`[{"a": 1}]`:                           "error: not a JSON object",
	`5`:                                    "error: not a JSON object",
	`{"a": 1} {"a": 2}`:                    "error: the record has more than one",
	"Obj\x01\x04":                          "error: the record is Avro",
	"\x08\x96\x01\x12\x03abc":              "error: the record is binary, possibly Avro or Protobuf",
}

func TestParseMessage(t *testing.T) {
	d := OpenMessages(nil, Options{})
	for text, want := range messageCases {
		row, _, err := d.Parse(Message{Text: []byte(text), Partition: 3, Offset: 70})
		var values []string
		for _, v := range row.Values {
			if v.Kind == Number {
				v.Text = fmt.Sprint(v.Number)
			}
			values = append(values, d.Names()[v.Column]+"="+v.Text)
		}
		if got := strings.Join(values, " "); err == nil && (got != want || d.Where(row.Line) != "partition 3, offset 70") {
			t.Errorf("%q: got %q at %s, want %q", text, got, d.Where(row.Line), want)
		} else if err != nil && (want == "" || !strings.HasPrefix("error: "+err.Error(), want)) {
			t.Errorf("%q: got %v, want %q", text, err, want)
		}
	}
}

func FuzzParseMessage(f *testing.F) {
	for text := range messageCases {
		f.Add([]byte(text))
	}
	f.Fuzz(func(t *testing.T, text []byte) {
		_, object, err := OpenMessages(nil, Options{}).Parse(Message{Text: text})
		if err == nil && (!json.Valid(object) || object[0] != '{' || object[len(object)-1] != '}') {
			t.Errorf("the object is %q", object)
		}
	})
}

func TestRecordInEnvelope(t *testing.T) {
	d := OpenMessages(nil, Options{Record: Record{Path: "payload/after"}})
	for text, want := range map[string]string{
		`{"schema": {"payload": [{"after": 1}]}, "payload": {"before": {"a": 0}, "after": {"a": "}", "b": {"c": 2}}}}`: "[a \"}\" b/c 2]",
		`{"payload": {"after": {"a": NaN, "b": 1}}}`:                      "[a null b 1]",
		"{\"source\": \"caf\xe9\", \"payload\": {\"after\": {\"a\": 1}}}": "not valid UTF-8",
		`{"payload": {"after": null}}`:                                    ErrNoRow.Error(),
		`{"payload": null}`:                                               ErrNoRow.Error(),
		`{"payload": {"after": 5}}`:                                       "is not an object",
		`{"after": {"a": 1}}`:                                             `has no member "payload/after"`,
		`{"payload": {"after": {"a": 1}}, "x": }`:                         "not JSON",
	} {
		row, _, err := d.Parse(Message{Text: []byte(text)})
		if got := fmt.Sprint(row.Fields, err); !strings.Contains(got, want) {
			t.Errorf("%s: got %s, want %s", text, got, want)
		}
	}
}

func FuzzSelect(f *testing.F) {
	f.Add([]byte(`{"a": [{"b": "\"}"}], "b": {"c": {"d": 1e3}}}`), "b/c")
	f.Fuzz(func(t *testing.T, text []byte, path string) {
		if !json.Valid(text) || text[0] != '{' {
			return
		}
		if at, found := Select(text, path); found && !json.Valid(text[at.Start:at.End]) {
			t.Errorf("selected %q", text[at.Start:at.End])
		}
	})
}
