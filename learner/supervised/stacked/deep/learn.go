package deep

import (
	"math"
	"slices"

	"github.com/jubatus/jubatus-go/learner/kernels/fastexp"
	"github.com/jubatus/jubatus-go/learner/kernels/layers"
	"github.com/jubatus/jubatus-go/learner/supervised/stacked/shape"
)

const (
	catchUp = 512  // how many rows a call learns at most, after a MIX has replaced the weights that knew them
	period  = 32   // rows after which the weights of a young network decay
	longest = 4096 // rows over which the weights are averaged
)

// Learn learns a row whose inputs suit the network.
func (n *Network) Learn(p *Pass, c *Context, in *Inputs, t Truth) {
	n.rows++
	n.own.seen++
	n.ring.add(in, t)
	n.trained = max(n.trained, n.ring.added-uint64(len(n.ring.examples)))
	for end := min(n.ring.added, n.trained+catchUp); n.trained < end; {
		n.train(p, c)
	}
}

// Remember adds a row that the weights already know, for replays.
func (n *Network) Remember(in *Inputs, t Truth) {
	n.ring.add(in, t)
	n.trained++
}

// Rehearse makes the given number of steps with random rows of the ring. The averaged weights of a
// young network follow soon, because they would otherwise hardly know the latest labels.
func (n *Network) Rehearse(p *Pass, c *Context, steps int, seed uint64) {
	if len(n.ring.examples) == 0 {
		return
	}
	for i := range uint64(steps) {
		n.step(p, c, &n.ring, n.ring.draw(len(n.ring.examples), layers.Scramble(seed+i)))
	}

	const parts = 50 // the average covers about 1/parts of all rows
	if n.rows < longest {
		n.decay(0, parts/max(n.rows, 1))
	}
	n.own.trained++ // so that the next diff has the weights
}

// Forget drops all rows except the given number of latest rows, which contradict the others.
func (n *Network) Forget(latest int) { n.ring.keep(latest) }

// train lets the weights learn the next row of the ring, after replaying a few earlier rows.
func (n *Network) train(p *Pass, c *Context) {
	available := len(n.ring.examples) - int(n.ring.added-n.trained) + 1
	age := max(n.rows-float64(n.ring.added-n.trained)+1, 1)
	n.trained++
	n.own.trained++
	haste := min(300/math.Sqrt(age), 12)
	if n.shared && age < longest { // MIX averages the servers' progress instead of adding it, which slows a young network down
		haste *= 2
	}
	replays := max(int(haste), 2)
	if age > 8*float64(n.ring.added) && available < period { // a loaded network must not overfit its first rows
		replays = 0
	}
	for i := range replays + 1 {
		row := available - 1
		// Replays draw rows by their weights, whereas a dedicated step for each row would ignore the weights.
		if i < replays || n.ring.examples[row].Deferred || math.Abs(n.ring.examples[row].Weight-1) > 1e-6 {
			row = n.ring.draw(available, layers.Scramble(n.trained<<8+uint64(i)))
		}
		n.step(p, c, &n.ring, row)
	}
	// Decay takes time for all weights, so it becomes rarer as their average becomes longer.
	if periods := uint64(min(1+age/(2*longest), 8)); n.trained%(periods*period) == 0 {
		n.decay(float64(periods), float64(periods)*period*max(10/age, 1.0/longest))
	}
	if n.trained%longest == 0 {
		n.each((*layers.Row).Flush)
	}
}

// step makes one step of gradient descent with a row of a ring.
func (w *weights) step(p *Pass, c *Context, r *ring, row int) {
	const sure = 0.998 // at this probability of the right label, there is nothing left to learn
	t, in := &r.examples[row].Truth, r.inputs(row)
	right := slices.Index(c.Labels, t.Label)
	if right < 0 {
		return
	}
	p.Set(c, &in)
	if w.places == nil || !w.connect(p, layers.Current) {
		for _, s := range p.signals {
			w.use(s.slot)
		}
		w.connect(p, layers.Current)
	}
	w.output(slices.Max(c.Labels))
	labels := c.Labels
	if len(labels) > stepLabels {
		labels, right = p.sample(labels, right, layers.Scramble(r.added<<16+uint64(row))), 0
	}
	w.propagate(p, labels, layers.Current)
	answer := p.Answer
	if c.Target != nil {
		for i, y := range c.Target.Standardize(t.Target) {
			answer[i] = clip(answer[i]-y, shape.LargestError)
		}
		p.Backward((answer[0]*answer[0] + answer[1]*answer[1]) / 2)
		return
	}

	Softmax(answer)
	if answer[right] < sure {
		loss := -math.Log(answer[right] + 1e-6)
		answer[right]--
		p.Backward(loss)
	}
}

// sample returns the label at the index right, followed by a random range of the others. Each is equally likely
// to be among them, so their softmax needs no correction (Jean et al. 2015).
func (p *Pass) sample(labels []int, right int, random uint64) []int {
	others := len(labels) - 1
	start := int(random % uint64(others))
	p.labels = append(p.labels[:0], labels[right])
	for i := range stepLabels - 1 {
		p.labels = append(p.labels, labels[(right+1+(start+i)%others)%len(labels)])
	}
	return p.labels
}

// Softmax converts logits to probabilities.
func Softmax(x []float64) {
	top, sum := math.Inf(-1), 0.0
	for _, s := range x {
		if s > top {
			top = s
		}
	}
	for i := range x {
		x[i] = fastexp.Of(x[i] - top)
		sum += x[i]
	}
	scale := 1 / sum
	for i := range x {
		x[i] *= scale
	}
}

// Settle replays the ring a few more times, because no further rows will come.
func (n *Network) Settle(c *Context) {
	const passes, period = 4, 128
	steps := passes * len(n.ring.examples)
	var p Pass
	for i := 1; i <= steps; i++ {
		n.step(&p, c, &n.ring, n.ring.draw(len(n.ring.examples), layers.Scramble(uint64(i))))
		if i%period == 0 {
			n.decay(1, 3*period/float64(steps))
		}
	}
}

// Refit makes the given number of steps with rows of the ring, because the shapes of their numbers
// have changed. The earlier weights leave the average.
func (n *Network) Refit(c *Context, steps int) {
	const parts = 8
	if n.places == nil || len(n.ring.examples) == 0 || steps < parts {
		return
	}
	var p Pass
	for part := range parts {
		for i := range steps / parts {
			n.step(&p, c, &n.ring, n.ring.draw(len(n.ring.examples), layers.Scramble(n.ring.added<<24+uint64(part*steps+i))))
		}
		n.decay(1, 1/float64(max(part-parts/2, 1)))
	}
	n.own.trained++ // so that the next diff has the weights
}
