package parquetfile

import (
	"math"
	"testing"
)

// Numbers of half precision stay different and in order.
func TestFloat16(t *testing.T) {
	for bits := range uint16(0x7bff) {
		if x, next := float16(bits), float16(bits+1); !(x < next) || float16(bits|0x8000) != -x || math.IsInf(next, 0) {
			t.Fatalf("%#x is %v, and the next %v", bits, x, next)
		}
	}
}
