// Package quality measures how accurate the recommended methods are.
package quality

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"context"
	"encoding/csv"
	"errors"
	"fmt"
	"io"
	"math"
	"math/rand/v2"
	"os"
	"path"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/learner/embedded"
	"github.com/jubatus/jubatus-go/rpc/client"
)

// observation is a row of a data set. Its label may be a number.
type observation struct {
	label string
	data  client.Datum
}

// dataSet is a row of the tables in docs/quality.md.
type dataSet struct {
	name     string
	rows     []observation
	learned  int // the rest is for testing; 0 to test each row before it is learned
	orders   int // random ones to average over; 0 for the given one
	estimate bool
}

// tables are the lines of docs/quality.md.
type tables struct {
	t     *testing.T
	lines []string
}

// qualityPage skips a test unless it is run by "task quality".
func qualityPage(t *testing.T) tables {
	t.Helper()
	if os.Getenv("JUBATUS_QUALITY") == "" {
		t.Skip("set JUBATUS_QUALITY to measure the accuracy of all recommended methods")
	}
	text, err := os.ReadFile("../../docs/quality.md")
	if err != nil {
		t.Fatal(err)
	}
	return tables{t, strings.Split(string(text), "\n")}
}

// expect logs the figures, and checks that a row with a name ends with them.
func (p tables) expect(name string, figures ...float64) {
	p.t.Helper()
	p.expectAs("%.3f", name, figures...)
}

// expectAs is like expect with a format. NaN is an empty cell.
func (p tables) expectAs(format, name string, figures ...float64) {
	p.t.Helper()
	end := ""
	for _, x := range figures {
		if !math.IsNaN(x) {
			end += " " + fmt.Sprintf(format, x)
		}
		end += " |"
	}
	p.t.Logf("%s:%s", name, end)
	if !slices.ContainsFunc(p.lines, func(line string) bool {
		return strings.HasPrefix(line, "| "+name+" |") && strings.HasSuffix(line, end)
	}) {
		p.t.Errorf("docs/quality.md does not have the figures for %s:%s", name, end)
	}
}

// The tables in docs/quality.md are what the example configurations reach, and
// Vowpal Wabbit if it is installed.
func TestQuality(t *testing.T) {
	page := qualityPage(t)
	files := archived(t, "20news-bydate.tar.gz")
	news := append(documents(t, files, "train.dat"), documents(t, files, "test.dat")...)
	streams := archived(t, "streams.tar.gz")
	wine := columns(t, read(t, "winequality-white.csv"), ';')
	python := python()
	if python == "" {
		t.Log("Vowpal Wabbit is not measured: install the Python module vowpalwabbit, " +
			"or set JUBATUS_VW_PYTHON to an interpreter that has it")
	}
	for _, set := range []dataSet{
		{"20 Newsgroups", news, 11314, 0, false},
		{"iris", columns(t, read(t, "iris.csv"), ','), 105, 10, false},
		{"white wine", wine, 3429, 3, false},
		{"electricity", columns(t, streams["electricity.csv"], ','), 0, 0, false},
		{"white wine, rating", wine, 3429, 3, true},
		{"fried", columns(t, streams["fried.csv"], ','), 28538, 1, true},
	} {
		var figures []float64
		measure := func(figure func(rows []observation) float64) {
			figures = append(figures, average(&set, figure))
		}
		if python != "" {
			measure(func(rows []observation) float64 { return vowpalWabbit(t, python, &set, rows) })
		}
		for _, method := range []string{"pa", "arow", "arow_standard", "adaptive"} {
			measure(func(rows []observation) float64 { return score(t, method, &set, rows) })
		}
		page.expect(set.name, figures...)
	}
}

// average returns the average of a figure over the orders of a data set.
func average(set *dataSet, measure func(rows []observation) float64) float64 {
	if set.orders == 0 {
		return measure(set.rows)
	}
	sum := 0.0
	for order := range set.orders {
		rows := slices.Clone(set.rows)
		rand.New(rand.NewPCG(1, uint64(order))).Shuffle(len(rows), func(i, j int) { rows[i], rows[j] = rows[j], rows[i] })
		sum += measure(rows)
	}
	return sum / float64(set.orders)
}

// score returns the figure of a method.
func score(t *testing.T, method string, set *dataSet, rows []observation) float64 {
	if set.estimate {
		return estimates(t, method, rows, set.learned)
	}
	return answers(t, method, rows, set.learned)
}

// answers returns the share of right answers to the rows after the first ones, or
// to all rows, each before it is learned, if learned is 0.
func answers(t *testing.T, method string, rows []observation, learned int) float64 {
	t.Helper()
	return rightAnswers(t, inProcess(t, "classifier", method), rows, learned)
}

