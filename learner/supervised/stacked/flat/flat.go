// Package flat encodes arrays of numbers as they are in memory: as one raw, in little-endian order.
package flat

import (
	"encoding/binary"
	"errors"
	"math"
	"slices"
	"unsafe"

	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// Number is an element of an array.
type Number interface {
	uint16 | uint32 | uint64 | float32 | float64
}

// ErrInvalid is the error for numbers that no model can have.
var ErrInvalid = errors.New("its numbers are not valid")

var bigEndian = binary.NativeEndian.Uint16([]byte{0, 1}) == 1

// memory returns the bytes of an array.
func memory[T Number](list []T) []byte {
	return unsafe.Slice((*byte)(unsafe.Pointer(unsafe.SliceData(list))), len(list)*int(unsafe.Sizeof(T(0))))
}

// reorder converts numbers between the machine's order of bytes and little-endian.
func reorder[T Number](b []byte) {
	for size := int(unsafe.Sizeof(T(0))); bigEndian && len(b) > 0; b = b[size:] {
		slices.Reverse(b[:size])
	}
}

// Append appends an array.
func Append[T Number](b []byte, list []T) []byte {
	return AppendPart(mpack.AppendRawHeader(b, len(memory(list))), list)
}

// AppendPart appends part of the numbers of an array whose header has been appended.
func AppendPart[T Number](b []byte, list []T) []byte {
	all := append(b, memory(list)...)
	reorder[T](all[len(b):])
	return all
}

// Read reads what Append wrote.
func Read[T Number](d *mpack.Decoder) []T {
	raw := d.Raw()
	list := make([]T, len(raw)/int(unsafe.Sizeof(T(0))))
	Require(d, copy(memory(list), raw) == len(raw))
	reorder[T](memory(list))
	return list
}

// Within is like Read, and fails unless all numbers are from -limit to limit.
func Within[T float32 | float64](d *mpack.Decoder, limit float64) []T {
	list := Read[T](d)
	for _, x := range list {
		if !(math.Abs(float64(x)) <= limit) {
			d.Fail(ErrInvalid)
			return nil
		}
	}
	return list
}

// Fill is like Within for an array of a known length.
func Fill[T float32 | float64](d *mpack.Decoder, to []T, limit float64) {
	list := Within[T](d, limit)
	Require(d, len(list) == len(to))
	copy(to, list)
}

// AppendFields appends an array with the values that fields point to.
func AppendFields(b []byte, fields []*float64) []byte {
	list := make([]float64, len(fields))
	for i, x := range fields {
		list[i] = *x
	}
	return Append(b, list)
}

// ReadFields is like Fill for what AppendFields wrote.
func ReadFields(d *mpack.Decoder, fields []*float64, limit float64) {
	list := make([]float64, len(fields))
	Fill(d, list, limit)
	for i, x := range fields {
		*x = list[i]
	}
}

// Require makes a decoder fail unless a condition holds, and reports whether it has not failed.
func Require(d *mpack.Decoder, condition bool) bool {
	if !condition {
		d.Fail(ErrInvalid)
	}
	return d.Err() == nil
}

// Pair is two numbers as bfloat16, which has the range of float32 and 8 significant bits.
type Pair uint32

// NewPair rounds two numbers.
func NewPair(a, b float32) Pair {
	return Pair((math.Float32bits(a)+1<<15)&0xffff0000 | (math.Float32bits(b)+1<<15)>>16)
}

// Numbers reverses NewPair.
func (p Pair) Numbers() (a, b float32) {
	return math.Float32frombits(uint32(p) & 0xffff0000), math.Float32frombits(uint32(p) << 16)
}

// Excess is 0 if the absolute values of both numbers are below 2^exponent, and so not NaN.
func (p Pair) Excess(exponent uint32) uint32 {
	return (uint32(p)&0x7f807f80 + (129-exponent)*0x00800080) & 0x80008000
}
