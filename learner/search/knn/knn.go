// Package knn finds the rows nearest to a vector by comparing its short
// signature with those of all rows. Package signature computes the signatures,
// and package rowtable stores them.
package knn

import (
	"sync"

	"github.com/jubatus/jubatus-go/learner/features/fv"
	"github.com/jubatus/jubatus-go/learner/features/unlearner"
	"github.com/jubatus/jubatus-go/learner/kernels/topk"
	"github.com/jubatus/jubatus-go/learner/search/index/rowtable"
	"github.com/jubatus/jubatus-go/learner/search/index/signature"
)

// Index is a table of signatures. It implements similar.Rows, engine.Requeuer and
// engine.Pusher.
type Index struct {
	*rowtable.Table
	method    method
	bits      int
	threads   int
	projector *signature.Projector // nil for minhash
	cosines   signature.Cosines    // for euclid_lsh
	searches  sync.Pool            // of *search
}

// Hash implements similar.Rows.
func (x *Index) Hash(v *fv.Vector, q *signature.Query) {
	switch x.method {
	case minhash:
		q.Words = signature.MinHash(v, x.bits, signature.Single, q.Words)
		return
	case euclid:
		q.Norm = v.Norm()
	}
	q.Words = x.projector.LSH(v, q.Words)
}

// Set implements similar.Rows. The error is rowtable.ErrFull.
func (x *Index) Set(id []byte, q *signature.Query) error {
	row, err := x.Table.Set(id)
	if err != nil {
		return err
	}
	copy(x.WordsOf(0, row), q.Words)
	if x.method == euclid {
		x.Doubles(1)[row] = q.Norm
	}
	return nil
}

// Of sets q to the query for a row.
func (x *Index) Of(row int, q *signature.Query) {
	q.Words = append(q.Words[:0], x.WordsOf(0, row)...)
	if x.method == euclid {
		q.Norm = x.Doubles(1)[row]
	}
}

// SetUnlearner implements similar.Rows.
func (x *Index) SetUnlearner(u unlearner.Unlearner) { x.Admit = u.Touch }

// Scale implements similar.Rows.
func (x *Index) Scale() topk.Scale {
	if x.method == euclid {
		return topk.Euclidean
	}
	return topk.Distance
}

// NearestTo is like Nearest for the signature of a row.
func (x *Index) NearestTo(row, limit int, dst []topk.Match) []topk.Match {
	q := signature.Query{Words: x.WordsOf(0, row)}
	if x.method == euclid {
		q.Norm = x.Doubles(1)[row]
	}
	return x.Nearest(&q, limit, dst)
}

// Nearest implements similar.Rows. Rows at the same distance are in ascending
// order of numbers. NaN comes last.
func (x *Index) Nearest(q *signature.Query, limit int, dst []topk.Match) []topk.Match {
	dst = dst[:0]
	limit = min(limit, x.Len())
	if limit <= 0 {
		return dst
	}
	s := x.get()
	defer x.searches.Put(s)
	if x.method == euclid {
		return x.nearestEuclid(s, q, limit, dst)
	}
	return x.nearestHamming(s, q, limit, dst)
}
