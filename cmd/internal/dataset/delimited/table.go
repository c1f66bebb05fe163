// Package delimited reads tables from text with separators, such as CSV and TSV. It guesses the separator and the way in
// which quotation marks are escaped, and adds a note for each line that it skips.
//
// The rows of a sheet have the same titles, headers and gaps, so OpenRecords reads them by the same rules.
package delimited

import (
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/jubatus/jubatus-go/cmd/internal/dataset/layout"
	"github.com/jubatus/jubatus-go/cmd/internal/dataset/rowdata"
	"github.com/jubatus/jubatus-go/cmd/internal/dataset/textinput"
	"github.com/jubatus/jubatus-go/internal/cell"
)

// Options say how to read a table.
type Options struct {
	Separator    byte   // 0 if it is to be guessed; a blank stands for any number of blanks and tabs
	NoQuotes     bool   // quotation marks are ordinary characters
	Escape       Escape // Undecided if the escape is to be guessed
	SkipBadLines bool   // malformed lines are skipped instead of being errors
	NoFields     bool   // rows need no Fields, and empty ones are left out
	Lazy         bool   // rows may have Plain instead of Values and Fields
	Marks        rowdata.Marks
	Hints        layout.Hints

	// TakesWhole, unless it is nil, reports whether a malformed line of a table with one column is that column's value.
	TakesWhole func(line string) bool

	Names *rowdata.Names // receives the names of the columns
	Notes *rowdata.Notes // receives the notes about rows
}

// Table reads the rows of a table, from a text with separators or from a sheet.
type Table struct {
	records
	names *rowdata.Names
	notes *rowdata.Notes
	marks rowdata.Marks

	named   bool // whether the names are from a header
	source  rowdata.Source
	header  []string // the fields of the header; nil if there is none
	started bool
	lenient bool // malformed lines are skipped
	bare    bool // rows have no Fields
	lazy    bool // plain rows have neither Values nor Fields

	takesWhole func(line string) bool // reports whether a malformed line is the only column's value; may be nil

	headerEnd int // the last line before the rows, or 0

	below    [][]string // the further rows of the header, below the names
	expected [][]string // the rows of below that may come next, because the header has just been repeated

	values    []rowdata.Value // the values of the last row, whose memory the next row reuses
	held      *rowdata.Record // the record after the empty rows that have not been returned yet
	empty     int             // the number of empty rows that have not been returned yet
	emptyLine int             // the line of the first of these empty rows
}

func newTable(o Options) *Table {
	return &Table{
		records: records{separator: o.Separator, quotes: !o.NoQuotes, escape: o.Escape},
		names:   o.Names,
		notes:   o.Notes,
		marks:   o.Marks,
		lenient: o.SkipBadLines,
		bare:    o.NoFields,
	}
}

// Open reads a text up to the first row of its table. start is the sample of the lines.
func Open(lines *textinput.Lines, start []byte, o Options) (*Table, error) {
	t := newTable(o)
	t.lines = lines
	t.lazy = o.Lazy
	t.takesWhole = o.TakesWhole

	if line, _ := lines.Of(start).Read(); len(line) == 5 && strings.EqualFold(line[:4], "sep=") { // the line "sep=;", with which Excel names the separator
		t.separator, start = line[4], start[min(len(line)+1, len(start)):]
		if _, err := lines.Read(); err != nil {
			return nil, err
		}
	}
	if t.separator == 0 {
		t.separator = guessSeparator(t.records, start)
	}

	t.source = t.records.read
	t.width = layout.UsualWidth(layout.AfterPreamble(t.records.sample(start)))
	return t, t.begin(layout.Guess(t.records.sample(start), t.width, o.Hints))
}

// OpenRecords is like Open for records that are divided already, and have width fields each. first is a copy of
// the first records, as rowdata.Source.First returns them.
func OpenRecords(source rowdata.Source, first []rowdata.Record, width int, o Options) (*Table, error) {
	t := newTable(o)
	t.separator = ','
	t.source = source
	return t, t.begin(layout.Guess(first, width, o.Hints))
}

// Named reports whether the names of the columns are from a header.
func (t *Table) Named() bool { return t.named }

// Separator returns the byte between the fields.
func (t *Table) Separator() byte { return t.separator }

// HeaderEnd returns the last line of the titles and the header, or 0 if there are none.
func (t *Table) HeaderEnd() int { return t.headerEnd }

// Buffered reports whether Read has a row without reading.
func (t *Table) Buffered() bool { return t.held != nil }

// begin reads the records before the first row.
func (t *Table) begin(l layout.Layout) error {
	if doubt := l.Doubt; doubt.Remark != "" {
		t.notes.Add(doubt.Remark, doubt.Line, doubt.Text)
	}

	t.width = l.Width
	for i := range l.Skipped + l.Header + l.Units + l.Further {
		x, err := t.source.Filled()
		t.headerEnd = x.Line
		switch {
		case err != nil:
			return err
		case i < l.Skipped:
			t.notes.Add(rowdata.BeforeTable, x.Line, x.Text)
		case i > l.Skipped+l.Units:
			t.notes.Add(rowdata.Subheader, x.Line, x.Text)
			t.below = append(t.below, x.Fields)
		case i > l.Skipped:
			t.notes.Add(rowdata.Units, x.Line, x.Text)
			t.below = append(t.below, x.Fields)
		case x.Broken != nil:
			return rowdata.AtLine(x.Line, x.Broken)
		default:
			t.header, t.named = x.Fields, true
			if l.RowNames {
				t.notes.Add(rowdata.RowNames, x.Line, "")
			}
		}
	}
	names := t.header
	if l.RowNames {
		names = append([]string{"row"}, names...)
	}
	if !t.named {
		names = make([]string, t.width)
	}
	t.width = len(names) // the header can be longer than the sample
	return t.names.AddUnique(names)
}

