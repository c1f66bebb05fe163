package xlsx

// result says whether a cell has a formula that was never calculated.
type result uint8

const (
	stored     result = iota // the cell has a stored result, or has no formula
	noResult                 // the formula has no result, as openpyxl writes it
	zeroResult               // the result is 0, which is a placeholder if Sheet.placeholders is set
)

// maxSummary is how many formulas below the values of a column are taken for its sum, its mean and the like.
const maxSummary = 5

// Uncalculated returns the first row in which a column has a formula that was never calculated, or 0 if the table after the
// row headerEnd does not depend on such formulas. The column counts from 0.
func (s *Sheet) Uncalculated(headerEnd, column int) (first int) {
	formulas, lastValue := 0, 0
	for line := headerEnd + 1; line <= len(s.rows); line++ {
		if s.omit[line] || column >= len(s.rows[line-1]) {
			continue
		}
		switch c := s.rows[line-1][column]; {
		case c.result == noResult || c.result == zeroResult && s.placeholders:
			if formulas++; formulas == 1 {
				first = line
			}
		case c.filled():
			lastValue = line
		}
	}

	inAllRows := formulas == len(s.rows)-headerEnd
	if isSummary := first > lastValue && formulas <= maxSummary && !inAllRows; isSummary {
		return 0
	}
	return first
}
