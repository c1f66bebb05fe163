// Package dataset reads rows from files as people have them: CSV from a
// spreadsheet or a program, TSV, JSON, LIBSVM, Vowpal Wabbit and plain text, also
// compressed with gzip or zstd, and xlsx and Parquet.
//
//	r, err := dataset.Open(ctx, file, dataset.Options{Name: "iris.csv"})
//	for {
//		row, err := r.Read() // io.EOF at the end
//	}
//
// The format, the separator and the line with the names of the columns follow from the content.
// A line that is left out or read in an unusual way gets a note, and an ambiguous one an error.
// Rows are read one by one, so that a file may be larger than the memory, or a pipe without end.
//
// This package lists the files, chooses their format, and reads JSON, the sparse formats and plain text. The packages below
// it read the other formats: delimited, xlsx and parquetfile. They share rowdata, textinput, charset and layout.
package dataset

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/jubatus/jubatus-go/cmd/internal/dataset/charset"
	"github.com/jubatus/jubatus-go/cmd/internal/dataset/delimited"
	"github.com/jubatus/jubatus-go/cmd/internal/dataset/rowdata"
	"github.com/jubatus/jubatus-go/cmd/internal/dataset/textinput"
	"github.com/jubatus/jubatus-go/internal/cell"
)

// Format is the format of a file.
type Format string

// The formats. CSV has any separator, TSV has tabs.
const (
	CSV     Format = "csv"
	TSV     Format = "tsv"
	JSON    Format = "json" // an object per line, an array of objects, or a table of pandas
	LIBSVM  Format = "libsvm"
	VW      Format = "vw"
	XLSX    Format = "xlsx"
	Parquet Format = "parquet"

	Lines    Format = "lines"    // a text in each line
	FastText Format = "fasttext" // a text and its label in each line
	Folders  Format = "folders"  // a text in each file, whose folder is its label
)

// Formats returns all formats.
func Formats() []Format {
	return []Format{CSV, TSV, JSON, LIBSVM, VW, XLSX, Parquet, Lines, FastText, Folders}
}

// Sparse reports whether a number that a row omits is 0, and the first column is the label.
func (f Format) Sparse() bool { return f == LIBSVM || f == VW }

// Labeled reports whether a format has texts, with their labels in the column LabelIndex.
func (f Format) Labeled() bool { return f == FastText || f == Folders }

func (f Format) hasTexts() bool { return f == Lines || f.Labeled() }

// Options say what is known about a file. The zero value means that nothing is known.
type Options struct {
	Name    string   // the file's name, whose extension can determine the format
	Format  Format   // empty if the format is to be guessed
	Names   []string // probable names of columns; an empty one stands for an unknown label
	Keys    []string // names by which options or the model refer to columns; see layout.Hints
	Ignore  []string // the names or numbers of the columns that the user leaves out
	Label   string   // the name that the user has given for the label's column; may be empty
	Missing []string // the marks for missing values; nil for the usual ones

	OnNA func(column string) // gets each column in which NA is read as missing; see rowdata.Marks

	Encoding charset.Encoding // the encoding of text files without a byte order mark
	Record   Record           // where JSON objects have their rows

	// Complete, unless it is nil, changes each row. Only OpenAll and OpenMessages use it.
	Complete Completer

	// Learned has the columns of a model, with true for numbers and false for texts. In Vowpal Wabbit text, where the
	// feature a is short for a:1, it decides whether a feature is a number or a word. The rows affect that decision
	// only if Learns is set, which says that the model is to learn them.
	Learned map[string]bool
	Learns  bool

	// Options for the formats of texts.
	TextName, LabelName string    // the names of the two columns; empty for "text" and "label"
	Shuffle             bool      // whether the files of Folders are read in random order
	Fallback            *Fallback // may be nil
	label               string    // the label of one file of Folders

	// Options for tables.
	Header       string           // "yes" or "no" says whether the first line has the names of the columns
	Sheet        string           // the name of a workbook's sheet; empty for the first
	Separator    byte             // a blank stands for any number of blanks and tabs
	Skip         int              // the number of lines to skip before the table
	NoQuotes     bool             // quotation marks are ordinary characters
	Escape       delimited.Escape // delimited.Undecided if the escape is to be guessed
	SkipBadLines bool             // malformed lines are skipped instead of being errors
	NoFields     bool             // rows need no Fields, which saves time, and empty ones are left out
	Lazy         bool             // rows may have Plain instead of Values and Fields
}

