package deep

import (
	"math"
	"slices"

	"github.com/jubatus/jubatus-go/learner/kernels/layers"
	"github.com/jubatus/jubatus-go/learner/supervised/stacked/flat"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// Inputs are hashed into slots. Each slot has a row of weights, and so has each unit of the first layer
// and each output.
const (
	valueSlots = 1 << 12 // the slots for numbers and categories
	knotSlots  = 1 << 12
	firstUnit  = valueSlots + knotSlots
	slots      = firstUnit + layers.Width
)

// weights are a network's weights. The zero value has none yet.
type weights struct {
	rows    []layers.Row // the rows of the hidden units, then those of the slots in the order of their first use
	slots   []uint16     // the slot of each row
	places  []uint16     // by slot: the index of its row plus 1, or 0
	outputs []layers.Row // by label; a regression has two
	decayed decay        // the decay since the last MIX
	unsent  decay        // the decay since the last diff
}

// initial returns the starting weights of a slot, which are the same on all servers.
func initial(slot uint16) (r layers.Row) {
	switch {
	case slot < valueSlots:
		r.Randomize(uint32(slot), 0.2)
	case slot >= firstUnit:
		r.Randomize(uint32(slot), 1/math.Sqrt(layers.Width))
	}
	return r
}

// use returns the row of a slot, and adds it if necessary. Adding a row invalidates earlier results.
func (w *weights) use(slot uint16) *layers.Row {
	if w.places == nil {
		w.places = make([]uint16, slots)
		for unit := range uint16(layers.Width) {
			w.use(firstUnit + unit)
		}
	}
	if w.places[slot] == 0 {
		if n := len(w.rows); n == cap(w.rows) { // append would copy the rows more often
			w.rows = append(make([]layers.Row, 0, min(2*n+layers.Width, slots)), w.rows...)
		}
		w.rows, w.slots = append(w.rows, initial(slot)), append(w.slots, slot)
		w.places[slot] = uint16(len(w.rows))
	}
	return &w.rows[w.places[slot]-1]
}

// output is like use for a label.
func (w *weights) output(label int) *layers.Row {
	for len(w.outputs) <= label {
		w.outputs = append(w.outputs, layers.Row{})
	}
	return &w.outputs[label]
}

// set makes the weights a copy of other.
func (w *weights) set(other *weights) {
	*w = weights{
		rows:  append(slices.Grow(w.rows[:0], cap(other.rows)), other.rows...),
		slots: slices.Clone(other.slots), places: slices.Clone(other.places), outputs: slices.Clone(other.outputs),
		decayed: other.decayed, unsent: other.unsent,
	}
}

// each calls a function for all rows.
func (w *weights) each(do func(r *layers.Row)) {
	for _, list := range [...][]layers.Row{w.rows, w.outputs} {
		for i := range list {
			do(&list[i])
		}
	}
}

// decay shrinks the current weights for a number of periods, and moves their average towards them by a share.
func (w *weights) decay(periods, share float64) {
	factor := float32(1 - periods*period*layers.Rate/1000)
	w.each(func(r *layers.Row) { r.Decay(factor, float32(min(share, 1))) })
	w.decayed.add(float64(factor), min(share, 1))
	w.unsent.add(float64(factor), min(share, 1))
}

// append appends [slots, [their row…], [the row of each output…]].
func (w *weights) append(b []byte) []byte {
	b = flat.Append(mpack.AppendArrayHeader(b, 3), w.slots)
	for _, list := range [...][]layers.Row{w.rows, w.outputs} {
		b = mpack.AppendArrayHeader(b, len(list))
		for i := range list {
			b = list[i].Append(b)
		}
	}
	return b
}

// readWeights reads what append wrote with at most the given number of outputs.
func readWeights(d *mpack.Decoder, outputs int) (w weights) {
	d.ArrayOf(3)
	used := flat.Read[uint16](d)
	d.ArrayOf(len(used))
	for i := 0; i < len(used) && flat.Require(d, used[i] < slots); i++ {
		w.use(used[i]).Read(d)
	}
	for i, n := 0, d.Array(); i < n && flat.Require(d, n <= outputs); i++ {
		w.output(i).Read(d)
	}
	return w
}
