package declared

import (
	"strings"

	"github.com/jubatus/jubatus-go/internal/cell"
	"github.com/jubatus/jubatus-go/learner/engine/config"
)

// parse is like Read for the text of a declaration. The column has no key.
func parse(text []byte) (Column, error) {
	v, err := config.Parse(text)
	if err != nil {
		return Column{}, err
	}
	return Read("", v)
}

// Fits reports whether a text is a value of the column with the given JSON declaration, and is not missing.
func Fits(declaration []byte, text string) (bool, error) {
	c, err := parse(declaration)
	return err == nil && c.fits(text), err
}

func (c Column) fits(text string) bool {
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
