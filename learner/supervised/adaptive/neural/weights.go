package neural

import (
	"math"
	"slices"
	"strings"

	"github.com/jubatus/jubatus-go/learner/kernels/layers"
)

// Names of inputs are hashed into slots. Each slot has a row of weights, and so has each unit of the
// first layer and each output. Unit 0 of both layers is always 1.
const (
	valueSlots = 1 << 12 // the slots for numbers and categories
	knotSlots  = 1 << 12
	firstUnit  = valueSlots + knotSlots
	slots      = firstUnit + width
)

const width, current, averaged = layers.Width, layers.Current, layers.Averaged

type row = layers.Row

// output is the output unit of a label, or the only output of a regression.
type output struct {
	label string
	row
}

// weights are a network's weights. The zero value has none yet.
type weights struct {
	slots   *[slots]*row // nil for unused slots
	used    []uint32
	outputs []*output // in the order of their labels
}

// initial returns the starting weights of a slot. They depend only on its number, so that all
// servers start alike.
func initial(slot uint32) *row {
	r := new(row)
	switch {
	case slot < valueSlots:
		r.Randomize(slot, 0.2)
	case slot >= firstUnit:
		r.Randomize(slot, 1/math.Sqrt(width))
	}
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
		r.Decay(factor, share)
	}
}

// flush sets tiny weights to 0 before they become subnormal, which some processors are slow with.
func (w *weights) flush() {
	for r := range w.all {
		r.Flush()
	}
}
