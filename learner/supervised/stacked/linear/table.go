package linear

// row is the state of a feature.
type row [4]float32

// The elements of a row.
const (
	squaresAt = iota // the sum of squared gradients
	weightAt
	lagAt   // the average of all past weights is the weight less lag/clock
	countAt // the number of examples that had the feature; 0 if it is permanent
)

// table has the weights of features by their numbers.
//
// A narrow table has one weight for each feature, in its row: that of a regression, or the log odds of
// label 1 against label 0. A third label makes it wide. Its weights are then cells by label.
type table struct {
	rows []row

	wide    bool
	spans   []span // by feature
	cells   []float32
	used    int // how many numbers the cells use, without the spare capacity of spans
	garbage int // how many numbers in cells belong to no span
}

// span is the cells of a feature. Dense ones are a weight and a lag for each of the first labels, a
// multiple of denseStep. Sparse ones are a label, a weight and a lag: most words occur with few labels.
type span struct {
	at     uint64
	n, cap uint32 // the length and the capacity, counted in numbers
	dense  bool
}

const denseStep = 4

// reset removes all features, and keeps their memory.
func (t *table) reset() {
	*t = table{rows: t.rows[:0], wide: t.wide, spans: t.spans[:0], cells: t.cells[:0]}
	t.grow(1)
}

// expect makes room for n more features whose cells have the given count of numbers. further has the same meaning as in spacious.
func (t *table) expect(n, numbers, further int) {
	t.rows = spacious(t.rows, n, further)
	if t.wide {
		t.spans, t.cells = spacious(t.spans, n, further), spacious(t.cells, numbers+numbers/4, further)
	}
}

// grow adds empty features until there are n.
func (t *table) grow(n int) {
	for len(t.rows) < n {
		t.rows = append(roomy(t.rows, 1), row{})
		if t.wide {
			t.spans = append(roomy(t.spans, 1), span{})
		}
	}
}

func (t *table) of(id uint32) []float32 {
	s := &t.spans[id]
	return t.cells[s.at:][:s.n]
}

// widen splits each weight into halves for the first two labels, or only for as many as there are.
func (t *table) widen(labels int) {
	t.wide, t.spans = true, make([]span, len(t.rows))
	for id := range t.rows {
		r := &t.rows[id]
		for label, half := range []float32{-0.5, 0.5}[:min(labels, 2)] {
			t.add(uint32(id), label, 3, half*r[weightAt], half*r[lagAt])
		}
		r[weightAt], r[lagAt] = 0, 0
	}
}

// each yields the label, weight and lag of each cell of a feature.
func (t *table) each(id uint32, yield func(label int, weight, lag float32)) {
	if !t.wide {
		r := &t.rows[id]
		yield(0, -r[weightAt]/2, -r[lagAt]/2)
		yield(1, r[weightAt]/2, r[lagAt]/2)
		return
	}
	cells := t.of(id)
	if t.spans[id].dense {
		for i := 0; i < len(cells); i += 2 {
			yield(i/2, cells[i], cells[i+1])
		}
		return
	}
	for i := 0; i < len(cells); i += 3 {
		yield(int(cells[i]), cells[i+1], cells[i+2])
	}
}

// add adds to the weight and the lag of a feature for a label, given the number of labels.
func (t *table) add(id uint32, label, labels int, weight, lag float32) {
	switch {
	case weight == 0 && lag == 0:
	case t.wide:
		c := t.cell(id, label, labels)
		c[0], c[1] = c[0]+weight, c[1]+lag
	default:
		r, sign := &t.rows[id], float32(2*label-1)
		r[weightAt], r[lagAt] = r[weightAt]+sign*weight, r[lagAt]+sign*lag
	}
}

// fitsDense reports whether a feature with cells for used of the labels gets dense cells. At least
// about a quarter of the dense cells are then in use, which bounds their memory.
func fitsDense(used, labels int) bool { return labels <= 4*(used+2) }

