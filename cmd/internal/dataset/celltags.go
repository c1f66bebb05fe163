package dataset

import (
	"encoding/xml"
	"errors"
	"io"
	"strconv"

	"github.com/xuri/excelize/v2"
)

// cellTag is what the XML of a sheet says about a cell besides its value. The rows that excelize
// streams lack this.
type cellTag struct {
	row, column    int // from 1
	typ            string
	style          int
	formula, value bool // whether it has these elements
}

// scanCells calls visit for each cell in the XML of a sheet. A row or a cell without a position follows
// the previous one.
func scanCells(d *xml.Decoder, visit func(cellTag)) error {
	var c cellTag
	for {
		token, err := d.RawToken()
		if errors.Is(err, io.EOF) {
			return io.ErrUnexpectedEOF
		} else if err != nil {
			return err
		}
		switch t := token.(type) {
		case xml.StartElement:
			c.enter(t)
		case xml.EndElement:
			if t.Name.Local == "c" {
				visit(c)
			} else if t.Name.Local == "sheetData" || t.Name.Local == "worksheet" {
				return nil
			}
		}
	}
}

// enter updates the tag at the start of an element.
func (c *cellTag) enter(e xml.StartElement) {
	switch e.Name.Local {
	case "row":
		c.row, c.column = c.row+1, 0
		if row, _ := strconv.Atoi(attribute(e, "r")); row != 0 {
			c.row = row
		}
	case "c":
		*c = cellTag{row: c.row, column: c.column + 1, typ: attribute(e, "t")}
		if style := attribute(e, "s"); style != "" {
			c.style, _ = strconv.Atoi(style)
		}
		if column, _, err := excelize.CellNameToCoordinates(attribute(e, "r")); err == nil {
			c.column = column
		}
	case "f":
		c.formula = true
	case "v":
		c.value = true
	}
}

func attribute(e xml.StartElement, name string) string {
	for _, a := range e.Attr {
		if a.Name.Local == name {
			return a.Value
		}
	}
	return ""
}
