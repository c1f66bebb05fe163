package examples

import (
	"fmt"
	"slices"

	"github.com/jubatus/jubatus-go/cmd/internal/cli/display"
	"github.com/jubatus/jubatus-go/cmd/internal/dataset"
	"github.com/jubatus/jubatus-go/cmd/internal/dataset/table"
	"github.com/jubatus/jubatus-go/internal/cell"
)

// renamed returns an error if a table both lacks columns that nearly all learned rows had, and has unknown
// columns, which suggests that they were renamed.
func renamed(lacking, unknown []string) error {
	if len(lacking) == 0 || len(unknown) == 0 {
		return nil
	}
	return fmt.Errorf("the file lacks %s, which the model has learned, and has the unknown %s. If a column was renamed, restore its name. "+
		"Otherwise add the lacking ones as empty columns, or leave out the unknown ones with --ignore", display.Some(lacking), display.Some(unknown))
}

// absent returns the inputs that more than a share of the learned rows had, and that a schema does not have.
func (k *Knowledge) absent(s *schema, share float64) (keys []string) {
	present, most := map[string]bool{}, k.Examples()
	for _, c := range s.Columns {
		present[c.Name], present[c.Name[:cell.Base(c.Name)]] = true, true
	}
	for _, c := range k.Columns {
		if isInput(c) && !present[c.Key] && float64(c.Count) > share*float64(most) {
			keys = append(keys, c.Key)
		}
	}
	return keys
}

// compareNames returns a warning about the columns that most learned rows had, but a table for training does not, or the error of renamed.
func (k *Knowledge) compareNames(s *schema, t *table.Table) ([]string, error) {
	mayGetColumns := t.Paused && t.Separator() == 0
	if mayGetColumns || t.Format().Sparse() {
		return nil, nil
	}

	var unknown []string
	find := k.byKey()
	for i := range s.Columns {
		if _, known := find(s.Columns[i].Name); !known && s.Columns[i].isInput() && !t.Endless {
			unknown = append(unknown, s.Columns[i].Name)
		}
	}
	return columnWarnings(k.absent(s, 0.5), nil), renamed(k.absent(s, usual), unknown)
}

// renames finds the records of a topic in which a column seems to have another name.
type renames struct {
	required []string        // the inputs that all learned rows had
	further  map[string]bool // unknown names that are known not to be renamed inputs, such as a request's id
}

// newRenames returns nil if a model has learned too few rows to show which columns they always have.
func newRenames(k *Knowledge, s *schema) *renames {
	if k.Examples() < many {
		return nil
	}

	const almostAll = 0.999
	r := &renames{required: k.absent(new(schema), almostAll), further: map[string]bool{}}
	for _, c := range s.Columns {
		r.further[c.Name] = c.forced && c.Use == leftOut
	}
	return r
}

// CheckNames returns an error if a record of a topic lacks a required column, and has an unknown one that no complete record has had.
func (c *Converter) CheckNames(row dataset.Row) error {
	if c.renames == nil {
		return nil
	}

	var unknown []string
	for _, v := range row.Values {
		if name := c.Names()[v.Column]; c.column(v.Column).Use == leftOut && !c.renames.further[name] && c.unlearned(name) {
			unknown = append(unknown, name)
		}
	}
	if len(unknown) == 0 {
		return nil
	}

	lacking := slices.DeleteFunc(slices.Clone(c.renames.required), func(key string) bool {
		return slices.ContainsFunc(row.Values, func(v dataset.Value) bool {
			name := c.column(v.Column).Name
			return name == key || name[:cell.Base(name)] == key
		})
	})
	if len(lacking) > 0 {
		return fmt.Errorf("the record lacks %s, which the model has learned, and has the unknown %s. If a column was renamed, "+
			"restore its name. Otherwise leave out the unknown ones with --ignore", display.Some(lacking), display.Some(unknown))
	}

	for _, name := range unknown {
		c.renames.further[name] = true
	}
	return nil
}
