package compat

import (
	"bytes"
	"encoding/csv"
	"encoding/json"
	"math"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/learner/tails"
)

// A release learns the first rows of a table, and twins answer the following ones.
const (
	learnedRows   = 2500
	predictedRows = 400
	firstFault    = learnedRows + predictedRows/2
)

var predictedTables = []struct {
	name    string
	options string // of learn
	row     func(s step) object
}{
	{"classes", "--label device", step.visit},
	{"values", "--label x", step.visit},
	{"clusters", "--type clustering", step.point},
	{"purchases", "--user user --item item", func(s step) object {
		user := s.IntN(300)
		return object{"user": newStep(user).id(), "item": newStep(user%10*100 + s.IntN(60)).id()}
	}},
	{"lasting fault", "--type anomaly", func(s step) object {
		return object{"at": s.minute(), "load": s.around(30+s.fault(60), 2)}
	}},
	{"slight fault", "--type anomaly", func(s step) object {
		return object{"at": s.minute(), "load": s.around(30+s.fault(10), 2)}
	}},
	{"faulty rows", "--type anomaly", func(s step) object {
		return object{"price": s.around(30+s.fault(20), 2), "weight": s.around(5, 1)}
	}},
}

// fault returns a size from firstFault on, and 0 before.
func (s step) fault(size float64) float64 {
	if s.n < firstFault {
		return 0
	}
	return size
}

func TestTwinsPredict(t *testing.T) {
	eachTwin(t, func(t *testing.T, r release, old program) {
		for _, table := range predictedTables {
			t.Run(table.name, func(t *testing.T) {
				model := filepath.Join(t.TempDir(), "model")
				old.run(t, "learn", writeRows(t, table.row, 0, learnedRows), strings.Fields(table.options), "--out", model)

				rows := writeRows(t, table.row, learnedRows, learnedRows+predictedRows)
				want := readTable(t, old.run(t, "predict", model+".jubatus", rows))
				got := readTable(t, current(t).run(t, "predict", model+".jubatus", rows))
				expectNoBreaks(t, r, table.name, tableDifferences(want, got))
			})
		}
	})
}

// writeRows returns the path of a new file with the rows of some steps.
func writeRows(t *testing.T, row func(step) object, first, end int) string {
	var lines bytes.Buffer
	for n := first; n < end; n++ {
		check(t, json.NewEncoder(&lines).Encode(row(newStep(n))))
	}
	return writeFile(t, lines.Bytes(), t.TempDir(), "rows.jsonl")
}

func readTable(t *testing.T, text string) [][]string {
	rows, err := csv.NewReader(strings.NewReader(text)).ReadAll()
	check(t, err)
	return rows
}

// tableDifferences compares two outputs of predict, which begin with their headers.
func tableDifferences(want, got [][]string) differences {
	found := differences{}
	if len(got) != len(want) || !slices.Equal(got[0], want[0]) {
		found.add("shape", "predict", "%d rows of %q have become %d of %q", len(want), want[0], len(got), got[0])
		return found
	}

	const tolerated = predictedRows / 50
	for column, name := range want[0] {
		changed := 0
		for i := range want {
			if !sameDecision(name, want[i][column], got[i][column]) {
				changed++
			}
		}
		if changed > tolerated {
			found.add("answers", "predict."+name, "%d of %d have changed", changed, len(want)-1)
		}
	}
	return found
}

// sameDecision reports whether a script would treat two values of a column alike.
func sameDecision(column, want, got string) bool {
	was, wantErr := strconv.ParseFloat(want, 64)
	is, gotErr := strconv.ParseFloat(got, 64)
	switch {
	case wantErr != nil || gotErr != nil:
		return want == got
	case column == "score":
		return (was >= tails.Alarm) == (is >= tails.Alarm)
	}
	return math.Abs(is-was) <= math.Abs(was)/10
}