// rightAnswers is like answers for an empty model.
func rightAnswers(t *testing.T, model *client.Client, rows []observation, learned int) float64 {
	t.Helper()
	c := model.Classifier("")
	right := 0
	for i, row := range rows {
		if i >= learned {
			scores, err := c.Classify(context.Background(), row.data)
			if err != nil {
				t.Fatal(err)
			}
			if bestLabel(scores[0]) == row.label {
				right++
			}
		}
		if i < learned || learned == 0 {
			if _, err := c.Train(context.Background(), client.Example{Label: row.label, Data: row.data}); err != nil {
				t.Fatal(err)
			}
		}
	}
	return float64(right) / float64(len(rows)-learned)
}

// bestLabel returns the label with the highest score, or "" if there is none.
func bestLabel(scores []client.LabelScore) string {
	best := client.LabelScore{Score: math.Inf(-1)}
	for _, s := range scores {
		if s.Score > best.Score {
			best = s
		}
	}
	return best.Label
}

// estimates returns the root of the mean squared error for the rows that answers would test.
func estimates(t *testing.T, method string, rows []observation, learned int) float64 {
	t.Helper()
	c := inProcess(t, "regression", method).Regression("")
	squares := 0.0
	for i, row := range rows {
		target, err := strconv.ParseFloat(row.label, 64)
		if err != nil {
			t.Fatal(err)
		}
		if i >= learned {
			values, err := c.Estimate(context.Background(), row.data)
			if err != nil {
				t.Fatal(err)
			}
			squares += (values[0] - target) * (values[0] - target)
		}
		if i < learned || learned == 0 {
			if _, err := c.Train(context.Background(), client.Observation{Value: target, Data: row.data}); err != nil {
				t.Fatal(err)
			}
		}
	}
	return math.Sqrt(squares / float64(len(rows)-learned))
}

// inProcess returns a model with an example configuration, or for "linear" the recommended method without its network.
func inProcess(t *testing.T, typ, method string) *client.Client {
	t.Helper()
	if method == "linear" {
		return configured(t, typ, `{"edition": 3, "method": "adaptive", "parameter": {"linear": true}}`)
	}
	return configured(t, typ, example(t, typ, method))
}

// example returns an example configuration.
func example(t *testing.T, typ, method string) string {
	t.Helper()
	text, err := os.ReadFile(path.Join("../../docs/examples", typ, method+".json"))
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func configured(t *testing.T, typ, text string) *client.Client {
	t.Helper()
	c, err := embedded.Open(embedded.Config{Type: typ, Text: text})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { c.Close() })
	return c
}

// read returns a file with a data set.
func read(t *testing.T, name string) []byte {
	t.Helper()
	text, err := os.ReadFile(need.Data(t, name))
	if err != nil {
		t.Fatal(err)
	}
	return text
}

// archived returns the files in an archive.
func archived(t *testing.T, name string) map[string][]byte {
	t.Helper()
	z, err := gzip.NewReader(bytes.NewReader(read(t, name)))
	if err != nil {
		t.Fatal(err)
	}
	files := map[string][]byte{}
	for r := tar.NewReader(z); ; {
		h, err := r.Next()
		if errors.Is(err, io.EOF) {
			return files
		}
		if err != nil {
			t.Fatal(err)
		}
		if files[path.Clean(h.Name)], err = io.ReadAll(r); err != nil {
			t.Fatal(err)
		}
	}
}

// documents returns the texts in a list of labels and files.
func documents(t *testing.T, files map[string][]byte, list string) (rows []observation) {
	t.Helper()
	for line := range strings.Lines(string(files[list])) {
		label, name, _ := strings.Cut(strings.TrimSpace(line), ",")
		text, ok := files[path.Clean(name)]
		if !ok {
			t.Fatalf("there is no %s", name)
		}
		rows = append(rows, observation{label, client.Datum{"message": string(text)}})
	}
	return rows
}

// columns reads a table whose last column is the label. A line with names may come
// first.
func columns(t *testing.T, text []byte, separator rune) (rows []observation) {
	t.Helper()
	r := csv.NewReader(bytes.NewReader(text))
	r.Comma = separator
	for {
		record, err := r.Read()
		if errors.Is(err, io.EOF) {
			return rows
		}
		if err != nil {
			t.Fatal(err)
		}
		last := len(record) - 1
		d := client.Datum{}
		for i, column := range record[:last] {
			if x, err := strconv.ParseFloat(column, 64); err == nil {
				d[fmt.Sprint("column", i)] = x
			}
		}
		if len(d) > 0 {
			rows = append(rows, observation{record[last], d})
		}
	}
}
