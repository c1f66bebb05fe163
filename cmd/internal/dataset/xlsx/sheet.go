package xlsx

import (
	"cmp"
	"fmt"
	"io"
	"strconv"
	"strings"

	"github.com/jubatus/jubatus-go/cmd/internal/dataset/rowdata"
)

// Sheet is the cells of a sheet, up to the last row that has any.
type Sheet struct {
	rows  [][]sheetCell
	width int          // the number of cells in the longest row
	omit  map[int]bool // the numbers of the rows with totals

	merges       []area
	placeholders bool // whether the result 0 of its formulas was never calculated

	cells, bytes int // the number of cells in rows, and the length of their texts

	later []string // the names of the sheets after this one
}

// Rows returns the number of the last row.
func (s *Sheet) Rows() int { return len(s.rows) }

// Width returns the number of fields that each record has.
func (s *Sheet) Width() int { return s.width }

// Later returns the names of the sheets after this one.
func (s *Sheet) Later() []string { return s.later }

// maxCells limits the cells that a sheet holds in memory, including empty ones before others.
const maxCells = maxWorkbook / 16

// maxSheetText limits the bytes of a sheet's values, with a separator for each field.
const maxSheetText = maxWorkbook / 4

var errSheet = fmt.Errorf("the sheet has more than %d cells, including empty ones before others, or more than %d MB of text; save it as CSV",
	maxCells, maxSheetText>>20)

type sheetCell struct {
	text   string
	kind   rowdata.Kind // Number only if the text alone would be ambiguous
	result result
}

func (b book) sheet(index int, n *rowdata.Notes) (*Sheet, error) {
	s, part := &Sheet{omit: map[int]bool{}}, b.sheetPart(index)
	if part == "" {
		return s, nil
	}
	if err := s.load(b, part, n); err != nil {
		return nil, err
	}
	for _, line := range b.totalRows(part) {
		s.omit[line] = true
		n.Add(rowdata.Totals, line, "")
	}
	for len(s.rows) > 0 && (s.omit[len(s.rows)] || rowdata.CountFilled(s.record(len(s.rows)).Fields) == 0) {
		s.rows = s.rows[:len(s.rows)-1]
	}
	return s, nil
}

// put stores the text of a cell, and returns the cell.
func (s *Sheet) put(tag cellTag) (*sheetCell, error) {
	s.rows = append(s.rows, make([][]sheetCell, max(tag.row-len(s.rows), 0))...)
	row := &s.rows[tag.row-1]
	more := max(tag.column-len(*row), 0)
	s.cells, s.bytes, s.width = s.cells+more, s.bytes+len(tag.text), max(s.width, tag.column)
	if s.cells > maxCells || s.bytes+len(s.rows)*s.width > maxSheetText {
		return nil, errSheet
	}
	*row = append(*row, make([]sheetCell, more)...)
	(*row)[tag.column-1] = sheetCell{text: tag.text}
	return &(*row)[tag.column-1], nil
}

// load reads the stored values, converts them by the types and the formats of their cells, and adds notes
// about formulas that were never calculated.
func (s *Sheet) load(b book, part string, n *rowdata.Notes) error {
	formats, from1904 := b.formats(), b.WorkBook.WorkbookPr != nil && b.WorkBook.WorkbookPr.Date1904
	calculation, _ := b.GetCalcProps()
	// XlsxWriter stores 0 for every formula, and asks for a calculation when the workbook is opened.
	s.placeholders = calculation.FullCalcOnLoad != nil && *calculation.FullCalcOnLoad
	var zeros rowdata.Notes
	d := b.decoder(part)
	err := scanCells(d, func(tag cellTag) error {
		if tag.typ == "s" && tag.text != "" {
			i, err := strconv.Atoi(strings.TrimSpace(tag.text))
			if err != nil || i < 0 || i >= len(b.strings) {
				return fmt.Errorf("the file is damaged: a cell refers to the string %q, which it lacks", rowdata.Short(tag.text))
			}
			tag.text = b.strings[i]
		}
		if tag.text == "" && !tag.formula {
			return nil
		}
		c, err := s.put(tag)
		if err != nil {
			return err
		}
		switch {
		case !tag.formula:
		case c.text == "" && !(tag.typ == "str" && tag.value):
			c.result = noResult
			n.Add(rowdata.NoResult, tag.row, "")
		case c.text == "0":
			c.result = zeroResult
			zeros.Add(rowdata.ZeroResult, tag.row, "")
		default:
			s.placeholders = false
		}
		switch tag.typ {
		case "b":
			c.text = cmp.Or(booleans[c.text], c.text)
		case "", "n":
			var format numberFormat
			if 0 <= tag.style && tag.style < len(formats) {
				format = formats[tag.style]
			}
			var ambiguous bool
			if c.text, ambiguous = format.text(strings.TrimSpace(c.text), from1904); ambiguous {
				c.kind = rowdata.Number
			}
		case "s", "str", "inlineStr":
			c.kind = rowdata.String
		}
		return nil
	})
	if s.placeholders {
		*n = append(*n, zeros...)
	}
	s.merges = scanMerges(d)
	return err
}

var booleans = map[string]string{"0": "FALSE", "1": "TRUE"}

// record returns the row with the number line, from 1. It has a field for each column.
func (s *Sheet) record(line int) rowdata.Record {
	x := rowdata.Record{Line: line, Fields: make([]string, s.width), Kinds: make([]rowdata.Kind, s.width)}
	for i, c := range s.rows[line-1] {
		x.Fields[i], x.Kinds[i] = c.text, c.kind
	}
	x.Text = strings.Join(x.Fields, ",")
	return x
}

// Records returns a source of the rows after the given line. It skips the totals of tables.
func (s *Sheet) Records(line int) rowdata.Source {
	return func() (rowdata.Record, error) {
		for line++; s.omit[line]; line++ {
		}
		if line > len(s.rows) {
			return rowdata.Record{}, io.EOF
		}
		return s.record(line), nil
	}
}
