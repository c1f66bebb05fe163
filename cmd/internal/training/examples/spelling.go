package examples

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/jubatus/jubatus-go/internal/cell"
)

// evidence is what the values of a column say about their spelling.
type evidence struct {
	unit          string           // the most frequent unit
	point, comma  int              // how many values are numbers only with this decimal mark
	ambiguous     string           // a value that is a number with either mark, such as 1.500 or 1,500
	commas, marks bool             // whether a number has a comma, and whether one has any mark
	sizes         map[string]sizes // the magnitudes of the column's numbers, by unit
}

// evidenceOf examines the values of a column, with their counts. It finds none in a column of texts.
func evidenceOf(s *stats) (e evidence) {
	units, numbers, all := map[string]int{}, 0, 0
	e.sizes = map[string]sizes{}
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
		e.sizes[unit] = e.sizes[unit].with(value, number)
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
	if e.unit == "" {
		e.sizes = nil // freed because nothing compares the sizes, and a table can have very many columns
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

// spell sets the spellings of a table's columns. A column that does not show its decimal mark gets the mark of the
// other columns. decimal is the mark that the user has chosen, or empty.
func spell(all []stats, separator byte, decimal string) {
	columns := make([]evidence, len(all))
	point, comma := false, false
	for i := range all {
		e := evidenceOf(&all[i])
		columns[i], point, comma = e, point || e.point > e.comma, comma || e.comma > e.point
	}
	for i, e := range columns {
		decimalComma := false
		all[i].either, all[i].sizes = e.ambiguous, e.sizes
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

// spellForDeclarations chooses the spellings that predict could not find again without a declaration: percentages
// as fractions, and times of day as seconds. It leaves out a label, whose spelling is not declared, and an anomaly
// detector's times of day, which would jump at each midnight.
func spellForDeclarations(all []stats, label int, typ string) {
	for i := range all {
		s := &all[i]
		plain, signed := s.sizes[""].high, s.sizes["%"].high
		likePoints := plain > signed/10 || likePercentagePoints(signed/100) // as if only the percent sign were missing
		if i != label && s.spelling.Unit == "%" && !likePoints && len(all) <= manyColumns {
			s.spelling.Unit = ""
		}
		if i != label && typ != "anomaly" {
			s.spellClocks()
		}
	}
}

// reread returns how to read a learned column in another file, which may have another decimal mark. If that file
// does not show its mark, the learned mark applies, unless it does not suit its separator or its numbers.
func (s *stats) reread(learned cell.Spelling, separator byte) cell.Spelling {
	learned.Dates = s.dates.reread(learned.Dates)

	_, readable := learned.Notation.Parse(s.either)
	switch undecided := !s.decided && s.either != ""; {
	case learned.Notation.HasColons():
		s.ambiguous, s.unclearClock = "", ""
	case s.decided, undecided && !readable:
		learned.Notation = s.spelling.Notation
	case undecided && separator == ',' && learned.Notation == cell.Comma:
		s.ambiguous = s.either
	default:
		s.ambiguous = ""
	}
	return learned
}

// checkMarks returns an error if the value of a number depends on a decimal mark that the table does not show.
func (s *schema) checkMarks() error {
	for i := range s.stats {
		c, own := &s.Columns[i], &s.stats[i]
		isClass := i == s.Label && s.Type == "classifier"
		readAsNumber := own.isNumber() && !c.isWithheld() && c.Use != asText && c.Use != asItComes && !isClass
		if own.ambiguous != "" && readAsNumber {
			return fmt.Errorf("the file does not show whether %s in the column %.40q has decimals or thousands. "+
				"--decimal point or --decimal comma states its decimal mark", own.ambiguous, c.Name)
		}
	}
	return nil
}

// parse returns the number that a text stands for in a notation. Codes such as 007 are not numbers.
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
