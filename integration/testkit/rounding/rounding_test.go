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
	if got := SameText("4.198657086954422", "4.198657086954423"); got != want {
		t.Errorf("SameText = %v for the last digit on %s", got, runtime.GOARCH)
	}
}

func TestNearlySame(t *testing.T) {
	const text = `{"id":"12","score":4.198657086954422}`
	for other, want := range map[string]bool{
		`{"id":"12","score":4.198657086954423}`:  true,
		`{"id":"12","score":4.198657}`:           false,
		`{"id":"13","score":4.198657086954422}`:  false,
		`{"id":"12","score":-4.198657086954422}`: false,
	} {
		if got := nearlySame(text, other); got != want {
			t.Errorf("%s: got %v", other, got)
		}
	}
}
