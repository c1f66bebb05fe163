package learn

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
	"github.com/jubatus/jubatus-go/cmd/internal/progress"
)

// table is a file with rows. The first ones have been read, and the others are read when they are needed.
type table struct {
	*dataset.Reader
	ctx    context.Context // ends the rows
	file   io.Closer
	size   int64 // of the file in bytes; 0 if it is not known
	ahead  packedRows
	whole  bool            // whether ahead has all rows
	paused bool            // whether ahead may be short, because a pipe has not delivered more
	values []dataset.Value // memory for those of a plain row
	left   int             // rows of ahead that rows has not yielded yet

	// stopped is why the rows have ended early: errInterrupted, or an error in a pipe, whose earlier
	// rows cannot be read again.
	stopped error
}

// memory is how many bytes the rows that learn reads ahead may have, except for single large ones.
const memory = 256 << 20

// ahead limits the rows that are read at first.
type ahead struct {
	bytes  int
	pause  time.Duration // how long to wait for a pipe after its first row; 0 for no limit
	fields bool          // whether rows keep their Fields
	// sampled is whether a sample of the rows will be examined. Otherwise each value counts as 32 more
	// bytes, which limits the time for that.
	sampled bool
}

// open opens a file, or stdin if its name is "-", and reads its first rows.
func open(ctx context.Context, name string, stdin io.Reader, o dataset.Options, first ahead, diag io.Writer) (*table, error) {
	t := &table{ctx: ctx, file: io.NopCloser(nil)}
	input := stdin
	if name != "-" {
		f, err := os.Open(name)
		if err != nil {
			return nil, err
		}
		t.file, input, o.Name = f, f, name
		if info, err := f.Stat(); err == nil && info.Mode().IsRegular() {
			t.size = info.Size()
		}
	}
	o.NoFields, o.Lazy = !first.fields, true
	var err error
	if t.Reader, err = dataset.Open(ctx, input, o); err == nil {
		bar := progress.New(diag, "reading rows", 0)
		err = t.load(first, bar.Set)
		bar.Clear()
	}
	if err != nil {
		t.file.Close()
		return nil, fmt.Errorf("%s: %w", name, err)
	}
	return t, nil
}

var errNoRows = errors.New("the file has no rows")

func (t *table) load(first ahead, step func(rows int)) error {
	var end time.Time
	p := packer{reader: t.Reader}
	for used := 0; used < first.bytes && !t.paused; {
		row, err := t.Read()
		if t.endsEarly(err) && len(t.ahead) > 0 {
			t.stopped = err
		} else if err != nil && !errors.Is(err, io.EOF) {
			return err
		}
		if t.whole = err != nil; t.whole {
			break
		}
		packed := p.pack(row)
		if len(t.ahead) == cap(t.ahead) { // append would copy a long list many times
			t.ahead = slices.Grow(t.ahead, len(t.ahead))
		}
		if t.ahead = append(t.ahead, packed); len(t.ahead) == 1 {
			end = time.Now().Add(first.pause)
		} else if len(t.ahead)%1000 == 0 {
			step(len(t.ahead))
		}
		used += first.cost(t, row, packed)
		t.paused = first.pause > 0 && t.Pipe() && (!t.Await(time.Until(end)) || time.Now().After(end))
	}
	if len(t.ahead) == 0 {
		return errors.Join(errNoRows, t.notes())
	}
	return nil
}

// cost returns how many of the bytes a row takes.
func (a ahead) cost(t *table, row dataset.Row, packed packedRow) int {
	if a.sampled && !t.Format().Sparse() {
		return packedLen + len(packed.text)
	}
	if row.Plain != "" {
		row = packed.unpack(t.values)
		t.values = row.Values
	}
	n := 56 + 32*len(row.Values) + 16*cap(row.Fields)
	for i := range row.Values {
		n += len(row.Values[i].Text)
	}
	return n
}

// endsEarly reports whether the rows before an error of Read are to be used all the same.
func (t *table) endsEarly(err error) bool {
	return err != nil && !errors.Is(err, io.EOF) && (t.Pipe() || errors.Is(err, errInterrupted))
}

// notes returns what can explain another error: the notes of the reader, and why the rows have ended
// early. It may be nil.
func (t *table) notes() error {
	if notes := t.Notes(); len(notes) > 0 {
		return errors.Join(errors.New(strings.Join(notes, "\n")), t.stopped)
	}
	return t.stopped
}

// rows yields all rows, once if not all of them are in memory. After an interruption of load, they
// are those that it has read. The Values of a row are valid until the next one.
func (t *table) rows(yield func(dataset.Row, error) bool) {
	for i, row := range t.ahead.all {
		if t.stopped == nil && t.ctx.Err() != nil {
			t.stopped = context.Cause(t.ctx)
			return
		}
		if !t.whole {
			t.ahead[i] = packedRow{}
		}
		if t.left = len(t.ahead) - 1 - i; !yield(row, nil) {
			return
		}
	}
	for !t.whole {
		row, err := t.Read()
		if t.endsEarly(err) {
			t.stopped = err
			return
		}
		if row.Plain != "" {
			t.values = t.Split(row.Plain, t.values)
			row.Values, row.Plain = t.values, ""
		}
		if errors.Is(err, io.EOF) || !yield(row, err) || err != nil {
			return
		}
	}
}

// waits reports whether the row after the one that rows has yielded last has not arrived yet.
func (t *table) waits() bool { return t.left == 0 && !t.whole && !t.Await(0) }

// estimate returns about how many rows there are, or 0 if that is not known.
func (t *table) estimate() int {
	switch {
	case t.whole:
		return len(t.ahead)
	case t.size == 0:
		return 0
	default:
		return int(float64(len(t.ahead)) * float64(t.size) / float64(t.Offset()))
	}
}

// split removes a share of the rows at the end, of which there must be two, and
// returns them as another table. Both have at least one.
func (t *table) split(share float64) *table {
	n := int(float64(len(t.ahead))*share + 0.5)
	cut := len(t.ahead) - min(max(n, 1), len(t.ahead)-1)
	rest := &table{Reader: t.Reader, ctx: t.ctx, file: io.NopCloser(nil), ahead: t.ahead[cut:], whole: true}
	t.ahead = t.ahead[:cut]
	return rest
}
