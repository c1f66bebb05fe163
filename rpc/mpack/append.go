// Package mpack reads and writes MessagePack in the dialect of Jubatus: the
// format of 2008, in which text and bytes have one type, "raw", written as
// fixraw, raw16 or raw32 and never as str8 or bin. Readers accept all encodings
// of current MessagePack except extensions.
//
// Values are written by appending to a byte slice, and read with a cursor.
// Neither allocates, uses reflection or trusts declared lengths. The package
// does not depend on networks, so engines can use it for their models.
//
// # Why not msgpack/v5
//
// The project encodes a few small messages with github.com/vmihailenco/msgpack/v5,
// through package rpc/mpack/plain. Calls, models and all decoding use this
// package, for three reasons:
//
//   - The library writes str8 and bin, which the original cannot read, so its
//     output needs a second pass.
//   - It has no limit on nesting, allocates for declared lengths, truncates
//     integers that are out of range, and accepts nil for a text.
//   - It takes about 25 times as long to write 100 features from structs, and 30
//     times as long to read them, with two allocations for each.
//
// This command compares the two:
//
//	go test ./rpc/mpack -run '^$' -bench 'Append|Read|Skip|Library'
package mpack

import (
	"encoding/binary"
	"math"
)

// AppendNil appends nil.
func AppendNil(b []byte) []byte { return append(b, 0xc0) }

// AppendBool appends a boolean.
func AppendBool(b []byte, v bool) []byte {
	if v {
		return append(b, 0xc3)
	}
	return append(b, 0xc2)
}

// AppendUint appends an integer in its shortest form.
func AppendUint(b []byte, v uint64) []byte {
	switch {
	case v < 1<<7:
		return append(b, byte(v))
	case v < 1<<8:
		return append(b, 0xcc, byte(v))
	case v < 1<<16:
		return binary.BigEndian.AppendUint16(append(b, 0xcd), uint16(v))
	case v < 1<<32:
		return binary.BigEndian.AppendUint32(append(b, 0xce), uint32(v))
	default:
		return binary.BigEndian.AppendUint64(append(b, 0xcf), v)
	}
}

// AppendInt appends an integer in its shortest form; values that are not
// negative use the unsigned codes.
func AppendInt(b []byte, v int64) []byte {
	switch {
	case v >= 0:
		return AppendUint(b, uint64(v))
	case v >= -1<<5:
		return append(b, byte(v))
	case v >= -1<<7:
		return append(b, 0xd0, byte(v))
	case v >= -1<<15:
		return binary.BigEndian.AppendUint16(append(b, 0xd1), uint16(v))
	case v >= -1<<31:
		return binary.BigEndian.AppendUint32(append(b, 0xd2), uint32(v))
	default:
		return binary.BigEndian.AppendUint64(append(b, 0xd3), uint64(v))
	}
}

// AppendFloat64 appends a double, even for a whole number, because clients do
// not accept an integer instead of a double.
func AppendFloat64(b []byte, v float64) []byte {
	return binary.BigEndian.AppendUint64(append(b, 0xcb), math.Float64bits(v))
}

// AppendFloat32 appends a single-precision number.
func AppendFloat32(b []byte, v float32) []byte {
	return binary.BigEndian.AppendUint32(append(b, 0xca), math.Float32bits(v))
}

// AppendRaw appends text or bytes as raw.
func AppendRaw[T ~string | ~[]byte](b []byte, s T) []byte {
	b = AppendRawHeader(b, len(s))
	return append(b, s...)
}

// AppendRawHeader appends the header of a raw of n bytes, which the caller
// appends next.
func AppendRawHeader(b []byte, n int) []byte {
	switch {
	case n < 32:
		return append(b, 0xa0|byte(n))
	case n < 1<<16:
		return binary.BigEndian.AppendUint16(append(b, 0xda), uint16(n))
	default:
		return binary.BigEndian.AppendUint32(append(b, 0xdb), uint32(n))
	}
}

// AppendArrayHeader appends the header of an array of n elements.
func AppendArrayHeader(b []byte, n int) []byte {
	switch {
	case n < 16:
		return append(b, 0x90|byte(n))
	case n < 1<<16:
		return binary.BigEndian.AppendUint16(append(b, 0xdc), uint16(n))
	default:
		return binary.BigEndian.AppendUint32(append(b, 0xdd), uint32(n))
	}
}

// AppendMapHeader appends the header of a map of n entries.
func AppendMapHeader(b []byte, n int) []byte {
	switch {
	case n < 16:
		return append(b, 0x80|byte(n))
	case n < 1<<16:
		return binary.BigEndian.AppendUint16(append(b, 0xde), uint16(n))
	default:
		return binary.BigEndian.AppendUint32(append(b, 0xdf), uint32(n))
	}
}
