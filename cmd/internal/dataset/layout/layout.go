// Package layout guesses how a table begins, from its first records: which of them are titles, which has the names of the
// columns, and which are further rows of the header.
package layout

import (
	"slices"
	"strconv"
	"strings"

	"github.com/jubatus/jubatus-go/cmd/internal/dataset/rowdata"
	"github.com/jubatus/jubatus-go/internal/cell"
)

// Layout is how a table begins. Skipped, Header, Units and Further count its first records, in that order.
type Layout struct {
	Skipped  int  // titles and comments
	Header   int  // 1 if a record has the names of the columns
	Units    int  // 1 if a record of units follows the names
	Further  int  // further rows of the header
	RowNames bool // whether each row begins with a name that the header lacks
	Width    int  // the number of columns

	Doubt Doubt // zero unless the header depends on weak evidence
}

// Doubt is a note about a line that may be the header or a row.
type Doubt struct {
	Remark rowdata.Remark
	Line   int
	Text   string
}

// Hints are what the user and the model say about a table. The zero value means that nothing is known.
type Hints struct {
	Names  []string // probable names of columns; an empty one stands for an unknown label
	Label  string   // the name that the user has given for the label's column; may be empty
	Header string   // "yes" or "no" says whether the first line has the names of the columns
	Skip   int      // lines that the user has skipped before the table

	// Keys are the names by which options or the model's configuration refer to columns. Unlike Names, they are no evidence
	// of a header.
	Keys []string

	strict bool // whether weighsAsHeader, outweighsOddNames and namesLabel are ignored, whose evidence is weak
}

// Guess returns the layout of a table from its first records, most of which have width fields.
//
// A line that is a header by weak evidence alone stays a row if one of h.Keys is a name such as column2, which exists
// only without a header. A stored model that has learned the table without a header then gets the same keys again.
func Guess(all []rowdata.Record, width int, h Hints) Layout {
	l := guessOnce(all, width, h)
	if l.Header == 0 {
		return l
	}

	h.strict = true
	strict := guessOnce(all, width, h)
	if strict.Header == 1 {
		return l
	}

	header := all[l.Skipped]
	if knownByPosition(header.Fields, h.Keys) {
		strict.Doubt = Doubt{rowdata.HeaderAsRow, header.Line, header.Text}
		return strict
	}
	l.Doubt = Doubt{rowdata.ProbableHeader, header.Line, header.Text}
	return l
}

// guessOnce is Guess without regard to h.Keys.
func guessOnce(all []rowdata.Record, width int, h Hints) Layout {
	l := Layout{Width: width}
	for h.Skip == 0 && l.Skipped+1 < len(all) && isTitle(all[l.Skipped:], width, h) {
		l.Skipped++
	}
	all = all[l.Skipped:]
	if len(all) == 0 || h.Header == "no" {
		return l
	}
	first, rows := all[0].Fields, all[1:]
	if h.Header == "yes" || !rowdata.IsComment(all[0].Text) || len(first) == width {
		l.RowNames = hasRowNames(all, width)
	}
	if l.RowNames {
		first = append([]string{""}, first...)
	}

	further := countSubheaders(first, rows)
	aboveSubheaders := further > 0 && !knownByPosition(first, h.Names) && isHeader(first, rows[further:], h)
	named := h.Header == "yes" || aboveSubheaders || isHeader(first, rows, h) || namesLabel(first, rows, h)
	if !named {
		l.RowNames = false
		return l
	}
	l.Header, l.Width = 1, len(first)

	// Files of Japan's weather agency have a row of stations above a row of quantities. Either row can name the columns.
	hasKnown := func(x rowdata.Record) bool { return hasKnownName(x.Fields, rows[further:], h.Names) }
	if i := slices.IndexFunc(all[:1+further], hasKnown); i > 0 && !l.RowNames {
		l.Skipped += i
		further -= i
		rows = rows[i:]
	}
	if len(rows) > 0 && areUnits(rows[0].Fields, rows[1:]) {
		l.Units = 1
	}
	l.Further = max(further-l.Units, 0)
	return l
}

// isTitle reports whether the first record is text above the table, or names groups of its columns.
func isTitle(all []rowdata.Record, width int, h Hints) bool {
	first := all[0]
	if first.Broken != nil {
		return false
	}
	if len(first.Fields) != width && rowdata.IsComment(first.Text) {
		return true
	}
	if describesLogger(all, h) {
		return true
	}
	if len(first.Fields) == width && rowdata.CountFilled(first.Fields) == width {
		return h.Header != "no" && namesGroups(first.Fields, all[1].Fields, all[2:], h.Names)
	}
	if len(first.Fields) > width && !isHeaderBelow(all, width, h) {
		return false
	}
	lone := width > 2 && rowdata.CountFilled(first.Fields) == 1 && !isNumber(first.Fields[0])
	return lone && len(first.Fields) < width || isHeaderBelow(all, width, h)
}

