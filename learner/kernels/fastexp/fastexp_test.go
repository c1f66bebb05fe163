package fastexp

import (
	"math"
	"testing"
)

func TestOf(t *testing.T) {
	for x := 0.0; x >= -700; x -= 0.00137 {
		if got, want := Of(x), math.Exp(x); math.Abs(got-want) > 3e-16 {
			t.Fatalf("Of(%v) = %v, want %v", x, got, want)
		}
	}
	if Of(math.Inf(-1)) != 0 || !math.IsNaN(Of(math.NaN())) {
		t.Error("numbers out of range")
	}
}
