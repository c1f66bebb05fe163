// Package flat encodes arrays of numbers as they are in memory: as one raw, in little-endian order.
package flat

import (
	"encoding/binary"
	"errors"
	"math"

	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// Number is an element of an array.
type Number interface {
	uint16 | uint32 | uint64 | float32 | float64
}

// ErrInvalid is the error for numbers that no model can have.
var ErrInvalid = errors.New("its numbers are not valid")

// Append appends an array.
func Append[T Number](b []byte, list []T) []byte {
	b, _ = binary.Append(mpack.AppendRawHeader(b, len(list)*binary.Size(T(0))), binary.LittleEndian, list) // T has a fixed size
	return b
}

// Read reads what Append wrote.
func Read[T Number](d *mpack.Decoder) []T {
	raw, size := d.Raw(), binary.Size(T(0))
	list := make([]T, len(raw)/size)
	if _, err := binary.Decode(raw, binary.LittleEndian, list); err != nil || len(raw)%size != 0 {
		d.Fail(ErrInvalid)
	}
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

// Require makes a decoder fail unless a condition holds, and reports whether it has not failed.
func Require(d *mpack.Decoder, condition bool) bool {
	if !condition {
		d.Fail(ErrInvalid)
	}
	return d.Err() == nil
}
