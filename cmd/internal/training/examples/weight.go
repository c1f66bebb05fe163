package examples

import (
	"errors"
	"fmt"
	"slices"

	"github.com/jubatus/jubatus-go/cmd/internal/cli/display"
	"github.com/jubatus/jubatus-go/cmd/internal/dataset"
	"github.com/jubatus/jubatus-go/cmd/internal/dataset/table"
	"github.com/jubatus/jubatus-go/internal/cell"
	"github.com/jubatus/jubatus-go/learner/engine/config/declared"
)

var errImportance = fmt.Errorf(`the rows have importance weights, which need the method "adaptive" and "columns": {%[1]q: "weight"}; `+
	"to learn without them, add --ignore '%[1]s'", dataset.Importance)

// weightOf returns the name of a table's column of weights, or "": the one that the user has chosen, or that the
// model declares, or the importance of Vowpal Wabbit text. With fixed, the model cannot get other declarations.
func (k *Knowledge) weightOf(t *table.Table, chosen string, ignored []string, fixed bool) (string, error) {
	i := slices.IndexFunc(k.declared, func(d declared.Column) bool { return d.Kind == cell.Weight })
	_, hasImportance := t.Index(dataset.Importance)
	switch {
	case hasImportance && chosen == "" && slices.Contains(ignored, dataset.Importance):
		return "", nil
	case hasImportance && chosen == "":
		takesWeights := i < 0 && k.Guessing && !fixed || i >= 0 && k.declared[i].Key == dataset.Importance
		if !takesWeights {
			return "", errImportance
		}
		return dataset.Importance, nil
	case chosen != "" && !k.Guessing:
		return "", errors.New(`--weight needs a single classifier or regression with "edition": 3, the method "adaptive" and no converter of its own`)
	case i < 0 && chosen != "" && fixed:
		return "", fmt.Errorf(`--weight: the configuration of the model needs "columns": {%s: "weight"}`, display.JSON(chosen))
	case i < 0:
		return chosen, nil
	}
	key := k.declared[i].Key
	s := emptySchema(t, Choices{})
	own, err := s.find(t, key)
	if chosen == "" {
		if err != nil {
			return "", nil // all rows then have the weight 1
		}
		return key, nil
	}
	if other, unknown := s.find(t, chosen); unknown == nil && (err != nil || other != own) {
		return "", fmt.Errorf("--weight: the weight of the model is the column %q, not %q", key, chosen)
	}
	return chosen, nil
}

// findWeight sets the named column as the weights, and records that use. It does nothing if the name is empty.
func (s *schema) findWeight(t *table.Table, name string, uses []string) (err error) {
	if name == "" {
		return nil
	}
	switch s.weight, err = s.find(t, name); {
	case err != nil:
		return err
	case t.Format().Sparse() && name != dataset.Importance:
		return errors.New("a feature of LIBSVM or Vowpal Wabbit text cannot be the weight")
	case s.weight == s.Label || uses[s.weight] != "":
		return fmt.Errorf("the column %q cannot be used in two ways", name)
	}
	uses[s.weight] = asWeight
	return nil
}

// weigh returns the weight that a value of a column stands for.
func (c *Column) weigh(t *table.Table, line int, v *dataset.Value) (float64, error) {
	x, ok := v.Number, v.Kind == dataset.Number
	if !ok {
		if cell.Placeholder(v.Text) {
			return 1, nil
		}
		x, ok = c.spelling.Number([]byte(v.Text))
	}
	if !ok || x < 0 {
		return 0, fmt.Errorf("%s: the weight %q in the column %q is not a number of at least 0", t.Where(line), display.Cut(Text(v), 40), display.Cut(c.Name, 40))
	}
	return x, nil
}

// checkWeights returns the first error in the weights of the rows in memory, before any is learned.
func (c *Converter) checkWeights() error {
	if c.weight == noLabel || c.Endless {
		return nil
	}
	for line, v := range c.First.Column(c.weight) {
		if _, err := c.Columns[c.weight].weigh(c.Table, line, v); err != nil {
			return err
		}
	}
	return nil
}
