package learn

import (
	"encoding/csv"
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"reflect"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/cmd/internal/training/score"
	"github.com/jubatus/jubatus-go/docs"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
)

// predicted runs predict, and returns the records of its output and its standard error.
func predicted(t *testing.T, stdin string, args ...string) ([][]string, string) {
	t.Helper()
	code, stdout, stderr := executeAny(stdin, append([]string{"predict"}, args...)...)
	records, err := csv.NewReader(strings.NewReader(stdout)).ReadAll()
	if code != 0 || err != nil {
		t.Fatalf("%q: code %d, %v\n%s", args, code, err, stderr)
	}
	return records, stderr
}

// orders returns a table with most kinds of values.
func orders(seed uint64, rows int) string {
	r := rand.New(rand.NewPCG(seed, 1))
	return repeat("id;price;region;at;paid;label", rows, func(i int) string {
		price, region, hour := 500+r.IntN(3000), []string{"EU", "NA", "-"}[r.IntN(3)], r.IntN(24)
		text := fmt.Sprintf("%d,50 €", price)
		if r.IntN(10) == 0 {
			text = "-999"
		}
		label := []string{"=low", "NA"}[min((price/2000+hour/12+len(region)+r.IntN(2))/4, 1)]
		return fmt.Sprintf("k%d-%d;%s;%s;2024-05-01 %02d:00;%t;%s", seed, i, text, region, hour, r.IntN(2) == 0, label)
	})
}

// The recommended method streams a table, and is otherwise asked and trained row by row. Both give the same model.
func TestStreamLearnsLikeSingleRows(t *testing.T) {
	table := strings.Replace(orders(1, 1500), ";=low\n", ";\n", 7)
	tests := [][2]string{{second, "label"}, {third, "price"}, {second, "price"}, {third, "label"}}
	for _, test := range need.Sample(tests[:2], tests) {
		config, label := test[0], test[1]
		folder(t, map[string]string{"a.csv": table, "stream.json": config, "rows.json": strings.Replace(config, "}", `, "evaluate": true}`, 1)})
		streamed := resultOf(t, "", "a.csv", "--label", label, "--missing", "-999", "--out", "a", "--config", "stream.json")
		single := resultOf(t, "", "a.csv", "--label", label, "--missing", "-999", "--out", "b", "--config", "rows.json")
		a, b := streamed.Results[0].Learned, single.Results[0].Learned
		if streamed.Skipped != single.Skipped || a.Examples != b.Examples || math.Abs(a.Accuracy-b.Accuracy) > 0.01 || math.Abs(a.Rmse-b.Rmse) > b.Rmse/100 {
			t.Errorf("%s: streamed %+v, single %+v", label, streamed, single)
		}
		first, _ := predicted(t, "", "a.jubatus", "a.csv")
		if second, _ := predicted(t, "", "b.jubatus", "a.csv"); !reflect.DeepEqual(first, second) {
			t.Errorf("%s: the models answer differently", label)
		}
	}
}

// predict has the accuracy of learn --test, and keeps its input as text.
func TestPredictAsTested(t *testing.T) {
	folder(t, map[string]string{"a.csv": orders(1, 600), "b.csv": orders(2, 300)})
	p := resultOf(t, "", "a.csv", "--label", "label", "--missing", "-999", "--test", "b.csv")
	if p.Skipped > 0 || len(p.Warnings) > 0 || p.Results[0].Test.Accuracy < 0.7 {
		t.Fatalf("%+v", p)
	}
	records, stderr := predicted(t, "", "a.jubatus", "b.csv")
	right := 0
	for _, r := range records[1:] {
		if r[5] == r[6] {
			right++
		}
		if r[6] != "'=low" && r[6] != "NA" || !strings.HasSuffix(r[1], "€") && r[1] != "-999" || strings.HasPrefix(r[2], "'") {
			t.Fatalf("row %q", r)
		}
	}
	accuracy := p.Results[0].Test.Accuracy
	if got := strings.Join(records[0], " "); got != "id price region at paid label prediction probability" || len(records) != 301 ||
		float64(right)/300 != accuracy || !strings.HasPrefix(stderr, "Right: "+score.Format("classifier", accuracy)) {
		t.Errorf("%d of %d rows with %s are right, but %v in the test\n%s", right, len(records)-1, got, accuracy, stderr)
	}
}

