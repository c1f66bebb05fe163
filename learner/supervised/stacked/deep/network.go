// Package deep is the nonlinear part of edition 3 of the method adaptive: a small neural network for
// numbers and categories. It learns in one pass by replaying recent rows.
package deep

import (
	"math"
	"slices"
	"strconv"

	"github.com/jubatus/jubatus-go/learner/kernels/layers"
	"github.com/jubatus/jubatus-go/learner/supervised/stacked/shape"
)

const (
	maxInputs = 512
	// stepLabels is the number of labels beyond which a step takes a sample of them.
	stepLabels = 512
)

// Network is the neural network of a classifier or a regression. Methods that change it need
// exclusive access; the others may be called concurrently.
type Network struct {
	shared bool
	weights
	base weights  // the weights after the last MIX
	rows float64  // the number of rows that all servers have learned
	own  progress // this server's progress since the last MIX
	local
}

// local is the state that is not mixed.
type local struct {
	ring    ring
	trained uint64 // the rows of the ring, counted as by ring.added, that the weights have learned
	exchange
}

// New returns an empty network. A shared one takes part in MIX.
func New(shared bool) *Network { return &Network{shared: shared} }

// Column is a column with numbers.
type Column struct {
	Hash uint64
	shape.Tracker
}

// Context is what the network needs of its model.
type Context struct {
	Columns []Column
	Labels  []int        // the labels of the answers, in order. A regression has 0 for the target, and 1 for its logarithm
	Target  *shape.Shape // nil for a classifier
	Hidden  *Inputs      // the columns and categories that must not count, also in the rows of the ring; nil if there are none
}

// Inputs are the values of a row.
type Inputs struct {
	Columns    []uint32 // the column of each number, as an index in the context
	Numbers    []float64
	Categories []uint16
}

// Reset removes all values.
func (in *Inputs) Reset() { *in = Inputs{in.Columns[:0], in.Numbers[:0], in.Categories[:0]} }

// Slot returns the element of Inputs.Categories for the hash of a category.
func Slot(hash uint64) uint16 { return uint16(layers.Scramble(hash) % valueSlots) }

// Suits reports whether the network can add anything to a linear model of the inputs.
func (in *Inputs) Suits() bool {
	n := len(in.Numbers) + len(in.Categories)
	return n <= maxInputs && (n > 1 || len(in.Numbers) == 1)
}

// Pass is reusable memory for answers and steps.
type Pass struct {
	layers.Pass
	signals []signal
	labels  []int // a sample of the labels
	hidden  [layers.Width]*layers.Row
}

type signal struct {
	slot uint16
	x    float32
}

// Set sets the inputs for answers. The first signal is the constant, which is followed by three for each
// number and one for each category.
func (p *Pass) Set(c *Context, in *Inputs) {
	const (
		// A number activates the two nearest of the knots on its rank, so that the first layer
		// learns any piecewise linear function of it.
		knots, knotValue = 32, 0.8
		furthest         = 5  // the limit of a standardized number, in standard deviations
		usualInputs      = 16 // with more inputs, all are scaled down
	)
	factor := min(1, math.Sqrt(usualInputs/float64(len(in.Numbers)+len(in.Categories))))
	n := len(in.Numbers)
	s := slices.Grow(p.signals[:0], 1+3*n+len(in.Categories))[:1+3*n+len(in.Categories)]
	s[0] = signal{0, 1}
	for i, x := range in.Numbers { // in a loop without logarithms, the searches overlap in the processor
		column := &c.Columns[in.Columns[i]]
		rank, _ := column.Place(x)
		knot, h := int(rank*knots), column.Hash
		upper, slot, stride := (rank*knots-float64(knot))*knotValue*factor, uint16(h)+uint16(knot)*uint16(h>>32|1), uint16(h>>32|1)
		s[2+3*i] = signal{valueSlots + slot%knotSlots, float32(knotValue*factor - upper)}
		s[3+3*i] = signal{valueSlots + (slot+stride)%knotSlots, float32(upper)}
	}
	for i, x := range in.Numbers {
		column := &c.Columns[in.Columns[i]]
		s[1+3*i] = signal{uint16(column.Hash % valueSlots), float32(clip(column.Log.Score(column.Squash(x)), furthest) * factor)}
	}
	for i, categories := 0, s[1+3*n:]; i < len(categories); i++ {
		categories[i] = signal{in.Categories[i], float32(factor)}
	}
	p.signals = s
	if c.Hidden != nil {
		p.hide(in, c.Hidden)
	}
}