// cell returns the weight and the lag of a feature for a label, and adds them if necessary. labels is the number of labels.
func (t *table) cell(id uint32, label, labels int) *[2]float32 {
	s, cells := t.spans[id], t.of(id)
	used := len(cells) / 3
	if s.dense {
		if used = len(cells) / 2; label < used {
			return (*[2]float32)(cells[2*label:])
		}
	}
	for i := 0; i < len(cells) && !s.dense; i += 3 {
		if int(cells[i]) == label {
			return (*[2]float32)(cells[i+1:])
		}
	}
	dense := fitsDense(used, labels)
	if dense || s.dense {
		t.convert(id, dense, labels)
	}
	if dense {
		return (*[2]float32)(t.of(id)[2*label:])
	}
	n := t.spans[id].n
	added := t.resize(id, n+3)[n:]
	added[0] = float32(label)
	return (*[2]float32)(added[1:])
}

// convert makes the cells of a feature dense for a number of labels, or sparse.
func (t *table) convert(id uint32, dense bool, labels int) {
	var memory [48]float32
	old := memory[:0]
	t.each(id, func(label int, weight, lag float32) {
		if weight != 0 || lag != 0 {
			old = append(old, float32(label), weight, lag)
		}
	})
	t.empty(id, dense)
	if !dense {
		copy(t.resize(id, uint32(len(old))), old)
		return
	}
	cells := t.resize(id, uint32(2*((labels+denseStep-1)&^(denseStep-1))))
	for i := 0; i < len(old); i += 3 {
		copy(cells[2*int(old[i]):], old[i+1:i+3])
	}
}

// empty removes the cells of a feature, and sets whether its future cells are dense.
func (t *table) empty(id uint32, dense bool) {
	t.resize(id, 0)
	t.spans[id].dense = dense
}

// resize changes the length of a feature's cells and returns them. New numbers are 0.
func (t *table) resize(id, n uint32) []float32 {
	s := &t.spans[id]
	if n > s.cap {
		if t.garbage > len(t.cells)/2+len(t.spans) {
			t.compact()
		}
		at, size := len(t.cells), max(n, 2*s.n)
		t.cells = roomy(t.cells, int(size))[:at+int(size)]
		copy(t.cells[at:], t.of(id))
		t.garbage += int(s.cap)
		s.at, s.cap = uint64(at), size
	}
	cells := t.cells[s.at:][:n]
	clear(cells[min(s.n, n):])
	t.used, s.n = t.used+int(n)-int(s.n), n
	return cells
}

func (t *table) compact() {
	cells := make([]float32, 0, len(t.cells)-t.garbage)
	for id := range t.spans {
		s, at := &t.spans[id], len(cells)
		cells = append(cells, t.cells[s.at:][:s.cap]...)
		s.at = uint64(at)
	}
	t.cells, t.garbage = cells, 0
}

// erase removes the weights of a label from a wide table.
func (t *table) erase(label int) {
	for id := range t.spans {
		s, cells := &t.spans[id], t.of(uint32(id))
		if s.dense && 2*label < len(cells) {
			clear(cells[2*label:][:2])
		}
		for i := 0; i < len(cells) && !s.dense; i += 3 {
			if int(cells[i]) == label {
				t.resize(uint32(id), uint32(i+copy(cells[i:], cells[i+3:])))
				break
			}
		}
	}
}

// relabel moves the weights of the label from to the label to in a wide table. labels is the number of labels.
func (t *table) relabel(from, to, labels int) {
	for id := range t.spans {
		var moved [2]float32
		t.each(uint32(id), func(label int, weight, lag float32) {
			if label == from {
				moved = [2]float32{weight, lag}
			}
		})
		t.add(uint32(id), to, labels, moved[0], moved[1])
	}
	t.erase(from)
}

// retain is like Index.retain.
func (t *table) retain(ids []uint32) {
	t.used, t.garbage = 0, len(t.cells)
	for i, id := range ids {
		t.rows[i+1] = t.rows[id]
		if t.wide {
			s := t.spans[id]
			t.spans[i+1], t.used, t.garbage = s, t.used+int(s.n), t.garbage-int(s.cap)
		}
	}
	t.rows = t.rows[:len(ids)+1]
	if t.wide {
		t.spans = t.spans[:len(ids)+1]
		t.compact()
	}
}

// set makes a feature a copy of the feature from in another table, which must be as wide.
func (t *table) set(id uint32, other *table, from uint32) {
	t.grow(int(id) + 1)
	t.rows[id] = other.rows[from]
	if t.wide {
		t.empty(id, other.spans[from].dense)
		copy(t.resize(id, other.spans[from].n), other.of(from))
	}
}
