package dataset_test

import (
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/cmd/internal/dataset"
	"github.com/jubatus/jubatus-go/cmd/internal/dataset/datasettest"
	"github.com/jubatus/jubatus-go/cmd/internal/dataset/rowdata"
)

func TestSingleObject(t *testing.T) {
	const order = `{"qty": 10, "parts": [{"qty": 1}, {"qty": 2}]}`
	for _, test := range []struct{ text, known, want string }{
		{order, "Qty", "qty:10 parts[0]/qty:1 parts[1]/qty:2\n"},
		{order, "parts[0]/qty", "qty:10 parts[0]/qty:1 parts[1]/qty:2\n"},
		{`{"parts": [{"qty": 1}, {"qty": 2}]}`, "qty", "qty:1\nqty:2\n"},
		{`{"a": [1, 3], "b": [2, 4]}`, "a[0]", "a[0]:1 a[1]:3 b[0]:2 b[1]:4\n"},
		{`{"item": {"0": "c"}, "qty": {"0": 28}}`, "qty", "item=c qty:28\n"},
		{`{"7": {"item": "c", "qty": 28}}`, "", "item=c qty:28\n"},
		{`{"qty": {"0": 1, "1": 2}}`, "", "qty:1\nqty:2\n"},
		{`{"a": [1], "b": [2]}`, "", "a[0]:1 b[0]:2\n"},
		{`{"a": [1, 2]}`, "", "a[0]:1 a[1]:2\n"},
		{`{"user": {"age": 1}}`, "", "user/age:1\n"},
		{`{}`, "", "\n"},
	} {
		datasettest.Expect(t, strings.NewReader(test.text), dataset.Options{Names: []string{test.known}}, test.want)
	}
}

func TestFieldsOfJSON(t *testing.T) {
	d, err := dataset.Open(t.Context(), strings.NewReader(`{"n": 1.0, "\u00e9": {"t": ["a\"}", null, true], "b": {"$base64": "AA=="}}, "z": null, "s": "NA"}`), dataset.Options{})
	if err != nil {
		t.Fatal(err)
	}
	row, err := d.Read()
	if want := []string{"n", "1.0", "é/t[0]", `"a\"}"`, "é/t[2]", "true", "z", "null", "s", `"NA"`}; err != nil || !slices.Equal(row.Fields, want) {
		t.Errorf("fields %q, %v, want %q", row.Fields, err, want)
	}
}

func TestBadLinesOfJSON(t *testing.T) {
	const good = "{\"a\": 1}\n"
	skip := dataset.Options{Format: dataset.JSON, SkipBadLines: true}
	for _, bad := range []string{`{'a': 1x}`, `{"a": 1,`, `{"a":`, `{"a": "x`, `{"a": 1e999}`, `Traceback {}`, `[1, 2]`, `5`} {
		for line, text := range map[string]string{"1": bad + "\n" + good + good, "2": good + bad + "\n" + good, "3": good + good + bad} {
			datasettest.Expect(t, strings.NewReader(text), skip, "a:1\na:1\n! line "+line+" ("+strconv.Quote(bad)+"): "+string(rowdata.Malformed)+"\n")
		}
	}
	datasettest.Expect(t, strings.NewReader("[\n{\"a\": 1},\n{x},\n{\"a\": 2}\n]\n"), skip, "a:1\na:2\n! line 3 (\"{x}\"): "+string(rowdata.Malformed)+"\n")
	datasettest.Expect(t, strings.NewReader("{\n \"a\": 1\n}\n{\n \"a\": 2\n}\n"), skip, "a:1\na:2\n")
}

func TestJSONStatesTypes(t *testing.T) {
	const object = `{"s": "12", "n": 1, "n": 12, "u": {"id": 921282716561251189}, "big": 1e18}` + "\n"
	r, err := dataset.Open(t.Context(), strings.NewReader(object+object), dataset.Options{})
	if err != nil {
		t.Fatal(err)
	}
	want := []dataset.Value{{Text: "12", Kind: dataset.String}, {Number: 12, Kind: dataset.Number, Column: 1},
		{Text: "921282716561251189", Number: 921282716561251189, Kind: dataset.Number, Column: 2}, {Number: 1e18, Kind: dataset.Number, Column: 3}}
	for line := 1; line <= 2; line++ {
		if row, err := r.Read(); err != nil || row.Line != line || !slices.Equal(row.Values, want) {
			t.Errorf("%+v, %v; want %v in line %d", row, err, want, line)
		}
	}
}