// describesLogger reports whether the first record is the one above the names in Campbell Scientific's format TOA5.
func describesLogger(all []rowdata.Record, h Hints) bool {
	first := all[0].Fields
	if len(first) == 0 || first[0] != "TOA5" || h.Header == "no" {
		return false
	}
	return !hasKnownName(first, all[1:], h.Names) && !knownByPosition(first, h.Names)
}

// namesGroups reports whether first names groups of columns, and second the columns themselves.
func namesGroups(first, second []string, rows []rowdata.Record, known []string) bool {
	if len(first) != len(second) || slices.Equal(first, second) || !areUnits(second, rows) {
		return false
	}

	// The name of a group stands above each of its columns, whose own names differ.
	repeats := func(fields []string) bool { return len(slices.Compact(slices.Clone(fields))) < len(fields) }
	onlyFirstRepeats := repeats(first) && !repeats(second)
	onlySecondIsKnown := hasKnownName(second, rows, known) && !hasKnownName(first, rows, known)
	return onlyFirstRepeats || onlySecondIsKnown
}

// isHeaderBelow reports whether the header is certainly a later record than the first. The candidate is the first record
// that has all its fields. It may lack the first field, and those of columns that most records leave empty, such as a
// margin.
func isHeaderBelow(all []rowdata.Record, width int, h Hints) bool {
	counts := make([]int, width)
	for _, x := range all {
		for i, field := range x.Fields[:min(len(x.Fields), width)] {
			if rowdata.IsFilled(field) {
				counts[i]++
			}
		}
	}
	complete := func(x rowdata.Record, least int) bool {
		for i := 1; i < len(x.Fields); i++ {
			if !rowdata.IsFilled(x.Fields[i]) && counts[i] >= least {
				return false
			}
		}
		return !(rowdata.IsComment(x.Text) && rowdata.CountFilled(x.Fields) == 1)
	}
	return h.Header != "no" && slices.ContainsFunc([]int{0, len(all)/2 + 1}, func(least int) bool {
		i := slices.IndexFunc(all, func(x rowdata.Record) bool { return len(x.Fields) == width && complete(x, least) })
		if i <= 0 {
			return false
		}
		header, rows := all[i].Fields, all[i+1:]
		if isProbableHeader(header, rows, h) {
			return true
		}

		// A single value above a wider table is probably a title, so less evidence of a header is enough.
		belowTitle := rowdata.CountFilled(all[0].Fields) == 1 && width > 1
		namesAllColumns := namesNumbers(header, rows) && namesTexts(header, rows)
		return namesAllColumns || belowTitle && isHeader(header, rows, Hints{strict: h.strict})
	})
}

// hasRowNames reports whether each row begins with a name of its own that the header lacks, as R writes it.
func hasRowNames(all []rowdata.Record, width int) bool {
	seen := map[string]bool{}
	for _, x := range all[1:] {
		if len(x.Fields) != width || width == 0 || seen[x.Fields[0]] {
			return false
		}
		seen[x.Fields[0]] = true
	}
	last := func(x rowdata.Record) bool { return strings.TrimSpace(x.Fields[width-1]) != "" }
	return len(all[0].Fields) == width-1 && slices.ContainsFunc(all[1:], last)
}

// profile summarizes the values that some rows have in one column. Missing values do not count.
type profile struct {
	numbers, texts int
	seen           map[string]bool
}

func profileOf(rows []rowdata.Record, column int, header []string) profile {
	p := profile{seen: map[string]bool{}}
	for _, x := range rows {
		if column >= len(x.Fields) || slices.Equal(x.Fields, header) {
			continue
		}
		switch field := strings.TrimSpace(x.Fields[column]); {
		case isMissing(field):
			continue
		case isNumber(field):
			p.numbers++
		default:
			p.texts++
		}
		p.seen[strings.TrimSpace(x.Fields[column])] = true
	}
	return p
}

func (p profile) numeric() bool { return p.numbers > 9*p.texts }

// repeats reports whether some value occurs twice in the column.
func (p profile) repeats() bool { return len(p.seen) < p.numbers+p.texts }

