package examples

import (
	"errors"
	"fmt"
	"slices"

	"github.com/jubatus/jubatus-go/cmd/internal/dataset/table"
	"github.com/jubatus/jubatus-go/internal/cell"
	"github.com/jubatus/jubatus-go/learner/engine/config/declared"
)

// HasHistory reports whether a model keeps the history of the ids in some column.
func (k *Knowledge) HasHistory() bool {
	return slices.ContainsFunc(k.declared, func(d declared.Column) bool { return d.History })
}

// CheckHistory returns an error if a model cannot honor --history for some columns. With fixed, it cannot get other declarations.
func (k *Knowledge) CheckHistory(names []string, fixed bool) error {
	if len(names) > 0 && !k.Guessing {
		return errors.New(`--history needs a single classifier or regression with "edition": 3, the method "adaptive" and no converter of its own`)
	}
	for _, name := range names {
		has := slices.ContainsFunc(k.declared, func(d declared.Column) bool { return d.History && d.Key == name })
		if fixed && !has {
			return fmt.Errorf(`--history: the model has its own configuration, in which %q has no history. `+
				`Declare that column there as {"kind": "category", "history": true}`, name)
		}
	}
	return nil
}

// chooseHistory marks the named columns as having a history. chosenUses makes them texts.
func (s *schema) chooseHistory(t *table.Table, names []string) error {
	for _, name := range names {
		i, err := s.find(t, name)
		if err != nil {
			return fmt.Errorf("--history: %w", err)
		}
		if i == s.Label {
			return fmt.Errorf("--history: the column %q is the label, not an id", name)
		}
		if key := s.Columns[i].Name; cell.Base(key) < len(key) {
			return fmt.Errorf("--history: %q is an element of an array, not a column of ids", name)
		}
		s.Columns[i].History = true
	}
	return nil
}
