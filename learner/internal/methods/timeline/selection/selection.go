// Package selection finds the first values in any order without sorting all of them.
package selection

import "slices"

// First keeps the first of the values that are added.
type First[T any] struct {
	size    int
	compare func(a, b T) int
	list    []T
	cut     bool // whether list[size-1] bounds the result
}

// New returns a selection of up to size values. It reuses the memory of a list, which may be nil.
func New[T any](size int, compare func(a, b T) int, memory []T) *First[T] {
	return &First[T]{size: size, compare: compare, list: memory[:0]}
}

// Add adds a value.
func (s *First[T]) Add(x T) {
	if s.size == 0 || s.cut && s.compare(x, s.list[s.size-1]) > 0 {
		return
	}
	s.list = append(s.list, x)
	if len(s.list)/2 >= s.size {
		s.list, s.cut = s.Sorted(), true
	}
}

// Sorted returns the first values in their order.
func (s *First[T]) Sorted() []T {
	slices.SortFunc(s.list, s.compare)
	return s.list[:min(len(s.list), s.size)]
}
