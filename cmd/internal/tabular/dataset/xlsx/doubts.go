package xlsx

import (
	"encoding/xml"
	"fmt"
	"slices"
	"strings"

	"github.com/xuri/excelize/v2"
)

// This file finds the cells that a spreadsheet shows otherwise than they are read.

// area is a range of cells. Its rows and columns count from 1.
type area struct{ top, left, bottom, right int }

// scanMerges returns the ranges of merged cells in the XML after a sheet's cells. They only cause warnings, so damage is no error.
func scanMerges(d *xml.Decoder) (all []area) {
	for {
		token, err := d.RawToken()
		if err != nil {
			return all
		}
		e, ok := token.(xml.StartElement)
		if !ok || e.Name.Local != "mergeCell" {
			continue
		}

		first, last, _ := strings.Cut(attribute(e, "ref"), ":")
		left, top, firstErr := excelize.CellNameToCoordinates(first)
		right, bottom, lastErr := excelize.CellNameToCoordinates(last)
		if firstErr == nil && lastErr == nil && top <= bottom && left <= right {
			all = append(all, area{top, left, bottom, right})
		}
	}
}

// Warnings returns warnings about the table that begins after the row headerEnd.
func (s *Sheet) Warnings(headerEnd int) (all []string) {
	columns := s.survey(headerEnd)
	if warning := s.mergeWarning(headerEnd, columns); warning != "" {
		all = append(all, warning)
	}
	if warning := percentWarning(columns); warning != "" {
		all = append(all, warning)
	}
	return all
}

// columnSurvey describes the values of a column below the header.
type columnSurvey struct {
	filled         bool
	percent, plain int // the first rows with such numbers, or 0
}

func (s *Sheet) survey(headerEnd int) []columnSurvey {
	columns := make([]columnSurvey, s.width)
	for line := headerEnd + 1; line <= len(s.rows); line++ {
		if s.omit[line] {
			continue
		}
		for i, c := range s.rows[line-1] {
			column := &columns[i]
			column.filled = column.filled || c.filled()
			switch {
			case c.scale == percentScale && column.percent == 0:
				column.percent = line
			case c.scale == plainScale && column.plain == 0:
				column.plain = line
			}
		}
	}
	return columns
}

// percentWarning returns a warning about the columns that have both percentages and plain numbers, or "".
func percentWarning(columns []columnSurvey) string {
	var mixed []int
	for i, c := range columns {
		if c.percent > 0 && c.plain > 0 {
			mixed = append(mixed, i)
		}
	}
	if len(mixed) == 0 {
		return ""
	}

	i := mixed[0]
	warning := fmt.Sprintf("the cell %s has a percent format, but %s does not, so equal numbers in that column differ a hundredfold; give it one format",
		cellName(i+1, columns[i].percent), cellName(i+1, columns[i].plain))
	if len(mixed) > 1 {
		warning += fmt.Sprintf(". %d columns have both formats", len(mixed))
	}
	return warning
}

// mergeWarning returns a warning about the merged cells that leave gaps in the table, or "".
func (s *Sheet) mergeWarning(headerEnd int, columns []columnSurvey) string {
	for _, a := range s.merges {
		if a.top > headerEnd && s.leavesGap(a, columns) {
			return fmt.Sprintf("of merged cells such as %s:%s, only the first has the value, and the others count as missing; "+
				"unmerge and fill them, or give pandas merge_cells=False", cellName(a.left, a.top), cellName(a.right, a.bottom))
		}
	}
	return ""
}

// leavesGap reports whether the value of merged cells is missing in the second of them. That is no gap in a row or a
// column without other values, as with a footnote, or with cells that are merged only to be wider.
func (s *Sheet) leavesGap(a area, columns []columnSurvey) bool {
	line, column := a.top+1, a.left
	if a.top == a.bottom {
		line, column = a.top, min(a.left+1, a.right)
	}
	inTable := line <= len(s.rows) && !s.omit[line] && column <= len(columns) && columns[column-1].filled
	if !inTable || !s.filled(a.top, a.left) || s.filled(line, column) {
		return false
	}

	row := s.rows[line-1]
	before, after := row[:min(a.left-1, len(row))], row[min(a.right, len(row)):]
	return slices.ContainsFunc(before, sheetCell.filled) || slices.ContainsFunc(after, sheetCell.filled)
}

// filled reports whether a cell in one of the sheet's rows has a value.
func (s *Sheet) filled(line, column int) bool {
	row := s.rows[line-1]
	return column <= len(row) && row[column-1].filled()
}

func (c sheetCell) filled() bool { return c.text != "" }

// cellName returns a name such as B3.
func cellName(column, line int) string {
	name, err := excelize.CoordinatesToCellName(column, line)
	if err != nil { // beyond the limits of Excel
		return fmt.Sprintf("R%dC%d", line, column)
	}
	return name
}
