package rowdata

import (
	"fmt"
	"slices"
)

// Remark is what is unusual about a line.
type Remark string

// The remarks that notes make about lines of the input.
const (
	BeforeTable    Remark = "skipped before the table"
	Units          Remark = "skipped as units below the names of the columns"
	Subheader      Remark = "skipped as a further row of the header"
	ProbableHeader Remark = "is taken for the header. If it is a row, or if servers know the columns as column2 and so on, add --header no"
	HeaderAsRow    Remark = "looks like a header, but is read as a row, because an option or the configuration has names such as column2. For its names, add --header yes"
	Comment        Remark = "skipped as a comment"
	HeaderAgain    Remark = "skipped, because it repeats the names of the columns"
	Malformed      Remark = "skipped, because it is malformed"
	FewerFields    Remark = "has fewer fields than the table has columns; the last values count as missing"
	RowNames       Remark = "has one name less than the rows have fields, so the first field is the name of the row"
	RowsInQuotes   Remark = "has a value in quotes with several lines that look like rows; if they are, add --quotes no"
	SeveralLabels  Remark = "has several labels, of which only the first counts"
	BinaryValue    Remark = "has bytes that are no text, which count as missing"
	EmptyEnd       Remark = "skipped with all that follows, because there are no more values"
	Totals         Remark = "skipped as the totals of a table"
	NoResult       Remark = "has a formula without a stored result, which counts as missing; recalculate and save the workbook in a spreadsheet program"
	ZeroResult     Remark = "has a formula that seems not to be calculated, because all have the result 0; recalculate and save the workbook in a spreadsheet program"
)

// Notes counts the lines with each remark.
type Notes []Note

// Note counts the lines with one remark.
type Note struct {
	Remark
	first, last, count int
	text               string // the start of the first line; may be empty
}

// Add records a remark about a line. text is the content of the line, and may be empty.
func (n *Notes) Add(r Remark, line int, text string) {
	i := slices.IndexFunc(*n, func(x Note) bool { return x.Remark == r })
	if i < 0 || r == Subheader { // Subheaders are few, and each might be data, so each gets its own note.
		i, *n = len(*n), append(*n, Note{Remark: r, first: line, text: Short(text)})
	}
	if x := &(*n)[i]; x.last != line {
		x.last, x.count = line, x.count+1
	}
}

// Texts returns a sentence for each note.
func (n Notes) Texts() (all []string) {
	for _, x := range n {
		text := fmt.Sprint("line ", x.first)
		if x.text != "" {
			text += fmt.Sprintf(" (%q)", x.text)
		}
		switch text += ": " + string(x.Remark); {
		case x.count == 2:
			text += fmt.Sprint("; also line ", x.last)
		case x.count > 2:
			text += fmt.Sprintf("; also %d more up to line %d", x.count-1, x.last)
		}
		all = append(all, text)
	}
	return all
}
