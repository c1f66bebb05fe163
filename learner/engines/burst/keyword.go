package burst

import (
	"math"
	"slices"

	"github.com/jubatus/jubatus-go/learner/engine/config"
)

// keyword is the state of one keyword.
type keyword struct {
	name           string
	scaling, gamma float64 // how much higher the rate is in a burst, and how much it costs to enter one

	results []result // newest first
	// oldest and since are the starts of the oldest results that changed after the last MIX and the
	// last diff; none if no result did.
	oldest, since float64

	processed bool     // whether documents are counted here
	leaving   int      // after how many more MIXes processing ends; 0 if it does not
	input     []window // newest first; the oldest overlaps the newest
	opened    bool     // whether there is a new window since the results were computed
	dirty     bool     // whether the results must be computed again
}

// none is greater than the start of any window.
const none = math.MaxFloat64

// result is a window with the weight of each batch.
type result struct {
	window
	weights []float64
}

func newKeyword(name string, scaling, gamma float64) *keyword {
	return &keyword{name: name, scaling: scaling, gamma: gamma, oldest: none, since: none}
}

// check checks the parameters.
func (k *keyword) check() error {
	switch {
	case !(k.scaling > 1):
		return config.InvalidParameter("scaling_param must be > 1.")
	case !(k.gamma > 0):
		return config.InvalidParameter("gamma must be > 0.")
	}
	return nil
}

// start begins to count documents. It continues from the newest result, which
// other servers have counted.
func (k *keyword) start() {
	k.processed = true
	if len(k.results) > 0 {
		r := &k.results[0]
		k.input = []window{{r.start, slices.Clone(r.counts)}}
	}
}

// stop stops counting documents.
func (k *keyword) stop() {
	k.processed, k.leaving, k.input, k.opened, k.dirty = false, 0, nil, false, false
}

// counts reports whether a document at a position is certain to be counted
// without a new window.
func (k *keyword) counts(o *options, pos float64) bool {
	return len(k.input) > 0 && o.contains(k.input[0].start, pos)
}

// opens reports whether a document at a position opens a new window.
func (k *keyword) opens(o *options, pos float64) bool {
	return len(k.input) == 0 || pos >= o.end(k.input[0].start)
}

// add counts a document in every window that contains its position and reports
// whether there is one. It stops at the first window, newest first, that does
// not.
func (k *keyword) add(o *options, pos float64, relevant bool) bool {
	if k.opens(o, pos) {
		if math.IsInf(pos, 0) || pos != pos {
			return false
		}
		base := 0.0
		if len(k.input) > 0 {
			base = k.input[0].start
		}
		start, ok := o.open(base, pos)
		if !ok {
			return false
		}
		k.input = o.take(k.input, start)
		k.opened = true
	}
	for i := range k.input {
		w := &k.input[i]
		if !o.contains(w.start, pos) {
			return i > 0
		}
		w.counts[o.batch(w.start, pos)].add(relevant)
	}
	return true
}

// touch notes that the results of the input are new, for the next MIX.
func (k *keyword) touch() {
	if n := len(k.input); n > 0 {
		k.oldest = min(k.oldest, k.input[n-1].start)
		k.since = min(k.since, k.input[n-1].start)
	}
}

// recompute computes the results from the input.
func (k *keyword) recompute(o *options, a *automaton) {
	k.dirty, k.opened = false, false
	if len(k.input) == 0 {
		return
	}
	oldest := k.input[len(k.input)-1].start
	var previous result
	ok := false
	if r := k.at(o, oldest-o.interval/2); r != nil {
		previous, ok = *r, true
	}
	for i := len(k.input) - 1; i >= 0; i-- {
		w := &k.input[i]
		reused := 0
		if ok && previous.start <= w.start {
			shift := o.shift(previous.start, w.start)
			reused = min(o.reused, o.batches-shift)
			copy(a.weights[:reused], previous.weights[shift:])
		}
		a.run(w.counts, k.scaling, k.gamma, reused)
		previous, ok = k.store(o, result{*w, a.weights}), true
	}
	k.input = o.prune(k.input)
}

// at returns the newest result that contains a position, or nil if there is
// none.
func (k *keyword) at(o *options, pos float64) *result {
	for i := range k.results {
		if o.contains(k.results[i].start, pos) {
			return &k.results[i]
		}
	}
	return nil
}

// store inserts a copy of a result or replaces the result of the same window. A
// result that is older than all others is dropped.
func (k *keyword) store(o *options, r result) result {
	i, same := k.place(o, r.start)
	if same {
		old := &k.results[i]
		old.start = r.start
		copy(old.counts, r.counts)
		copy(old.weights, r.weights)
		return *old
	}
	r.counts, r.weights = slices.Clone(r.counts), slices.Clone(r.weights)
	k.insert(o, i, r)
	return r
}

// merge inserts a result of another server. Of two results of the same window,
// it keeps the one with more documents.
func (k *keyword) merge(o *options, r result) {
	i, same := k.place(o, r.start)
	if !same {
		k.insert(o, i, r)
	} else if r.total() > k.results[i].total() {
		k.results[i] = r
	}
}

// place returns the index of the result of the window that starts at start, or
// where to insert it.
func (k *keyword) place(o *options, start float64) (i int, same bool) {
	for i = range k.results {
		if o.same(k.results[i].start, start) {
			return i, true
		}
		if k.results[i].start < start {
			return i, false
		}
	}
	return len(k.results), false
}

func (k *keyword) insert(o *options, i int, r result) {
	if i == len(k.results) && i > 0 {
		return
	}
	k.results = slices.Insert(k.results, i, r)
	if len(k.results) > o.stored {
		k.results = slices.Delete(k.results, o.stored, len(k.results))
	}
}

// current returns the keyword with results that are computed from its input. It
// does not change k, which others may be reading.
func (k *keyword) current(o *options) *keyword {
	if !k.dirty {
		return k
	}
	c := &keyword{
		name: k.name, scaling: k.scaling, gamma: k.gamma, oldest: k.oldest, processed: k.processed,
		results: slices.Clone(k.results), input: slices.Clone(k.input),
	}
	for i := range c.results {
		r := &c.results[i]
		r.counts, r.weights = slices.Clone(r.counts), slices.Clone(r.weights)
	}
	c.recompute(o, newAutomaton(o))
	return c
}
