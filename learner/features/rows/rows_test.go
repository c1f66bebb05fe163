package rows

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/learner/engine/config"
	"github.com/jubatus/jubatus-go/rpc/datum"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// encode returns a datum of keys and values.
func encode(pairs ...any) []byte {
	var lists [3][][]byte
	for i := 0; i < len(pairs); i += 2 {
		b, list := mpack.AppendRaw(mpack.AppendArrayHeader(nil, 2), pairs[i].(string)), 1
		switch v := pairs[i+1].(type) {
		case string:
			b, list = mpack.AppendRaw(b, v), 0
		case []byte:
			b, list = mpack.AppendRaw(b, string(v)), 2
		case int:
			b = mpack.AppendInt(b, int64(v))
		case float64:
			b = mpack.AppendFloat64(b, v)
		}
		lists[list] = append(lists[list], b)
	}
	b := mpack.AppendArrayHeader(nil, len(lists))
	for _, list := range lists {
		b = append(mpack.AppendArrayHeader(b, len(list)), slices.Concat(list...)...)
	}
	return b
}

func reader(t testing.TB, columns string) *Reader {
	cfg, err := config.Parse([]byte(`{"columns":{` + columns + `}}`))
	if err != nil {
		t.Fatal(err)
	}
	declarations, err := Declare(cfg)
	if err != nil {
		t.Fatal(err)
	}
	return NewReader(NewSource(declarations))
}

// describe reads a datum, which is followed by other bytes, and lists its values.
func describe(r *Reader, encoded []byte) (text string, print uint64) {
	var row Row
	from := mpack.NewReader(slices.Concat(encoded, make([]byte, 64)))
	if err := r.Read(nil, &from, &row); err != nil {
		return err.Error(), 0
	} else if row.BadWeight != nil {
		return row.BadWeight.Error(), 0
	}
	var all []string
	for _, n := range row.Numbers {
		if n.Time {
			all = append(all, fmt.Sprintf("time %.0f", n.X))
		} else if n.Coded {
			all = append(all, fmt.Sprintf("code %s", row.Digits(&n)))
		} else {
			all = append(all, fmt.Sprint("number ", n.X))
		}
	}
	for _, c := range row.Categories {
		all = append(all, fmt.Sprintf("category %s", c.Text))
	}
	for _, c := range row.Cells {
		all = append(all, fmt.Sprintf("%s of %d", c.Kind, c.To-c.From))
	}
	if row.Weight != 1 {
		all = append(all, fmt.Sprint("weight ", row.Weight))
	}
	return strings.Join(all, ", "), row.Print
}

func TestKinds(t *testing.T) {
	const guessedNumber, guessedCategory = `{"kind":"number","unit":"kg","guessed":true}`, `{"kind":"category","guessed":true}`
	for _, test := range []struct {
		declaration string
		value       any
		want        string
	}{
		{"", 999, "number 999"}, {"", " 3.5 ", "number 3.5"}, {"", "true", "number 1"}, {"", "null", ""}, {"", "red", "category red"},
		{"", "New York", "category New York, category of 2"}, {"", "see you all soon", "text of 4"}, {"", "1970-01-02", "time 86400"},
		{"", 921282716561251189, "code 921282716561251189"}, {"", "921282716561251189", "code 921282716561251189"},
		{"", []byte("red"), "category red"}, {"", []byte("\x89PNG"), "binary of 0"}, {`"vector"`, []byte("red"), "binary of 0"},
		{"", math.NaN(), `the number "k" is not a finite number: NaN`},
		{`"number"`, "red", "ignored of 0"}, {`"number"`, "-", ""}, {`{"kind":"number","missing":["-999"]}`, -999.0, ""},
		{guessedNumber, "5 kg", "number 5"}, {guessedNumber, "pro", "category pro"}, {guessedNumber, "-", ""},
		{`"category"`, "03", "category 3"}, {`"category"`, -921282716561251189, "category -921282716561251189"},
		{`"category"`, 9.2e17, `"k" is 9.2e+17, a floating-point number that has lost digits: send long ids as integers or strings`},
		{guessedCategory, 1042.0, "code 1042"}, {`"time"`, 86400, "time 86400"}, {`"time"`, "soon", "ignored of 0"},
		{`"ignored"`, "DE", "ignored of 0"}, {`{"kind":"ignored","target":true}`, "DE", ""}, {`{"kind":"ignored","guessed":true}`, "DE", "category DE"},
		{`"set"`, "red", "set of 1"}, {`"vector"`, 1.0, `the column "k" is a vector, but "k" is not a number in an array`},
		{`"weight"`, "2.5", "weight 2.5"}, {`"weight"`, "NA", ""}, {`"weight"`, -1, `the weight "k" is -1, but must not be negative`},
		{`"weight"`, "much", `the weight "k" is "much", which is not a number`},
	} {
		columns := ""
		if test.declaration != "" {
			columns = `"k":` + test.declaration
		}
		r := reader(t, columns)
		for range 2 { // the second time, the key is expected
			if got, _ := describe(r, encode("k", test.value)); got != test.want {
				t.Errorf("%v as %s: got %q, want %q", test.value, test.declaration, got, test.want)
			}
		}
	}
}

func TestArrays(t *testing.T) {
	var long []any
	for i := range 40 {
		long = append(long, fmt.Sprintf("v[%d]", i), 0.5)
	}
	for want, pairs := range map[string][]any{
		"vector of 40": long, "set of 3": {"v[0]", "red", "v[1]", "dark red", "v[2]", 5}, "number 0.5": {"v[0]", 0.5, "v[1]", "NA"},
		"number 7, set of 1": {"v[0]", 7},
	} {
		if got, _ := describe(reader(t, ""), encode(pairs...)); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

// A reader that expects the keys of a datum reads the same as one that does not, and accepts what datum.Check does.
func FuzzRead(f *testing.F) {
	for _, word := range []string{"a", "v17", "abcdefg", "abcdefgh", "nan", "true", "false", "7up", "Red", "a b", "{", "`", "a:", "a/", "a\xe9", ""} {
		f.Add(encode("n", 1.5, "c", word, "a rather long key", word, "v[0]", 2.0, "w", 1e15, "c", "twice"))
	}
	f.Fuzz(func(t *testing.T, encoded []byte) {
		r := reader(t, `"w":"weight","t":"time","c":{"kind":"category","guessed":true}`)
		first, print := describe(r, encoded)
		if second, again := describe(r, encoded); first != second || print != again {
			t.Errorf("first %q, then %q", first, second)
		}
		whole := mpack.NewReader(slices.Concat(encoded, make([]byte, 64)))
		scanned := whole
		_, scanErr := Scan(&scanned)
		if err := datum.Check(&whole); (err == nil) != (scanErr == nil) || err != nil && first != err.Error() {
			t.Errorf("datum.Check: %v; scan: %v; Read: %s", err, scanErr, first)
		}
	})
}
