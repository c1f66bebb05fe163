package neural

import (
	"math"
	"slices"

	"github.com/jubatus/jubatus-go/learner/features/fv"
	"github.com/jubatus/jubatus-go/learner/kernels/layers"
)

// LearnLabel learns that a datum has a label. a is its answer from Blend.
func (n *Network) LearnLabel(inputs []fv.Input, a *Answer, label string) {
	right, known := slices.BinarySearch(a.Labels, label)
	n.learn(n.ring.convert(inputs, label, 0), a, func(i int) float64 {
		if known && i == right {
			return 1
		}
		return 0
	})
}

// LearnValue learns the value of a datum. a is its answer from Blend, in the scale before. after is
// the scale of all values including this one.
func (n *Network) LearnValue(inputs []fv.Input, a *Answer, value float64, before, after fv.Scale) {
	n.target = after
	n.learn(n.ring.convert(inputs, "", value), a, func(int) float64 { return before.Score(value) })
}

// learn learns an example. truth returns the correct value for each element of the answer.
func (n *Network) learn(x example, a *Answer, truth func(i int) float64) {
	// In further passes over the same data, the network would seem infallible.
	if n.ring.repeats(&x) {
		return
	}
	if a.consulted {
		if n.watch.add(a.slow, truth) {
			n.ring.keep(afterChange)
		}
		n.trust.learn(a, truth, n.rows)
	}
	n.rows++
	n.own.seen++
	n.ring.add(x)
	n.trained = max(n.trained, n.ring.added-uint64(len(n.ring.rows)))
	if n.ring.added-n.trained < n.batch() {
		return
	}
	for end := min(n.ring.added, n.trained+2*maxBatch); n.trained < end; {
		n.train(&a.pass)
	}
}

const (
	maxBatch    = 256
	period      = 32 // rows after which the weights decay
	decayFactor = 1 - period*layers.Rate/1000
)

// batch returns how many rows the weights learn together. A MIX carries all weights if any have
// changed, so a shared network changes them rarely if rows are rare.
func (n *Network) batch() uint64 {
	if !n.shared {
		return 1
	}
	return uint64(min(1+n.rows/32, maxBatch))
}

// train lets the weights learn the next row of the ring, after replaying a few earlier rows.
func (n *Network) train(p *pass) {
	const longest = 4096 // rows over which the weights are averaged
	available := len(n.ring.rows) - int(n.ring.added-n.trained) + 1
	age := max(n.rows-float64(n.ring.added-n.trained)+1, 1)
	n.trained++
	n.own.trained++
	replays := int(min(max(300/math.Sqrt(age), 2), 12))
	if n.shared { // MIX averages the progress of servers instead of adding it
		replays *= 2
	}
	for i := range replays {
		n.step(p, &n.ring.rows[layers.Scramble(n.trained<<8+uint64(i))%uint64(available)])
	}
	n.step(p, &n.ring.rows[available-1])
	if n.trained%period == 0 {
		n.decay(decayFactor, float32(min(1, period*max(10/age, 1.0/longest))))
	}
	if n.trained%longest == 0 {
		n.flush()
	}
}

// step makes one step of gradient descent with an example.
func (n *Network) step(p *pass, x *example) {
	if x.values == nil { // the example's label was deleted
		return
	}
	n.ring.signals(&p.signals, x)
	n.use(0)
	for _, s := range p.list {
		if n.slots[s.slot] == nil {
			n.use(s.slot)
		}
	}
	if right := n.output(x.label); n.classifies {
		p.classify(&n.weights, right)
	} else {
		p.approach(&n.weights, n.target.Score(x.target))
	}
}

// regress is the least-squares estimate of how far to move from one answer towards another.
type regress struct{ product, square float64 }

// share returns the estimate minus about one standard error, so that a lucky streak counts little.
func (r regress) share() float64 {
	const caution = 0.6
	return min(max((r.product-caution*math.Sqrt(r.square))/(r.square+1), 0), 1)
}

func (r *regress) add(from, to, truth float64) {
	d := min(max(to-from, -furthest), furthest)
	r.product += d * min(max(truth-from, -furthest), furthest)
	r.square += d * d
}

// trust has the shares of the blend.
type trust [2]regress

const (
	ofCurrent = iota // the current weights against their average
	ofNetwork        // the network against the linear model
)

// learn compares the answers to a datum with the truth, given the number of rows learned so far.
func (t *trust) learn(a *Answer, truth func(i int) float64, rows float64) {
	fresh, keep := t[ofCurrent].share(), 1-max(0.001, 5/(rows+6))
	for i := range t {
		t[i] = regress{t[i].product * keep, t[i].square * keep}
	}
	for i, slow := range a.slow {
		t[ofCurrent].add(slow, a.fast[i], truth(i))
		t[ofNetwork].add(a.linear[i], slow+fresh*(a.fast[i]-slow), truth(i))
	}
}

// afterChange is the number of rows that are kept after a sudden change.
const afterChange = 16

// watch detects a sudden change by two running means of the averaged weights' squared error.
type watch struct{ rows, lately, usually float64 }

// add reports whether the answers have suddenly become worse.
func (w *watch) add(answer []float64, truth func(i int) float64) bool {
	const largest, rise = 2, 0.5
	loss := 0.0
	for i, x := range answer {
		loss += (x - truth(i)) * (x - truth(i))
	}
	loss = min(loss, largest)
	w.rows++
	w.lately += (loss - w.lately) / min(w.rows, 50)
	w.usually += (loss - w.usually) / min(w.rows, 1000)
	if w.lately <= w.usually+rise {
		return false
	}
	w.usually = w.lately
	return true
}
