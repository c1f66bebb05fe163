package rows

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strconv"

	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// Limits of a datum, whose values take much more memory in a row than on the wire.
const (
	maxCells = 1 << 17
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

	values []value
	sent   []*Key  // the keys of the previous datum
	order  []int32 // their indexes, ordered by array and key
	group  []value
}

// NewReader returns a reader for a model with some declarations.
func NewReader(d Declarations) *Reader { return &Reader{keys: keys{declarations: d}} }

// value is a value as it was sent.
type value struct {
	key    *Key
	text   []byte // of a number: its digits if it was a long integer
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
	row.reset()
	r.keys.trim()
	encoded := from.Rest()
	if err := r.decode(from, row); err != nil {
		return err
	}
	row.Encoded = encoded[:len(encoded)-from.Len()]
	r.arrange()
	r.splitter.begin(call, row)
	for rest := r.order; len(rest) > 0; {
		v, n := &r.values[rest[0]], 1
		for n < len(rest) && r.values[rest[n]].key.array == v.key.array {
			n++
		}
		var err error
		if n == 1 && v.key.array == v.key {
			err = r.readValue(v, row)
		} else {
			err = r.readGroup(rest[:n], row)
		}
		if err != nil {
			return err
		}
		if rest = rest[n:]; len(row.Cells) > maxCells {
			return errCells
		}
	}
	if row.Size() > maxSize {
		return errSize
	}
	for i := range row.Cells {
		row.Print = row.Print*31 + (row.Cells[i].Hash ^ math.Float64bits(row.Cells[i].Number))
	}
	for i := range row.Words {
		row.Print += row.Words[i].Hash
	}
	return call.Steps(row.Size())
}

// decode sets the values to those of a datum, in its order.
func (r *Reader) decode(from *mpack.Reader, row *Row) error {
	r.values = r.values[:0]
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
	start := len(r.values)
	if start+n > maxSize {
		return nil, errSize
	}
	r.values = slices.Grow(r.values, n)[:start+n]
	for i := start; i < start+n; i++ {
		v, b := &r.values[i], from.Rest()
		v.form, v.text, v.number = f, nil, 0
		var name []byte
		if f == numberForm {
			if k := mpack.ShortNumPair(b); k >= 0 {
				name, v.number = b[2:k+2], mpack.Double(b, k+11)
				from.Advance(k + 11)
			} else {
				name, err = v.decodeNumber(from, row)
			}
		} else if k, m := mpack.ShortRawPair(b); k >= 0 {
			name, v.text = b[2:k+2], b[k+3:k+m+3:k+m+3]
			from.Advance(k + m + 3)
		} else {
			name, v.text, err = from.RawPair()
		}
		if err != nil {
			return nil, err
		}
		previous = r.keys.after(previous, name)
		v.key = previous
	}
	return previous, nil
}

// long is the size from which on an integer is taken for an id, whose digits must be kept.
const long = 1e15

// decodeNumber reads a pair with a number in any encoding, and returns its key.
func (v *value) decodeNumber(from *mpack.Reader, row *Row) (name []byte, err error) {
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

// arrange sets the order of the values, unless they have the keys of the previous datum.
func (r *Reader) arrange() {
	same := len(r.values) == len(r.sent)
	for i := 0; same && i < len(r.sent); i++ {
		same = r.values[i].key == r.sent[i]
	}
	if same {
		return
	}
	r.sent, r.order = r.sent[:0], r.order[:0]
	for i := range r.values {
		r.sent, r.order = append(r.sent, r.values[i].key), append(r.order, int32(i))
	}
	slices.SortFunc(r.order, func(i, j int32) int {
		a, b := r.sent[i], r.sent[j]
		if a.array != b.array {
			return cmp.Compare(a.array.Hash, b.array.Hash)
		}
		return cmp.Compare(a.Hash, b.Hash)
	})
}
