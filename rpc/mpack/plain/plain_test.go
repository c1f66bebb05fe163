package plain

import (
	"bytes"
	"math"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/rpc"
)

// The library writes the same bytes as package mpack, on both sides of each boundary between encodings.
func FuzzSameBytes(f *testing.F) {
	for _, n := range []int64{0, 31, 32, 127, 128, 255, 256, 65535, 65536, 1<<31 - 1, 1 << 31, 1<<32 - 1, 1 << 32, math.MaxInt64} {
		text := strings.Repeat("\xd9", int(min(n, 65536)))
		f.Add(n, text)
		f.Add(-n-1, text)
	}
	f.Fuzz(func(t *testing.T, n int64, text string) {
		values := []any{n, uint64(n), int32(n), float64(n), n > 0, text, []byte(text + "."), []any{map[string]string{text: text}}}
		want, err := rpc.AppendArgs([]byte("before"), values...)
		if got := Append([]byte("before"), values); err != nil || !bytes.Equal(got, want) {
			t.Errorf("got %.80x, want %.80x (%v)", got, want, err)
		}
	})
}
