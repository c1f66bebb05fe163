package stacked

import (
	"math"
	"slices"

	"github.com/jubatus/jubatus-go/learner/features/rows"
	"github.com/jubatus/jubatus-go/learner/kernels/layers"
	"github.com/jubatus/jubatus-go/learner/supervised/stacked/deep"
	"github.com/jubatus/jubatus-go/learner/supervised/stacked/selected"
	"github.com/jubatus/jubatus-go/learner/supervised/stacked/shape"
)

// example is a row while it is learned.
type example struct {
	*rows.Row
	kept      []byte     // what the reservoir stores: the encoded datum, then any history features
	truth     deep.Truth // its weight is a multiple of the usual weight
	feedback  shape.Feedback
	surprise  float64 // the loss of the expert that ablest returns, or -1 if it had no answer
	random    uint64
	priority  float32 // decides whether its numbers enter the samples of their columns
	sampled   bool    // whether the row's values count as frequent values in crowded columns
	duplicate bool    // whether the experts have learned the same values before
	repeated  bool    // whether the row belongs to a further pass over the same rows

	inProbation bool // whether the row arrives during a probation; see contradiction.go

	// The following fields depend on how the row has arrived.
	class int // the number of its label, or of the range of its target
	order selected.Order
	// inRun is set in a long run of one label. Such a run cannot show a contradiction, because its rows may be selected mistakes.
	inRun bool
	// inLesson is set in a burst of new labels; see arrival.go.
	inLesson bool
	// pace and stackPace are how fast the experts and the stack learn the row; see arrival.go. Both are 1 outside of bursts.
	pace, stackPace float64
	// opinions are the experts' answers at the time when a client could have asked.
	opinions *opinions
}

// example counts a row and returns its example. truth is the hash of its label or target.
func (m *Model) example(row *rows.Row, s *Scratch, truth uint64) example {
	e := &m.ensemble
	print := layers.Scramble(row.Print)
	x := example{Row: row, truth: deep.Truth{Weight: 1}, surprise: -1}
	x.kept = row.Encoded
	if row.Extended {
		m.kept = s.past.append(append(m.kept[:0], row.Encoded...))
		x.kept = m.kept
	}
	x.duplicate, x.repeated = m.repeats.add(print, layers.Scramble(truth))
	x.random = layers.Scramble(print + uint64(e.rows()))
	x.priority = shape.Priority(e.rows(), x.random)
	x.sampled = x.random%crowdedSample == 0
	x.feedback.Contradicted = m.drift.surprise.aftermath > 0
	x.inProbation = m.drift.surprise.probation > 0

	// The usual weight is the geometric mean, which a few extreme ones hardly change.
	sum := &e.totals.all[weightsAt]
	if row.Weight != 1 || *sum != 0 {
		*sum += math.Log(row.Weight)
		x.truth.Weight = min(row.Weight*math.Exp(-*sum/(e.rows()+1)), deep.MaxWeight)
	}
	return x
}

// LearnLabel learns the label of the row that Begin has answered last with the scratch.
func (m *Model) LearnLabel(row *rows.Row, s *Scratch, label []byte) {
	e := &m.ensemble
	e.dismissNetwork(s)
	x := m.example(row, s, rows.Hash(0, label))
	right := m.Find(label)
	current := right >= 0 && len(s.Scores) == m.Labels() // whether the answer has the model's labels
	if right < 0 {
		right = m.AddLabel(label)
	}
	x.truth.Label = e.labels.order[right]
	m.arrivals.arrive(e, &m.rehearsal, &x, s, x.truth.Label)

	// The stack learns first, from answers that the experts gave before they knew the row.
	if current && m.Labels() > 1 {
		x.surprise = e.lossOf(s.ablest(), s, x.truth)
		p := s.Probabilities()
		x.feedback.Loss = brier(p, right)
		if x.opinions != &s.opinions {
			e.stack.blend(&x.opinions.answers, p)
			deep.Softmax(p)
		}
		if !x.duplicate && s.duty != resting {
			e.stack.learnLabel(&x.opinions.answers, p, right, x.truth.Weight, x.stackPace, e.rows())
			e.solveStack(&x)
		}
	}

	// Then the columns and the experts learn. The linear model needs a new answer if the features or labels have changed.
	reshaped := m.observe(&x, s)
	if reshaped || !current {
		s.features.set(e, row, true)
		e.scoreLinear(s)
	}
	e.stepLabel(s, right, x.truth.Weight*x.pace, x.inLesson)
	m.finish(&x, s)
}

// solveStack updates the shares. Within a batch, a model that is no longer young does so only for some rows.
func (e *ensemble) solveStack(x *example) {
	const young = 1024 // the rows up to which a model is young
	if x.Batch < promptDelay || e.rows() < young || uint64(e.rows())%promptDelay == 0 {
		e.stack.solve()
	}
}

// stepLabel lets the linear model learn the label at a place for the row that it has answered. backdated is
// as in linear.Vector.
func (e *ensemble) stepLabel(s *Scratch, right int, weight float64, backdated bool) {
	labels := e.labels.order
	s.p = append(s.p[:0], s.answers[0]...)
	if len(labels) == 1 && len(e.labels.names) == 1 {
		s.p = append(s.p, -s.p[0]) // a single label competes with a future second label
	}
	deep.Softmax(s.p)

	v := &s.features.vectors[0]
	v.Damping = s.features.damping()
	v.Backdated = backdated
	e.linear.LearnLabel(v, labels, s.p[:len(labels)], right, weight, e.clock())
}

