package kafka

import (
	"encoding/json"
	"errors"
	"testing"
)

// decodeWithFields returns the JSON of an Avro record whose schema has some fields.
func decodeWithFields(fields, body string) ([]byte, error) {
	s, err := parseAvro([]string{`{"type": "record", "name": "Row", "namespace": "my-db.shop", "fields": [` + fields + `]}`})
	if err != nil {
		return nil, err
	}
	text, err := avroToJSON(s.avro, []byte(body))
	if err != nil {
		return nil, err
	}
	return s.conversion.Apply(text, nil), nil
}

var decodableSchemas = []struct{ fields, body, want string }{
	{`{"name": "default", "type": "string", "default": null, "order": "up", "aliases": 1, "doc": 2}`, "\x02a", `{"default":"a"}`},
	{`{"name": "1st-ad", "type": {"type": "enum", "name": "E", "symbols": ["a-b"], "default": "c"}}`, "\x00", `{"1st-ad":"a-b"}`},
	{`{"name": "x", "type": {"type": "string", "logicalType": "date"}}`, "\x02a", `{"x":"a"}`},
	{`{"name": "x", "type": {"type": "bytes", "logicalType": "decimal", "precision": 1, "scale": 2}}`, "\x02\x01", `{"x":{"$base64":"AQ=="}}`},
	{`{"name": "x", "type": {"type": "fixed", "name": "F", "size": 1, "logicalType": "decimal", "precision": 2, "scale": 1}}`, "\x01", `{"x":0.1}`},
	{`{"name": "x", "type": {"type": "bytes", "logicalType": "decimal", "scale": 2,
		"connect.name": "org.apache.kafka.connect.data.Decimal", "connect.parameters": {"scale": "2"}}}`, "\x02\x01", `{"x":0.01}`},
	{`{"name": "x", "type": {"type": "int", "logicalType": "time-millis", "connect.name": "org.apache.kafka.connect.data.Time"}}`, "\xd0\x0f", `{"x":1}`},
	{`{"name": "x", "type": {"type": "record", "name": "VariableScaleDecimal", "namespace": "io.debezium.data",
		"fields": [{"name": "scale", "type": "int"}, {"name": "value", "type": "bytes"}]}}`, "\x02\x02\xff", `{"x":-0.1}`},
	{`{"name": "before", "type": ["null", {"type": "record", "name": "Value",
		"fields": [{"name": "day", "type": {"type": "int", "connect.name": "io.debezium.time.Date"}}]}]},
		{"name": "after", "type": ["null", "Value"]}`, "\x00\x02\x02", `{"after":{"day":"1970-01-02T00:00:00Z"},"before":null}`},
}

func TestSchemaIsOnlyUsedToDecode(t *testing.T) {
	for _, c := range decodableSchemas {
		if got, err := decodeWithFields(c.fields, c.body); string(got) != c.want {
			t.Errorf("%s: got %s, %v; want %s", c.fields, got, err, c.want)
		}
	}
	if got, err := decodeWithFields(`{"name": "x", "type": "Unknown"}`, ""); err == nil {
		t.Errorf("an unknown type gives %s", got)
	}
}

func TestAvroStringsMustBeUTF8(t *testing.T) {
	for kind, body := range map[string]string{
		`"string"`:                             "\x02\xe9",
		`{"type": "array", "items": "string"}`: "\x02\x02\xe9\x00",
		`{"type": "map", "values": "int"}`:     "\x02\x02\xe9\x02\x00",
	} {
		if got, err := decodeWithFields(`{"name": "x", "type": `+kind+`}`, body); !errors.Is(err, errAvroText) {
			t.Errorf("%s: got %s, %v", kind, got, err)
		}
	}
}

func FuzzAvroSchema(f *testing.F) {
	for _, c := range decodableSchemas {
		f.Add(c.fields, c.body)
	}
	f.Fuzz(func(t *testing.T, fields, body string) {
		if text, err := decodeWithFields(fields, body); err == nil && !json.Valid(text) {
			t.Errorf("got %q", text)
		}
	})
}
