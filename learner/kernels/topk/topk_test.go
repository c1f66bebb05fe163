package topk

import (
	"cmp"
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"pgregory.net/rapid"

	_ "github.com/jubatus/jubatus-go/integration/testkit/seeded"
)

// rank orders what is not a number last.
func rank(a, b Item[float64]) int {
	switch {
	case a.X < b.X:
		return -1
	case a.X > b.X:
		return 1
	case math.IsNaN(a.X) && !math.IsNaN(b.X):
		return 1
	case !math.IsNaN(a.X) && math.IsNaN(b.X):
		return -1
	}
	return cmp.Compare(a.Row, b.Row)
}

func same(a, b Item[float64]) bool {
	return a.Row == b.Row && math.Float64bits(a.X) == math.Float64bits(b.X)
}

func TestSmallest(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		scores := rapid.SliceOfN(rapid.SampledFrom([]float64{0, 1, 2, 2.5, -1, math.Inf(1), math.Inf(-1), math.NaN()}), 0, 60).Draw(t, "scores")
		limit := rapid.SampledFrom([]int{0, 1, 2, 3, 10, 59, 60, 61, math.MaxInt}).Draw(t, "limit")
		var s Smallest[float64]
		s.Reset(limit)
		var want []Item[float64]
		for i, x := range scores {
			want = append(want, Item[float64]{x, uint32(i)})
			s.Add(x, uint32(i))
		}
		slices.SortFunc(want, rank)
		n := min(limit, len(scores))
		if got := s.Sorted(); !slices.EqualFunc(got, want[:n], same) {
			t.Fatalf("smallest %v, want %v", got, want[:n])
		}
	})
}

func TestTie(t *testing.T) {
	s := Smallest[uint32]{Tie: func(a, b uint32) bool { return a > b }}
	s.Reset(2)
	for i := range uint32(5) {
		s.Add(7, i)
	}
	got := s.Sorted()
	if len(got) != 2 || got[0].Row != 4 || got[1].Row != 3 {
		t.Errorf("got %v", got)
	}
	s.Reset(1)
	if _, full := s.Last(); full || s.Len() != 0 {
		t.Error("full after Reset")
	}
}

func TestScale(t *testing.T) {
	for _, c := range []struct {
		scale                       Scale
		score, similarity, distance float64
	}{
		{Similarity, 0.75, 0.75, 0.25},
		{Distance, 0.25, 0.75, 0.25},
		{Euclidean, 2, -2, 2},
		{Euclidean, 0, math.Copysign(0, -1), 0},
	} {
		similarity, distance := c.scale.Similarity(c.score), c.scale.Distance(c.score)
		if math.Float64bits(similarity) != math.Float64bits(c.similarity) || distance != c.distance {
			t.Errorf("scale %d: %v is the similarity %v and the distance %v", c.scale, c.score, similarity, distance)
		}
	}
}

func BenchmarkSmallest(b *testing.B) {
	r := rand.New(rand.NewPCG(1, 2))
	scores := make([]float64, 10000)
	for i := range scores {
		scores[i] = r.Float64()
	}
	var s Smallest[float64]
	b.ReportAllocs()
	for b.Loop() {
		s.Reset(10)
		for i, x := range scores {
			s.Add(x, uint32(i))
		}
		s.Sorted()
	}
}
