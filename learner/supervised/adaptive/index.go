package adaptive

import "slices"

// cellIndex finds the weights of a feature by label in constant time. The zero cellIndex is ready to use.
type cellIndex struct {
	of     *weights
	places []int32 // by label: 1 + the position of its cell, if it has one
}

// reset indexes other weights. Until the next reset, only add may change their labels.
func (x *cellIndex) reset(w *weights) {
	x.of = w
	for i, c := range slices.Backward(w.cells) {
		x.place(c.label, i)
	}
}

func (x *cellIndex) place(l Label, i int) {
	if int(l) >= len(x.places) {
		x.places = append(x.places, make([]int32, int(l)+1-len(x.places))...)
	}
	x.places[l] = int32(i + 1)
}

// find returns the cell of a label, or nil. Places of earlier weights are recognized by the label.
func (x *cellIndex) find(l Label) *cell {
	if int(l) < len(x.places) {
		if i := int(x.places[l]) - 1; i >= 0 && i < len(x.of.cells) && x.of.cells[i].label == l {
			return &x.of.cells[i]
		}
	}
	return nil
}

// weight returns the weight for a label.
func (x *cellIndex) weight(l Label) float32 {
	if c := x.find(l); c != nil {
		return c.weight
	}
	return 0
}

// add adds to the weight for a label.
func (x *cellIndex) add(l Label, weight float32) {
	if c := x.find(l); c != nil {
		c.weight += weight
		return
	}
	x.place(l, len(x.of.cells))
	x.of.cells = append(x.of.cells, cell{l, weight})
}
