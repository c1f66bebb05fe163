package shape

import (
	"cmp"
	"iter"
)

// MovesWith reports whether two columns put their rows in the same order, or in the opposite one. It compares pairs of
// the rows that both samples have. Of the pairs that differ in both columns, the share tolerance may contradict the others.
func (t *Tracker) MovesWith(other *Tracker, tolerance float64) bool {
	const fewest = 16 // the pairs needed to rule out an accident
	var alike, opposite float64
	var previous [2]float64
	first := true
	for values := range t.sharedRows(other) {
		if !first {
			switch cmp.Compare(values[0], previous[0]) * cmp.Compare(values[1], previous[1]) {
			case 1:
				alike++
			case -1:
				opposite++
			}
		}
		previous, first = values, false
		if min(alike, opposite) > tolerance*inputSample {
			return false
		}
	}
	pairs := alike + opposite
	return pairs >= fewest && min(alike, opposite) <= tolerance*pairs
}

// sharedRows yields the values of each row that is in both samples. The order is that of the priorities, which are random.
func (t *Tracker) sharedRows(other *Tracker) iter.Seq[[2]float64] {
	return func(yield func([2]float64) bool) {
		a, b := t.sample, other.sample
		for len(a) > 0 && len(b) > 0 {
			switch cmp.Compare(a[0].priority, b[0].priority) {
			case -1:
				a = a[1:]
			case 1:
				b = b[1:]
			default:
				if !yield([2]float64{a[0].value, b[0].value}) {
					return
				}
				a, b = a[1:], b[1:]
			}
		}
	}
}
