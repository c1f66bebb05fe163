package dataset

import (
	"fmt"
	"slices"
)

// remark is what is unusual about a line.
type remark string

const (
	beforeTable   remark = "skipped before the table"
	units         remark = "skipped as units below the names of the columns"
	subheader     remark = "skipped as a further row of the header"
	comment       remark = "skipped as a comment"
	headerAgain   remark = "skipped, because it repeats the names of the columns"
	malformed     remark = "skipped, because it is malformed"
	fewerFields   remark = "has fewer fields than the table has columns; the last values count as missing"
	rowNames      remark = "has one name less than the rows have fields, so the first field is the name of the row"
	rowsInQuotes  remark = "has a value in quotes with several lines that look like rows; if they are, add --quotes no"
	importance    remark = "has an importance weight, which is ignored"
	severalLabels remark = "has several labels, of which only the first counts"
	binaryValue   remark = "has bytes that are no text, which count as missing"
	undecodable   remark = "has bytes that are no characters in the encoding, and have been replaced; see --encoding"
	emptyEnd      remark = "skipped with all that follows, because there are no more values"
	totals        remark = "skipped as the totals of a table"
	noResult      remark = "has a formula without a stored result, which counts as missing; recalculate and save the workbook in a spreadsheet program"
	zeroResult    remark = "has a formula that seems not to be calculated, because all have the result 0; recalculate and save the workbook in a spreadsheet program"
)

// notes counts the lines with each remark.
type notes []note

type note struct {
	remark
	first, last, count int
	text               string // the start of the first line; may be empty
}

func (n *notes) add(r remark, line int, text string) {
	i := slices.IndexFunc(*n, func(x note) bool { return x.remark == r })
	if i < 0 || r == subheader { // There are few of these, and each might be data.
		i, *n = len(*n), append(*n, note{remark: r, first: line, text: short(text)})
	}
	if x := &(*n)[i]; x.last != line {
		x.last, x.count = line, x.count+1
	}
}

func (n notes) texts() (all []string) {
	for _, x := range n {
		text := fmt.Sprint("line ", x.first)
		if x.text != "" {
			text += fmt.Sprintf(" (%q)", x.text)
		}
		switch text += ": " + string(x.remark); {
		case x.count == 2:
			text += fmt.Sprint("; also line ", x.last)
		case x.count > 2:
			text += fmt.Sprintf("; also %d more up to line %d", x.count-1, x.last)
		}
		all = append(all, text)
	}
	return all
}
