package prequential

import "iter"

// latest keeps the latest values, up to many.
type latest[T any] struct {
	list   []T
	oldest int // once the list is full
}

func (l *latest[T]) add(x T) {
	if len(l.list) < many {
		l.list = append(l.list, x)
		return
	}
	l.list[l.oldest] = x
	if l.oldest++; l.oldest == many {
		l.oldest = 0
	}
}

// newest returns the value that was added last, or nil.
func (l *latest[T]) newest() *T {
	if len(l.list) == 0 {
		return nil
	}
	return &l.list[(l.oldest+len(l.list)-1)%len(l.list)]
}

// last yields the last n values, the oldest first.
func (l *latest[T]) last(n int) iter.Seq[*T] {
	return func(yield func(*T) bool) {
		for i := max(0, len(l.list)-n); i < len(l.list); i++ {
			if !yield(&l.list[(l.oldest+i)%len(l.list)]) {
				return
			}
		}
	}
}
