package cells

import (
	"math/rand/v2"
	"slices"
	"testing"
)

func TestDifferAllCountsLikeGo(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	other := half{1, 2, 3, 4}
	halves := []half{other, {^other[0], ^other[1], ^other[2], ^other[3]}}
	for range 20 {
		halves = append(halves, half{random.Uint64(), random.Uint64(), random.Uint64(), random.Uint64()})
	}

	for n := range len(halves) {
		got, want := make([]uint16, n+1), make([]uint16, n+1)
		differAll(got, halves[:n], &other)
		differAllGo(want, halves[:n], &other)
		if !slices.Equal(got, want) {
			t.Errorf("got %v, want %v", got, want)
		}
	}
}

func TestExcludingBitsExcludeNoCandidate(t *testing.T) {
	const distance, square = 3, 9
	for _, bound := range []float32{0, 1e-5, 0.1, 4.5, 8.999, square, 20, infinity} {
		for bits := int(excludingBits(square, bound)); bits < len(cosines256); bits++ {
			nearest := max(distance*cosines256[bits], 0)
			if least := square + nearest*(nearest-2*distance*cosines256[bits]); least < bound {
				t.Errorf("%d bits are excluded, but allow %v, which is below %v", bits, least, bound)
			}
		}
	}

	if got := excludingBits(square, square/2.0); got > 80 {
		t.Errorf("an angle of 45 degrees is 64 bits, but only %d exclude a row", got)
	}
	if got := excludingBits(0, 0); int(got) < len(cosines256) {
		t.Errorf("%d bits exclude a row for a query at the center", got)
	}
}
