// Package layers computes the forward and backward pass of a neural network with two hidden layers
// of rectified linear units. Its callers own the weights. Journals of edition 2 must replay to the
// same weights, so no result may change by a single bit.
package layers

import (
	"math"
	"slices"
)

// The two copies of all weights.
const (
	Current  = iota
	Averaged // averaged over the latest steps, which is less noisy but follows changes later
)

// Row has both copies of a row of weights.
type Row [2]Vec

// Pass is the forward and backward pass of a datum, with reusable memory. Unit 0 of both layers is always 1.
type Pass struct {
	Inputs  []Term    // the rows of the first layer with their signals
	Outputs []Term    // the row of each output
	Answer  []float64 // by output

	active []Term // the units of the first layer that are above 0, with their rows
	units  []uint8
	second Vec
}

// Forward sets the answer to the inputs. hidden has the rows of the first layer's units, of which it
// uses one copy.
func (p *Pass) Forward(hidden *[Width]*Row, which int) {
	var first Vec
	Combine(&first, p.Inputs)
	first[0] = 1
	active, units, n := slices.Grow(p.active[:0], Width)[:Width], slices.Grow(p.units[:0], Width)[:Width], 0
	for i, x := range &first {
		units[n] = uint8(i)
		n += int(^math.Float32bits(x) >> 31) // without a branch, which could not be predicted
	}
	for i, unit := range units[:n] {
		active[i] = Term{&hidden[unit%Width][which], first[unit%Width]}
	}
	p.active, p.units = active[:n], units[:n]
	Combine(&p.second, p.active)
	for i, x := range &p.second {
		bits := math.Float32bits(x)
		p.second[i] = math.Float32frombits(bits &^ uint32(int32(bits)>>31))
	}
	p.second[0] = 1
	project(&p.second, p.Outputs)
	p.Answer = p.Answer[:0]
	for _, o := range p.Outputs {
		p.Answer = append(p.Answer, float64(o.X))
	}
}

const (
	// Rate is the learning rate.
	Rate = 0.04
	// damping shortens the steps that would remove much of the loss.
	damping = 0.3
)

// Backward changes the weights of the last forward pass, whose Answer the caller has replaced with the gradient of the loss.
func (p *Pass) Backward(loss float64) {
	const negligible = 1e-4
	outputs := p.Outputs[:0]
	for i, g := range p.Answer {
		if math.Abs(g) > negligible {
			outputs = append(outputs, Term{p.Outputs[i].Row, float32(g)})
		}
	}
	var second, first Vec // the gradients of the layers
	Combine(&second, outputs)
	for i, x := range &p.second {
		isZero := uint32(int32(math.Float32bits(x)-1) >> 31)
		second[i] = math.Float32frombits(math.Float32bits(second[i]) &^ isZero)
	}
	second[0] = 0
	var memory [Width]Term
	back := append(memory[:0], p.active...)
	project(&second, back)
	for i, unit := range p.units {
		first[unit%Width] = back[i].X
	}
	first[0] = 0

	length2 := squares(outputs)*float64(p.second.length2()) + squares(p.active)*float64(second.length2()) +
		squares(p.Inputs)*float64(first.length2())
	if !(length2 < math.MaxFloat32) {
		return
	}
	step := float32(-Rate / (1 + damping*Rate*length2/(2*loss+1e-12)))
	spread(&p.second, step, outputs)
	spread(&second, step, p.active)
	spread(&first, step, p.Inputs)
}

// squares returns the sum of the squared factors.
func squares(terms []Term) float64 {
	var sum float32
	for _, t := range terms {
		sum += float32(t.X * t.X)
	}
	return float64(sum)
}
