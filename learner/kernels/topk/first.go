package topk

import "slices"

// First keeps the values that come first in a given order, without sorting all that are added.
type First[T any] struct {
	size    int
	compare func(a, b T) int
	list    []T
	cut     bool // whether list has been trimmed, so values that sort after list[size-1] can be skipped
}

// NewFirst returns a selection of up to size values. It reuses the memory of a list, which may be nil.
func NewFirst[T any](size int, compare func(a, b T) int, memory []T) *First[T] {
	return &First[T]{size: size, compare: compare, list: memory[:0]}
}

// Add adds a value.
func (s *First[T]) Add(x T) {
	if s.size == 0 || s.cut && s.compare(x, s.list[s.size-1]) > 0 {
		return
	}
	s.list = append(s.list, x)
	if len(s.list)/2 >= s.size {
		s.trim()
	}
}

// Sorted returns the first values in their order.
func (s *First[T]) Sorted() []T {
	if len(s.list) > s.size {
		s.trim()
	}
	slices.SortFunc(s.list, s.compare)
	return s.list
}

// trim keeps the first values in any order, except that the last of them comes last. This is quickselect.
func (s *First[T]) trim() {
	const short, maxRounds = 12, 32 // sorting the rest bounds the time for unlucky pivots
	rest, last := s.list, s.size-1
	for round := 0; round < maxRounds && len(rest) > short; round++ {
		if n := s.partition(rest); last < n {
			rest = rest[:n]
		} else {
			rest, last = rest[n:], last-n
		}
	}
	slices.SortFunc(rest, s.compare)

	s.list = s.list[:s.size]
	s.cut = true
}

// partition reorders a list so that none of its first n values comes after any of the others. Neither part is empty.
func (s *First[T]) partition(list []T) (n int) {
	pivot := list[(len(list)-1)/2]
	for i, j := 0, len(list)-1; ; i, j = i+1, j-1 {
		for s.compare(list[i], pivot) < 0 {
			i++
		}
		for s.compare(list[j], pivot) > 0 {
			j--
		}
		if i >= j {
			return j + 1
		}
		list[i], list[j] = list[j], list[i]
	}
}
