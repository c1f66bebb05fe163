package join

import (
	"fmt"
	"slices"
	"strconv"

	"github.com/jubatus/jubatus-go/cmd/internal/dataset"
	"github.com/jubatus/jubatus-go/internal/cell"
)

// This file reads ids and labels from rows, and writes labels into them.

// ParseOutcome returns the outcome in a row. at is the outcome's time.
func (o Options) ParseOutcome(rows *dataset.Reader, row dataset.Row, at int64) (Outcome, error) {
	id, found := text(rows, row, o.On.Outcome)
	if !found {
		return Outcome{}, fmt.Errorf("the outcome has no id in the column %q", o.On.Outcome)
	}
	label, err := o.labelIn(rows, row)
	return Outcome{ID: id, Label: label, Time: at}, err
}

// EventID returns the id in the row of an event.
func (o Options) EventID(rows *dataset.Reader, row dataset.Row) (string, error) {
	id, found := text(rows, row, o.On.Event)
	if !found {
		return "", fmt.Errorf("the event has no id in the column %q", o.On.Event)
	}
	return id, nil
}

// SetLabel replaces the label in the row of an event.
func (o Options) SetLabel(rows *dataset.Reader, row *dataset.Row, label string) error {
	column, err := o.removeLabel(rows, row)
	if err != nil {
		return err
	}
	row.Values = append(row.Values, dataset.Value{Text: label, Column: column})
	return nil
}

func (o Options) removeLabel(rows *dataset.Reader, row *dataset.Row) (column int32, err error) {
	if column, err = rows.AddColumn(o.Label); err != nil {
		return 0, err
	}
	row.Values = slices.DeleteFunc(row.Values, func(v dataset.Value) bool { return v.Column == column })
	return column, nil
}

// opposites maps a value of --otherwise to the label of an outcome that has none, such as a click with only an id.
var opposites = map[string]string{"no": "yes", "No": "Yes", "NO": "YES", "false": "true", "False": "True", "FALSE": "TRUE", "0": "1"}

// labelIn returns the label in the row of an outcome.
func (o Options) labelIn(rows *dataset.Reader, row dataset.Row) (string, error) {
	label, found := text(rows, row, o.Label)
	opposite, binary := opposites[o.Otherwise]
	if !found {
		// In a CSV file that has the column, an empty cell is a missing label, not an implied one.
		_, named := rows.Index(o.Label)
		emptyCell := named && rows.Separator() != 0
		if emptyCell || !binary {
			return "", fmt.Errorf("the outcome has no label in the column %q", o.Label)
		}
		return opposite, nil
	}

	// JSON's booleans are read as numbers.
	if _, boolean := cell.Bool([]byte(o.Otherwise)); binary && boolean {
		switch label {
		case "1":
			return opposite, nil
		case "0":
			return o.Otherwise, nil
		}
	}
	return label, nil
}

// text returns the value of a row in a column. A number has the same text in all formats.
func text(rows *dataset.Reader, row dataset.Row, column string) (string, bool) {
	v := valueIn(rows, row, column)
	switch {
	case v == nil:
		return "", false
	case v.Kind == dataset.Number && v.Text == "":
		return strconv.FormatFloat(v.Number, 'f', -1, 64), true
	}
	return v.Text, true
}

func valueIn(rows *dataset.Reader, row dataset.Row, column string) *dataset.Value {
	if id, named := rows.Index(column); named {
		for i := range row.Values {
			if row.Values[i].Column == id {
				return &row.Values[i]
			}
		}
	}
	return nil
}
