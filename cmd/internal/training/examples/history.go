package examples

import (
	"errors"
	"fmt"
	"slices"

	"github.com/jubatus/jubatus-go/cmd/internal/cli/display"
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

// CheckEventOrder returns an error if the rows in memory seem not to be in the order in which they have happened. The history
// of an id would then have labels from a row's future, which no query has.
func (c *Converter) CheckEventOrder() error {
	var problem string
	times := c.sampledTimes()
	for i, column := range c.Columns {
		switch list := times[int32(i)]; {
		case len(list) < many:
		case isRising(list):
			return nil
		case problem == "":
			problem = fmt.Sprintf("they are not in the order of %q", display.Cut(column.Name, 40))
		}
	}
	if problem == "" && c.sorted() {
		problem = "they are sorted by the label"
	}

	if problem == "" {
		return nil
	}
	return fmt.Errorf("%s: a history needs the rows from the oldest to the newest, but %s. Sort the file, or add --keep_order if its order is right",
		c.Name, problem)
}

// isRising reports whether some times rise, apart from a little disorder between neighbors.
func isRising(times []float64) bool {
	stride := max(len(times)/100, 1)
	var spaced []float64
	for i := 0; i < len(times); i += stride {
		spaced = append(spaced, times[i])
	}

	falls := 0
	for i := 1; i < len(spaced); i++ {
		if spaced[i] < spaced[i-1] {
			falls++
		}
	}
	return falls <= len(spaced)/50 && spaced[0] <= spaced[len(spaced)-1]
}
