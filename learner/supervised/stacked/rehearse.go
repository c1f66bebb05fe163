package stacked

import (
	"iter"
	"slices"

	"github.com/jubatus/jubatus-go/learner/features/rows"
	"github.com/jubatus/jubatus-go/learner/kernels/layers"
	"github.com/jubatus/jubatus-go/learner/supervised/stacked/deep"
	"github.com/jubatus/jubatus-go/learner/supervised/stacked/selected"
	"github.com/jubatus/jubatus-go/learner/supervised/stacked/shape"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// rehearsal keeps a sample of the learned rows, and lets an ensemble learn them again.
type rehearsal struct {
	reservoir reservoir

	// warmUp is the number of rows until the reservoir of a loaded model can stand for its earlier rows. Only lessons are rehearsed
	// until it is 0.
	warmUp float64

	// misfit is set while the weights have yet to be refitted to a shape that has moved.
	misfit bool
	// fitted is the scale of the targets that the weights fit: the scale before the present burst, or at its last refit.
	fitted shape.Scale
	// refitted is the used part of refitBudget. Each refit adds its rows, and each new row takes one away.
	refitted float64

	// The remaining fields are only reusable memory.
	reader  *rows.Reader
	row     rows.Row
	scratch Scratch
}

// keep gives a row to the reservoir and the network. Its pace is the chance that it gets a step of its own.
func (r *rehearsal) keep(e *ensemble, x *example, s *Scratch) {
	const bits = 20
	truth := x.truth
	truth.Deferred = float64(x.random>>bits%(1<<bits)) >= x.pace*(1<<bits)
	if truth.Deferred && r.warmUp > 0 { // replays would draw little else
		return
	}

	r.reservoir.offer(x.kept, x.truth, layers.Scramble(x.random))
	skips := s.duty == resting && !x.inLesson // a new label has too few rows to leave any out
	if e.handles(s) && !skips {
		s.context = e.context()
		e.network.Learn(&s.pass, &s.context, &s.features.inputs, truth)
	}
}

// recall yields the truths of the kept rows in list, each with a scratch that has the answers of
// the linear models. convert, unless nil, may change their numbers.
func (r *rehearsal) recall(e *ensemble, list iter.Seq[keptRow], convert func(*rows.Number)) iter.Seq2[deep.Truth, *Scratch] {
	return func(yield func(deep.Truth, *Scratch) bool) {
		for kept := range list {
			if r.reread(e, kept.datum, convert) && !yield(kept.Truth, &r.scratch) {
				return
			}
		}
	}
}

// reread prepares the rehearsal's scratch for a datum. It fails if a vector no longer fits its column.
func (r *rehearsal) reread(e *ensemble, datum []byte, convert func(*rows.Number)) (ok bool) {
	from := mpack.NewReader(datum)
	if r.reader.Read(nil, &from, &r.row) != nil || e.catalog.resolve(&r.row) != nil {
		return false
	}
	if r.row.HasIDs {
		r.scratch.past.read(from.Rest())
		r.row.Extend(r.scratch.past.numbers)
	}
	for i := 0; i < len(r.row.Numbers) && convert != nil; i++ {
		convert(&r.row.Numbers[i])
	}
	r.scratch.features.set(e, &r.row, true) // this scratch admits no new values
	r.scratch.features.vectors[0].Rehearsed = true
	e.scoreLinear(&r.scratch)
	return true
}

// rehearse lets the linear models learn n rows of the reservoir again.
func (r *rehearsal) rehearse(e *ensemble, n int, seed uint64) {
	for truth, s := range r.recall(e, r.reservoir.sample(n, seed), nil) {
		if e.regression {
			e.stepValue(s, truth.Target, truth.Weight)
		} else {
			e.stepLabel(s, slices.Index(e.labels.order, truth.Label), truth.Weight, false)
		}
	}
}

// rehearseLesson lets both experts rehearse earlier rows after they have learned x, a row of a lesson.
func (r *rehearsal) rehearseLesson(e *ensemble, x *example, s *Scratch) {
	for truth, kept := range r.recall(e, r.reservoir.sample(lessonRehearsals, x.random), nil) {
		e.stepLabel(kept, slices.Index(e.labels.order, truth.Label), truth.Weight, true)
	}
	if e.handles(s) {
		s.context = e.context()
		e.network.Rehearse(&s.pass, &s.context, lessonReplays, x.random)
	}
}

// refitBudget is by how many rows the rows of refits may outnumber the new rows.
const refitBudget = 8192

// A refit needs at least fewestRefitRows in the reservoir, and uses at most mostRefitRows.
const fewestRefitRows, mostRefitRows = 128, 1024

// refit adapts the weights to shapes that have moved, by learning earlier rows again. Without that, the answers
// for all rows that are unlike the next ones would be wrong. A refit beyond the budget is postponed.
func (r *rehearsal) refit(e *ensemble, order selected.Order, seed uint64) {
	r.refitted = max(r.refitted-1, 0)

	// Mixed rows soon make up for a small change of the targets' scale, but those of a burst do not.
	if order != selected.Burst {
		r.fitted = e.target.Raw
	} else if r.scaleHasShifted(e) {
		r.misfit = true
	}
	if !r.misfit || r.refitted > refitBudget {
		return
	}

	r.misfit = false
	r.fitted = e.target.Raw
	n := min(len(r.reservoir.rows), mostRefitRows)
	if n < fewestRefitRows {
		return
	}

	// Refit the experts.
	r.refitted += float64(n)
	if e.network != nil {
		e.network.Refit(new(e.context()), 4*n)
	}
	if order == selected.Series { // the linear models follow its latest rows, and earlier ones would set them back
		return
	}
	r.rehearse(e, 2*n, seed)

	// Refit the stack. A classifier's stack stays, because rows that the experts know would make it overconfident.
	if e.target.Raw.Deviation == 0 {
		return
	}
	e.stack.fade(0) // the stack's sums are in the earlier scale
	age := 1.0
	for truth, s := range r.recall(e, r.reservoir.sample(n/4, ^seed), nil) {
		e.consult(s, true)
		e.fitStack(&s.opinions, truth, 1, age)
		e.stack.solve()
		age += noiseShare
	}
}

// scaleHasShifted reports whether the scale of the targets has moved so far since the last fit that the estimates suffer: by
// at least half of their usual error. The trend does not depend on that scale, so its share of the estimates does not count.
func (r *rehearsal) scaleHasShifted(e *ensemble) bool {
	const negligible = 0.03 // the largest shift that is ignored, in deviations of the targets
	shift := e.target.Raw.Distance(&r.fitted) * (1 - e.trend.share())
	return shift > negligible && 4*shift*shift > e.stack.noise
}
