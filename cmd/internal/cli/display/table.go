package display

import (
	"fmt"
	"io"
	"strings"

	"golang.org/x/text/width"

	"github.com/jubatus/jubatus-go/internal/activity"
)

// maxCell is the maximum length of a cell in bytes.
const maxCell = 1000

// Table writes rows with aligned columns. Characters that would control a terminal are escaped.
func Table(w io.Writer, rows [][]string) error { return layout{}.write(w, rows) }

// IndentedTable is like Table for a table within a report, whose writer ignores errors.
func IndentedTable(w io.Writer, rows [][]string) { _ = layout{indent: "  "}.write(w, rows) }

// NumberTable is like IndentedTable, but right-aligns the first columns.
func NumberTable(w io.Writer, rows [][]string, columns int) {
	_ = layout{indent: "  ", right: columns}.write(w, rows)
}

type layout struct {
	indent string
	right  int // how many of the first columns are aligned to the right
}

func (l layout) write(w io.Writer, rows [][]string) error {
	var widths []int
	for _, row := range rows {
		for i, cell := range row {
			if i == len(widths) {
				widths = append(widths, 0)
			}
			widths[i] = max(widths[i], cellWidth(activity.Visible(cell, maxCell)))
		}
	}
	for _, row := range rows {
		cells := make([]string, len(row))
		for i, cell := range row {
			cell = activity.Visible(cell, maxCell)
			padding := strings.Repeat(" ", widths[i]-cellWidth(cell))
			cells[i] = cell + padding
			if i < l.right {
				cells[i] = padding + cell
			}
		}
		if _, err := fmt.Fprintln(w, strings.TrimRight(l.indent+strings.Join(cells, "  "), " ")); err != nil {
			return err
		}
	}
	return nil
}

// cellWidth returns the width of a text in a terminal.
func cellWidth(text string) (n int) {
	for _, r := range text {
		if k := width.LookupRune(r).Kind(); k == width.EastAsianWide || k == width.EastAsianFullwidth {
			n++
		}
		n++
	}
	return n
}
