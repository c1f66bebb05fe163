package positioned

import (
	"testing"

	"github.com/jubatus/jubatus-go/rpc/wire/positions"
)

// A source has at most one running call. A call that is refused claims none of its sources.
func TestClaims(t *testing.T) {
	a, b, c := positions.Range{Source: "a"}, positions.Range{Source: "b"}, positions.Range{Source: "c"}
	var claims Claims
	expect := func(want bool, ranges ...positions.Range) {
		t.Helper()
		if got := claims.Take(ranges); got != want {
			t.Errorf("Take(%v) is %t, want %t", ranges, got, want)
		}
	}

	expect(true, a, b)
	expect(false, c, b)
	expect(true, c)
	expect(false, a)

	claims.Release([]positions.Range{a, b})
	expect(true, b, a)
	expect(false, c)
}
