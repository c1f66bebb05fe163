// Package topk selects the k best of many scored rows. The order is total:
// rows with the same score are ordered by their numbers, and NaN comes last.
package topk

import (
	"cmp"
	"slices"
)

// Item is a row and its score.
type Item[X cmp.Ordered] struct {
	X   X
	Row uint32
}

// Smallest collects the rows with the smallest scores. Its memory is reused for
// the next selection. Call Reset first; the zero value selects nothing.
type Smallest[X cmp.Ordered] struct {
	// Tie, if set, reports whether row a precedes row b if their scores are
	// equal. The default is the order of row numbers.
	Tie func(a, b uint32) bool

	items []Item[X] // once full, a heap with the last item on top
	limit int
}

// keep is the maximum number of items for which Reset keeps memory.
const keep = 1 << 16

// Reset starts a selection of at most limit rows. Memory is only allocated as
// rows are added, so the limit may be arbitrarily high.
func (s *Smallest[X]) Reset(limit int) {
	if cap(s.items) > keep {
		s.items = nil
	}
	s.items, s.limit = s.items[:0], max(limit, 0)
}

// Len returns the number of rows selected so far.
func (s *Smallest[X]) Len() int { return len(s.items) }

// Full reports whether another row would have to replace a selected one.
func (s *Smallest[X]) Full() bool { return len(s.items) >= s.limit }

// Last returns the last of the selected rows, or false if the selection is not
// full or empty. Unless Tie is set, a row with a higher number is only selected
// if its score is smaller.
func (s *Smallest[X]) Last() (Item[X], bool) {
	if !s.Full() || len(s.items) == 0 {
		return Item[X]{}, false
	}
	return s.items[0], true
}

// Add adds a row if it is among the best, and reports whether it is.
func (s *Smallest[X]) Add(x X, row uint32) bool {
	item := Item[X]{x, row}
	if len(s.items) < s.limit {
		s.items = append(s.items, item)
		if len(s.items) == s.limit {
			for i := len(s.items)/2 - 1; i >= 0; i-- {
				s.sink(i)
			}
		}
		return true
	}
	if len(s.items) == 0 || !s.before(item, s.items[0]) {
		return false
	}
	s.items[0] = item
	s.sink(0)
	return true
}

// Sorted ends the selection and returns it in order. The result is valid until
// the next Reset.
func (s *Smallest[X]) Sorted() []Item[X] {
	slices.SortFunc(s.items, func(a, b Item[X]) int {
		if s.before(a, b) {
			return -1
		}
		return 1
	})
	return s.items
}

// before reports whether a precedes b.
func (s *Smallest[X]) before(a, b Item[X]) bool {
	switch {
	case a.X < b.X:
		return true
	case a.X > b.X:
		return false
	case a.X != b.X && (a.X == a.X) != (b.X == b.X):
		return a.X == a.X
	case s.Tie != nil:
		return s.Tie(a.Row, b.Row)
	default:
		return a.Row < b.Row
	}
}

// sink restores the heap order by moving an item down.
func (s *Smallest[X]) sink(i int) {
	for {
		child := 2*i + 1
		if child >= len(s.items) {
			return
		}
		if right := child + 1; right < len(s.items) && s.before(s.items[child], s.items[right]) {
			child = right
		}
		if !s.before(s.items[i], s.items[child]) {
			return
		}
		s.items[i], s.items[child] = s.items[child], s.items[i]
		i = child
	}
}
