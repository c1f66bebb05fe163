package dataset

import (
	"encoding/json"
	"fmt"
	"testing"
)

const centsType = `"name": "org.apache.kafka.connect.data.Decimal", "parameters": {"scale": "2"}`

// change returns an envelope of Debezium whose row has the field x.
func change(typ, value string) []byte {
	return fmt.Appendf(nil, `{"schema": {"fields": [{"field": "after", "fields": [{"field": "x", %s}]}]}, "payload": {"after": {"x":%s,"y":1.50}}}`, typ, value)
}

func TestLogicalTypes(t *testing.T) {
	converting := objects{record: Record{Path: "payload/after"}}
	raw := objects{record: Record{Path: "payload/after", Raw: true}}

	for _, c := range []struct{ typ, value, want string }{
		{centsType, `"B88="`, `19.99`},
		{centsType, `"+DE="`, `-19.99`},
		{centsType, `19.99`, `19.99`},
		{centsType, `null`, `null`},
		{`"name": "org.apache.kafka.connect.data.Decimal", "parameters": {"scale": "0"}`, `"IAAAAAAAAQ=="`, `9007199254740993`},
		{`"name": "io.debezium.data.VariableScaleDecimal"`, `{"scale": -1, "value": "B88="}`, `19990`},
		{`"name": "io.debezium.data.VariableScaleDecimal"`, `{"scale": 999999999, "value": "AQ=="}`, `{"scale": 999999999, "value": "AQ=="}`},
		{`"name": "org.apache.kafka.connect.data.Date"`, `-1`, `"1969-12-31T00:00:00Z"`},
		{`"name": "org.apache.kafka.connect.data.Timestamp"`, `1780228800250`, `"2026-05-31T12:00:00.25Z"`},
		{`"name": "io.debezium.time.MicroTimestamp"`, `1780228800250000`, `"2026-05-31T12:00:00.25Z"`},
		{`"name": "io.debezium.time.MicroTimestamp"`, `9223372036825200000`, `null`},
		{`"name": "io.debezium.time.NanoTime"`, `3600500000000`, `3600.5`},
		{`"name": "io.debezium.time.Year"`, `2026`, `2026`},
		{`"items": {` + centsType + `}`, `["AQ==", null]`, `[0.01,null]`},
		{`"keys": {"type": "string"}, "values": {` + centsType + `}`, `{"net": "AQ=="}`, `{"net":0.01}`},
	} {
		if got, err := converting.unwrap(change(c.typ, c.value)); string(got) != `{"x":`+c.want+`,"y":1.50}` {
			t.Errorf("%s of %s: got %s, %v; want %s", c.value, c.typ, got, err, c.want)
		}
		if got, err := raw.unwrap(change(c.typ, c.value)); string(got) != `{"x":`+c.value+`,"y":1.50}` {
			t.Errorf("raw %s of %s: got %s, %v", c.value, c.typ, got, err)
		}
	}
}

func TestModelKeepsTheTimesThatItHasLearned(t *testing.T) {
	row := Container(map[string]*Conversion{
		"day": LogicalType("io.debezium.time.Date", ""),
		"at":  LogicalType("io.debezium.time.Time", ""),
	}, nil)
	m := Message{Text: []byte(`{"after":{"day":1,"at":2000}}`), Conversion: Container(map[string]*Conversion{"after": row}, nil)}

	for _, c := range []struct {
		record Record
		want   string
	}{
		{Record{Path: "after"}, `[day "1970-01-02T00:00:00Z" at 2]`},
		{Record{Path: "after", Forms: &Forms{Numbers: map[string]float64{"at": 86000}}}, `[day "1970-01-02T00:00:00Z" at 2]`},
		{Record{Path: "after", Forms: &Forms{Numbers: map[string]float64{"day": 9, "at": 86e6}}}, `[day 1 at 2000]`},
		{Record{Path: "after", Forms: &Forms{RawTimes: true}}, `[day 1 at 2000]`},
		{Record{Path: "after", Forms: &Forms{Texts: map[string]string{"day": "9", "at": "86000"}}}, `[day 1 at 2]`},
		{Record{Forms: &Forms{Numbers: map[string]float64{"after/day": 9}}}, `[after/day 1 after/at 2]`},
	} {
		got, _, err := OpenMessages(nil, Options{Record: c.record}).Parse(m)
		if fmt.Sprint(got.Fields) != c.want {
			t.Errorf("%+v: got %v, %v; want %s", c.record, got.Fields, err, c.want)
		}
	}
}

func TestModelKeepsTheDecimalsThatItHasLearned(t *testing.T) {
	row := Container(map[string]*Conversion{"price": LogicalType("org.apache.kafka.connect.data.Decimal", "2")}, nil)
	const raw, converted = `{"price":"B88="}`, `{"price":19.99}`

	for learned, want := range map[string]string{"AfM=": raw, "4.99": converted, "1000": converted, "unknown": converted} {
		forms := &Forms{RawTimes: true, Texts: map[string]string{"price": learned}}
		if got := row.Apply([]byte(raw), forms); string(got) != want {
			t.Errorf("a model that knows %q gets %s, want %s", learned, got, want)
		}
	}
}

func FuzzLogicalTypes(f *testing.F) {
	f.Add(centsType, `"B88="`)
	f.Add(`"items": {"name": "io.debezium.data.VariableScaleDecimal"}`, `[{"scale": 1, "value": {"$base64": "AQ=="}}]`)
	f.Fuzz(func(t *testing.T, typ, value string) {
		o := objects{record: Record{Path: "payload/after"}}
		if row, err := o.unwrap(change(typ, value)); err == nil && !json.Valid(row) {
			t.Errorf("got %q", row)
		}
	})
}
