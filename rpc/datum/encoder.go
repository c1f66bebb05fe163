package datum

import (
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// Encoder encodes a datum whose string, number and binary values may be added
// in any order. It reuses its memory. The zero value is an empty datum.
type Encoder struct{ strings, nums, binaries pairs }

// pairs are encoded keys and values of one kind.
type pairs struct {
	b []byte
	n int
}

func (p *pairs) add(key []byte) {
	p.b = mpack.AppendRaw(mpack.AppendArrayHeader(p.b, 2), key)
	p.n++
}

// Reset removes all values.
func (e *Encoder) Reset() {
	for _, p := range []*pairs{&e.strings, &e.nums, &e.binaries} {
		p.b, p.n = p.b[:0], 0
	}
}

// AddString adds a string value to e.
func AddString[T string | []byte](e *Encoder, key []byte, value T) {
	e.strings.add(key)
	e.strings.b = mpack.AppendRaw(e.strings.b, value)
}

// AddNum adds a number.
func (e *Encoder) AddNum(key []byte, value float64) {
	e.nums.add(key)
	e.nums.b = mpack.AppendFloat64(e.nums.b, value)
}

// AddNumeral is like AddNum for a number that was written as text. An integer of 16 digits or more
// keeps them if it fits into 64 bits, because it may be an id.
func (e *Encoder) AddNumeral(key []byte, value float64, text []byte) {
	e.nums.add(key)
	e.nums.b = AppendLongID(e.nums.b, value, text)
}

// AddBinary adds a binary value.
func (e *Encoder) AddBinary(key, value []byte) {
	e.binaries.add(key)
	e.binaries.b = mpack.AppendRaw(e.binaries.b, value)
}

// Len returns the number of encoded bytes, without headers.
func (e *Encoder) Len() int { return len(e.strings.b) + len(e.nums.b) + len(e.binaries.b) }

// Append appends the encoded datum.
func (e *Encoder) Append(b []byte) []byte {
	b = mpack.AppendArrayHeader(b, 3)
	for _, p := range []*pairs{&e.strings, &e.nums, &e.binaries} {
		b = append(mpack.AppendArrayHeader(b, p.n), p.b...)
	}
	return b
}