// ablest returns the expert that adapts to new rows fastest: the network's current weights if it
// has answered and learns all rows, otherwise the linear model's.
func (s *Scratch) ablest() int {
	if s.consulted && s.duty == working {
		return networked
	}
	return 0
}

// lossOf returns the loss of one expert's answer, from 0 to 2.
func (e *ensemble) lossOf(expert int, s *Scratch, truth deep.Truth) float64 {
	if e.regression {
		off := e.target.Score(truth.Target) - s.outputs[expert]
		return min(off*off, 2)
	}
	s.p = append(s.p[:0], s.answers[expert]...)
	deep.Softmax(s.p)
	return brier(s.p, slices.Index(e.labels.order, truth.Label))
}

// brier returns the Brier score, the squared error of the probabilities p.
func brier(p []float64, right int) float64 {
	loss := 1 - 2*p[right]
	for _, x := range p {
		loss += x * x
	}
	return max(loss, 0)
}

// LearnValue is like LearnLabel for a regression.
func (m *Model) LearnValue(row *rows.Row, s *Scratch, y float64) {
	e := &m.ensemble
	e.dismissNetwork(s)
	x := m.example(row, s, math.Float64bits(y))
	t := &e.target
	x.truth.Target = y
	rank, bin := 0.0, 0
	if t.Cuts() > 0 {
		rank, bin = t.Place(y)
		off := t.Score(y) - t.Raw.Score(s.following)
		x.feedback.Loss = min(off*off, 2)
		x.surprise = e.lossOf(s.ablest(), s, x.truth)
	}
	m.arrivals.arrive(e, &m.rehearsal, &x, s, classOf(rank))

	if !x.duplicate && t.Raw.Deviation > 0 && s.duty != resting {
		e.fitValue(&x)
		e.solveStack(&x)
	}
	m.learnSteady(&x, s)

	if t.Follow(y, x.priority, bin, x.feedback) == shape.Moved {
		m.rehearsal.misfit = true
	}
	if m.observe(&x, s) {
		s.features.set(e, row, true)
		e.scoreLinear(s)
	}

	e.learnTrend(&x, s)
	e.stepValue(s, y, x.truth.Weight)
	m.finish(&x, s)
}

// fitValue fits the stack and the trend's coefficients to the opinions about a row's target.
func (e *ensemble) fitValue(x *example) {
	t, rows := &e.target, max(e.rows(), 1)
	blend, weight := e.fitStack(x.opinions, x.truth, x.stackPace, rows)
	if !e.trend.Ready() {
		return
	}
	z, keep := t.Score(x.truth.Target), 1-x.stackPace*fading(rows, 1)
	stacked, beyond := t.Raw.Score(e.value(0, blend)), x.opinions.overshoot(&t.Raw)
	continued := stacked + e.trend.reach()*beyond
	e.trend.damping.learn(beyond, stacked+beyond-z, x.stackPace, keep)
	e.trend.blending.learn(t.Raw.Score(x.opinions.trend)-continued, z-continued, weight, keep)
}

// fitStack fits the stack to the opinions about a target, given the number of learned rows. It returns the opinions'
// blend before the fit, which is not limited to the range of the targets, and the weight that the row has had.
func (e *ensemble) fitStack(o *opinions, truth deep.Truth, pace, rows float64) (blend, weight float64) {
	var sum [1]float64
	e.stack.blend(&o.answers, sum[:])
	off := e.target.Score(truth.Target) - e.trend.reach()*o.overshoot(&e.target.Raw) - sum[0]
	return sum[0], e.stack.learnValue(&o.answers, off, truth.Weight, pace, rows)
}

// stepValue lets the linear models learn the target of the row that they have answered.
func (e *ensemble) stepValue(s *Scratch, y, weight float64) {
	for model, target := range e.target.Standardize(y) {
		e.linear.LearnValue(model, &s.features.vectors[model], clip(target-s.outputs[model*logarithm], shape.LargestError), weight, e.clock())
	}
}

// finish keeps a row that the linear models have learned, rehearses earlier rows where necessary,
// and makes room for further features.
func (m *Model) finish(x *example, s *Scratch) {
	e, r := &m.ensemble, &m.rehearsal

	// The rows of a further pass have been kept, and copies would take the place of other rows. Their losses are too low
	// to mean anything.
	if !x.repeated {
		if x.surprise >= 0 && !x.inRun {
			m.drift.watchLoss(e, r, x)
		}
		r.keep(e, x, s)
	}
	m.past.record(e, x, &s.past)

	// Rehearsals keep the earlier rows right, and slow down the learning of the new ones. During the warm-up, the reservoir
	// may have little else than the burst itself.
	unsteady := x.order == selected.Burst || m.drift.surprise.probation > 0
	if x.inLesson {
		r.rehearseLesson(e, x, s)
	} else if r.warmUp == 0 && unsteady {
		r.rehearse(e, rehearsals, x.random)
	}
	r.warmUp = max(r.warmUp-1, 0)
	r.refit(e, x.order, x.random)

	if !m.options.Shared { // the servers of a cluster evict together, in a MIX
		m.budget.evict(e, m.budget.cutoff(&m.state, x.Limit))
	}
	e.settled = uint32(e.linear.Index().Len())
}
