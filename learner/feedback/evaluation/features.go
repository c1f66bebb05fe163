package evaluation

import (
	"math"

	"github.com/jubatus/jubatus-go/learner/features/fv"
	"github.com/jubatus/jubatus-go/learner/kernels/topk"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// MaxFeatures is the number of features in an explanation.
const MaxFeatures = 100

// Feature is a feature of a datum and what it contributed to an answer.
type Feature struct {
	Key   string
	Value float64
}

// Largest returns the features of a vector that contributed most, the largest
// absolute value first. Features that contributed nothing are left out. The keys
// of the vector must not repeat.
func Largest(v *fv.Vector, limit int, contribution func(i int) float64) []Feature {
	var best topk.Smallest[float64]
	best.Reset(limit)
	for i := range v.Len() {
		if x := contribution(i); x != 0 {
			best.Add(-math.Abs(x), uint32(i))
		}
	}
	list := make([]Feature, 0, best.Len())
	for _, item := range best.Sorted() {
		i := int(item.Row)
		list = append(list, Feature{string(v.Key(i)), contribution(i)})
	}
	return list
}

// AppendFeatures appends [[key, value]…].
func AppendFeatures(b []byte, features []Feature) []byte {
	b = mpack.AppendArrayHeader(b, len(features))
	for _, f := range features {
		b = mpack.AppendRaw(mpack.AppendArrayHeader(b, 2), f.Key)
		b = mpack.AppendFloat64(b, f.Value)
	}
	return b
}
