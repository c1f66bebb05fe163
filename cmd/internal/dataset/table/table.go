// Package table reads the rows of a file or a pipe. It keeps the first ones in memory, so that they can be examined and shuffled.
package table

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/jubatus/jubatus-go/cmd/internal/dataset"
	"github.com/jubatus/jubatus-go/cmd/internal/dataset/charset"
	"github.com/jubatus/jubatus-go/cmd/internal/dataset/rowdata"
)

// Table is a file with rows. The first ones have been read, and the others are read when they are needed.
type Table struct {
	*dataset.Reader
	io.Closer
	Name    string
	ctx     context.Context // its end stops the reading
	size    int64           // the size of the file in bytes; 0 if it is not known
	First   packedRows
	Whole   bool            // whether First has all rows
	HeldOut bool            // whether the rows are also those of another table
	Paused  bool            // whether First may be short, because a pipe has not delivered more
	Endless bool            // whether First is just one batch of a topic, which shows nothing about later rows
	values  []dataset.Value // a reused buffer for the values of a plain row
	left    int             // rows of First that All has not yielded yet

	// Stopped is why the rows have ended early: ErrInterrupted, or an error in a pipe, whose earlier
	// rows cannot be read again.
	Stopped error
}

// Memory is how many bytes the rows that learn reads ahead may have, except for single large ones. A small container
// allows fewer.
const Memory = 256 << 20

// Ahead limits the rows that are read at first.
type Ahead struct {
	Bytes  int
	Beside bool          // whether another table will be in memory at the same time
	Pause  time.Duration // how long to wait for a pipe after its first row; 0 for no limit
	Fields bool          // whether rows keep their Fields
	// Sampled is whether a sample of the rows will be examined. Otherwise each value counts as 32 more
	// bytes, which limits the time for that.
	Sampled bool
}

// Progress begins to report a task with a number of rows, or 0 if that is not known. set gets the
// number of completed rows, and end ends the report.
type Progress func(task string, rows int) (set func(done int), end func())

// Begin calls p. A nil Progress reports nothing.
func (p Progress) Begin(task string, rows int) (set func(done int), end func()) {
	if p == nil {
		return func(int) {}, func() {}
	}
	return p(task, rows)
}

// Open opens a file, a folder, a pattern, or stdin if the name is "-", and reads the first rows.
func Open(ctx context.Context, name string, stdin io.Reader, o dataset.Options, first Ahead, progress Progress) (*Table, error) {
	return OpenAll(ctx, []string{name}, stdin, o, first, progress)
}

// NameOf returns the name of the table in the given files, for messages.
func NameOf(files []string) string {
	if len(files) == 1 {
		return files[0]
	}
	return fmt.Sprintf("%s and %d more", files[0], len(files)-1)
}

// OpenAll is like Open for several names, which are one table. Standard input can only be named alone.
func OpenAll(ctx context.Context, names []string, stdin io.Reader, o dataset.Options, first Ahead, progress Progress) (*Table, error) {
	return OpenAccepted(ctx, names, stdin, o, first, progress, func(*Table) error { return nil })
}

func newTable(ctx context.Context, names []string) *Table {
	return &Table{Closer: io.NopCloser(nil), Name: NameOf(names), ctx: ctx}
}

// open reads the first rows. The table has to be closed even after an error.
func (t *Table) open(names []string, stdin io.Reader, o dataset.Options, first Ahead, progress Progress) error {
	o.NoFields, o.Lazy = !first.Fields, true
	var err error
	switch {
	case t.Name == "-" && o.Complete != nil:
		return errors.New("--outcomes needs the events in a file or a topic, not in standard input")
	case t.Name == "-":
		t.Reader, err = dataset.Open(t.ctx, stdin, o)
	case slices.Contains(names, "-"):
		return errors.New("standard input cannot be combined with other files")
	default:
		if err := t.openFiles(names, o); err != nil {
			return err
		}
	}
	return t.readFirst(err, first, progress)
}

