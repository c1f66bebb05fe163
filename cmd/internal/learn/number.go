package learn

import (
	"strconv"

	"github.com/jubatus/jubatus-go/internal/cell"
)

// parse returns the number that a text stands for in a notation. Codes such as 007 are no numbers.
func parse(n cell.Notation, text string) (float64, bool) {
	if isCode(text) {
		return 0, false
	}
	return n.Parse(text)
}

// isCode reports whether a text begins with a zero and another digit.
func isCode(text string) bool {
	digits := text
	for digits != "" && (digits[0] == '+' || digits[0] == '-') {
		digits = digits[1:]
	}
	return len(digits) > 1 && digits[0] == '0' && '0' <= digits[1] && digits[1] <= '9'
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
