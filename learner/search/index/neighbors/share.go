package neighbors

import (
	"errors"

	"github.com/jubatus/jubatus-go/learner/search/index/compact"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// Writer writes vectors to a message. Each is [first, [name…], [unit, runs]], with the names of
// features that no earlier vector has. Features are numbered in the order of their names, from
// first on. If first is 0, earlier names are forgotten, so messages can be concatenated.
type Writer struct {
	column  *Column
	numbers []uint32 // by feature: the number in the message + 1, or 0
	n       uint32
	names   []uint32 // features of the current vector without a number
	builder compact.Builder
}

// Writer returns a writer for one message.
func (c *Column) Writer() *Writer {
	return &Writer{column: c, numbers: make([]uint32, c.features.Len())}
}

// Append appends the vector of a row.
func (w *Writer) Append(b []byte, row int) []byte {
	first := w.n
	w.names = w.names[:0]
	v := w.builder.Renumber(w.column.Vector(row), func(f uint32) uint32 {
		if w.numbers[f] == 0 {
			w.names = append(w.names, f)
			w.n++
			w.numbers[f] = w.n
		}
		return w.numbers[f] - 1
	})
	b = mpack.AppendArrayHeader(b, 3)
	b = mpack.AppendUint(b, uint64(first))
	b = mpack.AppendArrayHeader(b, len(w.names))
	for _, f := range w.names {
		b = mpack.AppendRaw(b, w.column.features.Name(f))
	}
	return v.Append(b)
}

// Reader reads what a Writer wrote. The zero value only checks it.
type Reader struct {
	column  *Column
	numbers []uint32 // by number in the message, if there is a column
	n       int      // how many features the message has named
	vector  compact.Vector
	builder compact.Builder
}

// Reader returns a reader for one message.
func (c *Column) Reader() *Reader { return &Reader{column: c} }

var errNames = errors.New("the features of a vector are not numbered in order")

// Read reads a vector.
func (r *Reader) Read(d *mpack.Decoder) {
	d.ArrayOf(3)
	first := d.Uint64()
	if first == 0 {
		r.n, r.numbers = 0, r.numbers[:0]
	}
	if first != uint64(r.n) {
		d.Fail(errNames)
	}
	for range d.Array() {
		name := d.Raw()
		if d.Err() != nil {
			return
		}
		r.n++
		if r.column != nil {
			r.numbers = append(r.numbers, r.column.features.Intern(name))
		}
	}
	r.vector = compact.Read(d, r.n)
}

// Set sets the vector of a row of the column to the last one that was read, or adds a
// row if its number is Len.
func (r *Reader) Set(row int) { r.column.set(row, r.local()) }

// local returns the last vector with the column's numbers of features.
func (r *Reader) local() compact.Vector {
	v := r.builder.Renumber(&r.vector, func(f uint32) uint32 { return r.numbers[f] })
	if r.column.metric == Cosine {
		v.Normalize(0)
	}
	return v.Clone()
}
