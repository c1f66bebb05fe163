// Package rows resolves encoded data to typed columns for edition 3 of the method adaptive. Files,
// RPC, HTTP and embedded engines all reach a model through it. How a datum is read depends only on
// the declarations of the configuration, so no lock is needed.
package rows

import (
	"bytes"
	"encoding/binary"
	"math"
	"math/bits"
	"math/rand/v2"
	"slices"
	"strconv"

	"github.com/jubatus/jubatus-go/internal/cell"
)

// Row is a datum with typed values. It refers to the memory of the encoded datum. The order of its
// cells depends neither on that of the keys nor on that of the strings in an array.
type Row struct {
	Cells    []Cell
	Words    []Word
	Elements []Element
	Sets     [][][]byte // the members of each

	Weight  float64 // of the example; 1 unless a column states it
	Print   uint64  // a hash of the values
	Encoded []byte  // the datum

	badWeight error    // matters only if the row is learned
	members   [][]byte // the memory of Sets
	text      []byte   // the memory of words and digits that are not in the datum
}

// Cell is a value that is not missing. It fills one cache line.
type Cell struct {
	Key *Key // for sets and vectors, that of the array

	// Number is a number, a time in seconds since 1970, or the Euclidean length of a vector.
	Number float64
	// Text is a category, or the digits of a long integer.
	Text []byte
	// Hash identifies a category. That of a single word is also the word's.
	Hash uint64
	// From and To delimit the words of a string, or the elements of a vector.
	From, To int32
	// Detail is the offset of a time's zone in seconds, or the index of a set in Row.Sets.
	Detail int32
	// Instead is not 0 for an array of numbers that may be a set. It is the number of the following
	// cells that have the same values as separate columns. A model takes one of the two readings.
	Instead uint8

	// Kind is cell.Ignored for a value that a declaration drops.
	Kind   cell.Kind
	Quoted bool // whether a number was a string
	Coded  bool // whether a number is also a category, whatever the model has seen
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
func (r *Row) Size() int { return len(r.Cells) + len(r.Words) + len(r.Elements) }

func (r *Row) reset() {
	*r = Row{Cells: r.Cells[:0], Words: r.Words[:0], Elements: r.Elements[:0], Sets: r.Sets[:0], members: r.members[:0], text: r.text[:0], Weight: 1}
}

func (r *Row) add(key *Key, kind cell.Kind) *Cell {
	r.Cells = append(r.Cells, Cell{})
	c := &r.Cells[len(r.Cells)-1]
	c.Key, c.Kind = key, kind
	return c
}

// endSet makes the members from an index on those of a cell.
func (r *Row) endSet(c *Cell, first int) {
	slices.SortFunc(r.members[first:], bytes.Compare)
	c.Detail, r.Sets = int32(len(r.Sets)), append(r.Sets, r.members[first:])
}

// keep returns a copy of a text that is valid as long as the row.
func (r *Row) keep(text []byte) []byte {
	start := len(r.text)
	r.text = append(r.text, text...)
	return r.text[start:len(r.text):len(r.text)]
}

// Digits returns the category that a cell with a number stands for, in all its spellings.
func (r *Row) Digits(c *Cell) []byte {
	if c.Text != nil {
		return c.Text
	}
	var memory [32]byte
	if x := c.Number; x == math.Trunc(x) && math.Abs(x) < 1<<63 {
		return r.keep(strconv.AppendInt(memory[:0], int64(x), 10))
	}
	return r.keep(cell.AppendNumber(memory[:0], c.Number))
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
	for _, c := range b {
		rest = rest<<8 | uint64(c)
	}
	return Fold(h+n, rest)
}

// Spread is the factor by which hash tables get positions from the upper bits of a hash. No client can
// choose values that collide, because it is random. No result depends on it.
var Spread = rand.Uint64() | 1
