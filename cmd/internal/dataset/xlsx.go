package dataset

import (
	"bytes"
	"encoding/csv"
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/xuri/excelize/v2"
)

// maxWorkbook limits the size of a workbook, with and without compression. It is read into memory.
const maxWorkbook = 512 << 20

var errWorkbook = fmt.Errorf("the workbook has more than %d MB; save it as CSV", maxWorkbook>>20)

// sheetAsCSV returns a sheet of a workbook as CSV, so that it is read like any table, and the names of the
// other sheets if none was chosen. The default is the first visible one that is not empty.
func sheetAsCSV(r io.Reader, sheet string) (text []byte, others []string, err error) {
	defer recoverAs(&err)
	content, err := io.ReadAll(io.LimitReader(r, maxWorkbook+1))
	if err != nil {
		return nil, nil, fmt.Errorf("read: %w", err)
	} else if len(content) > maxWorkbook {
		return nil, nil, errWorkbook
	}
	book, err := excelize.OpenReader(bytes.NewReader(content), excelize.Options{UnzipSizeLimit: maxWorkbook, UnzipXMLSizeLimit: maxWorkbook})
	if err == nil && len(book.GetSheetList()) == 0 {
		err = errors.New("it has no sheets")
	}
	if err != nil {
		return nil, nil, fmt.Errorf("the file is no workbook of Excel (%w); extract archives first", err)
	}
	defer book.Close()
	names := book.GetSheetList()
	if sheet != "" {
		if !slices.ContainsFunc(names, func(name string) bool { return strings.EqualFold(name, sheet) }) {
			return nil, nil, fmt.Errorf("there is no sheet %q; the sheets are %q", sheet, names)
		}
		text, err = writeSheet(book, sheet)
		return text, nil, err
	}
	for i, name := range names {
		if visible, _ := book.GetSheetVisible(name); !visible {
			continue
		}
		if text, err = writeSheet(book, name); err != nil || len(bytes.TrimSpace(text)) > 0 {
			return text, names[i+1:], err
		}
	}
	return nil, nil, nil
}

// writeSheet returns a sheet as CSV. Rows end with the last column that any of them has.
func writeSheet(book *excelize.File, sheet string) ([]byte, error) {
	stored, err := book.Rows(sheet)
	if err != nil {
		return nil, err
	}
	defer stored.Close()
	shown, err := book.Rows(sheet)
	if err != nil {
		return nil, err
	}
	defer shown.Close()
	properties, _ := book.GetWorkbookProps()
	from1904 := properties.Date1904 != nil && *properties.Date1904
	var rows [][]string
	width, size := 0, 0
	for stored.Next() && shown.Next() {
		values, err := stored.Columns(excelize.Options{RawCellValue: true})
		texts, failed := shown.Columns()
		if err := errors.Join(err, failed); err != nil {
			return nil, atLine(len(rows)+1, err)
		}
		for i := range min(len(values), len(texts)) {
			values[i] = cellText(values[i], texts[i], from1904)
			size += len(values[i])
		}
		if rows, width = append(rows, values), max(width, len(values)); size+len(rows)*width > maxWorkbook/4 {
			return nil, errWorkbook
		}
	}
	var b bytes.Buffer
	w := csv.NewWriter(&b)
	for _, row := range rows {
		w.Write(append(row, make([]string, width-len(row))...)) //nolint:errcheck // into memory
	}
	w.Flush()
	return b.Bytes(), errors.Join(stored.Error(), shown.Error())
}

// shownDate matches the ways in which cells show dates: with two separators, or the name of a month.
var shownDate = regexp.MustCompile(`^\d{1,4}([-/])\d{1,2}([-/]\d|$)|^\d{1,2}\.\d{1,2}\.\d\d|\d[年日]|(?i)\b(jan|feb|mar|apr|may|jun|jul|aug|sep|oct|nov|dec)[a-z]*\b`)

// cellText returns the text for a cell with a stored value and one that is shown. Numbers keep all their
// digits, and dates, which are stored as numbers of days, become those of ISO 8601.
func cellText(stored, shown string, from1904 bool) string {
	x, err := strconv.ParseFloat(stored, 64)
	switch {
	case err != nil || stored == shown || shown == "TRUE" || shown == "FALSE":
		return shown
	case shownDate.MatchString(shown):
		if t, err := excelize.ExcelDateToTime(x, from1904); err == nil {
			return isoTime(t.Round(time.Second))
		}
	case len(shown) > 1 && strings.TrimLeft(shown, "0") == stored: // a code such as 01234
		return shown
	}
	return stored
}

// isoTime writes a time without its zone, or only its date at midnight.
func isoTime(t time.Time) string {
	return strings.TrimSuffix(t.Format("2006-01-02T15:04:05.999999"), "T00:00:00")
}

// recoverAs turns the panic of a library at a damaged file into an error.
func recoverAs(err *error) {
	if p := recover(); p != nil {
		*err = fmt.Errorf("the file is damaged: %v", p)
	}
}
