package dataset

import (
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/jubatus/jubatus-go/internal/cell"
)

// table reads the rows of a table, from a text with separators or from a sheet.
type table struct {
	*Reader
	records
	source  source
	header  []string // nil if there is none
	started bool
	lenient bool // malformed lines are skipped
	bare    bool // rows have no Fields
	lazy    bool // plain rows have neither Values nor Fields

	fallback *Fallback // may be nil

	below    [][]string // the rows of the header below the names
	expected [][]string // those of them that may follow, because the names have been repeated

	values    []Value // of the last row
	held      *record // follows empty rows that have not been returned yet
	empty     int     // their number
	emptyLine int     // of the first of them
}

func (d *Reader) newTable(o Options) *table {
	return &table{Reader: d, records: records{lines: d.lines, separator: o.Separator, quotes: !o.NoQuotes, escape: o.Escape}, lenient: o.SkipBadLines, bare: o.NoFields}
}

// openTable reads up to the first row.
func (d *Reader) openTable(start []byte, o Options) error {
	t := d.newTable(o)
	sampled := t.records
	sampled.lines = d.lines.of(start)
	if line, _ := sampled.lines.read(); len(line) == 5 && strings.EqualFold(line[:4], "sep=") { // as Excel names the separator
		t.separator, start = line[4], start[min(len(line)+1, len(start)):]
		if _, err := d.lines.read(); err != nil {
			return err
		}
	}
	switch {
	case t.separator != 0:
	case d.format == TSV:
		t.separator = '\t'
	default:
		t.separator = guessSeparator(t.records, start)
	}
	t.lazy, t.fallback = o.Lazy, o.Fallback
	t.source, t.width = t.records.read, usualWidth(afterPreamble(t.records.sample(start)))
	return t.begin(guessLayout(t.records.sample(start), t.width, o))
}

// begin reads the records before the first row.
func (t *table) begin(l layout) error {
	t.width, t.separatedBy = l.width, t.separator
	t.Reader.next, t.buffered = t.next, func() bool { return t.held != nil }
	for i := range l.skipped + l.header + l.units + l.further {
		x, err := t.source.filled()
		switch {
		case err != nil:
			return err
		case i < l.skipped:
			t.notes.add(beforeTable, x.line, x.text)
		case i > l.skipped+l.units:
			t.notes.add(subheader, x.line, x.text)
			t.below = append(t.below, x.fields)
		case i > l.skipped:
			t.notes.add(units, x.line, x.text)
			t.below = append(t.below, x.fields)
		case x.broken != nil:
			return atLine(x.line, x.broken)
		default:
			t.header, t.named = x.fields, true
			if l.rowNames {
				t.notes.add(rowNames, x.line, "")
			}
		}
	}
	names := t.header
	if l.rowNames {
		names = append([]string{"row"}, names...)
	}
	if !t.named {
		names = make([]string, t.width)
	}
	t.width = len(names) // also if the header is longer than the sample
	return t.name(names)
}

// source returns the next record, or io.EOF.
type source func() (record, error)

// filled returns the next record that has more than separators.
func (next source) filled() (record, error) {
	for {
		if x, err := next(); err != nil || !x.isEmpty() {
			return x, err
		}
	}
}

// filled returns the number of fields that are not blank.
func filled(fields []string) (n int) {
	for _, field := range fields {
		if isFilled(field) {
			n++
		}
	}
	return n
}

func isFilled(field string) bool { return strings.TrimSpace(field) != "" }

// sample returns the first records of a text.
func (r records) sample(start []byte) []record {
	r.lines = r.of(start)
	return source(r.read).first()
}

// first returns the records from which the layout of a table is guessed.
func (next source) first() (all []record) {
	for len(all) < 100 {
		x, err := next.filled()
		if err != nil {
			break // the text is read again, with errors
		}
		all = append(all, x)
	}
	return all
}

// name adds columns. Names that are empty or occur twice get a number.
func (d *Reader) name(header []string) error {
	for _, name := range header {
		if name = strings.TrimSpace(name); name == "" {
			name = fmt.Sprint("column", len(d.names)+1)
		}
		unique := name
		for _, taken := d.ids[unique]; taken; _, taken = d.ids[unique] {
			d.repeated[name]++
			unique = fmt.Sprint(name, "_", d.repeated[name]+1)
		}
		if _, err := d.column(unique); err != nil {
			return err
		}
	}
	return nil
}

