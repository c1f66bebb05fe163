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
	groups []group
	group  []value
}

// group is the part of the order that has one array, or one key.
type group struct {
	from, to int32
	single   bool // whether it is one value without an index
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
	for _, g := range r.groups {
		var err error
		if v := &r.values[r.order[g.from]]; !g.single {
			err = r.readGroup(r.order[g.from:g.to], row)
		} else if !v.readUsual(row) {
			err = r.readValue(v, row)
		}
		if err != nil {
			return err
		}
		if len(row.Cells) > maxCells {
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
	b := from.Rest() // from is only advanced for pairs without a shortcut
	for i := start; i < start+n; i++ {
		v, key := &r.values[i], previous.next
		if key != nil && key.begins(b) {
			v.key, v.form, previous = key, f, key
			rest := b[key.size:]
			if len(rest) > 8 && f == numberForm && rest[0] == float64Code {
				v.text, v.number, b = nil, mpack.Double(rest, 9), rest[9:]
				continue
			}
			if end := 1 + int(rest[0]^shortRawCode); f != numberForm && end <= 32 && end <= len(rest) {
				v.text, v.number, b = rest[1:end:end], 0, rest[end:]
				continue
			}
		}
		from.Advance(from.Len() - len(b))
		name, err := v.decode(from, f, row)
		if err != nil {
			return nil, err
		}
		if key == nil || key.Name != string(name) {
			key = r.keys.named(name)
			previous.next = key
		}
		v.key, v.form, previous, b = key, f, key, from.Rest()
	}
	from.Advance(from.Len() - len(b))
	return previous, nil
}

// Codes of MessagePack. That of a short raw has the length added.
const float64Code, shortRawCode = 0xcb, 0xa0

// long is the size from which on an integer is taken for an id, whose digits must be kept.
const long = 1e15

// decode reads a pair in any encoding, and returns its key.
func (v *value) decode(from *mpack.Reader, f form, row *Row) (name []byte, err error) {
	if v.text, v.number = nil, 0; f != numberForm {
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
	r.groups = r.groups[:0]
	for i, index := range r.order {
		if key := r.sent[index]; i == 0 || key.array != r.sent[r.order[i-1]].array {
			r.groups = append(r.groups, group{int32(i), int32(i + 1), key.array == key})
		} else {
			last := &r.groups[len(r.groups)-1]
			last.to, last.single = last.to+1, false
		}
	}
}
