// Package rounding lets tests allow for the rounding of processors that fuse a multiplication and an addition, such as arm64.
// Recorded results come from amd64, which does not, so there they stay exact.
package rounding

// Fused reports whether the compiler fuses operations for this processor.
var Fused = multiplyAdd(1+0x1p-30, 1-0x1p-30, -1) != 0

// multiplyAdd rounds the product unless the operations are fused. Inlined, it would be computed during compilation.
//
//go:noinline
func multiplyAdd(x, y, z float64) float64 { return x*y + z }

// Tolerance returns the first value if this processor rounds as amd64 does, and otherwise the second.
func Tolerance(exact, fused float64) float64 {
	if Fused {
		return fused
	}
	return exact
}
