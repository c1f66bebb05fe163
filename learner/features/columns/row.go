package columns

import (
	"bytes"
	"cmp"
	"fmt"
	"time"

	"github.com/jubatus/jubatus-go/internal/cell"
	"github.com/jubatus/jubatus-go/rpc/datum"
	"github.com/jubatus/jubatus-go/rpc/outcome"
)

// ErrUnknown is the error for a datum without a value in any column that a model has learned from.
var ErrUnknown = fmt.Errorf("%w to the model, or all their values are missing; get_columns lists the known keys", outcome.UnknownKeys)

// Row is a datum as a table has read it. It refers to the datum's memory. The zero Row is ready
// to use, and can be reused for other data.
type Row struct {
	// Cells are the values that are neither missing nor ignored. The cells of a column are adjacent, and
	// their order does not depend on that of the datum's keys, or of the strings in an array.
	Cells []Cell
	// Data is how many data the table has learned.
	Data float64
	// Measured reports whether any learned datum had a time, a vector, or a number that was not a code.
	Measured bool

	plain    *datum.Datum // the datum, if ReadPlain has read it
	datum    datum.Datum  // the result of Datum or ReadPlain
	layout   layout
	values   []value // buffer for the values of one column
	stats    []Stats
	elements []datum.Num
	texts    []byte // the texts of numbers that are read as categories
	epoch    uint64 // the table's epoch when the row was read
}

// Cell is a value of a datum.
type Cell struct {
	Key []byte // the column's key: for sets and vectors, the key of the array

	// Number is a number, a time in seconds since 1970, or the Euclidean length of a vector.
	Number float64
	// Text is a category, a text, an element of a set, a binary value, or a time that was a string.
	Text []byte
	// Elements are a vector's elements, each with its own key, in the order of their indexes.
	Elements []datum.Num

	// Stats is nil for strings, and if the table is unscaled.
	*Stats

	// Kind is the kind of this value, never cell.Unknown or cell.Ignored. Mostly is the column's
	// most frequent kind so far.
	Kind, Mostly cell.Kind
	// Zoned reports whether it is a time whose column declares a zone.
	Zoned bool

	known    bool // whether the column is recorded, or the table cannot record it
	declared bool
	quoted   bool  // whether the value was sent as a string other than a boolean
	offset   int32 // the offset of a time's zone, in seconds
	row      int32 // the column's row in the table, or -1
}

// IsString reports whether a cell is a category, a text or an element of a set.
func (c *Cell) IsString() bool {
	return c.Kind == cell.Category || c.Kind == cell.Text || c.Kind == cell.Set
}

// Clock returns the time of a cell as a clock shows it in the column's zone, or else in the value's own.
func (c *Cell) Clock() time.Time {
	return time.UnixMilli(int64(c.Number*1e3) + 1e3*int64(c.offset)).UTC()
}

// Release drops the references to the datum, and memory that is rarely needed.
func (r *Row) Release() {
	if max(cap(r.layout.slots), cap(r.texts)>>4) > 1<<14 {
		*r = Row{}
		return
	}
	clear(r.datum.Strings)
	clear(r.datum.Nums)
	clear(r.datum.Binaries)
	r.datum.Reset()
	r.plain = nil
	clear(r.Cells)
	clear(r.values)
	clear(r.elements)
	r.Cells, r.values, r.stats, r.elements, r.texts = r.Cells[:0], r.values[:0], r.stats[:0], r.elements[:0], r.texts[:0]
}

// DropUnknown removes the cells of the columns that the model has never learned from.
func (r *Row) DropUnknown() {
	n := 0
	for i := range r.Cells {
		if r.Cells[i].known {
			if n < i {
				r.Cells[n] = r.Cells[i]
			}
			n++
		}
	}
	clear(r.Cells[n:])
	r.Cells = r.Cells[:n]
}

// Datum returns the values of the row. The strings of an array have its key, without indexes.
func (r *Row) Datum() *datum.Datum {
	d := &r.datum
	d.Reset()
	for i := range r.Cells {
		switch c := &r.Cells[i]; {
		case c.Kind == cell.Vector:
			d.Nums = append(d.Nums, c.Elements...)
		case c.Kind == cell.Binary:
			d.Binaries = append(d.Binaries, datum.Pair{Key: c.Key, Value: c.Text})
		case c.Kind == cell.Number, c.Kind == cell.Time && c.Text == nil:
			d.Nums = append(d.Nums, datum.Num{Key: c.Key, Value: c.Number})
		default:
			d.Strings = append(d.Strings, datum.Pair{Key: c.Key, Value: c.Text})
		}
	}
	return d
}

// value is a value as it was sent.
type value struct {
	key    []byte
	text   []byte
	number float64
	base   int32 // the length of the key without indexes
	form   form
}

type form uint8

const (
	numberForm form = iota
	stringForm
	binaryForm
)

func (v *value) indexed() bool { return int(v.base) < len(v.key) }

// compareCells orders the cells that come from one key, or from the elements of one array.
func compareCells(a, b Cell) int {
	return cmp.Or(cmp.Compare(len(a.Key), len(b.Key)), bytes.Compare(a.Key, b.Key), cmp.Compare(a.Kind, b.Kind),
		cmp.Compare(a.Number, b.Number), bytes.Compare(a.Text, b.Text))
}
