package stacked

import (
	"iter"
	"slices"

	"github.com/jubatus/jubatus-go/learner/supervised/stacked/deep"
	"github.com/jubatus/jubatus-go/learner/supervised/stacked/rows"
	"github.com/jubatus/jubatus-go/learner/supervised/stacked/selected"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// rehearsal is reusable memory for rows of the reservoir.
type rehearsal struct {
	reader  *rows.Reader
	row     rows.Row
	scratch Scratch
	kept    []byte // the row that is being learned, with its past
}

// recall yields the truths of some kept rows, each with a scratch that has the answers of the linear models.
// convert may change their numbers, or is nil.
func (m *Model) recall(list iter.Seq[keptRow], convert func(*rows.Number)) iter.Seq2[deep.Truth, *Scratch] {
	return func(yield func(deep.Truth, *Scratch) bool) {
		for kept := range list {
			if m.reread(kept.datum, convert) && !yield(kept.Truth, &m.rehearsal.scratch) {
				return
			}
		}
	}
}

// reread prepares the rehearsal's scratch for a datum. It fails if a vector no longer fits its column.
func (m *Model) reread(datum []byte, convert func(*rows.Number)) (ok bool) {
	r, from := &m.rehearsal, mpack.NewReader(datum)
	if r.reader.Read(nil, &from, &r.row) != nil || m.catalog.resolve(&r.row) != nil {
		return false
	}
	if r.row.HasIDs {
		r.scratch.past.read(from.Rest())
		r.row.Extend(r.scratch.past.numbers)
	}
	for i := 0; i < len(r.row.Numbers) && convert != nil; i++ {
		convert(&r.row.Numbers[i])
	}
	r.scratch.features.set(m, &r.row, true) // this scratch admits no new values
	r.scratch.features.vectors[0].Rehearsed = true
	m.scoreLinear(&r.scratch)
	return true
}

// rehearse lets the linear models learn n rows of the reservoir again.
func (m *Model) rehearse(n int, seed uint64) {
	for truth, s := range m.recall(m.reservoir.sample(n, seed), nil) {
		if m.regression {
			m.stepValue(s, truth.Target, truth.Weight)
		} else {
			m.stepLabel(s, slices.Index(m.labels.order, truth.Label), truth.Weight, false)
		}
	}
}

// rehearseLesson lets both experts learn earlier rows again, after they have learned one of a lesson with a scratch.
func (m *Model) rehearseLesson(x *example, s *Scratch) {
	for truth, kept := range m.recall(m.reservoir.sample(lessonRehearsals, x.random), nil) {
		m.stepLabel(kept, slices.Index(m.labels.order, truth.Label), truth.Weight, true)
	}
	if m.handles(s) {
		s.context = m.context()
		m.network.Rehearse(&s.pass, &s.context, lessonReplays, x.random)
	}
}

// refitBudget is by how many rows those of refits may outnumber the new ones.
const refitBudget = 8192

// A refit needs the fewest of these rows in the reservoir, and uses no more than the most.
const fewestRefitRows, mostRefitRows = 128, 1024

// refit adapts the weights to shapes that have moved, by learning earlier rows again. Without that, the answers
// for all rows that are unlike the next ones would be wrong. A refit beyond the budget is postponed.
func (m *Model) refit(order selected.Order, seed uint64) {
	m.refitted = max(m.refitted-1, 0)

	// Mixed rows soon make up for a small change of the targets' scale, but those of a burst do not.
	if order != selected.Burst {
		m.fitted = m.target.Raw
	} else if m.scaleHasShifted() {
		m.misfit = true
	}
	if !m.misfit || m.refitted > refitBudget {
		return
	}

	m.misfit = false
	m.fitted = m.target.Raw
	n := min(len(m.reservoir.rows), mostRefitRows)
	if n < fewestRefitRows {
		return
	}

	// Refit the experts.
	m.refitted += float64(n)
	if m.network != nil {
		m.network.Refit(new(m.context()), 4*n)
	}
	if order == selected.Series { // the linear models follow its latest rows, and earlier ones would set them back
		return
	}
	m.rehearse(2*n, seed)

	// Refit the stack. That of a classifier stays, because rows that the experts know would make it overconfident.
	if m.target.Raw.Deviation == 0 {
		return
	}
	m.stack.fade(0) // its sums are in the earlier scale
	age := 1.0
	for truth, s := range m.recall(m.reservoir.sample(n/4, ^seed), nil) {
		m.consult(s, true)
		m.fitStack(&s.opinions, truth, 1, age)
		m.stack.solve()
		age += noiseShare
	}
}

// scaleHasShifted reports whether the scale of the targets has moved so far since the last fit that the estimates suffer: by
// at least half of their usual error. The trend does not depend on that scale, so its share of the estimates does not count.
func (m *Model) scaleHasShifted() bool {
	const negligible = 0.03 // deviations
	shift := m.target.Raw.Distance(&m.fitted) * (1 - m.trend.share())
	return shift > negligible && 4*shift*shift > m.stack.noise
}
