package web

import (
	"encoding/json"
	"net/http"
)

// This file reads what users type into the web page, so that the page needs no parser of its own for numbers and dates.

// maxTyped is the maximum size in bytes of a request with typed values.
const maxTyped = 4 << 20

// typedValue is what a user has typed into a field of the page.
type typedValue struct {
	Column json.RawMessage `json:"column"` // its declaration, as in a configuration
	Text   string          `json:"text"`
}

// dropped handles a request that asks, for each typed value, whether a model would drop it as invalid for its column.
func (s *site) dropped(w http.ResponseWriter, r *http.Request) {
	var values []typedValue
	if err := json.NewDecoder(http.MaxBytesReader(w, r.Body, maxTyped)).Decode(&values); err != nil {
		refuseTyped(w, err)
		return
	}

	dropped := make([]bool, len(values))
	for i, v := range values {
		fits, err := s.Engines.Fits(v.Column, v.Text)
		if err != nil {
			refuseTyped(w, err)
			return
		}
		dropped[i] = !fits
	}

	text, _ := json.Marshal(dropped) // it has only flags
	reply(w, http.StatusOK, text)
}

// targetNumber handles a request to parse a text as the target of a regression with the given columns.
func (s *site) targetNumber(w http.ResponseWriter, r *http.Request) {
	var typed struct {
		Columns []json.RawMessage `json:"columns"` // the columns' declarations
		Text    string            `json:"text"`
	}
	if err := json.NewDecoder(http.MaxBytesReader(w, r.Body, maxTyped)).Decode(&typed); err != nil {
		refuseTyped(w, err)
		return
	}

	declarations := make([][]byte, len(typed.Columns))
	for i, declaration := range typed.Columns {
		declarations[i] = declaration
	}
	numbers, example, err := s.Engines.ReadTarget(declarations, typed.Text)
	if err != nil {
		refuseTyped(w, err)
		return
	}

	text, _ := json.Marshal(struct { // it has only text and finite numbers
		Numbers []float64 `json:"numbers"`
		Example string    `json:"example"`
	}{numbers, example})
	reply(w, http.StatusOK, text)
}

func refuseTyped(w http.ResponseWriter, err error) {
	fail(w, &callError{status: http.StatusBadRequest, Code: "bad_argument", Message: err.Error()})
}
