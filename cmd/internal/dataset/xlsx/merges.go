package xlsx

import (
	"encoding/xml"
	"slices"
	"strings"

	"github.com/xuri/excelize/v2"
)

// area is a range of cells. Its rows and columns count from 1.
type area struct{ top, left, bottom, right int }

// scanMerges returns the ranges of merged cells in the XML after a sheet's cells. It skips those that are damaged.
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

// FillMerges gives the value of cells that are merged downwards to all their rows, in the table that begins after the row
// headerEnd. Cells are merged sideways only to be wider. A row without other values stays empty, as below a footnote.
func (s *Sheet) FillMerges(headerEnd int) error {
	for _, a := range s.merges {
		if a.top <= headerEnd || !s.filled(a.top, a.left) {
			continue
		}
		first := s.rows[a.top-1][a.left-1]
		for line := a.top + 1; line <= a.bottom && s.hasGap(line, a.left); line++ {
			c, err := s.put(cellTag{row: line, column: a.left, text: first.text})
			if err != nil {
				return err
			}
			*c = first
		}
	}
	return nil
}

// hasGap reports whether a row has values, but none in a column.
func (s *Sheet) hasGap(line, column int) bool {
	return line <= len(s.rows) && !s.filled(line, column) && slices.ContainsFunc(s.rows[line-1], sheetCell.filled)
}

// filled reports whether a cell has a value.
func (s *Sheet) filled(line, column int) bool {
	return line <= len(s.rows) && column <= len(s.rows[line-1]) && s.rows[line-1][column-1].filled()
}

func (c sheetCell) filled() bool { return c.text != "" }
