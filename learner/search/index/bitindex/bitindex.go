// Package bitindex stores bit signatures of rows by id, and finds the rows
// whose signatures are most similar to a given one. It has two parts: the
// common rows, which all servers have, and the rows that this server has set or
// removed since the last MIX. The recommender uses it for the methods lsh and
// minhash.
package bitindex

import (
	"bytes"
	"errors"
	"sync"

	"github.com/jubatus/jubatus-go/learner/features/fv"
	"github.com/jubatus/jubatus-go/learner/kernels/topk"
	"github.com/jubatus/jubatus-go/learner/search/index/mixrows"
	"github.com/jubatus/jubatus-go/learner/search/index/signature"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// Index stores rows whose records are their signatures. It implements
// similar.Rows and engine.Requeuer.
type Index struct {
	*mixrows.Rows
	bits     int
	hash     func(v *fv.Vector, dst []uint64) []uint64
	searches sync.Pool // of *topk.Smallest[uint32]
}

// New returns an empty index of signatures with the given number of bits, at
// least 1. hash returns the signature of a vector, in dst if it has enough
// capacity.
func New(bits int, hash func(v *fv.Vector, dst []uint64) []uint64) *Index {
	rows := mixrows.New(mixrows.Shape{Width: signature.Words(bits), Layout: layout{bits}})
	return &Index{Rows: rows, bits: bits, hash: hash}
}

// Hash implements similar.Rows.
func (x *Index) Hash(v *fv.Vector, q *signature.Query) { q.Words = x.hash(v, q.Words) }

// Set implements similar.Rows. The error is mixrows.ErrFull.
func (x *Index) Set(id []byte, q *signature.Query) error { return x.Rows.Set(id, q.Words) }

// Scale implements similar.Rows.
func (x *Index) Scale() topk.Scale { return topk.Similarity }

// Nearest implements similar.Rows. The similarity of a row is the fraction of
// bits that are equal in its signature and that of the query. Equally similar
// rows are in descending order of ids.
func (x *Index) Nearest(q *signature.Query, limit int, dst []topk.Match) []topk.Match {
	return x.nearest(q.Words, limit, dst)
}

// NearestTo is like Nearest for the signature of a row.
func (x *Index) NearestTo(row, limit int, dst []topk.Match) []topk.Match {
	return x.nearest(x.Record(row), limit, dst)
}

func (x *Index) nearest(words []uint64, limit int, dst []topk.Match) []topk.Match {
	dst = dst[:0]
	limit = min(limit, x.Len())
	if limit <= 0 {
		return dst
	}
	top, ok := x.searches.Get().(*topk.Smallest[uint32])
	if !ok {
		top = &topk.Smallest[uint32]{Tie: func(a, b uint32) bool { return bytes.Compare(x.ID(int(a)), x.ID(int(b))) > 0 }}
	}
	defer x.searches.Put(top)
	top.Reset(limit)
	signature.Scan(x.Records(), words, 0, top)
	for _, item := range top.Sorted() {
		dst = append(dst, topk.Match{Row: int(item.Row), Score: float64(x.bits-int(item.X)) / float64(x.bits)})
	}
	return dst
}

// layout encodes a signature as [bits, raw], with 0 bits for a removed row.
type layout struct{ bits int }

func (l layout) Append(b []byte, record []uint64) []byte {
	return signature.AppendBitVector(b, record, l.bits)
}

func (l layout) AppendRemoved(b []byte) []byte { return signature.AppendBitVector(b, nil, 0) }

var errBits = errors.New("a signature has another number of bits than this index's")

func (l layout) Read(d *mpack.Decoder, record []uint64) (removed bool) {
	words, bits := signature.ReadBitVector(d, record[:0])
	if bits != 0 && bits != l.bits {
		d.Fail(errBits)
		return false
	}
	copy(record, words)
	return bits == 0
}
