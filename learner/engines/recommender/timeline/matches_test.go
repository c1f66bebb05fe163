package timeline

import (
	"math/rand/v2"
	"slices"
	"testing"
)

func TestBestMatchesEqualSorting(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 1))
	for size := range 100 {
		var all []match
		for _, index := range r.Perm(size) {
			all = append(all, match{index, float64(1+r.IntN(20)) + 1e-9*float64(r.IntN(3))})
		}

		want := slices.SortedFunc(slices.Values(all), compareMatches)[:min(size, 30)]
		if got := bestMatches(nil, all, 30); !slices.Equal(got, want) {
			t.Fatalf("got %v, want %v", got, want)
		}
	}
}
