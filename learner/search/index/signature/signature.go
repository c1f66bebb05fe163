// Package signature computes short bit signatures of feature vectors, by
// random projection (Charikar, STOC 2002) or weighted minhash, and compares
// them. The signatures are the same as the original's, so that servers and model
// files of both implementations can be used together.
//
// Bit j of a signature is bit j mod 64, from the least significant, of word j
// div 64. Bits after the last one are 0.
package signature

import (
	"encoding/binary"
	"errors"
	"math/bits"

	"github.com/jubatus/jubatus-go/learner/features/fv"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// Query is a hashed vector, for searching or storing it. Each kind of storage
// sets the fields by which it compares rows. Its memory is reused.
type Query struct {
	Vector *fv.Vector // the vector itself
	Words  []uint64   // the vector's signature
	Norm   float64    // the vector's Euclidean norm
	Bins   []float32  // the vector's projections in units of a hash table's bins
}

// Words returns the number of 64-bit words in a signature of n bits.
func Words(n int) int { return int((uint(n) + 63) / 64) }

// Hash returns the hash of a feature's key: 64-bit FNV-1 (RFC 9923), but with
// signed bytes, which makes a difference for keys that are not ASCII.
func Hash(key []byte) uint64 {
	h := uint64(14695981039346656037)
	for _, c := range key {
		h *= 1099511628211
		h ^= uint64(int64(int8(c)))
	}
	return h
}

// Hamming returns the number of bits in which two signatures of the same length
// differ.
func Hamming(a, b []uint64) int {
	n := 0
	b = b[:len(a)]
	for i, w := range a {
		n += bits.OnesCount64(w ^ b[i])
	}
	return n
}

// errWords is the error for a bit vector whose size does not match its number
// of bits.
var errWords = errors.New("a bit vector has bytes for another number of bits")

// AppendBitVector appends a signature of n bits as [n, raw], with big-endian
// words.
func AppendBitVector(b []byte, words []uint64, n int) []byte {
	b = mpack.AppendArrayHeader(b, 2)
	b = mpack.AppendUint(b, uint64(n))
	b = mpack.AppendRawHeader(b, 8*len(words))
	for _, w := range words {
		b = binary.BigEndian.AppendUint64(b, w)
	}
	return b
}

// ReadBitVector reads what AppendBitVector wrote. It appends the words to the
// given ones and returns the number of bits, which is 0 for a removed
// signature. Unused bits are set to 0.
func ReadBitVector(d *mpack.Decoder, to []uint64) (words []uint64, n int) {
	d.ArrayOf(2)
	size, raw := d.Uint64(), d.Raw()
	// The comparison with len(raw) prevents an overflow.
	if size > 8*uint64(len(raw)) || len(raw) != 8*Words(int(size)) {
		d.Fail(errWords)
		return to, 0
	}
	n = int(size)
	for ; len(raw) >= 8; raw = raw[8:] {
		to = append(to, binary.BigEndian.Uint64(raw))
	}
	if n%64 != 0 {
		to[len(to)-1] &= 1<<(n%64) - 1
	}
	return to, n
}
