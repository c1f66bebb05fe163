package linear

import (
	"slices"
	"unsafe"

	"github.com/jubatus/jubatus-go/learner/internal/stacked/flat"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// row is the state of a feature.
type row [4]float32

// The elements of a row.
const (
	squaresAt = iota // the sum of squared gradients
	weightAt
	lagAt   // the average of all past weights is the weight less lag/clock
	countAt // the examples that had the feature, if it is a word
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
	garbage int // numbers in cells that belong to no span
}

// span is the cells of a feature. Dense ones are a weight and a lag for each of the first labels, a
// multiple of denseStep. Sparse ones are a label, a weight and a lag: most words occur with few labels.
type span struct {
	at     uint64
	n, cap uint32 // in numbers
	dense  bool
}

const denseStep = 4

// grow adds empty features until there are n.
func (t *table) grow(n int) {
	for len(t.rows) < n {
		if t.rows = append(roomy(t.rows, 1), row{}); t.wide {
			t.spans = append(t.spans, span{})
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

// add adds to the weight and the lag of a feature for one of some labels.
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

// cell returns the weight and the lag of a feature for one of some labels, and adds them if necessary. Cells
// are dense while at least about a quarter of them are in use, which bounds their memory.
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
	dense := labels <= 4*(used+2)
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
	t.spans[id].n, t.spans[id].dense = 0, dense
	if !dense {
		copy(t.resize(id, uint32(len(old))), old)
		return
	}
	cells := t.resize(id, uint32(2*((labels+denseStep-1)&^(denseStep-1))))
	for i := 0; i < len(old); i += 3 {
		copy(cells[2*int(old[i]):], old[i+1:i+3])
	}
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
	s.n = n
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
				s.n = uint32(i + copy(cells[i:], cells[i+3:]))
				break
			}
		}
	}
}

// set makes a feature the same as one of another table, which is as wide.
func (t *table) set(id uint32, other *table, from uint32) {
	t.grow(int(id) + 1)
	if t.rows[id] = other.rows[from]; t.wide {
		t.spans[id].n, t.spans[id].dense = 0, other.spans[from].dense
		copy(t.resize(id, other.spans[from].n), other.of(from))
	}
}

// merge adds a feature of another table, times a factor. The count is added or subtracted whole. numbers
// has the own label for each of the other table, or -1, and is nil if they are the same.
func (t *table) merge(id uint32, other *table, from uint32, factor float32, numbers []int, labels int) {
	t.grow(int(id) + 1)
	r, add := &t.rows[id], other.rows[from]
	if factor < 0 {
		add[countAt] = -add[countAt]
	}
	r[squaresAt], r[countAt] = max(r[squaresAt]+float32(factor*add[squaresAt]), 0), max(r[countAt]+add[countAt], 0)
	if !t.wide && numbers == nil {
		t.add(id, 1, labels, factor*add[weightAt], factor*add[lagAt])
		return
	}
	other.each(from, func(label int, weight, lag float32) {
		if numbers == nil {
			t.add(id, label, labels, factor*weight, factor*lag)
		} else if label < len(numbers) && numbers[label] >= 0 {
			t.add(id, numbers[label], labels, factor*weight, factor*lag)
		}
	})
}

// scale multiplies all of a feature but its count.
func (t *table) scale(id uint32, factor float32) {
	for i := range countAt {
		t.rows[id][i] *= factor
	}
	if !t.wide {
		return
	}
	for i, cells := 0, t.of(id); i < len(cells); i++ {
		if t.spans[id].dense || i%3 > 0 {
			cells[i] *= factor
		}
	}
}

// append appends [rows] or, if the table is wide, [rows, lengths, cells]. The length of a feature's
// cells is doubled, and 1 is added if they are dense.
func (t *table) append(b []byte) []byte {
	numbers := unsafe.Slice((*float32)(unsafe.Pointer(unsafe.SliceData(t.rows))), len(row{})*len(t.rows))
	if !t.wide {
		return flat.Append(mpack.AppendArrayHeader(b, 1), numbers)
	}
	lengths, cells := make([]uint32, len(t.spans)), make([]float32, 0, len(t.cells)-t.garbage)
	for id, s := range t.spans {
		if lengths[id], cells = 2*s.n, append(cells, t.of(uint32(id))...); s.dense {
			lengths[id]++
		}
	}
	return flat.Append(flat.Append(flat.Append(mpack.AppendArrayHeader(b, 3), numbers), lengths), cells)
}

// readTable reads what append wrote for n features and some labels.
func readTable(d *mpack.Decoder, n, labels int) (t table) {
	const largest = 1e25 // so that no score overflows
	parts := d.Array()
	numbers := flat.Within[float32](d, largest)
	if !flat.Require(d, len(numbers) == len(row{})*n && (parts == 3 || parts == 1 && labels <= 2)) {
		return table{}
	}
	t.rows = unsafe.Slice((*row)(unsafe.Pointer(unsafe.SliceData(numbers))), n)
	flat.Require(d, !slices.ContainsFunc(t.rows, func(r row) bool { return r[squaresAt] < 0 || r[countAt] < 0 }))
	if parts == 1 {
		return t
	}
	lengths, at := flat.Read[uint32](d), uint64(0)
	t.wide, t.cells, t.spans = true, flat.Within[float32](d, largest), make([]span, len(lengths))
	for id, length := range lengths {
		t.spans[id] = span{at, length / 2, length / 2, length%2 == 1}
		if at += uint64(length / 2); !flat.Require(d, at <= uint64(len(t.cells)) && t.valid(uint32(id), labels)) {
			break
		}
	}
	if !flat.Require(d, len(lengths) == n) {
		return table{}
	}
	return t
}

// valid reports whether a feature has only cells for some labels.
func (t *table) valid(id uint32, labels int) bool {
	cells := t.of(id)
	if t.spans[id].dense {
		return len(cells)%(2*denseStep) == 0 && len(cells)/2 < labels+denseStep &&
			!slices.ContainsFunc(cells[min(2*labels, len(cells)):], func(x float32) bool { return x != 0 })
	}
	for i := 0; i < len(cells); i += 3 {
		if !(0 <= cells[i] && cells[i] < float32(labels)) {
			return false
		}
	}
	return len(cells)%3 == 0
}
