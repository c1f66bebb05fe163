package compact

import (
	"math"
	"testing"

	"pgregory.net/rapid"

	_ "github.com/jubatus/jubatus-go/integration/testkit/seeded"
)

// Values, lengths and products are those of the features, except for rounding.
func TestAgainstMap(t *testing.T) {
	numbers := rapid.OneOf(
		rapid.Uint32Range(0, 30), rapid.Uint32Range(0, 3000), rapid.Uint32Range(maxGap-3, maxGap+3), rapid.Uint32Range(0, 3*maxGap))
	draw := func(t *rapid.T, b *Builder) (Vector, map[uint32]float64) {
		want := map[uint32]float64{}
		b.Reset()
		from, n := numbers.Draw(t, "from"), rapid.IntRange(0, 3000).Draw(t, "run")
		for i := range n {
			f, x := from+uint32(i), float64(i%7+1)
			b.Add(f, x)
			want[f] += x
		}
		for range rapid.IntRange(0, 20).Draw(t, "features") {
			f, x := numbers.Draw(t, "feature"), rapid.Float64Range(-10, 10).Draw(t, "value")
			if math.Abs(x) < 1e-100 { // its square would be 0
				x = 0
			}
			b.Add(f, x)
			want[f] += x
		}
		v := b.Vector()
		return v.Clone(), want
	}
	length := func(m map[uint32]float64) float64 {
		sum := 0.0
		for _, x := range m {
			sum += x * x
		}
		return math.Sqrt(sum)
	}
	dense := make(Dense, 4*maxGap)
	rapid.Check(t, func(t *rapid.T) {
		var b Builder
		v, want := draw(t, &b)
		w, other := draw(t, &b)
		seen := 0
		for f, x := range v.All {
			if math.Abs(float64(x)*v.Unit-want[f]) > v.Unit*0.51 {
				t.Fatalf("feature %d is %v, want %v", f, float64(x)*v.Unit, want[f])
			}
			if x != 0 {
				seen++
			}
		}
		rounded := 0
		for _, x := range want {
			if math.Abs(x) > v.Unit*0.51 {
				rounded++
			}
		}
		if seen < rounded {
			t.Fatalf("%d features, want %d", seen, rounded)
		}
		product := 0.0
		for f, x := range want {
			product += x * other[f]
		}
		scale := length(want) * length(other)
		dense.Set(&v)
		got, back := dense.Dot(&w)*v.Unit*w.Unit, dense.Dot(&v)
		dense.Unset(&v)
		if math.Abs(got-product) > 0.003*scale {
			t.Fatalf("the product is %v, want %v of %v", got, product, scale)
		}
		if back != v.Square || math.Abs(math.Sqrt(v.Length2())-length(want)) > 0.002*length(want) {
			t.Fatalf("the square is %v and %v, the length %v, want %v", back, v.Square, math.Sqrt(v.Length2()), length(want))
		}
		if dense.Dot(&w) != 0 {
			t.Fatal("values are left")
		}
	})
}

func BenchmarkDot(b *testing.B) {
	var builder Builder
	for i := range 784 {
		builder.Add(uint32(i), float64(i%256))
	}
	v := builder.Vector()
	d := make(Dense, 784)
	d.Set(&v)
	for b.Loop() {
		d.Dot(&v)
	}
}