func (p *Pass) hide(in, hidden *Inputs) {
	for i, column := range in.Columns {
		if slices.Contains(hidden.Columns, column) {
			p.Mute(in, i)
		}
	}
	for i, slot := range in.Categories {
		if slices.Contains(hidden.Categories, slot) {
			p.Mute(in, len(in.Numbers)+i)
		}
	}
}

// Mute leaves out one input. The numbers are indexed first, followed by the categories.
func (p *Pass) Mute(in *Inputs, input int) {
	n := len(in.Numbers)
	if input >= n {
		p.signals[1+2*n+input].x = 0
		return
	}
	for i := range 3 {
		p.signals[1+3*input+i].x = 0
	}
}

func clip(x, limit float64) float64 {
	if x > limit {
		return limit
	}
	if x < -limit {
		return -limit
	}
	return x
}

// Ready reports whether the network can answer. Release 1.4.0 stopped training it beyond stepLabels, so a
// stored one may be obsolete.
func (n *Network) Ready(c *Context) bool {
	return n.places != nil && (len(c.Labels) <= stepLabels || len(n.outputs) > stepLabels)
}

// Answer returns the logits of the context's labels for the inputs of a pass, or the standardized
// target and its logarithm. which is layers.Current or layers.Averaged. The network must be ready.
func (n *Network) Answer(p *Pass, c *Context, which int) []float64 {
	n.forward(p, c, which)
	return p.Answer
}

var noOutput layers.Row

// forward is Answer for any weights. Unused slots count as 0.
func (w *weights) forward(p *Pass, c *Context, which int) {
	w.connect(p, which)
	w.propagate(p, c.Labels, which)
}

// connect sets the rows for the signals, and reports whether all have one.
func (w *weights) connect(p *Pass, which int) bool {
	inputs, count := slices.Grow(p.Inputs[:0], len(p.signals))[:len(p.signals)], 0
	places, rows := (*[slots]uint16)(w.places), w.rows
	for _, s := range p.signals {
		if place := places[s.slot%firstUnit]; place != 0 {
			to := &inputs[count]
			to.Row, to.X = &rows[place-1][which&1], s.x
			count++
		}
	}
	p.Inputs = inputs[:count]
	return count == len(inputs)
}

// propagate sets the answer of a connected pass for the given labels.
func (w *weights) propagate(p *Pass, labels []int, which int) {
	p.Outputs = p.Outputs[:0]
	for _, label := range labels {
		r := &noOutput
		if label < len(w.outputs) {
			r = &w.outputs[label]
		}
		p.Outputs = append(p.Outputs, layers.Term{Row: &r[which]})
	}
	if p.hidden[0] != &w.rows[0] {
		for unit := range p.hidden {
			p.hidden[unit] = &w.rows[unit]
		}
	}
	p.Forward(&p.hidden, which)
}

// Outputs returns the number of labels for which the network has weights, or has had weights.
func (n *Network) Outputs() int { return len(n.outputs) }

// DeleteLabel forgets a label and its rows.
func (n *Network) DeleteLabel(label int) {
	for _, outputs := range [...][]layers.Row{n.outputs, n.base.outputs} {
		if label < len(outputs) {
			outputs[label] = layers.Row{}
		}
	}
	n.ring.erase(label)
}

// Status reports the network's keys of get_status.
func (n *Network) Status(set func(key, value string)) {
	set("network_weights", strconv.Itoa(layers.Width*(len(n.weights.rows)+len(n.outputs))))
	set("network_rows", strconv.Itoa(len(n.ring.examples)))
}