// openFiles starts to read the files for some names.
func (t *Table) openFiles(names []string, o dataset.Options) error {
	files, err := dataset.Expand(names, o)
	if err != nil {
		return err
	}

	if files.IsOnly(t.Name) && o.Complete == nil {
		err = t.openFile(o)
	} else {
		err = t.openParts(files.Parts, o)
	}
	if err != nil {
		return err
	}
	t.size = files.Size
	t.AddNotes(files.Notes())
	return nil
}

func (t *Table) openParts(parts []dataset.Part, o dataset.Options) error {
	reader, closer, err := dataset.OpenAll(t.ctx, parts, o)
	if err == nil {
		t.Reader, t.Closer = reader, closer
	}
	return err
}

// openFile starts to read the file with the table's name.
func (t *Table) openFile(o dataset.Options) error {
	f, err := os.Open(t.Name)
	if err != nil {
		return err
	}
	t.Closer = f
	o.Name = t.Name
	if t.Reader, err = dataset.Open(t.ctx, f, o); err != nil {
		return fmt.Errorf("%s: %w", t.Name, err)
	}
	return nil
}

// OpenMessages is like Open for the messages of a topic. Closing the table closes the closer.
func OpenMessages(ctx context.Context, name string, source dataset.Messages, closer io.Closer, o dataset.Options, first Ahead, progress Progress) (*Table, error) {
	o.NoFields = !first.Fields
	t := &Table{Reader: dataset.OpenMessages(source, o), Closer: closer, Name: name, ctx: ctx}
	if err := t.readFirst(nil, first, progress); err != nil {
		t.Close()
		return nil, err
	}
	return t, nil
}

// readFirst reads the first rows, unless opening the table has failed with an error.
func (t *Table) readFirst(err error, first Ahead, progress Progress) error {
	if err == nil {
		set, end := progress.Begin("reading rows", 0)
		err = t.load(first, set)
		end()
	}
	if err != nil {
		return fmt.Errorf("%s: %w", t.Name, err)
	}
	return nil
}

func (t *Table) load(first Ahead, step func(rows int)) error {
	first.Bytes = first.within(rowdata.Room())
	var end time.Time
	p := packer{reader: t.Reader}
	for used := 0; used < first.Bytes && !t.Paused; {
		row, err := t.Read()
		if t.endsEarly(err) && len(t.First) > 0 {
			t.Stopped = err
		} else if err != nil && !errors.Is(err, io.EOF) {
			return err
		}
		if t.Whole = err != nil; t.Whole {
			break
		}
		packed := p.pack(row)
		if len(t.First) == cap(t.First) {
			t.First = slices.Grow(t.First, t.furtherRows(used, first.Bytes))
		}
		if t.First = append(t.First, packed); len(t.First) == 1 {
			end = time.Now().Add(first.Pause)
		} else if len(t.First)%1000 == 0 {
			step(len(t.First))
		}
		used += first.cost(t, row, packed)
		t.Paused = first.Pause > 0 && t.Pipe() && (!t.Await(time.Until(end)) || time.Now().After(end))
	}
	if len(t.First) == 0 {
		return t.Explain(ErrNoRows)
	}
	for i := 0; i < len(t.First) && t.Revisable(); i++ {
		row := t.First[i].unpack(t.values)
		t.values = row.Values
		var err error
		if row.Values, err = t.Revise(row.Values); err != nil {
			return fmt.Errorf("%s: %w", t.Where(row.Line), err)
		}
		t.First[i] = p.pack(row)
	}
	return nil
}

// ReadAhead adds rows to First until they fill Memory. All must not have been called.
func (t *Table) ReadAhead() error {
	if t.Whole {
		return nil
	}
	t.Paused = false
	return t.load(Ahead{Bytes: Memory, Sampled: true}, func(int) {})
}

