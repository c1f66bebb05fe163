package evaluation

import (
	"iter"
	"time"
)

// latest keeps the latest values, at most as many as the long window has.
type latest[T any] struct {
	list   []T
	oldest int // the index of the oldest value, once the list is full

	// times has for each value how long after origin it has arrived, unless the values have no times. These
	// differences come from the monotonic clock, so setting the system's clock changes no age.
	times  []time.Duration
	origin time.Time
}

// add adds a value with its time of arrival. The time is zero either for all values or for none.
func (l *latest[T]) add(x T, at time.Time) {
	if len(l.list) == 0 {
		l.origin = at
	}
	if !at.IsZero() {
		l.times = put(l.times, l.oldest, at.Sub(l.origin))
	}

	full := len(l.list) == many
	l.list = put(l.list, l.oldest, x)
	if full {
		l.oldest = (l.oldest + 1) % many
	}
}

// put appends x to a ring, or replaces the element at the index oldest if the ring is full.
func put[T any](ring []T, oldest int, x T) []T {
	if len(ring) < many {
		return append(ring, x)
	}
	ring[oldest] = x
	return ring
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
