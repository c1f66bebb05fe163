// Package exact finds the rows nearest to a vector by their exact distances or cosines,
// without comparing it with all of them. It needs no parameters. Package neighbors stores
// the vectors in edition 1, and package points in edition 2. Package rowtable shares them.
package exact

import (
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/engine/edition"
	"github.com/jubatus/jubatus-go/learner/features/fv"
	"github.com/jubatus/jubatus-go/learner/features/unlearner"
	"github.com/jubatus/jubatus-go/learner/kernels/topk"
	"github.com/jubatus/jubatus-go/learner/search/index/neighbors"
	"github.com/jubatus/jubatus-go/learner/search/index/points"
	"github.com/jubatus/jubatus-go/learner/search/index/rowtable"
	"github.com/jubatus/jubatus-go/learner/search/index/signature"
)

// Index is a table of vectors. It implements similar.Rows and engine.Requeuer.
type Index struct {
	rows
	table   *rowtable.Table
	metric  neighbors.Metric
	vectors func() vectors // clearing or loading the table replaces them
}

// rows are the methods of a table that an Index has. The methods for push mixers are left out,
// because those mixers cannot share removals.
type rows interface {
	engine.Mixable
	engine.Requeuer
	engine.Part
	Remove(id []byte) bool
	Evict(id []byte)
	Clear()
	Len() int
	All(yield func(row int, id []byte) bool)
	Find(id []byte) (row int, ok bool)
	ID(row int) []byte
	Superseded(c *engine.Call, id []byte) bool
}

// methods are the metrics by the names of methods.
var methods = map[string]neighbors.Metric{"euclid": neighbors.Euclidean, "cosine": neighbors.Cosine}

// IsMethod reports whether there is a method with the given name.
func IsMethod(name string) bool {
	_, ok := methods[name]
	return ok
}

// New returns an empty index of an edition. The method is "euclid" or "cosine".
func New(e edition.Edition, method string, env engine.Env) *Index {
	x := &Index{metric: methods[method]}
	if e == edition.First {
		x.table = rowtable.New(env.ID, rowtable.Vectors(x.metric))
		c := &compactVectors{table: x.table}
		x.vectors = func() vectors { return c }
	} else {
		x.table = rowtable.New(env.ID, rowtable.Points(x.metric))
		x.vectors = func() vectors { return x.table.Points(0).Store() }
	}
	x.rows = x.table
	if env.Cluster {
		x.table.ShareRemovals()
	}
	return x
}

// UseStamps is like the method of that name in package rowtable.
func (x *Index) UseStamps(env engine.Env) engine.Mixable {
	env.CompatibilityMode = false // no server of the original has these methods
	return x.table.UseStamps(env)
}

// Hash implements similar.Rows.
func (x *Index) Hash(v *fv.Vector, q *signature.Query) { q.Vector = v }

// Set implements similar.Rows. The error is rowtable.ErrFull.
func (x *Index) Set(id []byte, q *signature.Query) error {
	row, err := x.table.Set(id)
	if err != nil {
		return err
	}
	x.vectors().Set(row, q.Vector)
	return nil
}

// SetUnlearner implements similar.Rows.
func (x *Index) SetUnlearner(u unlearner.Unlearner) { x.table.Admit = u.Touch }

// OnRemove sets a function to call for each row that another server has removed.
func (x *Index) OnRemove(removed func(id []byte)) { x.table.Removed = removed }

// Scale implements similar.Rows.
func (x *Index) Scale() topk.Scale {
	if x.metric == neighbors.Cosine {
		return topk.Similarity
	}
	return topk.Euclidean
}

// Nearest implements similar.Rows. It can miss a few of the nearest rows.
func (x *Index) Nearest(q *signature.Query, limit int, dst []topk.Match) []topk.Match {
	return x.vectors().Nearest(q.Vector, limit, dst)
}

// NearestTo is like Nearest for the vector of a row.
func (x *Index) NearestTo(row, limit int, dst []topk.Match) []topk.Match {
	return x.vectors().NearestTo(row, limit, dst)
}

// Coordinates returns a vector in the units in which it is compared with rows.
func (x *Index) Coordinates(v *fv.Vector) *fv.Vector { return x.vectors().Coordinates(v) }

// Points returns the vectors of an index of edition 2, until it is cleared or loaded.
func (x *Index) Points() *points.Column { return x.table.Points(0) }
