package examples

import (
	"fmt"

	"github.com/jubatus/jubatus-go/cmd/internal/cli/display"
	"github.com/jubatus/jubatus-go/cmd/internal/dataset"
	"github.com/jubatus/jubatus-go/cmd/internal/dataset/table"
	"github.com/jubatus/jubatus-go/internal/cell"
)

// maxWidth returns how many inputs a row may have, given the bytes available for tables. Each column needs memory
// for its statistics, and with newModel also for its part of the model.
func maxWidth(room int, newModel bool) int {
	perColumn := 1500 // in bytes
	if newModel {
		perColumn = 4200
	}
	return min(room/perColumn, cell.MaxValues)
}

// checkWidth returns an error if a row in memory has more inputs than a limit. Examining the columns of such a table would take
// long, and much memory. withheld is the most columns that options can leave out.
func checkWidth(t *table.Table, limit, withheld int) error {
	if len(t.Names()) <= limit {
		return nil
	}

	isInput := separateInputs(t)
	for _, row := range t.First.All {
		inputs := 0
		for i := range row.Values {
			if isInput[row.Values[i].Column] {
				inputs++
			}
		}
		if inputs-withheld > limit {
			return widthError(t.Where(row.Line), len(row.Values), limit)
		}
	}
	return nil
}

func widthError(where string, values, limit int) error {
	cause := "a model takes " + display.Count(limit)
	if limit < cell.MaxValues {
		cause = "this container or computer has memory for " + display.Count(limit)
	}
	return fmt.Errorf("%s: the row has values in %s columns, but %s. Leave out some columns, omit zeros as LIBSVM text does, "+
		"or store the numbers as one array in JSON or Parquet", where, display.Count(values), cause)
}

// separateInputs reports for each column whether it counts as a value of a datum. Constant ones are left out, and the elements
// of an array count together.
func separateInputs(t *table.Table) []bool {
	names := t.Names()
	first, varies := make([]*dataset.Value, len(names)), make([]bool, len(names))
	for _, row := range t.First.All {
		for _, v := range row.Values {
			if first[v.Column] == nil {
				first[v.Column] = new(v)
			}
			name := names[v.Column]
			varies[v.Column] = varies[v.Column] || v != *first[v.Column] && cell.Base(name) == len(name)
		}
	}
	return varies
}
