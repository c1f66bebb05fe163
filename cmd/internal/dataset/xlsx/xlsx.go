// Package xlsx reads a sheet of an Excel workbook as records of text. The format of a cell decides whether its number is a
// date, a duration, a percentage or a code.
package xlsx

import (
	"bytes"
	"encoding/xml"
	"fmt"
	"io"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/xuri/excelize/v2"

	"github.com/jubatus/jubatus-go/cmd/internal/dataset/rowdata"
)

// Read returns the sheet named wanted. If the name is empty, it returns the first visible sheet that has rows. source is the
// file, and content is what it has after decompression. A damaged file can cause a panic, which rowdata.RecoverAs handles.
func Read(source, content io.Reader, wanted string, notes *rowdata.Notes) (*Sheet, error) {
	archive, err := readWorkbook(source, content, min(maxWorkbook, rowdata.Room()))
	if err != nil {
		return nil, err
	}

	file, err := excelize.OpenReader(bytes.NewReader(archive), excelize.Options{UnzipSizeLimit: maxWorkbook, UnzipXMLSizeLimit: maxWorkbook})
	if err == nil && len(file.GetSheetList()) == 0 {
		err = errNoSheets
	}
	if err != nil {
		return nil, notWorkbook(err)
	}
	defer file.Close()

	names := file.GetSheetList()
	if wanted != "" && !slices.ContainsFunc(names, func(name string) bool { return strings.EqualFold(name, wanted) }) {
		return nil, fmt.Errorf("there is no sheet %q; the sheets are %q", wanted, names)
	}

	b := book{File: file}
	if b.strings, err = readStrings(b.decoder(b.stringsPart())); err != nil {
		return nil, err
	}
	for i, name := range names {
		if visible, _ := file.GetSheetVisible(name); !strings.EqualFold(name, wanted) && (wanted != "" || !visible) {
			continue
		}

		s, err := b.sheet(i, notes)
		if err != nil {
			return nil, err
		}
		if len(s.rows) > 0 {
			s.later = names[i+1:]
			return s, nil
		}
	}
	return nil, rowdata.ErrEmpty
}

// book reads the parts of a workbook that excelize does not offer without loading all cells of a sheet.
type book struct {
	*excelize.File
	strings []string // the strings that cells refer to by index
}

// part returns the content of a file in the archive, or nil.
func (b book) part(name string) []byte {
	content, _ := b.Pkg.Load(name)
	text, _ := content.([]byte)
	return text
}

// decoder returns a decoder for a file in the archive.
func (b book) decoder(name string) *xml.Decoder {
	d := xml.NewDecoder(bytes.NewReader(b.part(name)))
	d.CharsetReader = b.CharsetReader
	return d
}

// related returns the names of the parts of type typ that the named part refers to, by the id of the reference. An
// empty name stands for the archive itself.
func (b book) related(name, typ string) map[string]string {
	var all struct {
		Relationship []struct {
			ID     string `xml:"Id,attr"`
			Type   string `xml:",attr"`
			Target string `xml:",attr"`
		}
	}
	dir, file := path.Split(name)
	b.decoder(dir + "_rels/" + file + ".rels").Decode(&all) //nolint:errcheck // a part need not have any
	names := map[string]string{}
	for _, r := range all.Relationship {
		target, absolute := strings.CutPrefix(strings.ReplaceAll(r.Target, `\`, "/"), "/")
		if !absolute {
			target = path.Join(dir, target)
		}
		if path.Base(r.Type) == typ {
			names[r.ID] = target
		}
	}
	return names
}

// sheetPart returns the name of the part with the cells of a sheet, or "" for a sheet such as a chart.
func (b book) sheetPart(index int) string {
	for _, workbook := range b.related("", "officeDocument") {
		return b.related(workbook, "worksheet")[b.WorkBook.Sheets.Sheet[index].ID]
	}
	return ""
}

// stringsPart returns the name of the part with the shared strings.
func (b book) stringsPart() string {
	for _, workbook := range b.related("", "officeDocument") {
		for _, name := range b.related(workbook, "sharedStrings") {
			if b.part(name) != nil {
				return name
			}
		}
	}
	return "xl/sharedStrings.xml" // excelize corrects the case of this name
}

// totalRows returns the numbers of the rows in which the tables of a sheet have their totals.
func (b book) totalRows(sheet string) (rows []int) {
	for _, name := range slices.Compact(slices.Sorted(maps.Values(b.related(sheet, "table")))) {
		var table struct {
			Ref    string `xml:"ref,attr"`
			Totals int    `xml:"totalsRowCount,attr"`
		}
		if b.decoder(name).Decode(&table) == nil && table.Totals > 0 {
			_, last, _ := strings.Cut(table.Ref, ":")
			if _, row, err := excelize.CellNameToCoordinates(last); err == nil {
				rows = append(rows, row)
			}
		}
	}
	slices.Sort(rows)
	return rows
}

// formats returns the number format of each style.
func (b book) formats() (all []numberFormat) {
	if b.Styles == nil || b.Styles.CellXfs == nil {
		return nil
	}
	custom := map[int]numberFormat{}
	if b.Styles.NumFmts != nil {
		for _, f := range b.Styles.NumFmts.NumFmt {
			custom[f.NumFmtID] = customFormat(f.FormatCode)
		}
	}
	for _, style := range b.Styles.CellXfs.Xf {
		id := 0
		if style.NumFmtID != nil {
			id = *style.NumFmtID
		}
		f, ok := custom[id]
		if !ok {
			f = builtinFormat(id)
		}
		all = append(all, f)
	}
	return all
}
