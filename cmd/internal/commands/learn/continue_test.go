package learn

import (
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/parquet-go/parquet-go"
)

// tickets returns rows whose queue follows from their product and their size.
func tickets(from, to int) (rows []string) {
	for i := from; i < to; i++ {
		r := rand.New(rand.NewPCG(1, uint64(i)))
		product, size := r.IntN(4), r.IntN(100)
		rows = append(rows, fmt.Sprintf("p%d,%d,q%d", product, size, (product+size/50)%3))
	}
	return rows
}

func csvOf(header string, rows []string) string {
	return header + "\n" + strings.Join(rows, "\n") + "\n"
}

const ticketNames = "product,size,queue"

func TestFrom(t *testing.T) {
	folder(t, map[string]string{
		"a.csv": csvOf(ticketNames, tickets(0, 30)), "test.csv": csvOf(ticketNames, tickets(5000, 5300)),
		"b.csv": csvOf("Product,SIZE,queue", tickets(30, 3000)), "unnamed.csv": strings.Join(tickets(3000, 3010), "\n"),
		"one.csv": csvOf(ticketNames, []string{"p1,7,q9", "p1,7,q9"}), "less.csv": "size,queue\n1,q0\n",
	})
	before := resultOf(t, "", "a.csv", "--label", "queue", "--test", "test.csv").Results[0].Test.Accuracy
	config, _ := os.ReadFile("a.json")
	if p := resultOf(t, "", "b.csv", "--from", "a.jubatus", "--test", "test.csv"); before > 0.8 || p.Results[0].Test.Accuracy < 0.95 || p.Warnings != nil {
		t.Errorf("the accuracy was %v, and is now %+v", before, p)
	}
	// Small files, whose columns are constant or have no names, continue the model in place.
	for file, want := range map[string]string{"one.csv": "[]", "unnamed.csv": "[]", "less.csv": `lacks columns that the model has learned: "product"`} {
		if p := resultOf(t, "", file, "--from", "b.jubatus", "--out", "b"); !strings.Contains(fmt.Sprint(p.Warnings), want) {
			t.Errorf("%s: %+v", file, p)
		}
	}
	if p := resultOf(t, "", "test.csv", "--from", "b.jubatus"); p.Results[0].Learned.Accuracy < 0.9 {
		t.Errorf("the model has forgotten: %+v", p)
	}
	if now, _ := os.ReadFile("test.json"); string(now) != string(config) {
		t.Errorf("the configuration is\n%s\nwant\n%s", now, config)
	}
	for args, want := range map[string]string{"--label size": `the model predicts "queue"`, "--type anomaly": "a.jubatus is a model of type classifier"} {
		if code, _, stderr := execute("", append(strings.Fields(args), "test.csv", "--from", "a.jubatus")...); code != 1 || !strings.Contains(stderr, want) {
			t.Errorf("%s: code %d, %s", args, code, stderr)
		}
	}
}

// An anomaly detector that continues with a second file is the one that has learned both at once.
func TestFromWithoutLabels(t *testing.T) {
	folder(t, map[string]string{"a.csv": csvOf(ticketNames, tickets(0, 300)), "b.csv": csvOf(ticketNames, tickets(300, 600))})
	resultOf(t, "", "a.csv", "--type", "anomaly")
	resultOf(t, "", "b.csv", "--from", "a.jubatus")
	resultOf(t, "", "a.csv", "b.csv", "--type", "anomaly", "--out", "both")
	got, _ := predicted(t, "", "b.jubatus", "a.csv")
	want, _ := predicted(t, "", "both.jubatus", "a.csv")
	if got, want := lastColumn(got, 1), lastColumn(want, 1); !slices.Equal(got, want) {
		t.Errorf("the scores are %v, want %v", got[:5], want[:5])
	}
}

