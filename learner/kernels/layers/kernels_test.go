package layers

import (
	"math"
	"math/rand/v2"
	"testing"
)

func TestKernelsRoundLikeGo(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 1))
	random := func() (v Vec) {
		for i := range v {
			v[i] = float32(r.NormFloat64() * math.Exp(3*r.NormFloat64()))
		}
		return v
	}
	for n := range 70 {
		g, a := random(), float32(r.NormFloat64())
		var terms [2][]Term
		for range n {
			row, x := random(), float32(r.NormFloat64())
			other := row
			terms[0], terms[1] = append(terms[0], Term{&row, x}), append(terms[1], Term{&other, x})
		}
		sums := [2]Vec{random(), random()}
		Combine(&sums[0], terms[0])
		combineGo(&sums[1], terms[1])
		spread(&g, a, terms[0])
		spreadGo(&g, a, terms[1])
		project(&g, terms[0])
		projectGo(&g, terms[1])
		for i := range n {
			if *terms[0][i].Row != *terms[1][i].Row || terms[0][i].X != terms[1][i].X {
				t.Fatalf("term %d of %d differs: %v and %v", i, n, terms[0][i].X, terms[1][i].X)
			}
		}
		if sums[0] != sums[1] {
			t.Fatalf("the sums of %d terms differ", n)
		}
	}
}
