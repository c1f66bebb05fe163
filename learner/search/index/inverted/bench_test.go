package inverted

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/jubatus/jubatus-go/learner/features/fv"
	"github.com/jubatus/jubatus-go/learner/kernels/topk"
)

// texts are vectors of 30 words each of 5,000.
func texts(n int) (list []*fv.Vector) {
	r := rand.New(rand.NewPCG(1, 2))
	for range n {
		v := &fv.Vector{}
		for range 30 {
			v.AppendString(fmt.Sprintf("word%d$str@str#bin/bin", r.IntN(5000)), 1)
		}
		list = append(list, v)
	}
	return list
}

func filled(b *testing.B) (*Index, []*fv.Vector) {
	b.Helper()
	x, list := New(Cosine), texts(10000)
	for i, v := range list {
		x.merge(fmt.Append(nil, "row", i), v)
	}
	b.ReportAllocs()
	return x, list
}

func BenchmarkSet(b *testing.B) {
	x, list := filled(b)
	var id []byte
	for i := 0; b.Loop(); i++ {
		id = fmt.Append(id[:0], "row", i%len(list))
		x.merge(id, list[(i*7)%len(list)])
		if i%100000 == 0 {
			x.Clear()
		}
	}
}

func BenchmarkCosine(b *testing.B) {
	x, list := filled(b)
	var found []topk.Match
	for i := 0; b.Loop(); i++ {
		found = x.by(Cosine, list[i%len(list)], 10, found)
	}
}

func BenchmarkEuclid(b *testing.B) {
	x, list := filled(b)
	var found []topk.Match
	for i := 0; b.Loop(); i++ {
		found = x.by(Euclidean, list[i%len(list)], 10, found)
	}
}
