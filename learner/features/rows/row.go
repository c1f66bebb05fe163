// Package rows resolves encoded data to typed columns for edition 3 of the method adaptive. Files,
// RPC, HTTP and embedded engines all reach a model through it. How a datum is read depends only on
// the declarations of the columns, so no lock is needed.
package rows

import (
	"encoding/binary"
	"math"
	"math/bits"
	"math/rand/v2"
	"strconv"

	"github.com/jubatus/jubatus-go/internal/cell"
	"github.com/jubatus/jubatus-go/rpc/datum"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// Row is a datum with typed values, without the missing ones. It refers to the memory of the encoded
// datum. The order of its values depends neither on that of the keys nor on that of the strings in an array.
type Row struct {
	Numbers    []Number
	Categories []Category
	Cells      []Cell // all other values, and the words of categories that have several
	Words      []Word
	Elements   []Element
	NGrams     []NGrams // one for each text whose column declares n-grams

	Weight  float64 // the example's weight; 1 unless a column states it
	Print   uint64  // a hash of the values
	Encoded []byte  // the datum
	Limit   uint64  // the bytes that the model may have while it learns the row; 0 means any
	Batch   uint64  // how many examples have arrived together with it; 0 if it is learned like a call of its own
	Memo    []byte  // what the model noted when it predicted the row; empty if it did not

	HasIDs   bool // whether it has a column with a history
	Extended bool // whether Extend has added the numbers that describe the ids' histories

	// Features are the numbers that a Lookahead has found for the categories, with 0 for the others. They
	// are valid only while the model has that Numbering, which is 0 if there are none.
	Features  []uint32
	Numbering uint64

	wide  bool   // whether an undeclared column has a number in full-width digits
	dates []*Key // of the dates that are both a time and a string

	// BadWeight says why the weight is invalid, or is nil. That matters only if the row is learned.
	BadWeight error
	strings   [][]byte // the members of sets, and the digits of long integers
	text      []byte   // the memory of words and digits that are not in the datum
}

// Number is a number, or a time in seconds since 1970.
type Number struct {
	Key    *Key
	X      float64
	Offset int32 // of a time's zone, in seconds
	digits int32 // for a long integer, the index of its digits in Row.strings, plus 1
	Time   bool
	Zoned  bool // whether a time's Offset comes from its text, and not from its column or the default
	Quoted bool // whether it was a string
	Coded  bool // whether it is also a category, whatever the model has seen
}

// Category is a short string, which models treat as one of a set of possible values.
type Category struct {
	Key  *Key
	Hash uint64 // the hash of its words; for a single word, that word's hash
	Text []byte
}

// Cell is a text, a set, a vector, a binary value, or the words of a category.
type Cell struct {
	Key *Key // for a set or vector, the array's key without indexes
	// Kind is cell.Ignored for a value that a declaration drops.
	Kind cell.Kind
	// From and To delimit the words, or the elements of a vector.
	From, To int
	Length   float64  // a vector's Euclidean norm
	Members  [][]byte // a set's strings, in ascending order
	// Ambiguous marks a set of numbers that the row also has as separate columns. A model takes one of
	// the two readings. Quoted reports whether they were strings.
	Ambiguous, Quoted bool
	NGramShare        float32 // a text's NGrams.Share, or 0 if it has no n-grams
}

// Word is a word of a cell, with how often it occurs there.
type Word struct {
	Text  []byte // may be shortened
	Hash  uint64
	Count int32
}

// Element is a number of a vector.
type Element struct {
	Key   *Key
	Value float64
}

// Size returns the number of a row's values and words.
func (r *Row) Size() int { return r.values() + len(r.Words) + len(r.Elements) }

func (r *Row) values() int { return len(r.Numbers) + len(r.Categories) + len(r.Cells) }

// Reset empties the row, and keeps its memory.
func (r *Row) Reset() {
	*r = Row{Numbers: r.Numbers[:0], Categories: r.Categories[:0], Cells: r.Cells[:0], Words: r.Words[:0], Elements: r.Elements[:0],
		NGrams: r.NGrams[:0], Features: r.Features[:0], strings: r.strings[:0], text: r.text[:0], Weight: 1}
}

func (r *Row) add(key *Key, kind cell.Kind) *Cell {
	r.Cells = append(r.Cells, Cell{Key: key, Kind: kind})
	return &r.Cells[len(r.Cells)-1]
}

// keep returns a copy of a text that is valid as long as the row.
func (r *Row) keep(text []byte) []byte {
	start := len(r.text)
	r.text = append(r.text, text...)
	return r.text[start:len(r.text):len(r.text)]
}

// Extend adds some numbers that are in no datum, in the usual order.
func (r *Row) Extend(numbers []Number) {
	r.Extended = true
	for _, n := range numbers {
		i := len(r.Numbers)
		r.Numbers = append(r.Numbers, n)
		for ; i > 0 && r.Numbers[i-1].Key.Hash > n.Key.Hash; i-- {
			r.Numbers[i] = r.Numbers[i-1]
		}
		r.Numbers[i] = n
	}
}

// Digits returns the category that a number stands for, in all its spellings.
func (r *Row) Digits(n *Number) []byte {
	if n.digits > 0 {
		return r.strings[n.digits-1]
	}
	return r.format(n.X)
}

func (r *Row) format(x float64) []byte {
	var memory [32]byte
	if x == math.Trunc(x) && math.Abs(x) < 1<<63 {
		return r.keep(strconv.AppendInt(memory[:0], int64(x), 10))
	}
	return r.keep(cell.AppendNumber(memory[:0], x))
}

// Fold combines two hashes. Like Hash, it is part of the format of models.
func Fold(a, b uint64) uint64 {
	hi, lo := bits.Mul64(a^0xa0761d6478bd642f, b^0xe7037ed1a0b428db)
	return hi ^ lo
}

// Hash continues a hash with some bytes.
func Hash(h uint64, b []byte) uint64 {
	n := uint64(len(b))
	for ; len(b) >= 8; b = b[8:] {
		h = Fold(h, binary.LittleEndian.Uint64(b))
	}
	var rest uint64
	for i, c := range b {
		rest |= uint64(c) << (8 * i & 63)
	}
	return Fold(h+n, rest)
}

// Spread is the factor by which hash tables get positions from the upper bits of a hash. No client can
// choose values that collide, because it is random. No result depends on it.
var Spread = rand.Uint64() | 1

// Datum returns the row as it was sent.
func (r *Row) Datum() *datum.Datum {
	var d datum.Datum
	encoded := mpack.NewReader(r.Encoded)
	d.Decode(&encoded) //nolint:errcheck // it has been read before, or is missing
	return &d
}