// sample returns the first records of a text.
func (r records) sample(start []byte) []rowdata.Record {
	r.lines = r.lines.Of(start)
	return rowdata.Source(r.read).First()
}

// Read returns the next row, or io.EOF. The slice of its Values is valid until the next call.
func (t *Table) Read() (rowdata.Row, error) {
	if t.lazy && t.started && t.held == nil && len(t.expected) == 0 {
		line, err := t.lines.Read()
		if err != nil {
			return rowdata.Row{}, err
		} else if t.isPlain(line) {
			return rowdata.Row{Line: t.lines.Number(), Plain: line}, nil
		}
		t.lines.Unread([]string{line})
	}
	for {
		x, err := t.record()
		if err != nil {
			return rowdata.Row{}, err
		} else if x.IsEmpty() {
			return rowdata.Row{Line: x.Line}, nil
		}
		if !t.named && !t.started && len(x.Fields) > t.width { // the first row may be longer than the sample, or than other rows
			err, t.width = t.names.AddUnique(make([]string, len(x.Fields)-t.width)), len(x.Fields)
		}
		t.started = true
		if x.Broken == nil && len(x.Fields) > t.width && rowdata.CountFilled(x.Fields[t.width:]) > 0 {
			x.Broken = fmt.Errorf("there are %d fields, but the table has %d columns. A value with %q needs quotes; --separator sets another separator",
				len(x.Fields), t.width, t.separator)
		}
		if x.Broken != nil && t.width == 1 && t.takesWhole != nil && t.takesWhole(x.Text) {
			x.Fields, x.Broken = []string{x.Text}, nil
		}
		switch {
		case err != nil:
			return rowdata.Row{}, err
		case t.isComment(x):
			t.notes.Add(rowdata.Comment, x.Line, x.Text)
		case x.Broken != nil && t.lenient:
			t.notes.Add(rowdata.Malformed, x.Line, x.Text)
		case x.Broken != nil && t.quotes && t.escape != Backslash && strings.Contains(x.Text, `\"`):
			return rowdata.Row{}, rowdata.AtLine(x.Line, fmt.Errorf("%w. If backslashes escape quotation marks, as in Spark, add --quotes backslash", x.Broken))
		case x.Broken != nil:
			return rowdata.Row{}, rowdata.AtLine(x.Line, fmt.Errorf("%w. --bad-lines skip leaves out such lines", x.Broken))
		case t.named && slices.Equal(x.Fields, t.header):
			t.notes.Add(rowdata.HeaderAgain, x.Line, "")
			t.expected = t.below
		case len(t.expected) > 0 && slices.Equal(x.Fields, t.expected[0]):
			t.notes.Add(rowdata.HeaderAgain, x.Line, "")
			t.expected = t.expected[1:]
		default:
			t.expected = nil
			return t.row(x), nil
		}
	}
}

// record returns the next record. If rows have Fields, it also returns empty records, so that an output has the rows of
// its input. It holds them back until a filled one follows, because spreadsheets pad tables with empty rows.
func (t *Table) record() (rowdata.Record, error) {
	for t.held == nil {
		x, err := t.source()
		switch {
		case errors.Is(err, io.EOF) && t.empty > 0 && t.width > 1:
			t.notes.Add(rowdata.EmptyEnd, t.emptyLine, "")
			t.empty = 0
			return x, err
		case err != nil:
			return x, err
		case !x.IsEmpty() || !t.bare && x.Text == `""`: // as pandas writes a missing value in a single column
			if t.empty == 0 {
				return x, nil
			}
			t.held = new(x)
		case !t.bare && (len(x.Fields) > 1 || t.width == 1):
			if t.empty++; t.empty == 1 {
				t.emptyLine = x.Line
			}
		}
	}
	if t.empty > 0 {
		t.empty, t.emptyLine = t.empty-1, t.emptyLine+1
		return rowdata.Record{Line: t.emptyLine - 1}, nil
	}
	x := *t.held
	t.held = nil
	return x, nil
}

// row returns the values of a record.
func (t *Table) row(x rowdata.Record) rowdata.Row {
	if len(x.Fields) < t.width {
		t.notes.Add(rowdata.FewerFields, x.Line, x.Text)
	}
	if x.Joined {
		t.notes.Add(rowdata.RowsInQuotes, x.Line, x.Text)
	}
	row := rowdata.Row{Line: x.Line, Fields: x.Fields[:min(len(x.Fields), t.width)]}
	row.Values = slices.Grow(t.values[:0], len(row.Fields))
	for i, field := range row.Fields {
		switch field = strings.TrimSpace(field); {
		case t.marks.Drops(t.names.All()[i], field):
		case x.Kinds != nil && x.Kinds[i] == rowdata.Number:
			number, _ := cell.Point.Parse(field)
			row.Values = append(row.Values, rowdata.Value{Number: number, Kind: rowdata.Number, Column: int32(i)})
		case x.Kinds != nil:
			row.Values = append(row.Values, rowdata.Value{Text: field, Kind: x.Kinds[i], Column: int32(i)})
		default:
			row.Values = append(row.Values, rowdata.Value{Text: field, Column: int32(i)})
		}
	}
	t.values = row.Values
	if t.bare {
		row.Fields, t.spare = nil, x.Fields
	}
	return row
}

// isComment reports whether a record is a comment. A value may begin like one, so the record must also not look like a row.
func (t *Table) isComment(x rowdata.Record) bool {
	if !rowdata.IsComment(x.Text) {
		return false
	}
	padded := t.width > 2 && rowdata.CountFilled(x.Fields) == 1 // a spreadsheet fills each line with separators
	return len(x.Fields) != t.width || padded
}
