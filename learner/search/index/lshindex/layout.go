package lshindex

import (
	"errors"
	"math"

	"github.com/jubatus/jubatus-go/learner/search/index/signature"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// layout is the layout of records: the norm, the bucket in each table, and the
// signature. They are encoded as [[bucket…], [bits, raw], norm], without
// buckets for a removed row.
type layout struct{ tables, bits int }

// firstBucket is the index of the first bucket in a record.
const firstBucket = 1

func (l layout) width() int { return firstBucket + l.tables + signature.Words(l.bits) }

func norm(record []uint64) float64 { return math.Float64frombits(record[0]) }

func (l layout) buckets(record []uint64) []uint64 { return record[firstBucket:][:l.tables] }

func (l layout) words(record []uint64) []uint64 { return record[firstBucket+l.tables:] }

func (l layout) Append(b []byte, record []uint64) []byte {
	b = mpack.AppendArrayHeader(b, 3)
	b = mpack.AppendArrayHeader(b, l.tables)
	for _, bucket := range l.buckets(record) {
		b = mpack.AppendUint(b, bucket)
	}
	b = signature.AppendBitVector(b, l.words(record), l.bits)
	return mpack.AppendFloat64(b, norm(record))
}

func (l layout) AppendRemoved(b []byte) []byte {
	b = mpack.AppendArrayHeader(b, 3)
	b = mpack.AppendArrayHeader(b, 0)
	b = signature.AppendBitVector(b, nil, 0)
	return mpack.AppendFloat64(b, 0)
}

var (
	errBits   = errors.New("a signature has another number of bits than this index's")
	errTables = errors.New("a row is not in one bucket of each table")
)

func (l layout) Read(d *mpack.Decoder, record []uint64) (removed bool) {
	d.ArrayOf(3)
	n := d.Array()
	if n != l.tables && n != 0 {
		d.Fail(errTables)
		return false
	}
	for i := range n {
		record[firstBucket+i] = d.Uint64()
	}
	words, bits := signature.ReadBitVector(d, l.words(record)[:0])
	norm := d.Float64()
	if n == 0 {
		return true
	}
	if bits != l.bits {
		d.Fail(errBits)
		return false
	}
	copy(l.words(record), words)
	record[0] = math.Float64bits(norm)
	return false
}