// The order and the case of names, a missing label and the format change no answer.
func TestPredictForms(t *testing.T) {
	folder(t, map[string]string{"iris.csv": string(docs.Iris)})
	resultOf(t, "", "iris.csv", "--label", "species")
	const names = "sepal_length,sepal_width,petal_length,petal_width"
	want, _ := predicted(t, names+"\n6,2.9,4.9,1.6\n", "iris.jubatus", "-")
	for text, warning := range map[string]string{
		"6,2.9,4.9,1.6\n": "",
		"Title\n\nPETAL_WIDTH;Petal_Length;sepal_width;sepal_length\n1,6;4,9;2,9;6\n":          "line 1",
		`{"petal_width": "1.6", "petal_length": 4.9, "sepal_width": 2.9, "sepal_length": 6.0}`: "",
		names + ",note\n6,2.9,4.9,1.6,x\n":                                                     `never occurred in training, and have no effect: "note"`,
		names + ",species\n6,2.9,4.9,1.6,rose\n":                                               `labels that never occurred in training, so no answer can be right: "rose"`,
	} {
		got, stderr := predicted(t, text, "iris.jubatus", "-")
		if row := got[1]; fmt.Sprint(row[len(row)-2:]) != fmt.Sprint(want[1][4:]) || !strings.Contains(stderr, warning) || warning == "" && stderr != "" {
			t.Errorf("%q: %q, want %q\n%s", text, row, want[1], stderr)
		}
	}
	_, stdout, stderr := executeAny("petal_length,petal_width\n1.4,wide\nNA,?\n", "predict", "iris.jubatus", "-", "--format", "json")
	for _, want := range []string{`{"petal_length":1.4,"petal_width":"wide","prediction":"`, `lacks columns that the model has learned: "sepal_length"`,
		`line 2: "wide" in the column "petal_width" is no number`, "line 3: the model can use no value"} {
		if !strings.Contains(stdout+stderr, want) {
			t.Errorf("no %s in\n%s%s", want, stdout, stderr)
		}
	}
}

func TestPredictMisuse(t *testing.T) {
	folder(t, map[string]string{"iris.csv": string(docs.Iris), "a.csv": "a,b\n1,2\n", "short.csv": "1,2\n", "bad.csv": string(docs.Iris) + "1,2,3,4,5,6\n"})
	resultOf(t, "", "iris.csv", "--label", "species")
	for args, want := range map[string]string{
		"iris.jubatus":                       "FILE is missing; for example",
		"x.jubatus iris.csv":                 "there is no file x.jubatus",
		"iris.csv iris.jubatus":              "iris.csv is not a model file",
		"iris.jubatus a.csv":                 "the file has none of the model's columns",
		"iris.jubatus short.csv":             "2 columns without names, but the model has 5",
		"iris.jubatus bad.csv":               "line 152: there are 6 fields",
		"iris.jubatus iris.csv --format xml": "--format is csv or json",
	} {
		if code, _, stderr := executeAny("", strings.Fields("predict "+args)...); code != 1 || !strings.Contains(stderr, want) {
			t.Errorf("%s: code %d, %s; want %s", args, code, stderr, want)
		}
	}
}

// In sparse formats, an omitted feature is 0.
func TestOmittedZeros(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 1))
	text := repeat("# comment", 2000, func(i int) string {
		if x := 5 + r.NormFloat64(); i%14 > 0 {
			return fmt.Sprintf("%.3f 1:%.3f 2:%.3f", 10*x, x, r.NormFloat64())
		}
		return fmt.Sprintf("0 2:%.3f", r.NormFloat64())
	})
	folder(t, map[string]string{"a.svm": text})
	if rmse := resultOf(t, "", "a.svm", "--test", "20%").Results[0].Test.Rmse; rmse > 1 {
		t.Errorf("RMSE %v", rmse)
	}
	if records, _ := predicted(t, "0 2:0.5\n0 1:0 2:0.5\n", "a.jubatus", "-"); records[1][2] != records[2][2] || records[1][1] != "2:0.5" {
		t.Errorf("%q", records)
	}
}

