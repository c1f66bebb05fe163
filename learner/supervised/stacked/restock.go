package stacked

import (
	"cmp"
	"math"
	"slices"

	"github.com/jubatus/jubatus-go/learner/kernels/layers"
	"github.com/jubatus/jubatus-go/learner/supervised/stacked/deep"
)

// A server has kept none of the rows that its model has learned before a load, or on other servers. A classifier then rehearses
// synthetic rows with the labels that it gives them itself (pseudo-rehearsal; Robins 1995).

// restockRows is the number of rows that stand for all that a model has learned.
const restockRows = 512

// restock adds synthetic rows to the reservoir and the network, if they lack much of what a classifier has learned.
func (r *rehearsal) restock(e *ensemble, seed uint64) {
	complete := float64(r.reservoir.offered) >= min(e.rows(), reservoirRows)
	if complete || r.refitted > refitBudget {
		return
	}
	lacking, total := r.lackingRows(e)
	if total < min(e.rows(), restockRows)/4 {
		return
	}

	const candidates = 2 * restockRows
	r.refitted += candidates
	s := &r.scratch
	for i, x := range r.labelSynthetic(e, e.synthesize(candidates, seed)) {
		if lacking[x.Label] < 0.5 {
			continue
		}
		lacking[x.Label]--
		r.reservoir.offer(x.datum, x.Truth, layers.Scramble(uint64(i)))
		if r.reread(e, x.datum, nil) && e.handles(s) {
			e.network.Remember(&s.features.inputs, x.Truth)
		}
	}
}

// lackingRows returns how many rows the reservoir lacks for each label to have its share of restockRows, and their sum.
func (r *rehearsal) lackingRows(e *ensemble) (byLabel []float64, total float64) {
	byLabel = make([]float64, len(e.labels.names))
	for _, label := range e.labels.order {
		byLabel[label] = e.examplesOf(label) * min(restockRows/e.rows(), 1)
	}
	for _, x := range r.reservoir.rows {
		byLabel[x.Label]--
	}

	for _, n := range byLabel {
		total += max(n, 0)
	}
	return byLabel, total
}

// labelSynthetic returns the data with their most probable labels, the most useful first. Doubtful
// rows would teach wrong labels, and obvious ones would not show where a label ends.
func (r *rehearsal) labelSynthetic(e *ensemble, data [][]byte) []keptRow {
	const ideal = 0.7 // the most useful probability of the best label
	type answered struct {
		keptRow
		distance float64 // the distance of the probability from ideal
	}

	var all []answered
	s := &r.scratch
	for _, datum := range data {
		if !r.reread(e, datum, nil) {
			continue
		}
		e.consult(s, false)
		p := s.Probabilities()
		best := max(slices.Index(p, slices.Max(p)), 0) // extreme weights in a file could yield NaN
		truth := deep.Truth{Label: e.labels.order[best], Weight: 1}
		all = append(all, answered{keptRow{datum, truth}, math.Abs(p[best] - ideal)})
	}
	slices.SortStableFunc(all, func(a, b answered) int { return cmp.Compare(a.distance, b.distance) })

	labelled := make([]keptRow, len(all))
	for i, x := range all {
		labelled[i] = x.keptRow
	}
	return labelled
}
