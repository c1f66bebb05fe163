package compat

import (
	"math"
	"slices"
	"testing"
)

// rows is an endless table. It returns a row and its target.
type rows func(i int) (row map[string]any, y float64)

// region returns the rows of tableRow with one of two shops, which mostly determines the target. No two
// regions share a shop, so the answers for a region show whether a model has learned its rows.
func region(name string) rows {
	return func(i int) (map[string]any, float64) {
		row, y := tableRow(i)
		if i*29%47%2 == 0 {
			row["shop"] = name + "up"
			return row, y/4 + 2
		}
		row["shop"] = name + "down"
		return row, y/4 - 2
	}
}

// regionRows is the number of rows from which a model learns a region.
const regionRows = 300

// learnedError is the largest error for a region that a model has learned. That of another region is
// about twice as large, or more.
var learnedError = map[string]float64{"classifier": 0.25, "regression": 1}

// model is a classifier or regression.
type model struct {
	caller
	engine, name string
}

// train sends the first n rows of a table in one call.
func (m model) train(t testing.TB, table rows, n int) {
	t.Helper()
	var examples [][]any
	for i := range n {
		row, y := table(i)
		examples = append(examples, []any{target(m.engine, y), datum(row)})
	}
	if got := call[int](t, m, "train", m.name, examples); got != n {
		t.Fatalf("train has learned %d of %d examples", got, n)
	}
}

// query returns a call that asks about n rows of a table, which no test trains, and their targets.
func (m model) query(t testing.TB, table rows, n int) (e exchange, targets []float64) {
	var data []any
	for i := range n {
		row, y := table(10_000 + i)
		data = append(data, datum(row))
		targets = append(targets, y)
	}
	if m.engine == "classifier" {
		return newExchange(t, "classify", m.name, data), targets
	}
	return newExchange(t, "estimate", m.name, data), targets
}

// rmse returns the root mean squared error for new rows of a table. A classifier's error is the
// probability of the wrong labels.
func (m model) rmse(t testing.TB, table rows) float64 {
	t.Helper()
	query, targets := m.query(t, table, 200)
	answers := result[[]any](t, m, query)
	squares := 0.0
	for i, y := range targets {
		if m.engine == "classifier" {
			squares += math.Pow(1-probability(answers[i].([]any), target(m.engine, y)), 2)
		} else {
			squares += math.Pow(answers[i].(float64)-y, 2)
		}
	}
	return math.Sqrt(squares / float64(len(targets)))
}

// probability returns the softmax of a label, given pairs of labels and scores.
func probability(scores []any, label any) float64 {
	var own, total float64
	for _, s := range scores {
		pair := s.([]any)
		weight := math.Exp(pair[1].(float64))
		total += weight
		if pair[0] == label {
			own = weight
		}
	}
	return own / total
}

// expectRegions checks that a model has learned some regions.
func (m model) expectRegions(t testing.TB, names ...string) {
	t.Helper()
	for _, name := range names {
		got := m.rmse(t, region(name))
		t.Logf("the error for the region %s is %.3f", name, got)
		if !(got <= learnedError[m.engine]) {
			t.Errorf("the error for the region %s is %.3f, want at most %v", name, got, learnedError[m.engine])
		}
	}
}

// expectExamples checks how many rows of regions a model has counted.
func (m model) expectExamples(t testing.TB, want int) {
	t.Helper()
	columns := call[[][]any](t, m, "get_columns", m.name)
	if !slices.ContainsFunc(columns, func(c []any) bool { return c[0] == "shop" && c[3] == float64(want) }) {
		t.Errorf("the columns are %v, want %d shops", columns, want)
	}
	if m.engine != "classifier" {
		return
	}
	if labels := call[map[string]int](t, m, "get_labels", m.name); labels["high"]+labels["low"] != want {
		t.Errorf("the labels are %v, want %d examples", labels, want)
	}
}
