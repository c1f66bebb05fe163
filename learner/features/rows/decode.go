package rows

import (
	"bytes"
	"cmp"
	"fmt"
	"math"
	"slices"
	"strconv"

	"github.com/jubatus/jubatus-go/internal/cell"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/engine/finite"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// Limits of a datum, whose values take much more memory in a row than on the wire.
const (
	maxCells = cell.MaxValues
	maxSize  = 1 << 20 // values, elements of vectors, and words
)

var (
	errCells = fmt.Errorf("a datum has more than %d values, not counting the elements of vectors", maxCells)
	errSize  = fmt.Errorf("a datum has more than %d values and words", maxSize)
)

// Reader reads data into rows. It is not safe for concurrent use.
type Reader struct {
	keys     keys
	splitter splitter

	// The current datum's values in its order. numbers and categories are typed already, and values are not.
	numbers    []Number
	categories []Category
	values     []value

	numberOrder, categoryOrder, valueOrder []int32 // the permutations that sorted the previous datum
	ordered, group                         []value
}

// NewReader returns a reader for a model with some declarations.
func NewReader(s *Source) *Reader { return &Reader{keys: keys{source: s, declarations: s.Load()}} }

// value is a value as it was sent.
type value struct {
	key    *Key
	text   []byte // a string, or the digits of a long integer
	number float64
	form   form
}

type form uint8

// The forms, in the order of a datum's lists.
const (
	stringForm form = iota
	numberForm
	binaryForm
)

// Read reads the next datum into a row. Its errors are those of datum.Datum.Decode, a *finite.Error, or
// the reason why a value does not fit its declaration. call may be nil.
func (r *Reader) Read(call *engine.Call, from *mpack.Reader, row *Row) error {
	row.Reset()
	r.keys.trim()
	encoded := from.Rest()
	if err := r.decode(from, row); err != nil {
		return err
	}
	row.Encoded = encoded[:len(encoded)-from.Len()]
	if err := r.readValues(call, row); err != nil {
		return err
	}
	r.addZeros()
	row.Numbers = arrange(row.Numbers, r.numbers, &r.numberOrder, compareNumbers)
	row.Categories = arrange(row.Categories, r.categories, &r.categoryOrder, func(a, b Category) int {
		return cmp.Or(cmp.Compare(a.Key.Hash, b.Key.Hash), cmp.Compare(a.Hash, b.Hash))
	})
	if row.values() > maxCells {
		return errCells
	} else if row.Size() > maxSize {
		return errSize
	}
	row.HasIDs = r.keys.history && slices.ContainsFunc(row.Categories, func(c Category) bool { return c.Key.history })
	row.Print = row.print()
	return call.Steps(row.Size())
}

func compareNumbers(a, b Number) int {
	return cmp.Or(cmp.Compare(a.Key.Hash, b.Key.Hash), cmp.Compare(a.X, b.X))
}

func (r *Row) print() (h uint64) {
	for i := range r.Numbers {
		h = 31*h + math.Float64bits(r.Numbers[i].X)
	}
	h -= r.printOfDates()
	for i := range r.Categories {
		h += r.Categories[i].Hash
	}
	for i := range r.Words {
		h += r.Words[i].Hash
	}
	for i := range r.Elements {
		h = 31*h + math.Float64bits(r.Elements[i].Value)
	}
	return h
}

// printOfDates returns the part of Row.Print for the dates that are also strings. Print decides the order in which a call is
// learned, which must not depend on how a time is written.
func (r *Row) printOfDates() (h uint64) {
	for _, key := range r.dates {
		for _, c := range r.Categories {
			if c.Key == key {
				h += c.Hash
			}
		}
		for _, c := range r.Cells {
			if c.Key != key {
				continue
			}
			for _, w := range r.Words[c.From:c.To] {
				h += w.Hash
			}
		}
	}
	return h
}

// readValues types the values that the fast path in shortcuts.go has not read.
func (r *Reader) readValues(call *engine.Call, row *Row) (err error) {
	r.ordered = arrange(r.ordered, r.values, &r.valueOrder, func(a, b value) int {
		if a.key != b.key {
			return cmp.Or(cmp.Compare(a.key.Array.Hash, b.key.Array.Hash), cmp.Compare(a.key.Hash, b.key.Hash))
		}
		return cmp.Or(cmp.Compare(a.form, b.form), cmp.Compare(a.number, b.number), bytes.Compare(a.text, b.text))
	})
	r.splitter.begin(call, row)
	for rest, n := r.ordered, 0; len(rest) > 0 && err == nil; rest = rest[n:] {
		array := rest[0].key.Array
		for n = 1; n < len(rest) && rest[n].key.Array == array; {
			n++
		}
		if n == 1 && rest[0].key == array {
			err = r.readValue(&rest[0], row)
		} else {
			err = r.readGroup(rest[:n], row)
		}
		if err == nil && r.full(row) {
			err = errCells
		}
	}
	return err
}

func (r *Reader) full(row *Row) bool {
	return len(r.numbers)+len(r.categories)+len(row.Cells) > maxCells
}

// decode sets the values to those of a datum, in its order.
func (r *Reader) decode(from *mpack.Reader, row *Row) error {
	r.numbers, r.categories, r.values = r.numbers[:0], r.categories[:0], r.values[:0]
	lists, err := from.ArrayHeader()
	previous := &r.keys.start
	for i := 0; i < lists && err == nil; i++ {
		if i > int(binaryForm) {
			err = from.Skip()
		} else {
			previous, err = r.decodeList(from, form(i), previous, row)
		}
	}
	return err
}

// decodeList adds the values of one form, and returns the last key.
func (r *Reader) decodeList(from *mpack.Reader, f form, previous *Key, row *Row) (*Key, error) {
	n, err := from.ArrayHeader()
	if err != nil {
		return nil, err
	}
	if len(r.numbers)+len(r.categories)+len(r.values)+n > maxSize {
		return nil, errSize
	}
	for ; n > 0; n-- {
		size, taken := 0, 0
		if f == numberForm {
			size, previous, taken = r.takeNumbers(from.Rest(), previous, n)
		} else if f == stringForm {
			size, previous, taken = r.takeCategories(from.Rest(), previous, n)
		}
		from.Advance(size)
		if n -= taken; n == 0 {
			break
		}
		v := value{key: previous.next, form: f}
		name, err := v.decode(from, row)
		if err != nil {
			return nil, err
		}
		if v.key == nil || v.key.Name != string(name) {
			v.key = r.keys.named(name)
			previous.next = v.key
		}
		switch previous = v.key; {
		case v.key.usual&(1<<f) != 0 && f == numberForm && math.Abs(v.number) < long:
			r.numbers = append(r.numbers, Number{Key: v.key, X: v.number})
		case v.key.usual&(1<<f) != 0 && f == stringForm && isPlainName(v.text):
			r.categories = append(r.categories, Category{v.key, Hash(v.key.Hash, v.text), v.text})
		default:
			r.values = append(r.values, v)
		}
	}
	return previous, nil
}

// Integers of at least the magnitude long are taken for ids, whose digits must be kept.
const long = 1e15

// decode reads a pair in any encoding, and returns its key.
func (v *value) decode(from *mpack.Reader, row *Row) (name []byte, err error) {
	if v.form != numberForm {
		name, v.text, err = from.RawPair()
		return name, err
	}
	pair := *from
	if name, v.number, err = from.NumPair(); err != nil || !(math.Abs(v.number) >= long) {
		return name, err
	}
	d := mpack.Decode(&pair)
	d.ArrayOf(2)
	d.Skip()
	var memory [24]byte
	signed := pair
	if n, err := pair.Uint64(); err == nil {
		v.text = row.keep(strconv.AppendUint(memory[:0], n, 10))
	} else if n, err := signed.Int64(); err == nil {
		v.text = row.keep(strconv.AppendInt(memory[:0], n, 10))
	}
	return name, nil
}

// Scan skips a datum, and reports whether all its numbers are finite.Ok.
func Scan(from *mpack.Reader) (ordinary bool, err error) {
	lists, err := from.ArrayHeader()
	ordinary = true
	for i := 0; i < lists && err == nil; i++ {
		if i > int(binaryForm) {
			err = from.Skip()
			continue
		}
		var n int
		for n, err = from.ArrayHeader(); n > 0 && err == nil; n-- {
			size, taken := skipShort(from.Rest(), n, form(i))
			from.Advance(size)
			if n -= taken; n == 0 {
				break
			}
			x := 0.0
			if i == int(numberForm) {
				_, x, err = from.NumPair()
			} else {
				_, _, err = from.RawPair()
			}
			ordinary = ordinary && math.Abs(x) <= finite.Limit
		}
	}
	return ordinary, err
}

// Size returns the length of the longest buffer that the last datum has needed.
func (r *Reader) Size() int { return max(len(r.values), len(r.numbers), len(r.categories)) }
