package neural

import (
	"math"
	"slices"

	"github.com/jubatus/jubatus-go/learner/kernels/fastexp"
	"github.com/jubatus/jubatus-go/learner/kernels/layers"
)

// pass is the forward and backward pass of a datum through the weights, with reusable memory.
type pass struct {
	signals
	layers.Pass
}

// forward sets the answer to the signals: logits, or a standardized value. Unused slots count as 0.
func (p *pass) forward(w *weights, which int) {
	p.Inputs = p.Inputs[:0]
	for _, s := range p.list {
		if r := w.slots[s.slot]; r != nil {
			p.Inputs = append(p.Inputs, layers.Term{Row: &r[which], X: s.x})
		}
	}

	p.Outputs = p.Outputs[:0]
	for _, o := range w.outputs {
		p.Outputs = append(p.Outputs, layers.Term{Row: &o.row[which]})
	}
	p.Forward((*[width]*row)(w.slots[firstUnit:]), which)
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
	// sure is the probability of the right label at which there is nothing left to learn.
	sure = 0.998
	// largestError limits the error of a value, in standard deviations.
	largestError = 3
)

// classify makes a step of gradient descent on the log loss of the output with an index.
func (p *pass) classify(w *weights, right int) {
	p.forward(w, current)
	softmax(p.Answer)
	if probability := p.Answer[right]; probability < sure {
		p.Answer[right]--
		p.Backward(-math.Log(probability + 1e-6))
	}
}

// approach makes a step of gradient descent on the squared error from a standardized value.
func (p *pass) approach(w *weights, target float64) {
	p.forward(w, current)
	off := min(max(p.Answer[0]-target, -largestError), largestError)
	p.Answer[0] = off
	p.Backward(off * off / 2)
}
