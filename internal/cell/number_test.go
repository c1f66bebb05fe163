package cell

import (
	"math"
	"math/rand/v2"
	"strconv"
	"strings"
	"testing"
)

// sameAsStrconv fails unless a text is read to the same bits as by strconv, or refused by both.
func sameAsStrconv(t *testing.T, text string) {
	t.Helper()
	want, err := strconv.ParseFloat(text, 64)
	valid := err == nil && strings.Trim(text, "0123456789.+-eE") == "" && !strings.ContainsAny(text, "xX_")
	if got, ok := Point.Parse(text); ok != valid || ok && math.Float64bits(got) != math.Float64bits(want) {
		t.Fatalf("%q: %v, %v; want %v, %v", text, got, ok, want, valid)
	}
}

func TestDecimalsAreExact(t *testing.T) {
	const characters = "01234567890123456789012345678900..-+e"
	r := rand.New(rand.NewPCG(1, 2))
	for range 100000 {
		text := make([]byte, r.IntN(19))
		for i := range text {
			text[i] = characters[r.IntN(len(characters))]
		}
		sameAsStrconv(t, string(text))
	}
}

func FuzzDecimal(f *testing.F) {
	for _, text := range []string{"", "-", ".", "-0", "-.0", "5.", "1..2", "1.2.3", "--1", "999999999999999", "9007199254740993", ".00000000000001", "NaN", "0x1p2"} {
		f.Add(text)
	}
	f.Fuzz(sameAsStrconv)
}
