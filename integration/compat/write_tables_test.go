package compat

import (
	"bytes"
	"encoding/json"
	"fmt"
	"path/filepath"
	"strings"
	"testing"
)

// These models learn dates as texts. The file of the first does not prove their order. For the second, release 1.7.0 has
// followed the model that it replaced.
const (
	unprovenDates  = "regression/unproven"
	inheritedDates = "regression/inherited"
)

// tables writes the files of "jubatus learn" that format 7 has added.
func (w writer) tables(t *testing.T, dir string) {
	sales := func(lastDay int) tableWriter {
		return func(t testing.TB, from, to int, dir string) string { return datedSales(t, from, to, lastDay, dir) }
	}
	regression := []string{"--label", "sales", "--linear"}

	for _, table := range []struct {
		name           string
		learned, asked tableWriter
		options        []string
	}{
		{"regression/dates", sales(28), sales(12), regression}, // only the model knows the order of the asked dates
		{unprovenDates, sales(12), sales(12), regression},
		{inheritedDates, sales(28), sales(28), regression},
		{"nearest_neighbor/products", products, products, []string{"--type", "nearest_neighbor", "--id", "sku"}},
	} {
		t.Run(table.name, func(t *testing.T) {
			dir := filepath.Join(dir, table.name)
			work := t.TempDir()
			learn := func(rows string) { w.run(t, "learn", rows, table.options, "--out", filepath.Join(work, "model")) }
			if table.name == inheritedDates {
				learn(writeFile(t, []byte("day,sales\nearly,1.5\nlate,2.5\nearly,1.25\n"), work, "texts.csv"))
			}
			learn(table.learned(t, 0, 300, work))
			writeFile(t, readFile(t, work, modelFile), dir, modelFile)

			table.asked(t, 300, 312, dir)
			writeFile(t, w.answers(t, dir), dir, answersFile)
		})
	}
}

// unlabeled writes the files of "jubatus learn" for the engines that need no label.
func (w writer) unlabeled(t *testing.T, dir string) {
	const learned, asked = 1000, 12
	for _, table := range []struct {
		name, options string
		row           func(s step) object
	}{
		{"clustering/points", "--type clustering", step.point},
		{"anomaly/points", "--type anomaly", step.point},
		{"recommender/purchases", "--user user --item item", step.purchase},
	} {
		dir, work := filepath.Join(dir, table.name), t.TempDir()
		w.run(t, "learn", writeRows(t, table.row, 0, learned, work), strings.Fields(table.options), "--out", filepath.Join(work, "model"))
		writeFile(t, readFile(t, work, modelFile), dir, modelFile)

		writeRows(t, table.row, learned, learned+asked, dir)
		writeFile(t, w.answers(t, dir), dir, answersFile)
	}
}

// purchase is one of a user who likes one of ten groups of items.
func (s step) purchase() object {
	user := s.IntN(100)
	return object{"user": fmt.Sprint("user", user), "item": fmt.Sprint("item", user%10*100+s.IntN(30))}
}

// writeRows writes the rows of some steps to rowsFile in dir, and returns that path.
func writeRows(t testing.TB, row func(step) object, from, to int, dir string) string {
	var lines bytes.Buffer
	for n := from; n < to; n++ {
		check(t, json.NewEncoder(&lines).Encode(row(newStep(n))))
	}
	return writeFile(t, lines.Bytes(), dir, rowsFile)
}

// tableWriter writes a range of a table's rows to rowsFile in dir, and returns that path.
type tableWriter func(t testing.TB, from, to int, dir string) string

// products is a tableWriter for rows with ids and embeddings. They are random, so that no distances are tied.
func products(t testing.TB, from, to int, dir string) string {
	var lines []byte
	for i := from; i < to; i++ {
		s := newStep(i)
		lines = fmt.Appendf(lines, `{"sku": "product%d", "embedding": [%.3f, %.3f, %.3f]}`+"\n", i, s.Float64(), s.Float64(), s.Float64())
	}
	return writeFile(t, lines, dir, rowsFile)
}