// Several files, and a directory of Parquet files, give the model of the same rows in one file.
func TestSeveralFiles(t *testing.T) {
	rows := tickets(0, 300)
	slices.SortStableFunc(rows, func(a, b string) int { return strings.Compare(a[:2], b[:2]) })
	var reversed []string
	for _, row := range rows[100:200] {
		fields := strings.Split(row, ",")
		slices.Reverse(fields)
		reversed = append(reversed, strings.Join(fields, "\t"))
	}
	folder(t, map[string]string{"all.csv": csvOf(ticketNames, rows), "a.csv": csvOf(ticketNames, rows[:100]), "none.csv": ticketNames + "\n",
		"b.tsv": csvOf("queue\tsize\tproduct", reversed), "c.csv": strings.Join(rows[200:], "\n")})
	type stored struct {
		Size  string `parquet:"size"`
		Queue string `parquet:"queue"`
	}
	for i, row := range rows {
		fields := strings.Split(row, ",")
		path := fmt.Sprintf("parts/product=%s/part-%d", fields[0], i)
		if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := parquet.WriteFile(path, []stored{{fields[1], fields[2]}}); err != nil {
			t.Fatal(err)
		}
	}
	if err := os.WriteFile("parts/_common.parquet", nil, 0o600); err != nil {
		t.Fatal(err)
	}
	var want []string
	for _, files := range []string{"all.csv", "a.csv none.csv b.tsv c.csv", "parts"} {
		p := resultOf(t, "", append(strings.Fields(files), "--label", "queue", "--number", "size", "--linear", "--keep_order", "--out", "m")...)
		records, _ := predicted(t, "", "m.jubatus", "parts")
		if want == nil {
			want = lastColumn(records, 1)
		}
		if got := lastColumn(records, 1); p.Results[0].Learned.Examples != len(rows) || !slices.Equal(got, want) || records[1][2] != "p0" {
			t.Errorf("%s: %+v\nthe answers are %v, want %v", files, p, records[:3], want[:2])
		}
	}
}

func TestProblemsInSeveralFiles(t *testing.T) {
	folder(t, map[string]string{"a.csv": csvOf(ticketNames, tickets(0, 100)), "b.csv": "# new\nproduct,size,queue,owner\np1,large,q1,x\n",
		"bad.csv": csvOf(ticketNames, append(tickets(0, 9), "p1,2,q1,x")), "c.svm": "1 1:2\n"})
	warnings := fmt.Sprint(resultOf(t, "", "a.csv", "b.csv", "--label", "queue").Warnings)
	for _, want := range []string{`b.csv: line 3: "large"`, "b.csv: line 1", `count as missing in the other: "owner"`} {
		if !strings.Contains(warnings, want) {
			t.Errorf("the warnings lack %s: %s", want, warnings)
		}
	}
	for file, want := range map[string]string{"bad.csv": "bad.csv: line 11", "c.svm": "c.svm: it has the format libsvm", t.TempDir() + "/*.csv": "does not exist"} {
		if code, _, stderr := execute("", "a.csv", file, "--label", "queue"); code != 1 || !strings.Contains(stderr, want) {
			t.Errorf("%s: code %d, %s", file, code, stderr)
		}
	}
}

func TestShareOfMissingValues(t *testing.T) {
	folder(t, map[string]string{"a.csv": repeat("full,gaps,merged,y", 200, func(i int) string {
		return fmt.Sprintf("%d,%s,%s,%d", i%7, []string{"1", "2", "NA", "-"}[i%4], map[int]string{0: "a", 100: "b"}[i], i%3)
	})})
	_, stdout, _ := execute("", "a.csv", "--label", "y")
	for _, want := range []string{"values missing example", "full number 0 to 6 0 gaps", "1 to 2 50.0 %", "2 different 99.0 %"} {
		if !strings.Contains(strings.Join(strings.Fields(stdout), " "), want) {
			t.Errorf("the output lacks %q:\n%s", want, stdout)
		}
	}
}

func TestColumnsThatGiveTheLabelAway(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 1))
	folder(t, map[string]string{"a.csv": repeat("useful,noise,team,refund,closed,gross,churned,price", 1000, func(i int) string {
		x, price := r.NormFloat64(), math.Exp(3*r.NormFloat64())
		churned, team, refund, closed := x > 0.8, "sales", r.Float64(), ""
		if churned {
			team, refund, closed = "retention", refund+1, fmt.Sprintf("2024-03-%02d", 1+r.IntN(28))
		}
		if i%200 == 0 {
			team = "sales"
		}
		return fmt.Sprintf("%.2f,%d,%s,%.3f,%s,%g,%v,%g", x+r.NormFloat64()/3, r.IntN(900), team, refund, closed, 1.2*price, churned, price)
	})})
	for args, want := range map[string][]string{
		"--label churned": {"team", "refund", "closed"}, "--label price": {"gross"}, "--label price --ignore gross": nil, "--label useful": nil,
	} {
		var got []string
		for _, warning := range resultOf(t, "", append(strings.Fields(args), "a.csv", "--linear")...).Warnings {
			_, column, _ := strings.Cut(warning, "before the label, add --ignore ")
			got = append(got, column)
		}
		if !slices.Equal(got, want) {
			t.Errorf("%s: there are warnings about %q, want %q", args, got, want)
		}
	}
}

