package dataset

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/jubatus/jubatus-go/cmd/internal/dataset/delimited"
	"github.com/jubatus/jubatus-go/cmd/internal/dataset/layout"
	"github.com/jubatus/jubatus-go/cmd/internal/dataset/parquetfile"
	"github.com/jubatus/jubatus-go/cmd/internal/dataset/rowdata"
	"github.com/jubatus/jubatus-go/cmd/internal/dataset/textinput"
	"github.com/jubatus/jubatus-go/cmd/internal/dataset/xlsx"
	"github.com/jubatus/jubatus-go/internal/shell"
)

// This file connects a Reader to the packages that read tables.

// openDelimited reads CSV or TSV up to the first row. start is the sample of the lines.
func (d *Reader) openDelimited(start []byte, o Options) error {
	assumesTabs := o.Separator == 0 && d.format == TSV
	if assumesTabs {
		o.Separator = '\t'
	}

	t, err := delimited.Open(d.lines, start, d.tableOptions(o))
	if err != nil {
		return err
	}
	d.useTable(t)

	if !assumesTabs {
		return nil
	}
	if other := t.OtherSeparator(start); other != 0 {
		return fmt.Errorf("the file is read as TSV, but %s seem to separate its fields. If so, add --separator '%c'. "+
			"If it has one column, add --separator tab", separatorNames[other], other)
	}
	return nil
}

var separatorNames = map[byte]string{',': "commas", ';': "semicolons", '|': "bars", '\t': "tabs", ' ': "spaces"}

// openWorkbook reads a sheet like any table, up to the first row.
func (d *Reader) openWorkbook(in *textinput.Input, o Options) (err error) {
	defer rowdata.RecoverAs(&err)
	s, err := xlsx.Read(in.Reader, d.lines.Text(), o.Sheet, &d.notes)
	if err != nil {
		return err
	}
	in.MarkComplete()

	if o.Sheet == "" && len(s.Later()) > 0 {
		d.general = append(d.general, fmt.Sprintf("only the first sheet was read; --sheet chooses one of %q", s.Later()))
	}
	if o.Skip >= s.Rows() {
		return fmt.Errorf("--skip: the file has only %d lines", s.Rows())
	}

	// The whole file has been read, so the progress follows from the number of the row.
	size, next := in.Offset(), s.Records(o.Skip)
	source := func() (rowdata.Record, error) {
		x, err := next()
		in.SetOffset(size*int64(x.Line)/int64(s.Rows()) + 1)
		return x, cmp.Or(in.Err(), err)
	}

	t, err := delimited.OpenRecords(source, s.Records(o.Skip).First(), s.Width(), d.tableOptions(o))
	if err != nil {
		return err
	}
	d.useTable(t)

	headerEnd := max(t.HeaderEnd(), o.Skip)
	for i, name := range d.names.All() {
		if line := s.Uncalculated(headerEnd, i); line > 0 && o.needs(name, i) {
			return fmt.Errorf("the column %q has formulas that were never calculated, as in row %d; recalculate and save the workbook "+
				"in a spreadsheet program, or add --ignore %s", rowdata.Short(name), line, shell.Quote(name))
		}
	}
	return s.FillMerges(headerEnd)
}

// openParquet reads the schema of a Parquet file.
func (d *Reader) openParquet(in *textinput.Input, o Options) error {
	file, err := parquetfile.Open(in, parquetfile.Options{
		NoFields:       o.NoFields,
		Marks:          d.marks,
		Needs:          o.needs,
		Learned:        o.Learned,
		MayLackColumns: o.Record.Forms.mayLackColumns(),
		Names:          &d.names,
		Notes:          &d.notes,
	})
	if err != nil {
		return err
	}

	d.named = true
	d.next = file.Read
	d.categorical = file.Categorical()
	d.zones = file.Zones()
	return nil
}

// needs reports whether the values of a column may be used, so that it is an error if they cannot be read.
func (o Options) needs(name string, column int) bool {
	if slices.Contains(o.Ignore, name) || slices.Contains(o.Ignore, strconv.Itoa(column+1)) {
		return false
	}
	hasAllColumns := !o.Learns && len(o.Learned) > 0 // the model will not get further columns
	return !hasAllColumns || slices.ContainsFunc(o.Names, func(known string) bool { return strings.EqualFold(known, name) })
}

func (d *Reader) tableOptions(o Options) delimited.Options {
	return delimited.Options{
		Separator:    o.Separator,
		NoQuotes:     o.NoQuotes,
		Escape:       o.Escape,
		SkipBadLines: o.SkipBadLines,
		NoFields:     o.NoFields,
		Lazy:         o.Lazy,
		Marks:        d.marks,
		Hints:        layout.Hints{Names: o.Names, Label: o.Label, Header: o.Header, Skip: o.Skip, Keys: o.Keys},
		TakesWhole:   o.Fallback.takesWhole,
		Names:        &d.names,
		Notes:        &d.notes,
	}
}

// useTable makes the reader return the rows of a table.
func (d *Reader) useTable(t *delimited.Table) {
	d.table = t
	d.named = t.Named()
	d.separatedBy = t.Separator()
	d.next = t.Read
	d.buffered = t.Buffered
}

// Split returns the values of a Row's Plain, in the memory of spare, which may be nil.
func (d *Reader) Split(line string, spare []Value) []Value { return d.table.Split(line, spare) }

// SplitOne is Split for a single column, and faster.
func (d *Reader) SplitOne(line string, column int, spare []Value) []Value {
	return d.table.SplitOne(line, column, spare)
}
