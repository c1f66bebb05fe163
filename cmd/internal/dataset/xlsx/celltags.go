package xlsx

import (
	"bytes"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"regexp"
	"strconv"
	"strings"

	"github.com/xuri/excelize/v2"

	"github.com/jubatus/jubatus-go/cmd/internal/dataset/rowdata"
)

// cellTag is a cell as the XML of a sheet has it. The rows that excelize streams are not used, because they lack a cell's
// type and style, and silently omit the cells that excelize cannot read.
type cellTag struct {
	row, column    int // both count from 1
	typ            string
	style          int
	formula, value bool   // whether the cell has a formula, and a stored value
	text           string // the text of the stored value or of the inline string
}

// scanCells calls visit for each cell in the XML of a sheet. A row or a cell without a position follows
// the previous one.
func scanCells(d *xml.Decoder, visit func(cellTag) error) error {
	var c cellTag
	for {
		token, err := d.RawToken()
		switch t := token.(type) {
		case xml.StartElement:
			err = c.enter(d, t)
		case xml.EndElement:
			if t.Name.Local == "c" {
				err = visit(c)
			} else if t.Name.Local == "sheetData" || t.Name.Local == "worksheet" {
				return nil
			}
		}
		if errors.Is(err, io.EOF) {
			err = io.ErrUnexpectedEOF
		}
		if err != nil {
			return rowdata.AtLine(max(c.row, 1), err)
		}
	}
}

// enter updates the tag at the start of an element. It reads a value up to its end.
func (c *cellTag) enter(d *xml.Decoder, e xml.StartElement) (err error) {
	switch e.Name.Local {
	case "row":
		row, err := whole(e, "r")
		if err != nil || row > excelize.TotalRows {
			return fmt.Errorf("the file is damaged: a row has the number %q", rowdata.Short(attribute(e, "r")))
		}
		c.row, c.column = c.row+1, 0
		if row != 0 {
			c.row = row
		}
	case "c":
		*c = cellTag{row: max(c.row, 1), column: c.column + 1, typ: attribute(e, "t")}
		if c.style, err = whole(e, "s"); err != nil {
			return fmt.Errorf("the file is damaged: a cell has the style %q", rowdata.Short(attribute(e, "s")))
		}
		if name := attribute(e, "r"); name != "" {
			c.column, _, err = excelize.CellNameToCoordinates(name)
		}
	case "f":
		c.formula = true
	case "v":
		var text string
		if text, err = readText(d, true); c.text == "" {
			c.text = text
		}
		c.value = true
	case "is":
		c.text, err = readText(d, false)
	}
	return err
}

func attribute(e xml.StartElement, name string) string {
	for _, a := range e.Attr {
		if a.Name.Local == name {
			return strings.TrimSpace(a.Value)
		}
	}
	return ""
}

// whole returns the integer in an attribute, or 0 if the attribute is absent or empty.
func whole(e xml.StartElement, name string) (int, error) {
	text := attribute(e, name)
	if text == "" {
		return 0, nil
	}
	n, err := strconv.ParseUint(text, 10, 31)
	return int(n), err
}

// escaped matches the escape of a character that XML cannot contain.
var escaped = regexp.MustCompile(`_x[[:xdigit:]]{4}_`)

// readText reads the rest of an element, and returns its text. Unless plain is set, the text consists of the child
// elements t, without those of phonetic hints.
func readText(d *xml.Decoder, plain bool) (string, error) {
	all, hint, wanted := []byte(nil), false, plain
	for depth := 1; depth > 0; {
		token, err := d.RawToken()
		switch t := token.(type) {
		case nil:
			return "", err
		case xml.StartElement:
			depth, hint, wanted = depth+1, hint || t.Name.Local == "rPh", t.Name.Local == "t"
		case xml.EndElement:
			depth, hint, wanted = depth-1, hint && t.Name.Local != "rPh", false
		case xml.CharData:
			if wanted && !hint {
				all = append(all, t...)
			}
		}
	}
	if plain || !bytes.Contains(all, []byte("_x")) {
		return string(all), nil
	}
	return escaped.ReplaceAllStringFunc(string(all), func(code string) string {
		r, _ := strconv.ParseUint(code[2:6], 16, 16)
		return string(rune(r))
	}), nil
}

// readStrings returns the shared strings of a workbook from their XML, which may be empty.
func readStrings(d *xml.Decoder) (all []string, err error) {
	for {
		token, err := d.RawToken()
		if t, ok := token.(xml.StartElement); ok && t.Name.Local == "si" {
			var text string
			text, err = readText(d, false)
			all = append(all, text)
		}
		if errors.Is(err, io.EOF) {
			return all, nil
		} else if err != nil {
			return nil, fmt.Errorf("the file is damaged: its strings: %w", err)
		} else if len(all) > maxCells {
			return nil, errSheet
		}
	}
}
