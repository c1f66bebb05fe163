package examples

import (
	"fmt"
	"slices"

	"github.com/jubatus/jubatus-go/cmd/internal/cli/display"
	"github.com/jubatus/jubatus-go/cmd/internal/dataset/table"
)

// keysByPosition is like keys for a table without column names.
func (k *Knowledge) keysByPosition(t *table.Table) ([]string, error) {
	keys := slices.Clone(t.Names())
	columns := k.declaredPositions(t)

	all := k.declared
	if target := k.target(); target >= 0 && len(columns) == len(all)-1 {
		all = slices.Delete(slices.Clone(all), target, target+1)
	}
	if len(columns) != len(all) {
		return nil, fmt.Errorf("the file has %d columns without names, but the model has %d: %s", len(keys), len(all), display.Some(k.Names()))
	}

	for i, column := range columns {
		keys[column] = all[i].Key
	}
	return keys, nil
}

// declaredPositions returns the columns of a table without names for which the model should have declarations. It has none
// for a column that was empty in training, as after a final separator.
func (k *Knowledge) declaredPositions(t *table.Table) (columns []int) {
	names := t.Names()
	find := k.byKey()
	isKnown := func(name string) bool {
		_, known := find(name)
		return known
	}

	// The model may have learned a file without a header if it knows one of the positional names, or has no label column.
	// If it has learned from a header instead, a surplus column in this table is more likely a mistake.
	learnedUnnamed := k.target() < 0 || slices.ContainsFunc(names, isKnown)
	surplus := learnedUnnamed && len(names) > len(k.declared)

	filled := make([]bool, len(names))
	if surplus {
		for _, row := range t.First.All {
			for _, v := range row.Values {
				filled[v.Column] = true
			}
		}
	}

	var named []int
	for i, name := range names {
		known := isKnown(name)
		if known {
			named = append(named, i)
		}
		if known || filled[i] || !surplus {
			columns = append(columns, i)
		}
	}

	// If the model's keys are positions, their gaps show which columns were empty, even if these have values now.
	if len(named) == len(k.declared) && named[len(named)-1] == columns[len(columns)-1] {
		return named
	}
	return columns
}
