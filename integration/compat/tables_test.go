package compat

// This file opens the files of "jubatus learn" with local dates or with neighbors.

import (
	"encoding/json"
	"fmt"
	"path/filepath"
	"strings"
	"testing"
)

const (
	answersFile = "answers.json" // the output of "jubatus predict" for rowsFile

	// These models have learned dates as texts. The file of the first did not prove their order, so its id ends in "dates=text".
	// The second has replaced a model with texts in that column.
	unprovenDates  = "regression/unproven"
	inheritedDates = "regression/inherited"
)

func TestLearnedTables(t *testing.T) {
	eachFormat(t, "tables", func(t *testing.T, dir string) {
		p := current(t)
		eachCase(t, dir, func(t *testing.T, _, dir string) {
			if diff := difference(t, readFile(t, dir, answersFile), p.answers(t, dir)); diff != "" {
				t.Errorf("answers (-release +now):\n%s", diff)
			}
		})
	})
}

// The id of a model says whether the run that replaces it may declare the notation of its dates.
func TestReplacingModelsWithTextDates(t *testing.T) {
	eachFormat(t, "tables", func(t *testing.T, dir string) {
		p := current(t)
		proven := datedSales(t, 0, 300, 28, t.TempDir())

		for name, want := range map[string]bool{unprovenDates: true, inheritedDates: false} {
			p.run(t, "learn", proven, "--label", "sales", "--linear", "--out", filepath.Join(dir, name, "model"))
			config := call[string](t, openModel(t, "regression", filepath.Join(dir, name, modelFile)), "get_config", "")
			if strings.Contains(config, `"dmy"`) != want {
				t.Errorf("%s is replaced by a model with %s; want a notation = %v", name, config, want)
			}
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
