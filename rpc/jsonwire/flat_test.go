package jsonwire

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/rpc/service"
)

var (
	datumType = &service.Type{Kind: service.Datum, Name: "datum"}
	dataType  = &service.Type{Kind: service.List, Elem: datumType}
)

// appendGeneral is appendArg without the conversion of flat data in one pass.
func appendGeneral(out []byte, f *service.Field, text []byte, reserve func(n int) error) ([]byte, error) {
	c, err := newCursor(out, text)
	if err == nil {
		defer c.release()
		c.reserve, c.general = reserve, true
		err = c.value(f.Type)
	}
	if err != nil {
		return out, inArgument(err, f)
	}
	return c.out, nil
}

// compareWithGeneral checks that both conversions give the same bytes, error and reservations.
func compareWithGeneral(t *testing.T, text []byte) {
	t.Helper()
	for _, typ := range []*service.Type{datumType, dataType} {
		f := &service.Field{Name: "data", Type: typ}
		var reserved [2][]int
		record := func(i int) func(int) error {
			return func(n int) error { reserved[i] = append(reserved[i], n); return nil }
		}
		got, err := appendArg([]byte{1}, f, text, settings{reserve: record(0)})
		want, wantErr := appendGeneral([]byte{1}, f, text, record(1))
		if !bytes.Equal(got, want) || fmt.Sprint(err) != fmt.Sprint(wantErr) || !slices.Equal(reserved[0], reserved[1]) {
			t.Errorf("%s %.200q: got %.200x, %v, %v; want %.200x, %v, %v", typ, text, got, err, reserved[0], want, wantErr, reserved[1])
		}
	}
}

func FuzzFlat(f *testing.F) {
	for _, text := range []string{
		` [ {"a": "x", "n": -1.25, "é": "", "": 0} , {"b":"y"} ] `, `{"a":1}`, `{}`, `[]`, `[{}]`, `{"a" : 1}`,
		`{"a":-0,"b":-0.0,"c":1e3,"d":1E-400,"e":999999999999999,"f":9007199254740993,"g":0.12345678901234,"h":0.1234567890123456789}`,
		`{"a":1e400}`, `{"a":01}`, `{"a":1.}`, `{"a":-}`, `{"a":.5}`, `{"a":1e}`, `{"a":1e+}`, `{"a":1e+-2}`, `{"a":1,}`, `{"a":1 "b":2}`, `{"a":1]`, `{"a":"x`,
		`[{"a":1},]`, `[{"a":1}}`, `[{"a":1} {"a":1}]`, `{"a":1} x`, "{\"a\":\"\xff\"}", "{\"a\":\"\t\"}", `{"a\n":"\"x"}`,
		`[{"a":1},{"b":true,"c":null,"d":[1]}]`, `{"$base64":"eA=="}`, `{"a key of more than thirty-one bytes":"and a value that is just as long"}`,
	} {
		f.Add([]byte(text))
	}
	f.Fuzz(compareWithGeneral)
}

func TestLargeFlatData(t *testing.T) {
	for _, n := range []int{16, 2700, 3000, 5500, 20000} {
		for _, pair := range []string{`"n":1`, `"text":"cheap pills"`} {
			compareWithGeneral(t, []byte("{"+strings.Repeat(pair+",", n)+pair+"}"))
			compareWithGeneral(t, []byte("["+strings.Repeat("{"+pair+","+pair+"},", n)+"{"+pair+"}]"))
		}
	}
}

// BenchmarkFlat converts 100 data, each with 13 numbers and 26 categories.
func BenchmarkFlat(b *testing.B) {
	var pairs []string
	for i := range 13 {
		pairs = append(pairs, fmt.Sprintf(`"n%d": %.3f, "a%[1]d": "v%[1]d", "b%[1]d": "v1"`, i, float64(i-6)/7))
	}
	text := []byte("[" + strings.Join(slices.Repeat([]string{"{" + strings.Join(pairs, ", ") + "}"}, 100), ", ") + "]")
	f := &service.Field{Name: "data", Type: dataType}
	run := func(name string, convert func([]byte, *service.Field, []byte, func(int) error) ([]byte, error)) {
		b.Run(name, func(b *testing.B) {
			var out []byte
			for b.Loop() {
				var err error
				if out, err = convert(out[:0], f, text, nil); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
	run("flat", func(out []byte, f *service.Field, text []byte, reserve func(int) error) ([]byte, error) {
		return appendArg(out, f, text, settings{reserve: reserve})
	})
	run("general", appendGeneral)
}
