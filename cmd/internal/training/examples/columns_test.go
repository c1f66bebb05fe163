package examples

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/jubatus/jubatus-go/cmd/internal/cli/display"
	"github.com/jubatus/jubatus-go/cmd/internal/dataset"
	"github.com/jubatus/jubatus-go/cmd/internal/dataset/table"
	"github.com/jubatus/jubatus-go/internal/cell"
)

// read returns a table with a text.
func read(t testing.TB, text string) *table.Table {
	t.Helper()
	all, err := table.Open(t.Context(), "-", strings.NewReader(text), dataset.Options{}, table.Ahead{Bytes: table.Memory}, nil)
	if err != nil {
		t.Fatal(err)
	}
	return all
}

func TestColumns(t *testing.T) {
	words := strings.Fields("red green blue")
	for _, test := range []struct{ name, text, want string }{
		{"numbers and texts", "n,s,y\n1.5,x,a\n-2,y,b\n", "n number -2 to 1.5, s text 2 different"},
		{"a few others", repeat("n,y", 40, func(i int) string {
			if i == 7 {
				return "unknown,a"
			}
			return fmt.Sprintf("%d,%d", i*i%11, i%2)
		}), "n number 0 to 9 -1"},
		{"a frequent word", repeat("n,y", 100, func(i int) string {
			return fmt.Sprintf("%s,%d", []string{"unknown", fmt.Sprint(i * 37 % 101)}[min(i%5, 1)], i%2)
		}), "n number 1 to 97 -20"},
		{"a frequent word among codes", repeat("n,y", 100, func(i int) string {
			return fmt.Sprintf("%s,%d", []string{"timeout", "200", "404", "500", "200"}[i%5], i%2)
		}), "n text 4 different"},
		{"a frequent word in JSON", `{"n": 1.5, "m": 1, "y": 0}` + "\n" + `{"n": 2, "m": 2, "y": 1}` + "\n" + `{"n": "no", "m": "no", "y": 1}`,
			"n number 1.5 to 2 -1, m text 1 different"},
		{"decimal commas", "n;y\n1,5;a\n2;b\n1.234,25;a\n", "n number 1.5 to 1234.25"},
		{"thousands", "n,y\n\"1,500\",a\n2,b\n\"1,234,000.5\",a\n", "n number 2 to 1234000"},
		{"codes", "zip,y\n01234,a\n04321,b\n99999,b\n", "zip text 3 different"},
		{"nothing in them", "a,b,c,d,y\n5,,x,1,a\n5,,x,2,b\n", "a left out: always the same, b left out: empty, c left out: always the same, d number 1 to 2"},
		{"present or not", "a,b,y\n5,1,a\n,2,b\n", "a number 5 to 5, b number 1 to 2"},
		{"row numbers", repeat("i,c,y", 30, func(i int) string { return fmt.Sprintf("%d,%s,%d", i+5, words[i%3], i%2) }),
			"i left out: row number, c text 3 different"},
		{"ids", repeat("User_ID,key,c,y", 30, func(i int) string { return fmt.Sprintf("%d,k%d,%s,%d", i*i, i, words[i%3], i%2) }),
			"User_ID left out: id, key left out: all different, c text 3 different"},
		{"the index of pandas", repeat(",c,y", 30, func(i int) string { return fmt.Sprintf("%d,%s,%d", i*7%30, words[i%3], i%2) }),
			"column1 left out: id, c text 3 different"},
		{"an index in JSON", repeat("", 30, func(i int) string { return fmt.Sprintf(`{"index": %d, "n": %d, "y": %d}`, i*7%30, i%3, i%2) }),
			"index left out: id, n number 0 to 2"},
		{"texts that are all different", repeat("title,y", 30, func(i int) string { return fmt.Sprintf("no %d,%d", i, i%2) }), "title text 30 different"},
		{"no spaces", repeat("c,t,y", 30, func(i int) string { return fmt.Sprintf("%s,東京で%dつ,%d", words[i%3], i, i%2) }),
			"c text 3 different, t text 30 different"},
		{"nothing else", repeat("name,y", 30, func(i int) string { return fmt.Sprintf("n%d,%d", i, i%2) }), "name text 30 different"},
		{"JSON", `{"n": 1, "s": "5", "y": "a"} {"n": 2, "s": "6", "y": "b"}`, "s number 5 to 6, n number 1 to 2"},
		{"amounts", "a;b;c;d;y\n$1,200.50;12 %;(5);3 kg;a\n-$3;7%;−2;4 lb;b\n", "a number -3 to 1200.5, b number 7 to 12, c number -5 to -2, d text 2 different"},
		{"the decimal mark of other columns", "a;b;y\n1.100;2,5;a\n950;1;b\n", "a number 950 to 1100, b number 1 to 2.5"},
		{"a decimal mark of its own", "a;b;y\n0.125;2,5;a\n1.500;1;b\n", "a number 0.125 to 1.5, b number 1 to 2.5"},
		{"placeholders", "a,b,y\n1,None,a\n-,x,b\nNone,-,a\n3,x,b\n", "a number 1 to 3, b text 3 different"},
	} {
		table := read(t, test.text)
		s, err := newSchema(table, Choices{Label: "y"})
		if err != nil {
			t.Errorf("%s: %v", test.name, err)
			continue
		}
		var all []string
		for i, c := range s.Columns {
			if i == s.Label {
				continue
			}
			text := c.Name + " " + c.Use
			if c.Why != "" {
				text += ": " + c.Why
			} else {
				text += " " + c.Values
				if c.Other > 0 {
					text += fmt.Sprint(" -", c.Other)
				}
			}
			all = append(all, text)
		}
		if got := strings.Join(all, ", "); got != test.want {
			t.Errorf("%s: %s, want %s", test.name, got, test.want)
		}
	}
}

