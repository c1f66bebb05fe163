// Package rounding lets tests allow for the rounding of processors that fuse a multiplication and an addition, such as arm64.
// Recorded results come from amd64, which does not, so there they stay exact.
package rounding

import (
	"math"
	"regexp"
	"slices"
	"strconv"
)

// Fused reports whether the compiler fuses operations for this processor.
var Fused = multiplyAdd(1+0x1p-30, 1-0x1p-30, -1) != 0

// multiplyAdd rounds the product unless the operations are fused. Inlined, it would be computed during compilation.
//
//go:noinline
func multiplyAdd(x, y, z float64) float64 { return x*y + z }

// SameText reports whether two texts are equal. If operations are fused, their fractions may differ in the last digits.
func SameText(a, b string) bool { return a == b || Fused && nearlySame(a, b) }

var fraction = regexp.MustCompile(`\d+\.\d+`)

func nearlySame(a, b string) bool {
	sameAround := slices.Equal(fraction.Split(a, -1), fraction.Split(b, -1))
	return sameAround && slices.EqualFunc(fraction.FindAllString(a, -1), fraction.FindAllString(b, -1), func(a, b string) bool {
		x, _ := strconv.ParseFloat(a, 64) // the pattern has checked the syntax
		y, _ := strconv.ParseFloat(b, 64)
		return math.Abs(x-y) <= 1e-12*x
	})
}
