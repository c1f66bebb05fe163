package layout

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/jubatus/jubatus-go/cmd/internal/dataset/rowdata"
)

// isProbableHeader reports whether fields have known names. An empty known name means that the label is unknown. Then it
// suffices that the fields look like a header that leaves a column unnamed.
func isProbableHeader(fields []string, rows []rowdata.Record, h Hints) bool {
	if hasKnownName(fields, rows, h.Names) {
		return true
	}

	hasGap := rowdata.CountFilled(fields) < len(fields)
	if !hasGap || len(rows) == 0 || knownByPosition(fields, h.Names) {
		return false
	}
	if hasKnownNumbers(fields, h.Names) {
		return true
	}
	if !slices.Contains(h.Names, "") {
		return false
	}
	return leavesUnnamed(fields, rows) || (!h.strict && weighsAsHeader(fields, rows))
}

// hasKnownNumbers reports whether the known names are those of a table with an unnamed index, and include most of the
// fields as numbers. hasKnownName ignores numbers, because a single one could match by chance.
func hasKnownNumbers(fields, known []string) bool {
	if !slices.Contains(known, "column1") {
		return false
	}

	numbers := map[string]bool{}
	for _, field := range fields {
		if isNumber(field) {
			numbers[strings.TrimSpace(field)] = true
		}
	}

	matches := 0
	for _, name := range known {
		if numbers[name] {
			matches++
		}
	}
	return 2*matches > rowdata.CountFilled(fields)
}

// knownByPosition reports whether a known name such as column2 refers to a column whose field is filled. A model or an
// option then relies on the table having no header.
func knownByPosition(fields, known []string) bool {
	return slices.ContainsFunc(known, func(name string) bool {
		var position int
		_, err := fmt.Sscanf(name, "column%d", &position)
		return err == nil && 1 <= position && position <= len(fields) && rowdata.IsFilled(fields[position-1])
	})
}

// leavesUnnamed reports whether fields are names with a gap, as above the index of pandas or after a final
// separator, rather than a row with a missing value. These names can be numbers.
func leavesUnnamed(fields []string, rows []rowdata.Record) bool {
	var alike []string // the fields that look like the values below them
	var textAboveNumbers, emptyColumn bool
	for i, field := range fields {
		field = strings.TrimSpace(field)
		switch p := profileOf(rows, i, fields); {
		case saysNothing(field):
			emptyColumn = emptyColumn || len(p.seen) == 0
		case p.resembles(field):
			alike = append(alike, field)
		case p.numeric() && !isQuantity(field):
			textAboveNumbers = true
		}
	}

	aboveIndex := !rowdata.IsFilled(fields[0]) && profileOf(rows, 0, fields).isIndex(len(rows))
	onlyTexts := emptyColumn && !slices.ContainsFunc(fields, isQuantity)
	return (aboveIndex || textAboveNumbers || onlyTexts) && areNumbering(alike, fields)
}

// areNumbering reports whether the fields in the subset some, if there are any, are integers that number the
// columns. All integers among fields must then ascend.
func areNumbering(some, fields []string) bool {
	if len(some) == 0 {
		return true
	}

	var integers []int
	for _, field := range fields {
		if n, err := strconv.Atoi(strings.TrimSpace(field)); err == nil {
			integers = append(integers, n)
		}
	}
	const convincing = 5 // Fewer values often ascend by chance.
	count := len(integers)
	ascending := count > 0 && slices.IsSorted(integers) && len(slices.Compact(slices.Clone(integers))) == count
	consecutive := ascending && integers[count-1]-integers[0] == count-1 && (count > 1 || integers[0] == 0)
	notInteger := func(field string) bool { return strings.Trim(field, "0123456789") != "" }
	return (consecutive || ascending && count >= convincing) && !slices.ContainsFunc(some, notInteger)
}

// resembles reports whether a field is a value of the column, or a quantity that differs from one only in its digits.
func (p profile) resembles(field string) bool {
	if p.seen[field] || !isQuantity(field) {
		return p.seen[field]
	}

	shape := shapeOf(field)
	for value := range p.seen {
		if shapeOf(value) == shape {
			return true
		}
	}
	return false
}

// shapeOf replaces all digits by zeros.
func shapeOf(text string) string {
	return strings.Map(func(r rune) rune {
		if '0' <= r && r <= '9' {
			return '0'
		}
		return r
	}, text)
}

var fraction = regexp.MustCompile(`^[-+]?\d*[.,]\d+$`)

// isIndex reports whether the column has a distinct name, integer or time in each row, given the number of rows.
func (p profile) isIndex(rows int) bool {
	for value := range p.seen {
		if fraction.MatchString(value) {
			return false
		}
	}
	return len(p.seen) == rows
}

var (
	// dateLike matches the start of a date or a time of day in most notations.
	dateLike = regexp.MustCompile(strings.Join([]string{
		`^\d{1,4}[-/.年] ?\d{1,2}[-/.月]`,
		`^\d{4}[-/]\d\d?$`,
		`^\d\d?:\d\d`,
		`^\d\d?[- ]\pL{3,9}[- ]\d\d`,
		`^\pL{3,9}\.? \d\d?, \d{4}`,
	}, "|"))

	reciprocalUnit = regexp.MustCompile(`^1/\pL`)
)

// isQuantity reports whether a field is a number, a date, or a limit such as <0.1.
func isQuantity(field string) bool {
	field = strings.TrimLeft(field, "<>=≤≥~ ")
	return isNumber(field) && !reciprocalUnit.MatchString(field) || dateLike.MatchString(field)
}

// saysNothing reports whether a field is missing, or has a word that people and devices write instead of a value.
func saysNothing(field string) bool {
	words := []string{"unknown", "other", "refused", "skipped", "pending", "tbd", "nd", "n.d.", "k.a.", "err", "error", "inf", "-inf", "///", "×", "不明", "欠測"}
	return isMissing(field) || slices.Contains(words, strings.ToLower(field))
}
