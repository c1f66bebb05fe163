// Package dataset reads rows from files as people have them: CSV from a
// spreadsheet or a program, TSV, JSON, LIBSVM and Vowpal Wabbit text, also
// compressed with gzip.
//
//	r, err := dataset.Open(file, dataset.Options{Name: "iris.csv"})
//	for {
//		row, err := r.Read() // io.EOF at the end
//	}
//
// The format, the separator and whether the first line has the names of the columns
// follow from the content. Rows are read one by one, so that a file may be larger
// than the memory.
package dataset

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"strings"
)

// Format is the format of a file.
type Format string

// The formats. CSV has any separator, TSV has tabs.
const (
	CSV    Format = "csv"
	TSV    Format = "tsv"
	JSON   Format = "json" // an object per line, or an array of objects
	LIBSVM Format = "libsvm"
	VW     Format = "vw"
)

// Formats returns all formats.
func Formats() []Format { return []Format{CSV, TSV, JSON, LIBSVM, VW} }

// Limits of what a file can make a Reader allocate.
const (
	maxRecord  = 16 << 20 // bytes in a row
	maxColumns = 1 << 20
	maxNames   = 64 << 20 // bytes in the names of all columns
)

// Options say what is known about a file. The zero value is that nothing is.
type Options struct {
	Name   string   // of the file; its extension can determine the format
	Format Format   // if it is not to be guessed
	Header string   // "yes" or "no" says whether a table's first line has the names of the columns
	Names  []string // that it probably has, from a similar file
}

// Kind is what a file says about the type of a value.
type Kind uint8

// Kinds of values.
const (
	Unknown Kind = iota // text that may be a number, as in CSV
	Text
	Number
)

// Value is a value in a row.
type Value struct {
	Text   string  // unless it is a Number
	Number float64 // if it is one
	Column int32
	Kind   Kind
}

// Reader reads a file. It is not safe for concurrent use.
type Reader struct {
	input    *input
	format   Format
	named    bool
	label    bool
	commas   bool
	names    []string
	ids      map[string]int32
	repeated map[string]int // how often a name has occurred again
	bytes    int            // of the names
	next     func() ([]Value, error)
	row      int // the number of rows read
}

// Open starts to read a file.
func Open(r io.Reader, o Options) (*Reader, error) {
	in, text, err := open(r)
	if err != nil {
		return nil, err
	}
	start, err := text.Peek(sample)
	if err != nil && !errors.Is(err, io.EOF) {
		return nil, fmt.Errorf("read: %w", err)
	}
	if len(strings.TrimSpace(string(start))) == 0 {
		return nil, errors.New("the file is empty")
	}
	if bytes.IndexByte(start, 0) >= 0 {
		return nil, errors.New("the file is not text; save spreadsheets as CSV, and extract archives first")
	}
	if o.Format == "" {
		o.Format = guessFormat(o.Name, start)
	}
	d := &Reader{input: in, format: o.Format, ids: make(map[string]int32), repeated: make(map[string]int)}
	switch o.Format {
	case CSV, TSV:
		return d, d.openTable(text, start, o)
	case JSON:
		return d, d.openJSON(text, start)
	case LIBSVM:
		d.openLines(text, d.libsvm)
	case VW:
		d.openLines(text, d.vw)
	default:
		return nil, fmt.Errorf("there is no format %q; the formats are %q", o.Format, Formats())
	}
	return d, nil
}

// Read returns the values of the next row, without missing ones, or io.EOF. The
// caller owns them.
func (d *Reader) Read() ([]Value, error) {
	d.row++
	row, err := d.next()
	if err != nil && !errors.Is(err, io.EOF) {
		err = fmt.Errorf("row %d: %w", d.row, err)
	}
	return row, err
}

// Format returns the format.
func (d *Reader) Format() Format { return d.format }

// Names returns the names of the columns that have occurred so far. They are
// different from each other, except that a feature can have the name of the label.
func (d *Reader) Names() []string { return d.names }

// Named reports whether the names are from the file. Otherwise they are column1,
// column2 and so on.
func (d *Reader) Named() bool { return d.named }

// HasLabel reports whether the format says which value is the label: that in the
// first column.
func (d *Reader) HasLabel() bool { return d.label }

// CommaSeparated reports whether commas separate the columns, so that there are
// probably no decimal commas.
func (d *Reader) CommaSeparated() bool { return d.commas }

// Offset returns how much of the file has been read, in bytes.
func (d *Reader) Offset() int64 { return d.input.offset }

var errColumns = errors.New("the file has too many columns, or their names are too long")

// column returns the column with a name, and adds it if it is new.
func (d *Reader) column(name string) (int32, error) {
	if id, ok := d.ids[name]; ok {
		return id, nil
	}
	if len(d.names) == maxColumns || d.bytes+len(name) > maxNames {
		return 0, errColumns
	}
	id := int32(len(d.names))
	name = strings.Clone(name)
	d.ids[name] = id
	d.names = append(d.names, name)
	d.bytes += len(name)
	return id, nil
}

func (d *Reader) has(name string) bool {
	_, ok := d.ids[name]
	return ok
}

// openLines reads formats with a row in each line that is not empty.
func (d *Reader) openLines(text *bufio.Reader, parse func(line string) ([]Value, error)) {
	d.label, d.named = true, true
	d.names = []string{"label"}
	lines := bufio.NewScanner(text)
	lines.Buffer(nil, maxRecord)
	d.next = func() ([]Value, error) {
		for lines.Scan() {
			if line := strings.TrimSpace(decode(lines.Text())); line != "" && line[0] != '#' {
				return parse(line)
			}
		}
		if err := lines.Err(); errors.Is(err, bufio.ErrTooLong) {
			return nil, errLong
		} else if err != nil {
			return nil, fmt.Errorf("read: %w", err)
		}
		return nil, io.EOF
	}
}