func (o Options) marks() rowdata.Marks {
	return rowdata.Marks{Spelling: cell.Spelling{Missing: o.Missing}, OnNA: o.OnNA}
}

// Completer adds values to a row that has no Plain.
type Completer func(d *Reader, row *Row) error

// A Reader returns the rows of package rowdata. These aliases spare its callers a second import.
type (
	Row   = rowdata.Row
	Value = rowdata.Value
	Kind  = rowdata.Kind
)

// Kinds of values, as in package rowdata.
const (
	Unknown = rowdata.Unknown
	Text    = rowdata.Text
	Number  = rowdata.Number
	String  = rowdata.String
)

// Reader reads a file. It is not safe for concurrent use.
type Reader struct {
	lines       *textinput.Lines
	format      Format
	marks       rowdata.Marks
	named       bool
	separatedBy byte
	names       rowdata.Names
	notes       rowdata.Notes
	general     []string // notes that are not about a line
	next        func() (Row, error)
	complete    Completer // adds values to rows after they are read; may be nil
	categorical map[int32]bool
	zones       map[int32]*time.Location
	table       *delimited.Table // nil for other formats
	sparse      *sparseRow       // nil for other formats
	chain       *chain           // nil for a single file
	messages    *objects         // nil unless the rows are from messages
	buffered    func() bool      // reports whether next has a row without reading; may be nil
}

// Open starts to read a file. Once the context is done, reading fails with its cause.
func Open(ctx context.Context, r io.Reader, o Options) (*Reader, error) {
	in := textinput.NewInput(ctx, r)
	if o.Fallback.applies(o) && (o.Name == "" || in.Pipe()) {
		in.StartRecording()
	}
	d, err := open(in, o)
	if in.Recording() && o.Fallback.stream != in {
		in.StopRecording()
	}
	return d, err
}

func open(in *textinput.Input, o Options) (*Reader, error) {
	lines, err := textinput.Open(in)
	if err != nil {
		return nil, err
	}
	d := &Reader{lines: lines, format: o.Format, marks: o.marks()}
	switch magic := lines.Magic(); {
	case o.Format.hasTexts():
	case o.Record.Path != "" && !o.Record.Optional && (string(magic) == "PAR1" || string(magic) == "PK\x03\x04"):
		return nil, errNoEnvelope
	case o.Format == Parquet || string(magic) == "PAR1" && hasZero(lines.Arrived()):
		d.format = Parquet
		return d, d.openParquet(in, o)
	case o.Format == XLSX || string(magic) == "PK\x03\x04":
		d.format = XLSX
		in.StopRecording()
		return d, d.openWorkbook(in, o)
	case o.Sheet != "":
		return nil, errors.New("--sheet is for a workbook, which this file is not")
	}
	return d, d.openText(o)
}