func TestType(t *testing.T) {
	for _, test := range []struct{ values, want string }{
		{"a b a", "classifier"},
		{"0 1 1", "classifier"},
		{"1 2 3 4 5 6 7 8 9 10 1 2", "classifier"},
		{"1 2 3 4 5 6 7 8 9 10 11", "regression"},
		{"0.5 1 1", "regression"},
		{"1 2 a", "classifier"},
	} {
		table := read(t, "y,x\n"+strings.ReplaceAll(test.values, " ", ",1\n")+",2\n")
		s, err := newSchema(table, Choices{Label: "y"})
		if err != nil || s.Type != test.want {
			t.Errorf("%s: %+v, %v; want %s", test.values, s, err, test.want)
		}
	}
}

func TestChoiceErrors(t *testing.T) {
	names, none := "color,size,kind\nred,1,a\nblue,2,b\n", "red,1,a\nblue,2,b\n"
	for _, test := range []struct {
		text string
		want Choices
		err  string
	}{
		{names, Choices{}, "--label COLUMN is needed: which column is to be predicted? The columns are color, size, kind"},
		{names, Choices{Label: "colour"}, `there is no column "colour"; did you mean "color"? The columns are color, size, kind`},
		{names, Choices{Label: "4"}, `there is no column "4". The columns are color, size, kind`},
		{none, Choices{Label: "kind"}, `there is no column "kind": the file has no names for its columns. Use a number, or --header yes if the first line has names. The columns are 1 (red), 2 (1), 3 (a)`},
		{names, Choices{Label: "kind", Ignore: []string{"kind"}}, `the column "kind" cannot be used in two ways`},
		{names, Choices{Label: "size", Text: []string{"size"}, Type: "regression"}, `the column "size" cannot be text, because a regression needs numbers`},
		{names, Choices{Label: "kind", Type: "regression"}, `the column "kind" has no numbers, which a regression needs`},
		{"a,b\n1,x\n2,x\n", Choices{Label: "b"}, `there is nothing to learn: the column "b" is always "x"`},
		{repeat("a,b", 30, func(i int) string { return fmt.Sprintf("%d,x%d", i%2, i) }), Choices{Label: "b"},
			`the column "b" has a different value in most rows, such as "x0". If these are labels, add --type classifier`},
		{"a,b\n1,\n2,\n", Choices{Label: "b"}, `the column "b" is empty`},
	} {
		if _, err := newSchema(read(t, test.text), test.want); err == nil || err.Error() != test.err {
			t.Errorf("%+v: %v, want %s", test.want, err, test.err)
		}
	}
}

