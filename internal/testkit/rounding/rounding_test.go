//go:build !amd64.v3

package rounding

import (
	"runtime"
	"testing"
)

func TestFused(t *testing.T) {
	want, known := map[string]bool{"arm64": true, "amd64": false}[runtime.GOARCH]
	if !known {
		t.Skip("the test knows only arm64 and amd64")
	}

	if Fused != want {
		t.Errorf("Fused = %v on %s", Fused, runtime.GOARCH)
	}
	if got := Tolerance(0, 1); (got == 1) != want {
		t.Errorf("the tolerance is %v on %s", got, runtime.GOARCH)
	}
}
