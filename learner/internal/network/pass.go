package network

import (
	"math"
	"slices"

	"github.com/jubatus/jubatus-go/learner/internal/fastexp"
)

// pass is the forward and backward pass of a datum through the weights, with reusable memory.
type pass struct {
	signals
	inputs  []term
	active  []term // the units of the first layer that are above 0, with their rows
	units   []uint8
	second  vec
	outputs []term
	answer  []float64 // by output
}

// forward sets the answer to the signals: logits, or a standardized value. Unused slots count as 0.
func (p *pass) forward(w *weights, which int) {
	p.inputs = p.inputs[:0]
	for _, s := range p.list {
		if r := w.slots[s.slot]; r != nil {
			p.inputs = append(p.inputs, term{&r[which], s.x})
		}
	}
	var first vec
	combine(&first, p.inputs)
	first[0] = 1
	active, units, n := slices.Grow(p.active[:0], width)[:width], slices.Grow(p.units[:0], width)[:width], 0
	for i, x := range &first {
		units[n] = uint8(i)
		n += int(^math.Float32bits(x) >> 31) // without a branch, which could not be predicted
	}
	for i, unit := range units[:n] {
		active[i] = term{&w.slots[firstUnit+uint32(unit)][which], first[unit%width]}
	}
	p.active, p.units = active[:n], units[:n]
	combine(&p.second, p.active)
	for i, x := range &p.second {
		bits := math.Float32bits(x)
		p.second[i] = math.Float32frombits(bits &^ uint32(int32(bits)>>31))
	}
	p.second[0] = 1

	p.outputs, p.answer = p.outputs[:0], p.answer[:0]
	for _, o := range w.outputs {
		p.outputs = append(p.outputs, term{row: &o.row[which]})
	}
	project(&p.second, p.outputs)
	for _, o := range p.outputs {
		p.answer = append(p.answer, float64(o.x))
	}
}

// softmax converts logits to probabilities.
func softmax(x []float64) {
	top, sum := slices.Max(x), 0.0
	for i := range x {
		x[i] = fastexp.Of(x[i] - top)
		sum += x[i]
	}
	for i := range x {
		x[i] /= sum
	}
}

const (
	rate = 0.04
	// damping shortens the steps that would remove much of the loss.
	damping = 0.3
	// sure is the probability of the right label from which on there is nothing to learn.
	sure = 0.998
	// largestError limits the error of a value, in standard deviations.
	largestError = 3
)

// classify makes a step of gradient descent on the log loss of the output with an index.
func (p *pass) classify(w *weights, right int) {
	p.forward(w, current)
	softmax(p.answer)
	if probability := p.answer[right]; probability < sure {
		p.answer[right]--
		p.backward(-math.Log(probability + 1e-6))
	}
}

// approach makes a step of gradient descent on the squared error from a standardized value.
func (p *pass) approach(w *weights, target float64) {
	p.forward(w, current)
	off := min(max(p.answer[0]-target, -largestError), largestError)
	p.answer[0] = off
	p.backward(off * off / 2)
}

// backward changes the weights of the last forward pass, whose answer has become the gradient of a loss.
func (p *pass) backward(loss float64) {
	const negligible = 1e-4
	outputs := p.outputs[:0]
	for i, g := range p.answer {
		if math.Abs(g) > negligible {
			outputs = append(outputs, term{p.outputs[i].row, float32(g)})
		}
	}
	var second, first vec // the gradients of the layers
	combine(&second, outputs)
	for i, x := range &p.second {
		isZero := uint32(int32(math.Float32bits(x)-1) >> 31)
		second[i] = math.Float32frombits(math.Float32bits(second[i]) &^ isZero)
	}
	second[0] = 0
	var memory [width]term
	back := append(memory[:0], p.active...)
	project(&second, back)
	for i, unit := range p.units {
		first[unit%width] = back[i].x
	}
	first[0] = 0

	length2 := squares(outputs)*float64(p.second.length2()) + squares(p.active)*float64(second.length2()) +
		squares(p.inputs)*float64(first.length2())
	if !(length2 < math.MaxFloat32) {
		return
	}
	step := float32(-rate / (1 + damping*rate*length2/(2*loss+1e-12)))
	spread(&p.second, step, outputs)
	spread(&second, step, p.active)
	spread(&first, step, p.inputs)
}

// squares returns the sum of the squared factors.
func squares(terms []term) float64 {
	var sum float32
	for _, t := range terms {
		sum += float32(t.x * t.x)
	}
	return float64(sum)
}
