package online

import (
	"fmt"
	"math"
	"math/rand/v2"
	"testing"

	"github.com/jubatus/jubatus-go/learner/features/fv"
)

// pointOf returns a point with some features.
func pointOf(random *rand.Rand, features map[string]float64) *Point {
	var v fv.Vector
	for name, x := range features {
		v.AppendString(name, x)
	}
	v.SortMerge()
	return &Point{Features: AppendFeatures(nil, &v), Draw: random.Uint32()}
}

// wordOf returns the name of the feature for a word of a key.
func wordOf(key, word string) string { return key + "$" + word }

func streamOf(k int, points []*Point) *Stream {
	s := New(Config{K: k, Slots: 10000, Forget: true})
	for _, p := range points {
		s.Add(p)
	}
	return s
}

// texts returns points with 20 words each, of which few are frequent.
func texts() []*Point {
	random := rand.New(rand.NewPCG(1, 2))
	points := make([]*Point, 4000)
	for i := range points {
		features := map[string]float64{}
		for range 20 {
			rank := int(math.Pow(50000, random.Float64()))
			features[wordOf("text", fmt.Sprint("w", rank))] = 1
		}
		points[i] = pointOf(random, features)
	}
	return points
}

// vectors returns n points with some numbers each, around 100 centers.
func vectors(n, width int) []*Point {
	random := rand.New(rand.NewPCG(1, 2))
	points := make([]*Point, n)
	for i := range points {
		center := rand.New(rand.NewPCG(random.Uint64N(100), 3))
		features := map[string]float64{}
		for j := range width {
			features[fmt.Sprintf("v[%d]@num", j)] = center.NormFloat64() + 0.7*random.NormFloat64()
		}
		points[i] = pointOf(random, features)
	}
	return points
}

func BenchmarkCenterOfTexts(b *testing.B) {
	s := streamOf(3, texts())
	var v fv.Vector
	for i := 0; b.Loop(); i++ {
		s.Center(i%3, &v)
	}
}

func BenchmarkAddTexts(b *testing.B) {
	points := texts()
	for b.Loop() {
		streamOf(3, points)
	}
}

func BenchmarkAddVectors(b *testing.B) {
	points := vectors(3000, 128)
	for b.Loop() {
		streamOf(100, points)
	}
}
