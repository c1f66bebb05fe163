package evaluation

// matrix counts pairs of a label and the answer, by their numbers.
type matrix struct {
	first [side * side]uint64 // counts for the labels with the lowest numbers; faster than the map
	rest  map[[2]uint32]uint64
}

const (
	side     = 32
	maxPairs = 1 << 14 // the most pairs in rest
)

func newMatrix() *matrix { return &matrix{rest: map[[2]uint32]uint64{}} }

func (m *matrix) add(label, answer uint32) {
	if label < side && answer < side {
		m.first[label*side+answer]++
		return
	}
	pair := [2]uint32{label, answer}
	if n := m.rest[pair]; n > 0 || len(m.rest) < maxPairs {
		m.rest[pair] = n + 1
	}
}

// all yields the pairs that were counted.
func (m *matrix) all(yield func(pair [2]uint32, n uint64) bool) {
	for i, n := range m.first {
		if n > 0 && !yield([2]uint32{uint32(i / side), uint32(i % side)}, n) {
			return
		}
	}
	for pair, n := range m.rest {
		if !yield(pair, n) {
			return
		}
	}
}
