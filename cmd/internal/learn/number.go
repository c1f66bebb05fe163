package learn

import (
	"strconv"
	"strings"

	"github.com/jubatus/jubatus-go/internal/cell"
)

// parse returns the number that a text stands for in a notation. Codes such as 007 are no numbers.
func parse(n cell.Notation, text string) (float64, bool) {
	if digits := strings.TrimLeft(text, "+-"); len(digits) > 1 && digits[0] == '0' && '0' <= digits[1] && digits[1] <= '9' {
		return 0, false
	}
	return n.Parse(text)
}

// format returns the shortest text for a number.
func format(x float64) string { return string(cell.AppendNumber(nil, x)) }

// round returns a number with six digits.
func round(x float64) float64 {
	rounded, err := strconv.ParseFloat(strconv.FormatFloat(x, 'g', 6, 64), 64)
	if err != nil { // the largest numbers can become infinite
		return x
	}
	return rounded
}
