package online

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"testing"
)

// withoutKernels returns the result of a function on a processor without kernels.
func withoutKernels[T any](f func() T) T {
	defer func(had bool) { hasKernels = had }(hasKernels)
	hasKernels = false
	return f()
}

// Servers with different processors must agree on every bit of the means and distances.
func TestKernelsRoundLikeGo(t *testing.T) {
	for width := range 70 {
		trace := func() (steps []string) {
			random := rand.New(rand.NewPCG(uint64(width), 1))
			g := newGroups(&space{blank: make([]float64, width), sparse: 1}, 1)[0]
			for i := range 30 {
				r := row{sparse: []coordinate{{0, float64(i)}}, length2: float64(i * i)}
				for range width {
					r.dense = append(r.dense, random.NormFloat64()*math.Pow(10, float64(random.IntN(3))))
				}
				if i%7 == 0 && width > 0 {
					r.dense[random.IntN(width)] = math.NaN()
					r.holes = true
				}

				g.add(&r, 1)
				if i%3 == 2 {
					g.add(&r, -1)
				}
				steps = append(steps, fmt.Sprint(g, g.distance2(&r)))
			}
			return steps
		}

		if !slices.Equal(trace(), withoutKernels(trace)) {
			t.Errorf("%d coordinates give other numbers", width)
		}
	}
}

func TestKernelsChangeNoCluster(t *testing.T) {
	points := vectors(300, 37)
	saved := func() []byte { return streamOf(70, points).Append(nil) }
	if !slices.Equal(saved(), withoutKernels(saved)) {
		t.Error("the streams differ")
	}
}
