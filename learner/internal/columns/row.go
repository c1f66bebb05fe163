package columns

import (
	"bytes"
	"cmp"
	"errors"
	"slices"
	"time"

	"github.com/jubatus/jubatus-go/internal/cell"
	"github.com/jubatus/jubatus-go/learner/datum"
)

// ErrUnknown is the error for a datum without a value in any column that a model has learned from.
var ErrUnknown = errors.New("no key of the datum is known to the model, or all their values are missing; get_columns lists the known keys")

// Row is a datum as a table has read it. It refers to the datum's memory. The zero Row is ready
// to use, and can be reused for other data.
type Row struct {
	// Cells are the values that are neither missing nor ignored. Those of a column are adjacent,
	// and their order does not depend on that of the datum's keys, or of the strings in an array.
	Cells []Cell
	// Data is how many data the table has learned.
	Data float64
	// Measured reports whether any of these had a time, a vector, or a number that was no code.
	Measured bool

	values   []value
	order    []int32 // of the values
	elements []datum.Num
	texts    []byte // of numbers that are categories
	epoch    uint64 // of the table when it was read
}

// Cell is a value of a datum.
type Cell struct {
	Key  []byte    // of the column: for sets and vectors, that of the array
	Kind cell.Kind // of this value; never cell.Unknown or cell.Ignored

	// Number is a number, a time in seconds since 1970, or the Euclidean length of a vector.
	Number float64
	// Text is a category, a text, an element of a set, a binary value, or a time that was a string.
	Text []byte
	// Elements are those of a vector with their own keys, in the order of their indexes.
	Elements []datum.Num

	Stats

	offset   int32 // of a time's zone, in seconds
	row      int   // of the column in the table, or -1
	declared bool
	quoted   bool // whether it was a string other than a boolean
}

// IsString reports whether a cell is a category, a text or an element of a set.
func (c *Cell) IsString() bool {
	return c.Kind == cell.Category || c.Kind == cell.Text || c.Kind == cell.Set
}

// Clock returns the time of a cell as a clock in its own zone shows it.
func (c *Cell) Clock() time.Time {
	return time.UnixMilli(int64(c.Number*1e3) + 1e3*int64(c.offset)).UTC()
}

// Release drops the references to the datum, and memory that is rarely needed.
func (r *Row) Release() {
	if max(cap(r.values), cap(r.texts)>>4) > 1<<14 {
		*r = Row{}
		return
	}
	clear(r.Cells)
	clear(r.values)
	clear(r.elements)
	r.Cells, r.values, r.order, r.elements, r.texts = r.Cells[:0], r.values[:0], r.order[:0], r.elements[:0], r.texts[:0]
}

// DropUnknown removes the cells of the columns that the model has never learned from.
func (r *Row) DropUnknown() {
	n := 0
	for i := range r.Cells {
		if r.Cells[i].Known {
			if n < i {
				r.Cells[n] = r.Cells[i]
			}
			n++
		}
	}
	clear(r.Cells[n:])
	r.Cells = r.Cells[:n]
}

// Datum sets d to the values of the row. The strings of an array have its key, without indexes.
func (r *Row) Datum(d *datum.Datum) {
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

// collect sets the values to those of a datum, and orders them by column and then by index.
func (r *Row) collect(d *datum.Datum, declared Declared) {
	r.Release()
	values := len(d.Strings) + len(d.Nums) + len(d.Binaries)
	r.values, r.order = slices.Grow(r.values, values), slices.Grow(r.order, values)
	add := func(key, text []byte, number float64, f form) {
		n := cell.Base(key)
		if n < len(key) && len(declared) > 0 {
			if _, ok := declared[string(key)]; ok {
				n = len(key)
			}
		}
		r.order = append(r.order, int32(len(r.values)))
		r.values = append(r.values, value{key, text, number, int32(n), f})
	}
	for _, p := range d.Strings {
		add(p.Key, p.Value, 0, stringForm)
	}
	for _, p := range d.Nums {
		add(p.Key, nil, p.Value, numberForm)
	}
	for _, p := range d.Binaries {
		add(p.Key, p.Value, 0, binaryForm)
	}
	slices.SortFunc(r.order, func(i, j int32) int {
		a, b := &r.values[i], &r.values[j]
		if c := bytes.Compare(a.key[:a.base], b.key[:b.base]); c != 0 {
			return c
		}
		if c := len(a.key) - len(b.key); c != 0 {
			return c
		}
		return bytes.Compare(a.key[a.base:], b.key[b.base:])
	})
}

// compareCells orders the cells that come from one key, or from the elements of one array.
func compareCells(a, b Cell) int {
	return cmp.Or(cmp.Compare(len(a.Key), len(b.Key)), bytes.Compare(a.Key, b.Key), cmp.Compare(a.Kind, b.Kind),
		cmp.Compare(a.Number, b.Number), bytes.Compare(a.Text, b.Text))
}