// The baseline of a test is the mean or the most frequent label of the learned rows.
func TestBaselineOfTest(t *testing.T) {
	folder(t, map[string]string{
		"a.csv": repeat("x,y,size", 300, func(i int) string {
			return fmt.Sprintf("%d,%d,%s", i%100, i%100, []string{"small", "small", "small", "large"}[i%100/25])
		}),
		"b.csv": repeat("x,y,size", 30, func(int) string { return "90,99.5,large" }),
	})
	for _, c := range []struct{ label, learn, predict string }{
		{"y", "(the mean alone: 50.0)\nMAE", "\nMAE"},
		{"size", "(the most frequent label alone: 0.0 %)", "(the most frequent label alone: 0.0 %)"},
	} {
		_, stdout, _ := execute("", "a.csv", "--label", c.label, "--test", "b.csv")
		_, stderr := predicted(t, "", "a.jubatus", "b.csv")
		if !strings.Contains(stdout, c.learn) || strings.Contains(stdout, "no better") || !strings.Contains(stderr, c.predict) || strings.Contains(stderr, "the mean") {
			t.Errorf("%s:\n%s%s", c.label, stdout, stderr)
		}
	}
}

// predict scores the rows of a later file by their values, and leaves out those that it cannot score.
func TestPredictWithSeries(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 1))
	folder(t, map[string]string{
		"a.csv": repeat("at,cpu", 600, func(i int) string {
			return fmt.Sprintf("2024-05-01 %02d:%02d,%s", i/60, i%60, map[bool]string{true: fmt.Sprint(20 + r.NormFloat64())}[i != 300])
		}),
		"b.csv": "at,cpu\n2024-06-01 10:00,20\n1717236060,20\n2024-06-01 10:02,90\n2024-06-01 10:03,\n2024-06-01 10:04,20\n",
	})
	resultOf(t, "", "a.csv", "--type", "anomaly")
	records, stderr := predicted(t, "", "a.jubatus", "b.csv")
	var got []string
	for _, text := range lastColumn(records, 1) {
		x, err := strconv.ParseFloat(text, 64)
		got = append(got, fmt.Sprint(err == nil, x >= 2.9, x >= 3))
	}
	// As with add, the jump back from the spike belongs to its anomaly, and scores just below an alarm.
	const want = "true false false,true false false,true true true,false false false,true true false"
	if strings.Join(got, ",") != want || !strings.Contains(stderr, "line 5: the model can use no value") {
		t.Errorf("the scores are %q\n%s", lastColumn(records, 1), stderr)
	}
}

// The description of clusters has the column that separates them, whatever its kind and its place.
func TestDescriptionOfClusters(t *testing.T) {
	for name, c := range map[string]struct {
		values [2]string
		want   []string
	}{
		"time":     {[2]string{`"2024-03-01T10:00"`, `"2024-09-01T10:00"`}, []string{"2024-03-01 10:00", "2024-09-01 10:00"}},
		"number":   {[2]string{"-1234.5", "7"}, []string{"-1234", "7.00"}},
		"category": {[2]string{`"Red"`, `"Blue"`}, []string{"Typical of last", "Red (100 %)", "Blue (100 %)"}},
		"set":      {[2]string{`["a", "b"]`, `["c", "d"]`}, []string{"Typical of last", "a b", "c d"}},
	} {
		folder(t, map[string]string{"a.jsonl": repeat("", 400, func(i int) string {
			var row strings.Builder
			for j := range 45 { // outliers, which separate nothing
				fmt.Fprintf(&row, `"n%d": %d, `, j, map[bool]int{true: 1}[i == 8*j])
			}
			return fmt.Sprintf(`{%s"last": %s}`, &row, c.values[i%2])
		})})
		_, stdout, stderr := execute("", "a.jsonl", "--type", "clustering", "--clusters", "2")
		_, description, _ := strings.Cut(stdout, "The clusters")
		description, _, _ = strings.Cut(description, "the model")
		for _, want := range append(c.want, "more columns separate them less") {
			if !strings.Contains(description, want) {
				t.Errorf("%s: the description lacks %q:\n%s%s", name, want, description, stderr)
			}
		}
	}
}