// isHeader reports whether fields are the names of the columns of rows. Names are texts where the rows have numbers, or do
// not occur again although the values of their column repeat.
func isHeader(fields []string, rows []rowdata.Record, h Hints) bool {
	if isProbableHeader(fields, rows, h) {
		return true
	}
	mayWeigh := !h.strict && !knownByPosition(fields, h.Names)
	return hasOnlyNames(fields, rows) || mayWeigh && outweighsOddNames(fields, rows)
}

// hasOnlyNames reports whether some field looks like a name, and none like a value.
func hasOnlyNames(fields []string, rows []rowdata.Record) bool {
	evidence, positions := len(rows) == 0, 0
	for i, name := range fields {
		if name = strings.TrimSpace(name); isMissing(name) {
			continue
		}
		switch p := profileOf(rows, i, fields); {
		case name == strconv.Itoa(i) && len(rows) > 0:
			positions++
		case isYear(name) && len(rows) > 0 && !p.seen[name] && !isYear(firstOf(rows, i)):
		case isNumber(name) || p.seen[name], dateLike.MatchString(name) && p.resembles(name):
			return false
		default:
			evidence = evidence || p.numeric() || p.repeats()
		}
	}

	// pandas names unnamed columns 0, 1, 2 and so on. But a row can have one such number by chance, or be "0,1".
	allPositions := positions == len(fields) && positions > 2
	hasStrayNumber := positions == 1
	return allPositions || (evidence && !hasStrayNumber)
}

// firstOf returns the field of the first row in a column.
func firstOf(rows []rowdata.Record, column int) string {
	if column >= len(rows[0].Fields) {
		return ""
	}
	return strings.TrimSpace(rows[0].Fields[column])
}

// hasKnownName reports whether one of the fields is among names, and is not also a value of its column.
func hasKnownName(fields []string, rows []rowdata.Record, names []string) bool {
	known := make(map[string]bool, len(names))
	for _, name := range names {
		known[strings.ToLower(name)] = name != ""
	}
	for i, name := range fields {
		if name = strings.TrimSpace(name); known[strings.ToLower(name)] && !isNumber(name) && !profileOf(rows, i, fields).seen[name] {
			return true
		}
	}
	return false
}

// namesNumbers reports whether there are columns of numbers, and the fields have a text for each.
func namesNumbers(fields []string, rows []rowdata.Record) bool {
	found := false
	for i, field := range fields {
		if profileOf(rows, i, fields).numeric() {
			if field = strings.TrimSpace(field); isNumber(field) || cell.Missing(field) {
				return false
			}
			found = true
		}
	}
	return found
}

// namesTexts reports whether some column of texts has a name among the fields. A dash or a remark in brackets is no name.
func namesTexts(fields []string, rows []rowdata.Record) bool {
	for i, field := range fields {
		if field = strings.TrimSpace(field); !profileOf(rows, i, fields).numeric() && !isMissing(field) && !strings.ContainsAny(field[:1], "([") {
			return true
		}
	}
	return false
}

// areUnits reports whether fields are a row of units: texts above the columns of numbers, and no values of the other
// columns. A row with a new text is data if it has only one unreadable number, or placeholders for its numbers.
func areUnits(fields []string, rows []rowdata.Record) bool {
	numeric := 0
	for i, field := range fields {
		if p := profileOf(rows, i, fields); p.numeric() {
			numeric++
		} else if p.seen[strings.TrimSpace(field)] {
			return false
		}
	}
	return len(rows) > 1 && namesNumbers(fields, rows) &&
		(!namesTexts(fields, rows) || numeric > 1 && !slices.ContainsFunc(fields, cell.Placeholder))
}

func isMissing(field string) bool { return cell.Missing(field) || cell.Placeholder(field) }

func isYear(field string) bool {
	year, err := strconv.Atoi(field)
	return err == nil && 1900 <= year && year <= 2100
}

// isNumber reports whether a field is a number in any notation, an amount or a time.
func isNumber(field string) bool {
	field = strings.TrimSpace(field)
	if _, err := strconv.ParseFloat(field, 64); err == nil {
		return strings.ContainsAny(field, "0123456789")
	}
	if _, isTime := cell.ParseTime([]byte(field)); isTime {
		return true
	}

	_, unit, isAmount := cell.Amount(field)
	if !isAmount {
		return false
	}
	lettersFollow := unit != "" && isLetter(field[len(field)-len(unit)])
	return !lettersFollow || strings.Contains(field, " ") // "5 kg" is an amount, but "5d" may be a name
}

// isLetter reports whether a byte is a letter of ASCII.
func isLetter(b byte) bool { return b|0x20-'a' < 26 }
