package compat

import (
	"fmt"
	"path/filepath"
	"testing"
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
