package evaluation

import (
	"fmt"

	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// This file follows the labels that a classifier learns, for the baselines and for label shifts.

// history summarizes the labels that the model has learned.
type history struct {
	guess    Guess    // what the baselines answer next
	examples []uint64 // the number of examples of each label, indexed by the label's number
	most     uint64   // the maximum of examples; guess.usual is the label that has reached it first
	shares   shares
}

// CountsFrom sets the function that appends the model's result of get_labels. The history of the
// labels starts from those counts, so it includes what the model has learned before a restart.
func (a *Answers) CountsFrom(appendCounts func([]byte) []byte) { a.appendCounts = appendCounts }

// Guess returns what the baselines answer now (shared lock).
func (a *Answers) Guess() Guess {
	if a == nil {
		return Guess{}
	}
	return a.history.guess
}

// SetPrevious implements Evaluation.
func (a *Answers) SetPrevious(label []byte) { a.history.guess.previous = code(label) }

// follow adds a label that the model has just learned to the history.
func (a *Answers) follow(label []byte) {
	h := &a.history
	first := !h.guess.known
	h.guess.known = true
	a.SetPrevious(label)

	// The model's counts already include this example, so it must not be counted again.
	if first && a.appendCounts != nil {
		a.recall()
		return
	}

	number := numberOf(a, label)
	if number == noLabel {
		return
	}
	labelCode := h.guess.previous // SetPrevious has just computed it
	h.count(number, labelCode, 1)

	if s := h.shares.add(number, a.now); s != nil {
		a.shifts++
		a.curve.markShift(s.began)
		a.warnSince(s.began, fmt.Sprintf("the labels' shares have jumped: %.100q has %.3g of the latest %d examples, and had %.3g before",
			a.names[s.label], s.after, s.examples, s.before))
	}
}

// recall starts the history from the model's counts.
func (a *Answers) recall() {
	r := mpack.NewReader(a.appendCounts(nil))
	d := mpack.Decode(&r)
	for range d.Map() {
		label := d.Raw()
		examples := d.Uint64()
		if number := numberOf(a, label); number != noLabel {
			a.history.count(number, code(label), examples)
			a.history.shares.count(number, float64(examples))
		}
	}
	a.history.shares.fade()
}

// count adds examples of the label with the given number and code.
func (h *history) count(number uint32, code float64, examples uint64) {
	for int(number) >= len(h.examples) {
		h.examples = append(h.examples, 0)
	}
	h.examples[number] += examples
	if h.examples[number] > h.most {
		h.most = h.examples[number]
		h.guess.usual = code
	}
}
