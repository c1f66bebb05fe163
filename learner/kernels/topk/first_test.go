package topk

import (
	"cmp"
	"math/rand/v2"
	"slices"
	"testing"
)

func TestFirstEqualsSorting(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 1))
	for size := range 100 {
		first := NewFirst(size, cmp.Compare[int], nil)
		all := make([]int, r.IntN(500))
		for i := range all {
			all[i] = r.IntN(200)
			first.Add(all[i])
		}

		slices.Sort(all)
		if got, want := first.Sorted(), all[:min(size, len(all))]; !slices.Equal(got, want) {
			t.Fatalf("got %v, want %v", got, want)
		}
	}
}
