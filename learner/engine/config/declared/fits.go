package declared

import (
	"strings"

	"github.com/jubatus/jubatus-go/internal/cell"
	"github.com/jubatus/jubatus-go/learner/engine/config"
)

// Parse is like Read for the text of a declaration. The column has no key.
func Parse(text []byte) (Column, error) {
	v, err := config.Parse(text)
	if err != nil {
		return Column{}, err
	}
	return Read("", v)
}

// Fits reports whether a string is a value of the column's kind, and is not missing.
func (c Column) Fits(text string) bool {
	text = strings.TrimSpace(text)
	if c.IsMissing(text) {
		return false
	}

	x, isNumber := c.Number([]byte(text))
	switch c.Kind {
	case cell.Number:
		return isNumber
	case cell.Time:
		_, isDate := c.Dates.ToISO(text)
		_, isUnix := c.UnixTime(x)
		return isDate || isNumber && isUnix
	}
	return true
}