// openText starts to read a format with lines.
func (d *Reader) openText(o Options) error {
	encoding := o.Encoding.OrMarked(d.lines.Magic())
	var notText error
	if !encoding.Wide() {
		notText = checkZeros(d.lines.Arrived(), d.format)
	}
	d.lines.Decode(encoding)
	d.lines.Eager = d.format.hasTexts()

	start, err := d.lines.Sample(o.Skip)
	if errors.Is(err, charset.ErrInvalid) {
		o.Fallback.examineInvalid(o)
		return cmp.Or(notText, err) // Zero bytes say more about the cause.
	}
	if err != nil {
		return err
	}
	if err := checkZeros(start, d.format); err != nil {
		return err
	}

	switch {
	case len(bytes.TrimSpace(start)) == 0:
		return rowdata.ErrEmpty
	case d.format == "":
		d.format = guessFormat(o.Name, d.lines.Of(start))
	}
	if o.Record.Path != "" && !o.Record.Optional && d.format != JSON {
		return errNoEnvelope
	}

	if o.Fallback.applies(o) {
		o.Fallback.examine(d, start, o)
	}

	switch d.format {
	case Lines, FastText, Folders:
		err = d.openTexts(o)
	case CSV, TSV:
		err = d.openDelimited(start, o)
	case JSON:
		d.openJSON(start, o)
	case LIBSVM:
		d.openSparse(d.libsvm, o)
	case VW:
		d.openSparse(d.vw, o)
	default:
		err = fmt.Errorf("there is no format %q; the formats are %q", d.format, Formats())
	}
	return err
}

// Read returns the next row, or io.EOF. The slice of its Values is valid until the next call.
func (d *Reader) Read() (Row, error) { return d.next() }

// Await waits until another line has arrived or the input has ended, and reports whether that has happened within the
// limit. Only pipes and terminals make it wait.
func (d *Reader) Await(limit time.Duration) bool {
	return d.buffered != nil && d.buffered() || d.lines.Await(limit)
}

// Pipe reports whether rows arrive over time.
func (d *Reader) Pipe() bool { return d.lines.Input().Pipe() }

// Format returns the format.
func (d *Reader) Format() Format { return d.format }

// Names returns the names of the columns that have occurred so far. They are
// different from each other, except that a feature can have the name of the label.
func (d *Reader) Names() []string { return d.names.All() }

// Index returns the position of a name in Names.
func (d *Reader) Index(name string) (column int32, found bool) { return d.names.Index(name) }

// AddColumn returns the column with a name, and adds it if no row has had it. The Reader must be from OpenAll or OpenMessages.
func (d *Reader) AddColumn(name string) (int32, error) { return d.names.Add(name) }

// Named reports whether the names are from the file. Otherwise they are column1,
// column2 and so on.
func (d *Reader) Named() bool { return d.named }

// Categorical reports whether the file says that the values of a column are categories.
func (d *Reader) Categorical(column int) bool {
	return d.categorical[int32(column)] || d.format.Labeled() && column == LabelIndex
}

// Zone returns the time zone that the file names for a column, or nil.
func (d *Reader) Zone(column int) *time.Location { return d.zones[int32(column)] }

// Separator returns the byte between the fields of a table, and 0 for other formats.
func (d *Reader) Separator() byte { return d.separatedBy }

// Offset returns how much of the file has been read, in bytes.
func (d *Reader) Offset() int64 {
	if d.chain != nil {
		return d.chain.read + d.lines.Input().Offset()
	}
	return d.lines.Input().Offset()
}

// Notes returns sentences about the lines so far that were left out or read in an unusual way.
func (d *Reader) Notes() []string {
	if d.chain != nil {
		return slices.Concat(d.general, d.chain.common.texts(), d.vectorNotes(), d.chain.notesSoFar())
	}
	return slices.Concat(d.general, d.vectorNotes(), d.notes.Texts())
}

// vectorNotes returns a note if the columns include the indices of Spark's sparse vectors.
func (d *Reader) vectorNotes() []string {
	for _, name := range d.names.All() {
		vector, ok := strings.CutSuffix(name, "/indices[0]")
		if ok && slices.Contains(d.names.All(), vector+"/size") {
			return []string{fmt.Sprintf("%q seems to be a sparse vector of Spark ML, but its indices are read as quantities. "+
				"A new model of the recommended method learns it as a vector from Parquet", rowdata.Short(vector))}
		}
	}
	return nil
}

// AddNotes adds sentences to the result of Notes.
func (d *Reader) AddNotes(notes []string) { d.general = append(d.general, notes...) }

var errNoEnvelope = errors.New("--record is for JSON and Avro, which this file is not")