// furtherRows returns how many more rows to allocate in First, given the bytes that are used and their limit. Growing a
// long list takes a quarter of the time of loading, so a large file gets its whole capacity at once, with a tenth to spare.
func (t *Table) furtherRows(used, limit int) int {
	const typical = 1 << 14 // from this many rows, the total can be estimated
	rows := len(t.First)
	if rows < typical || t.size == 0 || t.Offset() == 0 {
		return rows
	}
	expected := min(t.Estimate(), int(float64(rows)*float64(limit)/float64(used)))
	return max(expected+expected/10-rows, rows/4)
}

// within returns how many bytes these rows may take if all tables together have room bytes.
func (a Ahead) within(room int) int {
	if a.Beside {
		room /= 2
	}
	return min(a.Bytes, room)
}

// cost returns how many bytes a row counts for against the limit.
func (a Ahead) cost(t *Table, row dataset.Row, packed packedRow) int {
	if a.Sampled && !t.Format().Sparse() {
		return packedLen + len(packed.text)
	}
	if row.Plain != "" {
		row = packed.unpack(t.values)
		t.values = row.Values
	}
	fields := cap(row.Fields)
	if row.Plain != "" && a.Fields {
		fields = len(t.Names())
	}
	n := 56 + 32*len(row.Values) + 16*fields
	for i := range row.Values {
		n += len(row.Values[i].Text)
	}
	return n
}

// endsEarly reports whether the rows before an error of Read are to be used all the same. Those before invalid text are not,
// because they may have been read in the wrong encoding.
func (t *Table) endsEarly(err error) bool {
	if err == nil || errors.Is(err, io.EOF) || errors.Is(err, charset.ErrInvalid) {
		return false
	}
	return t.Pipe() || errors.Is(err, ErrInterrupted)
}

// Explain adds to an error what can explain it: the notes of the reader, and why the rows have ended early.
func (t *Table) Explain(err error) error {
	if notes := t.Notes(); len(notes) > 0 {
		err = errors.Join(err, errors.New(strings.Join(notes, "\n")))
	}
	return errors.Join(err, t.Stopped)
}

// All yields every row. It can be called again only if the whole table is in memory. If loading was interrupted,
// it yields the rows that were read until then. The Values of a row are valid until the next one.
func (t *Table) All(yield func(dataset.Row, error) bool) {
	for i, row := range t.First.All {
		if t.Stopped == nil && t.ctx.Err() != nil {
			t.Stopped = context.Cause(t.ctx)
			return
		}
		if !t.Whole {
			t.First[i] = packedRow{}
		}
		t.left = len(t.First) - 1 - i
		if !yield(row, nil) {
			return
		}
	}
	for !t.Whole {
		row, err := t.Read()
		if t.endsEarly(err) {
			t.Stopped = err
			return
		}
		if row.Plain != "" {
			t.values = t.Split(row.Plain, t.values)
			row.Values = t.values
		}
		if errors.Is(err, io.EOF) || !yield(row, err) || err != nil {
			return
		}
	}
}

// Waits reports whether the row after the one that All has yielded last has not arrived yet.
func (t *Table) Waits() bool { return t.left == 0 && !t.Whole && !t.Await(0) }

// Estimate returns about how many rows there are, or 0 if that is not known.
func (t *Table) Estimate() int {
	switch {
	case t.Whole:
		return len(t.First)
	case t.size == 0:
		return 0
	default:
		return int(float64(len(t.First)) * float64(t.size) / float64(t.Offset()))
	}
}

// HoldOut returns some of the rows as another table.
func (t *Table) HoldOut(rows packedRows) *Table {
	return &Table{Reader: t.Reader, Closer: io.NopCloser(nil), Name: t.Name, ctx: t.ctx, First: rows, Whole: true, HeldOut: true}
}

// Narrow leaves only the rows from one index up to another in First, until restore is called.
func (t *Table) Narrow(from, to int) (restore func()) {
	all := t.First
	t.First = all[from:to]
	return func() { t.First = all }
}

// ErrNoRows is the error for opening an empty table.
var ErrNoRows = errors.New("the file has no rows")

// ErrInterrupted is why the rows end after a signal.
var ErrInterrupted = errors.New("interrupted")