// next implements Reader.Read.
func (t *table) next() (Row, error) {
	if t.lazy && t.started && t.held == nil && len(t.expected) == 0 {
		line, err := t.records.lines.read()
		if err != nil {
			return Row{}, err
		} else if t.isPlain(line) {
			return Row{Line: t.number, Plain: line}, nil
		}
		t.unread([]string{line})
	}
	for {
		x, err := t.record()
		if err != nil {
			return Row{}, err
		} else if x.isEmpty() {
			return Row{Line: x.line}, nil
		}
		if !t.named && !t.started && len(x.fields) > t.width { // it may be longer than the sample, or than other rows
			err, t.width = t.name(make([]string, len(x.fields)-t.width)), len(x.fields)
		}
		t.started = true
		if x.broken == nil && len(x.fields) > t.width && filled(x.fields[t.width:]) > 0 {
			x.broken = fmt.Errorf("there are %d fields, but the table has %d columns. A value with %q needs quotes; --separator sets another separator",
				len(x.fields), t.width, t.separator)
		}
		if x.broken != nil && t.width == 1 && t.fallback.takesWhole(x.text) {
			x.fields, x.broken = []string{x.text}, nil
		}
		switch {
		case err != nil:
			return Row{}, err
		case isComment(x.text) && (len(x.fields) != t.width || t.width > 2 && filled(x.fields) == 1):
			t.notes.add(comment, x.line, x.text)
		case x.broken != nil && t.lenient:
			t.notes.add(malformed, x.line, x.text)
		case x.broken != nil && t.quotes && t.escape != Backslash && strings.Contains(x.text, `\"`):
			return Row{}, atLine(x.line, fmt.Errorf("%w. If backslashes escape quotation marks, as in Spark, add --quotes backslash", x.broken))
		case x.broken != nil:
			return Row{}, atLine(x.line, fmt.Errorf("%w. --bad-lines skip leaves out such lines", x.broken))
		case t.named && slices.Equal(x.fields, t.header):
			t.notes.add(headerAgain, x.line, "")
			t.expected = t.below
		case len(t.expected) > 0 && slices.Equal(x.fields, t.expected[0]):
			t.notes.add(headerAgain, x.line, "")
			t.expected = t.expected[1:]
		default:
			t.expected = nil
			return t.row(x), nil
		}
	}
}

// record returns the next record. If rows have Fields, the empty ones count, too, so that an output has
// the rows of its input. They are held back until another follows, because spreadsheets pad tables with them.
func (t *table) record() (record, error) {
	for t.held == nil {
		x, err := t.source()
		switch {
		case errors.Is(err, io.EOF) && t.empty > 0 && t.width > 1:
			t.notes.add(emptyEnd, t.emptyLine, "")
			t.empty = 0
			return x, err
		case err != nil:
			return x, err
		case !x.isEmpty() || !t.bare && x.text == `""`: // as pandas writes a missing value in a single column
			if t.empty == 0 {
				return x, nil
			}
			t.held = new(x)
		case !t.bare && (len(x.fields) > 1 || t.width == 1):
			if t.empty++; t.empty == 1 {
				t.emptyLine = x.line
			}
		}
	}
	if t.empty > 0 {
		t.empty, t.emptyLine = t.empty-1, t.emptyLine+1
		return record{line: t.emptyLine - 1}, nil
	}
	x := *t.held
	t.held = nil
	return x, nil
}

// row returns the values of a record.
func (t *table) row(x record) Row {
	if len(x.fields) < t.width {
		t.notes.add(fewerFields, x.line, x.text)
	}
	if x.joined {
		t.notes.add(rowsInQuotes, x.line, x.text)
	}
	row := Row{Line: x.line, Fields: x.fields[:min(len(x.fields), t.width)]}
	row.Values = slices.Grow(t.values[:0], len(row.Fields))
	for i, field := range row.Fields {
		switch field = strings.TrimSpace(field); {
		case t.spelling.IsMissing(field):
		case x.kinds != nil && x.kinds[i] == Number:
			number, _ := cell.Point.Parse(field)
			row.Values = append(row.Values, Value{Number: number, Kind: Number, Column: int32(i)})
		case x.kinds != nil:
			row.Values = append(row.Values, Value{Text: field, Kind: x.kinds[i], Column: int32(i)})
		default:
			row.Values = append(row.Values, Value{Text: field, Column: int32(i)})
		}
	}
	t.values = row.Values
	if t.bare {
		row.Fields, t.spare = nil, x.fields
	}
	return row
}
