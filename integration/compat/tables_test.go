package compat

// This file opens the files of "jubatus learn" with local dates, with neighbors, or without a label.

import (
	"encoding/json"
	"fmt"
	"path/filepath"
	"strings"
	"testing"
)

// answersFile has the output of "jubatus predict" for rowsFile.
const answersFile = "answers.json"

// The models "unproven" and "inherited" have learned dates as texts, and must still get them as texts.
func TestLearnedTables(t *testing.T) { eachFormat(t, "tables", expectPredictions) }

func TestLearnedWithoutLabels(t *testing.T) { eachFormat(t, "unlabeled", expectPredictions) }

func expectPredictions(t *testing.T, dir string) {
	p := current(t)
	eachCase(t, dir, func(t *testing.T, _, dir string) {
		if diff := difference(t, readFile(t, dir, answersFile), p.answers(t, dir)); diff != "" {
			t.Errorf("answers (-release +now):\n%s", diff)
		}
	})
}

// answers returns the output of "jubatus predict" for the model and the rows in dir, as one JSON array.
func (p program) answers(t testing.TB, dir string) json.RawMessage {
	t.Helper()
	lines := p.run(t, "predict", filepath.Join(dir, modelFile), filepath.Join(dir, rowsFile), "--format", "json")
	return json.RawMessage("[" + strings.ReplaceAll(strings.TrimSpace(lines), "\n", ",\n") + "]\n")
}

// datedSales writes rows whose sales depend on the month to rowsFile in dir. The dates begin with the day, which a
// lastDay above 12 proves.
func datedSales(t testing.TB, from, to, lastDay int, dir string) string {
	var lines []byte
	for i := from; i < to; i++ {
		day := 1 + i*5%lastDay
		month := 1 + i/3%12
		lines = fmt.Appendf(lines, `{"day": "%02d/%02d/2025", "sales": %d.5}`+"\n", day, month, 10*month+i%3)
	}
	return writeFile(t, lines, dir, rowsFile)
}
