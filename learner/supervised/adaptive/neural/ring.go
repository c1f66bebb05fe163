package neural

import (
	"errors"
	"math"

	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/engine/finite"
	"github.com/jubatus/jubatus-go/learner/features/fv"
	"github.com/jubatus/jubatus-go/learner/kernels/layers"
)

// Limits of a ring. A value takes 16 bytes.
const (
	maxRows   = 1 << 14
	maxValues = 1 << 20
)

// ring keeps the latest rows for replay. Numbers are kept as they were, and standardized with the
// latest scale of their column. The zero value is empty.
type ring struct {
	rows   []example // the oldest first
	added  uint64    // the number of rows ever added, including dropped rows
	values int

	columns []column
	numbers map[uint64]int32 // the indexes of columns by their hashes

	prints map[uint64]int32 // how many rows have each fingerprint
	streak int              // how many of the latest rows were in the ring already
}

// example is a row with its label or target.
type example struct {
	values []value
	label  string
	target float64
	print  uint64
}

// value is a number with the index of its column, or else a category with its hash in place of the bits.
type value struct {
	bits   uint64
	column int32
}

const category = -1

type column struct {
	hash  uint64
	scale fv.Scale
}

// convert returns the example for the inputs, and records the scales of their columns.
func (r *ring) convert(inputs []fv.Input, label string, target float64) example {
	x := example{values: make([]value, len(inputs)), label: label, target: target}
	for i := range inputs {
		in := &inputs[i]
		x.values[i] = (value{in.Hash, category})
		if !in.IsNumber {
			continue
		}
		index := r.column(in.Hash)
		r.columns[index].scale = in.Scale
		x.values[i] = value{math.Float64bits(in.Number), index}
	}
	x.print = x.fingerprint()
	return x
}

// column returns the index of a column, and adds it if necessary. Only columns that the model
// records are inputs, so their number is bounded.
func (r *ring) column(hash uint64) int32 {
	index, ok := r.numbers[hash]
	if !ok {
		if r.numbers == nil {
			r.numbers = map[uint64]int32{}
		}
		index, r.columns = int32(len(r.columns)), append(r.columns, column{hash: hash})
		r.numbers[hash] = index
	}
	return index
}

func (x *example) fingerprint() uint64 {
	h := fv.InputHash(math.Float64bits(x.target), []byte(x.label))
	for _, v := range x.values {
		h = layers.Scramble(h^v.bits) + uint64(v.column)
	}
	return h
}

// repeats counts an example, and reports whether it belongs to a further pass over the same data:
// many consecutive rows were in the ring already, although its rows are mostly different.
func (r *ring) repeats(x *example) bool {
	const chance = 8 // rows that may repeat by chance
	if r.prints[x.print] == 0 {
		r.streak = 0
		return false
	}
	r.streak = min(r.streak+1, chance)
	return r.streak == chance && 2*len(r.prints) >= len(r.rows)
}

func (r *ring) add(x example) {
	if r.prints == nil {
		r.prints = map[uint64]int32{}
	}
	r.rows, r.values = append(r.rows, x), r.values+len(x.values)
	r.prints[x.print]++
	r.added++
	for len(r.rows) > maxRows || r.values > maxValues {
		r.keep(len(r.rows) - 1)
	}
}

// keep drops all rows but the latest n.
func (r *ring) keep(n int) {
	for ; len(r.rows) > n; r.rows = r.rows[1:] {
		x := &r.rows[0]
		if r.prints[x.print]--; r.prints[x.print] == 0 {
			delete(r.prints, x.print)
		}
		r.values -= len(x.values)
		*x = example{}
	}
}

// erase removes the values of the rows with a label. They keep their places.
func (r *ring) erase(label string) {
	for i := range r.rows {
		if x := &r.rows[i]; x.label == label && x.values != nil {
			if r.prints[x.print]--; r.prints[x.print] == 0 {
				delete(r.prints, x.print)
			}
			r.values -= len(x.values)
			*x = example{}
			r.prints[0]++
		}
	}
}

// signals sets s to the signals of an example.
func (r *ring) signals(s *signals, x *example) {
	s.begin(len(x.values))
	for _, v := range x.values {
		if v.column == category {
			s.addCategory(v.bits)
		} else {
			c := &r.columns[v.column]
			s.addNumber(c.hash, c.scale.Score(math.Float64frombits(v.bits)))
		}
	}
}

var errRing = errors.New("the rows of the network are not valid")

// state saves or restores the whole ring, which must be empty when it is restored.
func (r *ring) state(s *engine.State) {
	const maxColumns = 1 << 20
	for i := range s.Len(len(r.columns), maxColumns) {
		var c column
		if !s.Reading() {
			c = r.columns[i]
		}
		s.Uint64(&c.hash)
		s.Float64(&c.scale.Center)
		s.Float64(&c.scale.Unit)
		if s.Reading() {
			r.columns[r.column(c.hash)] = c
			s.Fail(finite.Check("a column's center", c.scale.Center/finite.Limit))
		}
	}
	for i := range s.Len(len(r.rows), maxRows) {
		if !s.Reading() {
			r.passExample(s, r.rows[i])
		} else {
			r.add(r.passExample(s, example{}))
		}
	}
	s.Uint64(&r.added)
	if streak := s.Len(r.streak, maxRows); s.Reading() {
		r.streak = streak
	}
}

// passExample saves or restores an example, and returns the restored one.
func (r *ring) passExample(s *engine.State, x example) example {
	label := []byte(x.label)
	s.Bytes(&label)
	s.Float64(&x.target)
	n := s.Len(len(x.values), fv.MaxInputs)
	if !s.Reading() {
		for _, v := range x.values {
			s.Len(int(v.column+1), len(r.columns))
			s.Uint64(&v.bits)
		}
		return x
	}
	for range n {
		v := value{column: int32(s.Len(0, len(r.columns))) - 1}
		s.Uint64(&v.bits)
		if v.column != category && math.IsNaN(math.Float64frombits(v.bits)) || math.IsNaN(x.target) {
			s.Fail(errRing)
		}
		x.values = append(x.values, v)
	}
	x.label = string(label)
	if n > 0 {
		x.print = x.fingerprint()
	}
	return x
}
