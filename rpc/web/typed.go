package web

import (
	"encoding/json"
	"net/http"
	"slices"
	"strings"

	"github.com/jubatus/jubatus-go/internal/cell"
	"github.com/jubatus/jubatus-go/learner/engine/config/declared"
)

// This file reads what users type into the web page, so that the page needs no parser of its own for numbers and dates.

// maxTyped limits the bytes of such a request.
const maxTyped = 4 << 20

// typedValue is what a user has typed into a field of the page.
type typedValue struct {
	Column json.RawMessage `json:"column"` // its declaration, as in a configuration
	Text   string          `json:"text"`
}

// dropped answers for each of some values whether a model would not read it as its column's kind.
func (s *site) dropped(w http.ResponseWriter, r *http.Request) {
	var values []typedValue
	if err := json.NewDecoder(http.MaxBytesReader(w, r.Body, maxTyped)).Decode(&values); err != nil {
		refuseTyped(w, err)
		return
	}

	dropped := make([]bool, len(values))
	for i, v := range values {
		column, err := declared.Parse(v.Column)
		if err != nil {
			refuseTyped(w, err)
			return
		}
		dropped[i] = !column.Fits(v.Text)
	}

	text, _ := json.Marshal(dropped) // it has only flags
	reply(w, http.StatusOK, text)
}

// targetNumber answers which number a text is as the target of a regression with some columns.
func (s *site) targetNumber(w http.ResponseWriter, r *http.Request) {
	var typed struct {
		Columns []json.RawMessage `json:"columns"` // their declarations
		Text    string            `json:"text"`
	}
	if err := json.NewDecoder(http.MaxBytesReader(w, r.Body, maxTyped)).Decode(&typed); err != nil {
		refuseTyped(w, err)
		return
	}

	columns := make([]declared.Column, len(typed.Columns))
	for i, declaration := range typed.Columns {
		var err error
		if columns[i], err = declared.Parse(declaration); err != nil {
			refuseTyped(w, err)
			return
		}
	}

	text, _ := json.Marshal(readTarget(columns, typed.Text)) // it has only text and finite numbers
	reply(w, http.StatusOK, text)
}

func refuseTyped(w http.ResponseWriter, err error) {
	fail(w, &callError{status: http.StatusBadRequest, Code: "bad_argument", Message: err.Error()})
}

// targetReading is what a text means as a target.
type targetReading struct {
	Numbers []float64 `json:"numbers"` // none if it is no number, and several if it is ambiguous
	Example string    `json:"example"` // of a number in the model's notation
}

// readTarget reads a text as a regression's target.
func readTarget(columns []declared.Column, text string) targetReading {
	var spelling cell.Spelling
	if i := slices.IndexFunc(columns, func(c declared.Column) bool { return c.Target }); i >= 0 {
		spelling = columns[i].Spelling
	}
	notations := targetNotations(spelling.Notation, columns)
	reading := targetReading{Numbers: []float64{}, Example: notations[0].String()}

	text = strings.TrimSpace(text)
	if spelling.IsMissing(text) {
		return reading
	}
	for _, notation := range notations {
		spelling.Notation = notation
		if x, ok := spelling.Number([]byte(text)); ok && !slices.Contains(reading.Numbers, x) {
			reading.Numbers = append(reading.Numbers, x)
		}
	}
	return reading
}

// targetNotations returns the notations that a target can have, of which there is at least one. If it declares none,
// these are the notations of the other columns, because all came from the same table.
func targetNotations(own cell.Notation, columns []declared.Column) []cell.Notation {
	if own != cell.Point {
		return []cell.Notation{own}
	}

	var found []cell.Notation
	for _, notation := range []cell.Notation{cell.Comma, cell.Grouped} {
		if slices.ContainsFunc(columns, func(c declared.Column) bool { return c.Notation == notation }) {
			found = append(found, notation)
		}
	}
	if len(found) == 0 {
		return []cell.Notation{cell.Point}
	}
	return found
}
