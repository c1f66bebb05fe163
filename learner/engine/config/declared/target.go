package declared

import (
	"slices"
	"strings"

	"github.com/jubatus/jubatus-go/internal/cell"
)

// ReadTarget reads a text as the target of a regression whose columns have the given JSON declarations. It returns no
// numbers if the text is not a number, and several if it is ambiguous. example is a number in the model's notation.
func ReadTarget(declarations [][]byte, text string) (numbers []float64, example string, err error) {
	columns := make([]Column, len(declarations))
	for i, declaration := range declarations {
		if columns[i], err = parse(declaration); err != nil {
			return nil, "", err
		}
	}

	var spelling cell.Spelling
	if i := slices.IndexFunc(columns, func(c Column) bool { return c.Target }); i >= 0 {
		spelling = columns[i].Spelling
	}
	notations := targetNotations(spelling.Notation, columns)
	numbers, example = []float64{}, notations[0].String()

	text = strings.TrimSpace(text)
	if spelling.IsMissing(text) {
		return numbers, example, nil
	}
	for _, notation := range notations {
		spelling.Notation = notation
		if x, ok := spelling.Number([]byte(text)); ok && !slices.Contains(numbers, x) {
			numbers = append(numbers, x)
		}
	}
	return numbers, example, nil
}

// targetNotations returns the notations that a target can have, of which there is at least one. If it declares none,
// these are the notations of the other columns, because all came from the same table.
func targetNotations(own cell.Notation, columns []Column) []cell.Notation {
	if own != cell.Point {
		return []cell.Notation{own}
	}

	var found []cell.Notation
	for _, notation := range []cell.Notation{cell.Comma, cell.Grouped} {
		if slices.ContainsFunc(columns, func(c Column) bool { return c.Notation == notation }) {
			found = append(found, notation)
		}
	}
	if len(found) == 0 {
		return []cell.Notation{cell.Point}
	}
	return found
}
