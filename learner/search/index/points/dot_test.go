package points

import (
	"math"
	"math/rand/v2"
	"slices"
	"testing"
)

func TestDotIsExact(t *testing.T) {
	const size = 70
	random := rand.New(rand.NewPCG(1, 2))
	mixed := make([]int16, size)
	for i := range mixed {
		mixed[i] = int16(random.Uint32())
	}
	lists := [][]int16{mixed, slices.Repeat([]int16{math.MinInt16}, size), slices.Repeat([]int16{math.MaxInt16}, size)}

	for _, a := range lists {
		for _, b := range lists {
			want := int64(0)
			for n := range size {
				if got, plain := dot(a[:n], b), dotGo(a[:n], b); got != want || plain != want {
					t.Fatalf("%d codes give %d, and %d in Go; want %d", n, got, plain, want)
				}
				want += int64(a[n]) * int64(b[n])
			}
		}
	}
}
