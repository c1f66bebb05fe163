package neighbors

import (
	"math"

	"github.com/jubatus/jubatus-go/learner/features/fv"
	"github.com/jubatus/jubatus-go/learner/kernels/numbering"
	"github.com/jubatus/jubatus-go/learner/kernels/topk"
	"github.com/jubatus/jubatus-go/learner/search/index/compact"
)

// Metric defines how vectors are compared.
type Metric uint8

const (
	// Euclidean is the Euclidean distance.
	Euclidean Metric = iota
	// Cosine is the cosine of the angle between vectors. It is 0 between a vector of
	// zeros and others.
	Cosine
)

// Column contains feature vectors by row. Methods that change it need exclusive
// access; the others may be called concurrently.
type Column struct {
	Index
	metric   Metric
	features *numbering.Numbering
	builder  compact.Builder // reusable buffer for Set
}

// NewColumn returns an empty column.
func NewColumn(m Metric) *Column { return &Column{metric: m, features: numbering.New()} }

// nothing is the feature of vectors without a direction.
var nothing = []byte("\x00")

// Set replaces the vector of a row, or adds a row if its number is Len.
func (c *Column) Set(row int, v *fv.Vector) {
	c.builder.Reset()
	next := uint32(0)
	for i := range v.Len() {
		next = c.intern(v.Key(i), next) + 1
		c.builder.Add(next-1, v.Value(i))
	}
	w := c.builder.Vector()
	if c.metric == Cosine {
		if w.Square == 0 {
			c.builder.Reset()
			c.builder.Add(c.features.Intern(nothing), 1)
			w = c.builder.Vector()
		}
		w.Normalize(0)
	}
	c.set(row, w.Clone())
}

func (c *Column) set(row int, v compact.Vector) { c.Index.Set(row, v, c.features.Len()) }

// intern returns the number of a feature and assigns one if it is new. Vectors often have the same
// features in the same order, so it tries probably first.
func (c *Column) intern(key []byte, probably uint32) uint32 {
	if int(probably) < c.features.Len() && c.features.Name(probably) == string(key) {
		return probably
	}
	return c.features.Intern(key)
}

// Query is a vector to search for, with reusable memory.
type Query struct {
	vector  compact.Vector
	rest2   float64 // the squared length of features that no row has
	builder compact.Builder
}

// Query sets q to a vector.
func (c *Column) Query(v *fv.Vector, q *Query) {
	q.builder.Reset()
	q.rest2 = 0
	next := uint32(0)
	for i := range v.Len() {
		key, x := v.Key(i), v.Value(i)
		if int(next) >= c.features.Len() || c.features.Name(next) != string(key) {
			n, ok := c.features.Find(key)
			if !ok {
				q.rest2 += x * x
				continue
			}
			next = n
		}
		q.builder.Add(next, x)
		next++
	}
	q.vector = q.builder.Vector()
	if c.metric != Cosine {
		return
	}
	if n, ok := c.features.Find(nothing); ok && q.vector.Unit == 0 && q.rest2 == 0 {
		q.builder.Reset()
		q.builder.Add(n, 1)
		q.vector = q.builder.Vector()
	}
	if q.vector.Unit == 0 {
		q.rest2 = 1
		return
	}
	q.rest2 = q.vector.Normalize(q.rest2)
}

// Row sets q to the vector of a row.
func (c *Column) Row(row int, q *Query) { q.vector, q.rest2 = *c.Vector(row), 0 }

// Nearest returns up to limit rows nearest to a query, the nearest first, in dst if it
// has enough capacity. The scores are distances or cosines.
func (c *Column) Nearest(q *Query, limit int, dst []topk.Match) []topk.Match {
	dst = c.Index.Nearest(&q.vector, limit, dst)
	for i, m := range dst {
		distance2 := m.Score + q.rest2
		if c.metric == Cosine {
			dst[i].Score = max(1-distance2/2, -1)
		} else {
			dst[i].Score = math.Sqrt(distance2)
		}
	}
	return dst
}