func TestConvert(t *testing.T) {
	text := "a,b,c,y\n1,x,5,+1\n?,z,6,2.0\nbad,z,6,2\n2,x,7,\n" + strings.Repeat("3,x,7,1\n", 40)
	table := read(t, text)
	s, err := newSchema(table, Choices{Label: "y", Text: []string{"3"}})
	if err != nil {
		t.Fatal(err)
	}
	c := &Converter{schema: s, Table: table}
	var got []string
	for _, row := range table.First[:4].All {
		x := c.Convert(row)
		got = append(got, fmt.Sprint(x.Label, x.Labeled, x.Data()))
	}
	want := []string{"1true map[a:1 b:x c:5]", "2true map[b:z c:6]", "2true map[b:z c:6]", "false map[a:2 b:x c:7]"}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Error(diff)
	}
	if got, want := c.request(table.First.At(0)), `{"a": 1, "b": "x", "c": "5"}`; got != want {
		t.Errorf("%s, want %s", got, want)
	}

	// Other tables have the columns in another order, or no names.
	for text, want := range map[string]string{
		"y,d,b,a\n2,0,x,1\n": "2 map[a:1 b:x]",
		"1,x,5,2\n2,x,5,1\n": "2 map[a:1 b:x c:5]",
	} {
		other := read(t, text)
		x := (&Converter{schema: s, Table: other}).Convert(other.First.At(0))
		if got := fmt.Sprint(x.Label, " ", x.Data()); got != want {
			t.Errorf("%q: %s, want %s", text, got, want)
		}
	}
}

func TestSorted(t *testing.T) {
	runs := func(n, length int) (labels []string) {
		for i := range n {
			labels = append(labels, fmt.Sprint(i/length%3))
		}
		return labels
	}
	for _, test := range []struct {
		labels []string
		want   bool
	}{{runs(150, 50), true}, {runs(150, 1), false}, {runs(150, 5), false}, {runs(150, 150), false}, {runs(6, 2), false}} {
		if got := sorted(test.labels); got != test.want {
			t.Errorf("%v: %v", test.labels, got)
		}
	}
	var up, waves []float64
	for i := range 100 {
		up, waves = append(up, float64(i/3)), append(waves, float64(i%50))
	}
	if !ordered(up) || ordered(waves) || ordered(make([]float64, 100)) {
		t.Error(ordered(up), ordered(waves))
	}
}

func TestNotation(t *testing.T) {
	for _, test := range []struct {
		text string
		n    cell.Notation
		want string
	}{
		{"1.5", cell.Point, "1.5"}, {"-.5e3", cell.Point, "-500"}, {"+7", cell.Point, "7"}, {"0", cell.Point, "0"}, {"0.5", cell.Point, "0.5"},
		{"007", cell.Point, ""}, {"0x1p2", cell.Point, ""}, {"Inf", cell.Point, ""}, {"1e999", cell.Point, ""}, {"1_000", cell.Point, ""}, {"-", cell.Point, ""}, {"1,5", cell.Point, ""},
		{"1,5", cell.Comma, "1.5"}, {"-1.234.567,5", cell.Comma, "-1234567.5"}, {"1.2345,5", cell.Comma, ""}, {"1,5,6", cell.Comma, ""}, {"1,234.5", cell.Comma, ""},
		{"1,234.5", cell.Grouped, "1234.5"}, {"12,34", cell.Grouped, ""}, {"1234,567", cell.Grouped, ""}, {"", cell.Grouped, ""},
	} {
		x, ok := parse(test.n, test.text)
		got := ""
		if ok {
			got = display.Number(x)
		}
		if got != test.want {
			t.Errorf("%q in notation %d: %q, want %q", test.text, test.n, got, test.want)
		}
	}
}

