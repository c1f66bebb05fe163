package columns

import (
	"bytes"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/internal/cell"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/engine/config"
	"github.com/jubatus/jubatus-go/rpc/datum"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// of returns a datum of alternating keys and values.
func of(pairs ...any) *datum.Datum {
	d := &datum.Datum{}
	for i := 0; i < len(pairs); i += 2 {
		if s, ok := pairs[i+1].(string); ok {
			d.AddString(pairs[i].(string), s)
		} else {
			d.AddNum(pairs[i].(string), pairs[i+1].(float64))
		}
	}
	return d
}

func learn(t testing.TB, table *Table, pairs ...any) {
	t.Helper()
	var r Row
	if err := table.Read(of(pairs...), &r); err != nil {
		t.Fatal(err)
	}
	table.Learn(&r)
}

func declaring(text string) (Declared, error) {
	v, err := config.Parse([]byte(`{"columns":` + text + `}`))
	if err != nil {
		return nil, err
	}
	all, _, err := Split(v)
	return all, err
}

func TestRead(t *testing.T) {
	all, err := declaring(`{"n":"number","c":"category","t":"time","s":"set","v":"vector","i":"ignored","e":{"kind":"number","notation":"1.234,5"},
		"p":{"kind":"number","unit":"$","missing":["-999"]},"r":{"kind":"category","missing":["none"]}}`)
	if err != nil {
		t.Fatal(err)
	}
	for want, data := range map[string][]*datum.Datum{
		"n number 3.5":           {of("n", 3.5), of("n", " 3.50 "), of("n", "35e-1", "i", "x")},
		"e number 1234.5":        {of("e", 1234.5), of("e", "1.234,5"), of("e", "1234.5")},
		"p number -5":            {of("p", -5.0), of("p", "($5.00)"), of("p", "-5", "r", "none")},
		"r category 0 NA":        {of("r", "NA"), of("r", "NA", "p", -999.0), of("r", "NA", "p", "-999.0"), of("r", "NA", "p", "5 kg")},
		"c category 0 1":         {of("c", 1.0), of("c", "True"), of("c", "1.0"), of("c", "01")},
		"s set 0 3, s set 0 a":   {of("s[0]", "a", "s[1]", 3.0), of("s[0]", "3", "s[1]", "a")},
		"v vector 5":             {of("v[0]", 3.0, "v[1]", "4")},
		"x number 2":             {of("x", 2.0), of("x", "2")},
		"t time 1.7145216e+09":   {of("t", 1714521600.0), of("t", 1714521600e3), of("t", "2024-05-01"), of("t", "2024-05-01 09:00:00+09:00")},
		"":                       {of("n", "NA", "c", "", "t", "soon", "x", "null", "i[0]", 1.0)},
		"the column \"v\" is a ": {of("v", "text")},
	} {
		for _, d := range data {
			var r Row
			if err := New(all).Read(d, &r); err != nil {
				if want == "" || !strings.HasPrefix(err.Error(), want) {
					t.Errorf("%v, want %s", err, want)
				}
				continue
			}
			var cells []string
			for _, c := range r.Cells {
				text := fmt.Sprintf("%s %s %v", c.Key, c.Kind, c.Number)
				if c.IsString() {
					text += " " + string(c.Text)
				}
				cells = append(cells, text)
			}
			if got := strings.Join(cells, ", "); got != want {
				t.Errorf("%s, want %s", got, want)
			}
		}
	}
	for _, bad := range []string{`[]`, `{"a":"integer"}`, `{"a":1}`, `{"a":{"kind":"text","notation":"1234.5"}}`, `{"a":{"kind":"number","unit":1}}`} {
		if _, err := declaring(bad); err == nil {
			t.Errorf("%s is accepted", bad)
		}
	}
}

func mix(t *testing.T, tables ...*Table) {
	t.Helper()
	fold := tables[0].NewFold()
	for _, table := range tables {
		r := mpack.NewReader(table.Diff(nil))
		if err := fold.Add(&r); err != nil {
			t.Fatal(err)
		}
	}
	for _, table := range tables {
		r := mpack.NewReader(fold.Append(nil))
		if ok, err := table.Put(&r); !ok || err != nil {
			t.Fatal(ok, err)
		}
	}
}

// Servers that meet a key differently agree after a MIX, and so does one that loads their model.
func TestNodesAgree(t *testing.T) {
	a, b, loaded, r := NewLiteral(nil), NewLiteral(nil), NewLiteral(nil), rand.New(rand.NewPCG(1, 2))
	for range 200 {
		learn(t, a, "k", r.NormFloat64())
	}
	learn(t, b, "k", "7")
	mix(t, a, b)
	model := mpack.NewReader(a.Pack(nil))
	commit, err := loaded.Unpack(&model, engine.FromFile)
	if err != nil {
		t.Fatal(err)
	}
	commit()
	for _, other := range []*Table{b, loaded} {
		var row Row
		if err := other.Read(of("k", "7"), &row); err != nil || row.Cells[0].Kind != cell.Number || row.Cells[0].Scale != a.Scale([]byte("k")) {
			t.Errorf("read %+v, %v", row.Cells, err)
		}
		if !bytes.Equal(a.AppendList(nil), other.AppendList(nil)) {
			t.Error("the lists of columns differ")
		}
	}
}

// A reused row, with its layout and its shortcut for plain data, reads and learns like a new one.
func TestReusedRow(t *testing.T) {
	all, err := declaring(`{"n":"number"}`)
	if err != nil {
		t.Fatal(err)
	}
	reused, fresh, r := NewLiteral(all), NewLiteral(all), rand.New(rand.NewPCG(1, 2))
	reused.Unscaled, fresh.Unscaled = true, true
	var row Row
	plain := 0
	for i := range 20000 {
		pairs := []any{"z", fmt.Sprint("v", r.IntN(100)), "x", float64(r.IntN(3)), "n", r.NormFloat64(), "a", strings.Repeat("b ", r.IntN(6))}
		switch phase := i % 1000; {
		case phase >= 700 && i < 3000 || phase >= 100 && i >= 3000 && i < 9000:
			pairs[3] = "word" // until the column has mostly strings
		case phase == 50:
			pairs[2] = "y"
		case phase == 60:
			pairs[5] = math.Inf(1)
		}
		d := of(pairs...)
		var first Row
		want := fresh.Read(d, &first)
		got := reused.ReadPlain(d, &row)
		if got != nil {
			plain++
		} else if err := reused.Read(d, &row); err == nil {
			got = row.Datum()
		}
		if (got == nil) != (want != nil) || got != nil && !bytes.Equal(got.Append(nil), first.Datum().Append(nil)) {
			t.Fatalf("datum %d is read as %v, want %v, %v", i, got, first.Datum(), want)
		}
		switch r.IntN(2000) { // between reading and learning
		case 0, 1, 2:
			mix(t, reused)
			mix(t, fresh)
		case 3:
			if i > 15000 {
				reused.Clear()
				fresh.Clear()
			}
		}
		if want == nil {
			reused.Learn(&row)
			fresh.Learn(&first)
		}
		if i%333 == 0 && !bytes.Equal(reused.Pack(nil), fresh.Pack(nil)) || i%777 == 0 && !bytes.Equal(reused.AppendList(nil), fresh.AppendList(nil)) {
			t.Fatalf("the tables differ after datum %d", i)
		}
	}
	if plain < 5000 {
		t.Errorf("only %d data were plain", plain)
	}
}

// Counts are exact for few different values. Among many, a frequent one is still found.
func TestFrequentValues(t *testing.T) {
	const n = 100_000
	var few, many frequent
	for i := range uint64(n) {
		few.add(fmt.Append(nil, i%maxFrequent), i+1)
		many.add(fmt.Append(nil, i*(i%2)), i+1)
	}
	for _, c := range few.values {
		if c.count != n/maxFrequent {
			t.Errorf("%s is counted %d times", c.value, c.count)
		}
	}
	if top := mergeFrequent(many, frequent{}).values[0]; top.value != "0" || top.count < n*0.45 || top.count > n*0.55 {
		t.Errorf("the most frequent value is %+v", top)
	}
}

func TestKeysAreBounded(t *testing.T) {
	a, b := New(nil), New(nil)
	for i := range cell.MaxColumns + 10 {
		learn(t, a, fmt.Sprint("k", i), "x")
	}
	learn(t, b, "other", "x")
	mix(t, a, b)
	for _, table := range []*Table{a, b} {
		var row Row
		if err := table.Read(of("new", 1.0), &row); err != nil || !row.Cells[0].known || row.Cells[0].Recorded {
			t.Errorf("read %+v, %v", row.Cells, err)
		}
	}
	if a.rows != cell.MaxColumns+1 {
		t.Errorf("%d rows", a.rows)
	}
}

func TestValuesAreBounded(t *testing.T) {
	var separate, vector datum.Datum
	for i := range cell.MaxValues + 1 {
		separate.AddNum(fmt.Sprint("k", i), 1)
		vector.AddNum(fmt.Sprintf("v[%d]", i), 1)
	}
	if err := New(nil).Read(&separate, &Row{}); !errors.Is(err, errTooMany) {
		t.Errorf("separate keys: %v", err)
	}
	if err := New(nil).Read(&vector, &Row{}); err != nil {
		t.Errorf("a vector: %v", err)
	}
}

// Whatever model is accepted can be used.
func FuzzUnpack(f *testing.F) {
	table := New(nil)
	learn(f, table, "n", 1.5, "c", "red", "t", "2024-05-01")
	f.Add(table.Pack(nil), "1e3")
	f.Fuzz(func(t *testing.T, model []byte, value string) {
		table, r := New(nil), mpack.NewReader(model)
		if commit, err := table.Unpack(&r, engine.FromFile); err == nil {
			commit()
		}
		var row Row
		if table.Read(of("n", value, "t", value, value, value), &row) == nil {
			table.Learn(&row)
		}
		if _, err := new(mpack.NewReader(table.AppendList(nil))).Object(); err != nil {
			t.Error(err)
		}
	})
}
