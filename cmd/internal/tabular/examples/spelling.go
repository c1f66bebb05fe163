package examples

import (
	"maps"
	"slices"
	"strings"

	"github.com/jubatus/jubatus-go/internal/cell"
)

// evidence is what the values of a column say about their spelling.
type evidence struct {
	unit          string // the most frequent one
	point, comma  int    // values that are numbers only with this decimal mark
	ambiguous     string // a value that is a number with either, such as 1.500 or 1,500
	commas, marks bool   // whether a number has a comma, and whether one has any mark
}

// evidenceOf examines the values of a column, with their counts. It finds none in a column of texts.
func evidenceOf(s *stats) (e evidence) {
	units, numbers, all := map[string]int{}, 0, 0
	for value, t := range s.seen {
		if s.narrows {
			value = cell.Narrow(value)
		}
		n := t.n
		if !cell.Placeholder(value) {
			all += n
		}
		number, unit, ok := value, "", true
		if _, plain := cell.Point.Parse(value); !plain {
			number, unit, ok = cell.Amount(value)
		}
		if !ok {
			continue
		}
		numbers += n
		if unit != "" {
			units[unit] += n
		}
		if strings.ContainsAny(number, ".,") {
			e.add(number, n)
		}
	}
	for _, unit := range slices.Sorted(maps.Keys(units)) {
		if units[unit] > units[e.unit] {
			e.unit = unit
		}
	}
	if 2*numbers < all {
		return evidence{}
	}
	return e
}

// add counts a number with points or commas.
func (e *evidence) add(number string, n int) {
	_, point := cell.Grouped.Parse(number)
	_, comma := cell.Comma.Parse(number)
	e.marks = e.marks || point || comma
	e.commas = e.commas || (point || comma) && strings.Contains(number, ",")
	switch {
	case point && comma && (e.ambiguous == "" || number < e.ambiguous):
		e.ambiguous = number
	case point && !comma:
		e.point += n
	case comma && !point:
		e.comma += n
	}
}

// spell sets the spellings of a table's columns. A column that does not show its decimal mark has that
// of the others. decimal is the mark that the user has chosen, or empty.
func spell(all []stats, separator byte, decimal string) {
	columns := make([]evidence, len(all))
	point, comma := false, false
	for i := range all {
		e := evidenceOf(&all[i])
		columns[i], point, comma = e, point || e.point > e.comma, comma || e.comma > e.point
	}
	for i, e := range columns {
		decimalComma := false
		all[i].either = e.ambiguous
		all[i].decided = e.marks && (decimal != "" || e.comma != e.point || point != comma)
		switch {
		case decimal != "":
			decimalComma = decimal == "comma"
		case e.comma != e.point:
			decimalComma = e.comma > e.point
		case point != comma:
			decimalComma = comma
		default:
			decimalComma = e.commas && separator != ',' && separator != 0
			if separator == ';' || decimalComma {
				all[i].ambiguous = e.ambiguous
			}
		}
		switch all[i].spelling.Unit = e.unit; {
		case decimalComma && e.marks:
			all[i].spelling.Notation = cell.Comma
		case e.commas:
			all[i].spelling.Notation = cell.Grouped
		}
	}
}

// reread returns how to read a learned column in another file, which may have another decimal mark. If that
// file does not show its mark, it has the learned one, unless that does not suit its separator or its
// numbers. Then the guess is recorded for a warning.
func (s *stats) reread(learned cell.Spelling, separator byte) cell.Spelling {
	learned.Dates = s.dates.reread(learned.Dates)

	own := s.spelling.Notation
	_, readable := learned.Notation.Parse(s.either)
	s.ambiguous = ""
	if !s.decided && s.either != "" && (!readable || separator == ',' && learned.Notation == cell.Comma) {
		learned.Notation, s.ambiguous = own, s.either
	} else if s.decided {
		learned.Notation = own
	}
	return learned
}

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
