package client

import (
	"bytes"
	"cmp"
	"encoding/json"
	"strings"
	"testing"
	"time"

	gocmp "github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	"pgregory.net/rapid"

	_ "github.com/jubatus/jubatus-go/integration/testkit/seeded"
	"github.com/jubatus/jubatus-go/rpc/datum"
	"github.com/jubatus/jubatus-go/rpc/jsonwire"
	"github.com/jubatus/jubatus-go/rpc/mpack"
	"github.com/jubatus/jubatus-go/rpc/service"
)

// sent returns a datum as it comes back from a server that returns it.
func sent(d Datum) (Datum, error) {
	var e encoder
	e.datum(d)
	if e.err != nil {
		return nil, e.err
	}
	r := newDecoder(e.b)
	back := r.datum()
	return back, r.Err()
}

func TestDatum(t *testing.T) {
	type (
		text   string
		level  int8
		scores map[text]float32
	)
	price := 9.5
	tests := []struct {
		name      string
		give, get Datum
	}{
		{"empty", nil, Datum{}},
		{"text", Datum{"a": "x", "b": text("y")}, Datum{"a": "x", "b": "y"}},
		{
			"numbers",
			Datum{"a": 1, "b": 2.5, "c": uint8(3), "d": level(-4), "e": true, "f": false, "g": json.Number("1e3")},
			Datum{"a": 1.0, "b": 2.5, "c": 3.0, "d": -4.0, "e": 1.0, "f": 0.0, "g": 1000.0},
		},
		{"bytes", Datum{"a": []byte{0xff}, "b": json.RawMessage("{}")}, Datum{"a": []byte{0xff}, "b": []byte("{}")}},
		{"nothing", Datum{"a": nil, "b": (*int)(nil), "c": []int{}, "d": map[string]int{}}, Datum{}},
		{"pointer", Datum{"a": &price}, Datum{"a": 9.5}},
		{
			"nested",
			Datum{"user": map[string]any{"age": 31, "tags": []any{"a", Datum{"b": true}}}, "": map[string]int{"x": 1}},
			Datum{"user/age": 31.0, "user/tags[0]": "a", "user/tags[1]/b": 1.0, "/x": 1.0},
		},
		{"typed", Datum{"s": scores{"a": 0.5}, "n": []int{1, 2}}, Datum{"s/a": 0.5, "n[0]": 1.0, "n[1]": 2.0}},
		{"same name", Datum{"a": Values{"x", 1, "y"}}, Datum{"a": Values{"x", "y", 1.0}}},
	}
	for _, test := range tests {
		got, err := sent(test.give)
		if diff := gocmp.Diff(test.get, got); diff != "" || err != nil {
			t.Errorf("%s: %v, difference:\n%s", test.name, err, diff)
		}
	}
}

func TestDatumErrors(t *testing.T) {
	itself := map[string]any{}
	itself["a"] = itself
	for want, d := range map[string]Datum{
		`value "user/born" of a datum: time.Time is not`: {"user": map[string]any{"born": time.Now()}},
		`value "a" of a datum: map[int]string is not`:    {"a": map[int]string{1: "x"}},
		`value "n" of a datum: strconv.ParseFloat`:       {"n": json.Number("x")},
		"too many maps and slices in one another":        {"a": itself},
	} {
		if _, err := sent(d); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %s", err, want)
		}
	}
}

// value generates what encoding/json reads.
func value(depth int) *rapid.Generator[any] {
	name := rapid.StringMatching(`[a-z/\[\]0-9]{0,3}`)
	kinds := []*rapid.Generator[any]{
		rapid.Map(rapid.String(), func(s string) any { return s }),
		rapid.Map(rapid.Float64Range(-1e9, 1e9), func(x float64) any { return x }),
		rapid.Map(rapid.Bool(), func(b bool) any { return b }),
		rapid.Just[any](nil),
	}
	if depth > 0 {
		kinds = append(kinds,
			rapid.Map(rapid.SliceOfN(value(depth-1), 0, 3), func(l []any) any { return l }),
			rapid.Map(rapid.MapOfN(name, value(depth-1), 0, 3), func(m map[string]any) any { return m }))
	}
	return rapid.OneOf(kinds...)
}

// A datum is flattened as the same JSON in an HTTP request is.
func TestDatumLikeJSON(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		d := Datum(rapid.MapOfN(rapid.StringMatching(`[a-z/]{0,3}`), value(3), 0, 5).Draw(t, "datum"))
		text, err := json.Marshal(d)
		if err != nil {
			t.Fatal(err)
		}
		data := service.Field{Name: "data", Type: &service.Type{Kind: service.Datum, Name: "datum"}}
		wire, err := jsonwire.AppendArg(nil, &data, text)
		if err != nil {
			t.Fatal(err)
		}
		var want, got datum.Datum
		r := mpack.NewReader(wire)
		if err := want.Decode(&r); err != nil {
			t.Fatal(err)
		}
		var e encoder
		e.datum(d)
		r = mpack.NewReader(e.b)
		if err := got.Decode(&r); err != nil || e.err != nil {
			t.Fatal(err, e.err)
		}
		less := cmpopts.SortSlices(func(a, b datum.Pair) bool {
			return cmp.Or(bytes.Compare(a.Key, b.Key), bytes.Compare(a.Value, b.Value)) < 0
		})
		lessNum := cmpopts.SortSlices(func(a, b datum.Num) bool {
			return cmp.Or(bytes.Compare(a.Key, b.Key), cmp.Compare(a.Value, b.Value)) < 0
		})
		if diff := gocmp.Diff(want, got, less, lessNum, cmpopts.EquateEmpty()); diff != "" {
			t.Fatalf("%s\ndifference:\n%s", text, diff)
		}
		// What a server returns is a datum with the same values.
		back, err := sent(d)
		if err != nil {
			t.Fatal(err)
		}
		again, err := sent(back)
		if diff := gocmp.Diff(back, again); diff != "" || err != nil {
			t.Fatalf("second time: %v, difference:\n%s", err, diff)
		}
	})
}

// The bytes of an answer that no server sends are an error, not a panic.
func FuzzDecoder(f *testing.F) {
	var e encoder
	e.datum(Datum{"a": "x", "b": 1, "c": []byte("y")})
	f.Add(e.b)
	f.Add([]byte{0xdd, 0xff, 0xff, 0xff, 0xff})
	f.Fuzz(func(t *testing.T, b []byte) {
		r := newDecoder(b)
		if v := r.datum(); r.Err() == nil {
			if _, err := sent(v); err != nil {
				t.Fatalf("%v: %v", v, err)
			}
		}
		r = newDecoder(b)
		decodeList(&r, (*decoder).edge)
		r = newDecoder(b)
		decodeMap(&r, (*decoder).window)
	})
}
