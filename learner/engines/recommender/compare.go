package recommender

import (
	"bytes"
	"cmp"
	"slices"

	"github.com/jubatus/jubatus-go/learner/features/fv"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// calcNorm returns the Euclidean norm of a datum's features.
func (r Recommender) calcNorm(out []byte, c *call) ([]byte, error) {
	return mpack.AppendFloat64(out, r.coordinates(&c.vector).Norm()), nil
}

// calcSimilarity returns the cosine of the angle between the features of two
// data.
func (r Recommender) calcSimilarity(out []byte, c *call) ([]byte, error) {
	return mpack.AppendFloat64(out, cosine(r.coordinates(&c.vector), r.coordinates(&c.other))), nil
}

// coordinates returns a vector in the units in which it is compared with rows.
func (r Recommender) coordinates(v *fv.Vector) *fv.Vector {
	if rows, ok := r.Model.Rows.(interface{ Coordinates(v *fv.Vector) *fv.Vector }); ok {
		return rows.Coordinates(v)
	}
	return v
}

// cosine returns the cosine similarity of two vectors. If a key repeats, its
// features are paired in the order of their values.
func cosine(a, b *fv.Vector) float64 {
	normA, normB := a.Norm(), b.Norm()
	if normA == 0 || normB == 0 {
		return 0
	}
	dot := 0.0
	for orderA, orderB := sorted(a), sorted(b); len(orderA) > 0 && len(orderB) > 0; {
		i, j := orderA[0], orderB[0]
		switch c := bytes.Compare(a.Key(i), b.Key(j)); {
		case c < 0:
			orderA = orderA[1:]
		case c > 0:
			orderB = orderB[1:]
		default:
			dot += float64(a.Value(i) * b.Value(j))
			orderA, orderB = orderA[1:], orderB[1:]
		}
	}
	return dot / normA / normB
}

// sorted returns the indexes of the features sorted by key and value.
func sorted(v *fv.Vector) []int {
	order := make([]int, v.Len())
	for i := range order {
		order[i] = i
	}
	slices.SortFunc(order, func(i, j int) int {
		return cmp.Or(bytes.Compare(v.Key(i), v.Key(j)), cmp.Compare(v.Value(i), v.Value(j)))
	})
	return order
}
