package rowids

import "slices"

// Grow returns a slice with capacity for n more elements. It grows long slices
// by an eighth, where append grows them by a quarter: this wastes less memory,
// and copying more often costs little.
func Grow[T any](s []T, n int) []T {
	const long = 1 << 12
	need := len(s) + n
	if need <= cap(s) {
		return s
	}
	if len(s) < long {
		return slices.Grow(s, n)
	}
	return append(make([]T, 0, max(need, len(s)+len(s)/8)), s...)
}
