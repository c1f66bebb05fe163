// Package tight grows and edits slices with little spare capacity, for slices that are so numerous that append would waste much
// memory.
package tight

import "slices"

// Grow returns a list with room for n more elements. A list that is full grows by about an eighth.
func Grow[T any](list []T, n int) []T {
	if len(list)+n <= cap(list) {
		return list
	}

	larger := slices.Grow([]T(nil), len(list)+max(n, len(list)/8)) // unlike make, this uses all of a size class
	return append(larger, list...)
}

// Insert inserts a value at an index.
func Insert[T any](list []T, at int, value T) []T {
	list = Grow(list, 1)[:len(list)+1]
	copy(list[at+1:], list[at:])
	list[at] = value
	return list
}

// Delete removes the element at an index. It moves the shorter part of the list, whose elements must have no pointers.
func Delete[T any](list []T, at int) []T {
	if at >= len(list)/2 {
		return slices.Delete(list, at, at+1)
	}
	copy(list[1:], list[:at])
	return list[1:]
}