// Rows that do not fit into the memory are read later, once.
func TestLargeTable(t *testing.T) {
	text := repeat("a,y", 1000, func(i int) string { return fmt.Sprintf("%d,%d", i*i%97, i%2) })
	path := filepath.Join(t.TempDir(), "large.csv")
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	large, err := table.Open(t.Context(), path, nil, dataset.Options{}, table.Ahead{Bytes: 20000}, nil)
	if err != nil {
		t.Fatal(err)
	}
	defer large.Close()
	if n := len(large.First); n == 0 || n > 300 || large.Whole || large.Estimate() < n {
		t.Errorf("%d rows in memory, about %d in all", n, large.Estimate())
	}
	s, err := newSchema(large, Choices{Label: "y"})
	if err != nil {
		t.Fatal(err)
	}
	c := &Converter{schema: s, Table: large}
	rows := 0
	for row, err := range large.All {
		x := c.Convert(row)
		if want := fmt.Sprint(map[string]any{"a": rows * rows % 97}); err != nil || !x.Labeled || fmt.Sprint(map[string]any(x.Data())) != want {
			t.Fatalf("row %d: %+v, %v, want %s", rows, x, err, want)
		}
		rows++
	}
	if rows != 1000 {
		t.Errorf("%d rows, want 1000", rows)
	}
}

// A name for the label of a table without names means its only column with texts.
func TestOnlyText(t *testing.T) {
	for text, want := range map[string]int{
		"5.1,3.5,setosa\n4.9,3,setosa\n7,3.2,virginica\n": 2,
		"a,1,x\nb,2,y\n": -1,
		"1,2\n3,4\n":     -1,
	} {
		s, err := newSchema(read(t, text), Choices{Label: "species"})
		if got := err == nil; got != (want >= 0) {
			t.Errorf("%q: %v", text, err)
		} else if got && (s.Label != want || s.Columns[want].Name != "species") {
			t.Errorf("%q: the label is column %d, %q", text, s.Label, s.Columns[s.Label].Name)
		}
	}
}

// A sample misses no column that has a few values, and no label.
func TestSample(t *testing.T) {
	const rows = sampleFrom + 1
	table := read(t, repeat("i,n,flag,rare,same,user,visit,key,y", rows, func(i int) string {
		flag, rare, y := 0, "", i%10
		if i == 777 {
			flag, rare, y = 1, "x", 10
		}
		return fmt.Sprintf("%d,%d,%d,%s,5,u%d,v%d,k%d,%d", i, i%10, flag, rare, i*i%30011, i/2, i, y)
	}))
	want := Choices{Label: "y", kinds: true, guessing: true}
	s, err := newSchema(table, want)
	if err != nil {
		t.Fatal(err)
	}
	var got []string
	for _, c := range s.Columns {
		got = append(got, c.Use+c.Why)
	}
	if text := strings.Join(got, ", "); text != "left outrow number, number, number, text, left outalways the same, text, text, left outall different, label" ||
		s.Type != "regression" || s.Columns[1].Values != "0 to 9" || examined(table, want) != sampleSize || examined(table, Choices{}) != rows {
		t.Errorf("%s with %+v", s.Type, s.Columns)
	}
}

// repeat returns a header and n lines, which f returns.
func repeat(header string, n int, f func(i int) string) string {
	var b strings.Builder
	b.WriteString(header + "\n")
	for i := range n {
		b.WriteString(f(i) + "\n")
	}
	return b.String()
}
