package network

import (
	"math"
	"slices"
	"strings"
)

// Names of inputs are hashed into slots. Each slot has a row of weights, and so has each unit of the
// first layer and each output. Unit 0 of both layers is always 1.
const (
	valueSlots = 1 << 12 // of numbers and categories
	knotSlots  = 1 << 12
	firstUnit  = valueSlots + knotSlots
	slots      = firstUnit + width
)

// The two copies of all weights.
const (
	current  = iota
	averaged // over the latest steps, which is less noisy but follows changes later
)

// row has both copies of a row of weights.
type row [2]vec

// output is that of a label, or the only one of a regression.
type output struct {
	label string
	row
}

// weights are those of a network. The zero value has none yet.
type weights struct {
	slots   *[slots]*row // nil for those that are not used
	used    []uint32
	outputs []*output // in the order of their labels
}

// initial returns the first weights of a slot. They depend only on its number, so that all servers
// start alike.
func initial(slot uint32) *row {
	r, deviation := new(row), 0.0
	switch {
	case slot < valueSlots:
		deviation = 0.2
	case slot >= firstUnit:
		deviation = 1 / math.Sqrt(width)
	}
	for i := range r[current] {
		uniform := float64(scramble(uint64(slot)*width+uint64(i))>>11)/(1<<53) - 0.5
		r[current][i] = float32(deviation * math.Sqrt(12) * uniform)
	}
	r[averaged] = r[current]
	return r
}

// use returns the row of a slot, and adds it if necessary.
func (w *weights) use(slot uint32) *row {
	if w.slots == nil {
		w.slots = new([slots]*row)
		for unit := range uint32(width) {
			w.use(firstUnit + unit)
		}
	}
	if w.slots[slot] == nil {
		w.slots[slot], w.used = initial(slot), append(w.used, slot)
	}
	return w.slots[slot]
}

// find returns the index of a label's output, or where to insert it.
func (w *weights) find(label string) (int, bool) {
	return slices.BinarySearchFunc(w.outputs, label, func(o *output, label string) int { return strings.Compare(o.label, label) })
}

// output returns the index of a label's output, and adds it if necessary.
func (w *weights) output(label string) int {
	i, ok := w.find(label)
	if !ok {
		w.outputs = slices.Insert(w.outputs, i, &output{label: strings.Clone(label)})
	}
	return i
}

// all yields all rows.
func (w *weights) all(yield func(*row) bool) {
	for _, slot := range w.used {
		if !yield(w.slots[slot]) {
			return
		}
	}
	for _, o := range w.outputs {
		if !yield(&o.row) {
			return
		}
	}
}

// decay multiplies the current weights by a factor, and moves their average towards them by a share.
func (w *weights) decay(factor, share float32) {
	for r := range w.all {
		combine(&r[current], []term{{&r[current], factor}})
		combine(&r[averaged], []term{{&r[averaged], 1 - share}, {&r[current], share}})
	}
}

// flush sets tiny weights to 0 before they become subnormal, which some processors are slow with.
func (w *weights) flush() {
	for r := range w.all {
		for which := range r {
			for i, x := range &r[which] {
				if max(x, -x) < 1e-12 {
					r[which][i] = 0
				}
			}
		}
	}
}
