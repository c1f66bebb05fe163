package exact

import (
	"sync"

	"github.com/jubatus/jubatus-go/learner/features/fv"
	"github.com/jubatus/jubatus-go/learner/kernels/topk"
	"github.com/jubatus/jubatus-go/learner/search/index/neighbors"
	"github.com/jubatus/jubatus-go/learner/search/index/rowtable"
)

// vectors is the column of vectors in a table. Its methods are like those of points.Column.
type vectors interface {
	Set(row int, v *fv.Vector)
	Nearest(v *fv.Vector, limit int, dst []topk.Match) []topk.Match
	NearestTo(row, limit int, dst []topk.Match) []topk.Match
	Coordinates(v *fv.Vector) *fv.Vector
}

// compactVectors are the vectors of edition 1, which are compared as they are.
type compactVectors struct {
	table   *rowtable.Table
	queries sync.Pool // of *neighbors.Query
}

func (x *compactVectors) Set(row int, v *fv.Vector) { x.table.Vectors(0).Set(row, v) }

func (x *compactVectors) Coordinates(v *fv.Vector) *fv.Vector { return v }

func (x *compactVectors) Nearest(v *fv.Vector, limit int, dst []topk.Match) []topk.Match {
	return x.search(func(c *neighbors.Column, q *neighbors.Query) { c.Query(v, q) }, limit, dst)
}

func (x *compactVectors) NearestTo(row, limit int, dst []topk.Match) []topk.Match {
	return x.search(func(c *neighbors.Column, q *neighbors.Query) { c.Row(row, q) }, limit, dst)
}

func (x *compactVectors) search(set func(c *neighbors.Column, q *neighbors.Query), limit int, dst []topk.Match) []topk.Match {
	q, ok := x.queries.Get().(*neighbors.Query)
	if !ok {
		q = &neighbors.Query{}
	}
	defer x.queries.Put(q)
	c := x.table.Vectors(0)
	set(c, q)
	return c.Nearest(q, limit, dst)
}
