// Package neural is the nonlinear part of the method adaptive before edition 3: a small neural network for columns
// that are numbers or categories. It learns in one pass by replaying recent rows, and its answer is
// blended with that of the linear model by how well each has predicted lately.
//
// The network has two hidden layers of 64 rectified linear units. Its constants were chosen on eleven
// public tables.
package neural

import (
	"math"
	"slices"
	"strconv"

	"github.com/jubatus/jubatus-go/learner/features/fv"
)

// MaxLabels is the number of labels above which a classifier does not use its network.
const MaxLabels = 100

// Network is the network of a classifier or a regression. Methods that change it need exclusive
// access; the others may be called concurrently.
type Network struct {
	classifies, shared bool
	model
	local
}

// model is what is saved and mixed.
type model struct {
	weights
	rows    float64 // the number of rows that all servers have learned
	trust   trust
	version uint64
	own     progress // this server's progress since the last MIX
}

// local is the state that is not mixed. Checkpoints store part of it; see State.
type local struct {
	ring    ring
	target  fv.Scale // a regression's latest scale of targets
	trained uint64   // the rows of the ring, counted as by ring.added, that the weights have learned
	watch   watch
	exchange
}

// New returns an empty network. A shared one takes part in MIX.
func New(classifies, shared bool) *Network { return &Network{classifies: classifies, shared: shared} }

// Answer is the blended answer to a datum, with reusable memory. The zero value is ready to use.
type Answer struct {
	// Labels are a classifier's labels in ascending order, and Values their probabilities by the linear
	// model. For a regression, Values has its standardized estimate. Blend replaces the values.
	Labels []string
	Values []float64
	// Share is the network's share in the blend, from 0 to 1.
	Share float64

	consulted          bool
	linear, slow, fast []float64 // the answers of the linear model and of the averaged and current weights
	pass               pass
}

// Handles reports whether the network learns a datum with these inputs, given the model's number of labels.
func Handles(inputs []fv.Input, labels int) bool { return suits(inputs) && labels <= MaxLabels }

// Trusted reports whether the network has any share in answers.
func (n *Network) Trusted() bool { return n.share() > 0 }

// share returns the network's share in answers. A few rows prove nothing.
func (n *Network) share() float64 {
	if n.rows < 2*period {
		return 0
	}
	return n.trust[ofNetwork].share()
}

// Blend moves the values of an answer towards those of the network. The network must handle the inputs.
func (n *Network) Blend(inputs []fv.Input, a *Answer) {
	a.Share, a.consulted = 0, false
	a.pass.set(inputs, nil)
	if a.slow, a.consulted = n.consult(a, averaged, a.slow); !a.consulted {
		return
	}
	a.fast, _ = n.consult(a, current, a.fast)
	a.linear, a.Share = append(a.linear[:0], a.Values...), n.share()
	fresh := n.trust[ofCurrent].share()
	for i, slow := range a.slow {
		a.Values[i] += a.Share * (slow + fresh*(a.fast[i]-slow) - a.Values[i])
	}
}

// consult returns the answer of one copy of the weights to the signals, by the answer's labels. It
// returns false if the network has learned none of these labels.
func (n *Network) consult(a *Answer, which int, dst []float64) ([]float64, bool) {
	if n.slots == nil || len(n.outputs) == 0 {
		return dst, false
	}
	a.pass.forward(&n.weights, which)
	if !n.classifies {
		return append(dst[:0], a.pass.Answer[0]), true
	}
	dst, outputs, known := dst[:0], n.outputs, false
	for _, label := range a.Labels {
		for len(outputs) > 0 && outputs[0].label < label {
			outputs = outputs[1:]
		}
		if len(outputs) > 0 && outputs[0].label == label {
			dst, known = append(dst, a.pass.Answer[len(n.outputs)-len(outputs)]), true
		} else {
			dst = append(dst, math.Inf(-1))
		}
	}
	if known {
		softmax(dst)
	}
	return dst, known
}

// Effect is what a column adds to the network's answer.
type Effect struct {
	Key []byte
	// Values are by label, in log odds against the mean of all labels, or for a regression a single value in standard deviations.
	Values []float64
}

// Effects returns how the network's answer changes without each column. a is the answer from Blend.
func (n *Network) Effects(inputs []fv.Input, a *Answer) (effects []Effect) {
	if !a.consulted {
		return nil
	}
	answer := func(without []byte) []float64 {
		a.pass.set(inputs, without)
		values, _ := n.consult(a, averaged, nil)
		fast, _ := n.consult(a, current, nil)
		for i := range values {
			values[i] += n.trust[ofCurrent].share() * (fast[i] - values[i])
		}
		if n.classifies {
			logOdds(values)
		}
		return values
	}
	whole := answer(nil)
	for i, in := range inputs {
		if i > 0 && string(in.Key) == string(inputs[i-1].Key) {
			continue
		}
		values := answer(append([]byte{}, in.Key...))
		for j := range values {
			values[j] = whole[j] - values[j]
		}
		effects = append(effects, Effect{in.Key, values})
	}
	return effects
}

// logOdds replaces probabilities by their logarithms, minus the mean logarithm.
func logOdds(p []float64) {
	const least = 1e-9
	mean := 0.0
	for i := range p {
		p[i] = math.Log(max(p[i], least))
		mean += p[i] / float64(len(p))
	}
	for i := range p {
		p[i] -= mean
	}
}

// Delete forgets a label and its rows.
func (n *Network) Delete(label string) {
	if i, ok := n.find(label); ok {
		n.outputs = slices.Delete(n.outputs, i, i+1)
	}
	n.ring.erase(label)
}

// Clear forgets everything but the version.
func (n *Network) Clear() { n.model, n.local = model{version: n.version}, local{} }

// Status reports the network's keys of get_status.
func (n *Network) Status(set func(key, value string)) {
	set("network_share", strconv.FormatFloat(n.share(), 'f', 3, 64))
	set("network_weights", strconv.Itoa(width*(len(n.used)+len(n.outputs))))
	set("network_rows", strconv.Itoa(len(n.ring.rows)))
}
