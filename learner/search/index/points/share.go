package points

import (
	"errors"

	"github.com/jubatus/jubatus-go/learner/features/fv"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// Writer writes vectors to a message. Each is [first, [name…], vector], with the names of features that no earlier
// vector has. Features are numbered in the order of their names, from first on. If first is 0, earlier names are
// forgotten, so messages can be concatenated. All releases lay out vectors by fv.KindByFirstDollar.
type Writer struct {
	column  *Column
	numbers []uint32 // by feature: the number in the message + 1, or 0
	message features // only the kinds, by number in the message
	names   []uint32 // features of the current vector that had no number
	builder builder
}

// Writer returns a writer for one message.
func (c *Column) Writer() *Writer {
	return &Writer{column: c, numbers: make([]uint32, len(c.features.list))}
}

// Append appends the vector of a row.
func (w *Writer) Append(b []byte, row int) []byte {
	first, all := len(w.message.list), &w.column.features
	w.names = w.names[:0]
	v := w.builder.renumber(w.column.rows.at(row), &w.message, func(f uint32) uint32 {
		if w.numbers[f] == 0 {
			w.names = append(w.names, f)
			k, _ := fv.KindByFirstDollar([]byte(all.names.Name(f)))
			if k == word && all.list[f].kind == standard { // same layout as a word, but a number keeps the value 0
				k = standard
			}
			w.message.list = append(w.message.list, feature{kind: k})
			w.numbers[f] = uint32(len(w.message.list))
		}
		return w.numbers[f] - 1
	})
	b = mpack.AppendArrayHeader(b, 3)
	b = mpack.AppendUint(b, uint64(first))
	b = mpack.AppendArrayHeader(b, len(w.names))
	for _, f := range w.names {
		b = mpack.AppendRaw(b, all.names.Name(f))
	}
	return v.append(b)
}

// Reader reads what a Writer wrote. The zero value only checks it.
type Reader struct {
	column  *Column
	kinds   []kind   // by number in the message
	numbers []uint32 // by number in the message; only set if there is a column
	decoder decoder
	vector  vector
}

// Reader returns a reader for one message. It needs exclusive access, and is valid until the next
// call of Reader or Column.Set.
func (c *Column) Reader() *Reader {
	c.forgetFeatures()
	return &Reader{column: c}
}

var errNames = errors.New("the features of a vector are not numbered in order")

// Read reads a vector.
func (r *Reader) Read(d *mpack.Decoder) {
	d.ArrayOf(3)
	first := d.Uint64()
	if first == 0 {
		r.kinds, r.numbers = r.kinds[:0], r.numbers[:0]
	}
	if first != uint64(len(r.kinds)) {
		d.Fail(errNames)
	}
	for range d.Array() {
		name := d.Raw()
		if d.Err() != nil {
			return
		}
		k, _ := fv.KindByFirstDollar(name)
		r.kinds = append(r.kinds, k)
		if r.column != nil {
			r.numbers = append(r.numbers, r.column.features.intern(name, 0))
		}
	}
	r.vector = r.decoder.read(d, r.kinds)
}

// Set sets the vector of a row of the column to the last one that was read, or adds a row if its
// number is Len.
func (r *Reader) Set(row int) {
	c := r.column
	c.set(row, c.builder.renumber(&r.vector, &c.features, func(f uint32) uint32 { return r.numbers[f] }))
}