// Clusters do not depend on the units of columns, and an odd row has the highest score.
func TestWithoutLabels(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 1))
	table := repeat("a*,b/c,noise,alarm", 2000, func(i int) string {
		return fmt.Sprintf("%.4f,%.4f,%.0f,0", float64(i%2)/100+r.NormFloat64()/2000, float64(i%2)/100+r.NormFloat64()/2000, 1e6*r.NormFloat64())
	})
	folder(t, map[string]string{"t.csv": table, "odd.csv": table + "0,0,0,5\n"})
	code, stdout, stderr := execute("", "t.csv", "--type", "clustering", "--clusters", "2")
	if code != 0 || !strings.Contains(stdout, "50.0 %") {
		t.Fatalf("code %d\n%s%s", code, stdout, stderr)
	}
	records, _ := predicted(t, "", "t.jubatus", "t.csv")
	for i, r := range records[1:] {
		if (r[4] == records[1][4]) != (i%2 == 0) {
			t.Fatalf("row %d is in the cluster %s", i+1, r[4])
		}
	}

	if code, stdout, stderr = execute("", "odd.csv", "--type", "anomaly"); code != 0 || !strings.Contains(stdout, "line  score\n  2002 ") {
		t.Errorf("code %d\n%s%s", code, stdout, stderr)
	}
	resultOf(t, "", "t.csv", "--type", "anomaly")
	records, _ = predicted(t, "a*,b/c,noise,alarm\n0,0,0,0\n0,0,0,5\n", "t.jubatus", "-")
	var usual, odd float64
	fmt.Sscan(records[1][4]+" "+records[2][4], &usual, &odd)
	if usual >= 3 || odd < 3 {
		t.Errorf("%q", records)
	}
}

func TestWarnings(t *testing.T) {
	rows := func(header string, f func(i int) string) string { return repeat(header, 40, f) }
	plain := func(i int) string { return fmt.Sprintf("%d,%c", i%7, 'a'+i%2) }
	folder(t, map[string]string{
		"plain.csv":   rows("x,y", plain),
		"case.csv":    rows("x,y", plain) + "1,A.\n1,é\n1,e\u0301\n",
		"word.csv":    rows("x,y", plain) + "many,a\n",
		"points.csv":  rows("x;y", func(i int) string { return fmt.Sprintf("%d.500;%c", 1+i%7, 'a'+i%2) }),
		"dates.csv":   rows("d,x,y", func(i int) string { return fmt.Sprintf("%d/5/2024,%s", 1+i%9, plain(i)) }),
		"labels.csv":  rows("x,y", func(i int) string { return plain(i) + "x" }),
		"columns.csv": rows("z,x,Y", func(i int) string { return "1," + plain(i) }),
	})
	for args, want := range map[string]string{
		"plain.csv":                    "",
		"case.csv":                     "the label e\u0301 stands for",
		"word.csv":                     `line 42: "many" in the column "x" is no number`,
		"dates.csv --text d":           "",
		"points.csv --decimal comma":   "",
		"plain.csv --test labels.csv":  `labels.csv: 40 rows have labels that never occurred in training, so no answer can be right: "ax", "bx"`,
		"plain.csv --test columns.csv": `have no effect: "z"`,
	} {
		got, parts := resultOf(t, "", strings.Fields(args+" --label y")...).Warnings, strings.FieldsFunc(want, func(r rune) bool { return r == '|' })
		for i := range max(len(got), len(parts)) {
			if len(got) != len(parts) || !strings.Contains(got[i], parts[i]) {
				t.Errorf("%s: warnings %q, want %q", args, got, parts)
				break
			}
		}
	}
	if config, err := os.ReadFile("points.json"); err != nil || !strings.Contains(string(config), `"y": {"kind": "ignored", "target": true}`) {
		t.Errorf("%s, %v", config, err)
	}
}

func TestPredictWarnsOfSkew(t *testing.T) {
	prices := func(format string) string {
		return repeat("price,shop,label", 2000, func(i int) string {
			return fmt.Sprintf(format+",s%d,%t", 1+i*7%9, i%4, i*7%9 > 4)
		})
	}
	folder(t, map[string]string{"a.csv": prices("%d")})
	resultOf(t, "", "a.csv", "--label", "label")

	for _, c := range []struct {
		rows, want string
		mentions   int
	}{
		{prices("%d"), "", 0},
		{prices("%d000"), `the column "price": queries have 1,000 to 9,000, examples 1 to 9`, 1},
		{prices("about %d"), "is no number", 1},
		{repeat("shop", 2000, func(i int) string { return fmt.Sprint("s", i%4) }), "the file lacks", 1},
	} {
		_, stderr := predicted(t, c.rows, "a.jubatus", "-")
		if !strings.Contains(stderr, c.want) || strings.Count(stderr, "price") != c.mentions {
			t.Errorf("%.40q: %s", c.rows, stderr)
		}
	}
}
