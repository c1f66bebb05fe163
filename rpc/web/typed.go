package web

import (
	"encoding/json"
	"net/http"

	"github.com/jubatus/jubatus-go/internal/wire/declared"
)

// maxTyped limits the bytes of a request to /page/dropped.
const maxTyped = 1 << 20

// typedValue is what a user has typed into a field of the page.
type typedValue struct {
	Column json.RawMessage `json:"column"` // its declaration, as in a configuration
	Text   string          `json:"text"`
}

// dropped answers for each of some values whether a model would not read it as its column's kind. It exists so that
// the page needs no parser of its own for numbers and dates.
func (s *site) dropped(w http.ResponseWriter, r *http.Request) {
	refuse := func(err error) {
		fail(w, &callError{status: http.StatusBadRequest, Code: "bad_argument", Message: err.Error()})
	}

	var values []typedValue
	if err := json.NewDecoder(http.MaxBytesReader(w, r.Body, maxTyped)).Decode(&values); err != nil {
		refuse(err)
		return
	}

	dropped := make([]bool, len(values))
	for i, v := range values {
		column, err := declared.Parse(v.Column)
		if err != nil {
			refuse(err)
			return
		}
		dropped[i] = !column.Fits(v.Text)
	}

	text, _ := json.Marshal(dropped) // it has only flags
	reply(w, http.StatusOK, text)
}
