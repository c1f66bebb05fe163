package stacked

import (
	"slices"

	"github.com/jubatus/jubatus-go/learner/features/rows"
	"github.com/jubatus/jubatus-go/learner/kernels/layers"
	"github.com/jubatus/jubatus-go/learner/supervised/stacked/deep"
	"github.com/jubatus/jubatus-go/learner/supervised/stacked/trend"
)

// Scratch has the answer to a row, and reusable memory. The zero value is ready to use.
type Scratch struct {
	// Scores are the log odds of a classifier's labels by their places, or the estimate of a regression.
	Scores []float64
	// Unknown reports whether the model has learned rows, but none of this row's columns.
	Unknown bool

	features features
	past     pastScratch
	opinions
	earlier   opinions         // the opinions in the memo of a prediction whose label has arrived
	outputs   [experts]float64 // a regression's answers, each in the scale of the expert's own target
	stacked   float64          // a regression's estimate without the trend
	following float64          // its estimate with the trend, which is the answer unless the steady blend applies
	consulted bool             // whether the network has answered
	duty      duty             // what the network does with a row that is learned next

	// The remaining fields are only reusable memory.
	values  []trend.Value
	context deep.Context
	pass    deep.Pass
	p       []float64
}

// Check returns the error that Ask or Begin would return.
func (m *Model) Check(row *rows.Row) error { return m.ensemble.catalog.resolve(row) }

// Ask answers a row. It fails if a vector does not fit its column.
func (m *Model) Ask(row *rows.Row, s *Scratch) error {
	err := m.prepare(row, s, false)
	if err == nil {
		m.ensemble.consult(s, false)
	}
	return err
}

// Begin is like Ask for a row that is learned next, and needs exclusive access. Unless the answer is shown, as in an
// evaluation, it may lack the opinion of a network that rests. The model learns the same either way.
func (m *Model) Begin(row *rows.Row, s *Scratch, shown bool) error {
	if err := m.prepare(row, s, true); err != nil {
		return err
	}
	s.duty = m.networkDuty()
	m.ensemble.consultWith(s, true, shown || s.duty != resting)
	return nil
}

// prepare sets the features of a row, and the answers of the linear models.
func (m *Model) prepare(row *rows.Row, s *Scratch, learns bool) error {
	if err := m.ensemble.catalog.resolve(row); err != nil {
		return err
	}

	m.addPast(row, &s.past, learns)
	if learns {
		s.features.admission = m.budget.admission(&m.state, row)
	}
	s.features.set(&m.ensemble, row, learns)
	s.Unknown = !s.features.known && m.ensemble.rows() > 0
	m.ensemble.scoreLinear(s)
	return nil
}

// consult adds the answers of the other experts, and sets the scores. all has the same meaning as in blend.
func (e *ensemble) consult(s *Scratch, all bool) { e.consultWith(s, all, true) }

// consultWith is like consult, but may leave out the network.
func (e *ensemble) consultWith(s *Scratch, all, network bool) {
	if e.regression {
		e.scoreTrend(s)
	}

	s.context = e.context()
	s.consulted = network && e.handles(s) && e.network.Ready(&s.context)
	if s.consulted {
		s.pass.Set(&s.context, &s.features.inputs)
	}
	e.blend(s, all)
}

// handles reports whether the network learns the row of a scratch.
func (e *ensemble) handles(s *Scratch) bool {
	return e.network != nil && s.features.inputs.Suits()
}

// scoreLinear sets the answers of the linear models.
func (e *ensemble) scoreLinear(s *Scratch) {
	n := max(len(e.labels.order), models(e.regression)-1) // a regression has no labels, and one score
	if len(s.Scores) != n || len(s.answers[0]) != n {
		s.Scores = slices.Grow(s.Scores[:0], n)[:n]
		for _, k := range e.stack.members {
			s.answers[k] = slices.Grow(s.answers[k][:0], n)[:n]
		}
	}

	if !e.regression {
		e.linear.Scores(&s.features.vectors[0], e.clock(), e.labels.order, s.answers[0], s.answers[averaged])
		return
	}
	for model := range models(e.regression) {
		k := model * logarithm
		s.outputs[k], s.outputs[k+averaged] = e.linear.Value(model, &s.features.vectors[model], e.clock())
	}
}

// blend sets the scores. Unless all is set, it skips the network's experts that have no share. If
// the network is not consulted, the linear model stands in for it.
func (e *ensemble) blend(s *Scratch, all bool) {
	isSteady := e.isSteady()
	if e.network != nil {
		e.scoreNetwork(s, all || isSteady)
	}
	if !e.regression {
		e.stack.blend(&s.answers, s.Scores)
		return
	}

	// The stack blends a regression's answers in one scale, that of the raw target.
	t := &e.target
	for _, k := range e.stack.members {
		s.answers[k][0] = t.Raw.Score(e.value(k, s.outputs[k]))
	}
	e.stack.blend(&s.answers, s.Scores)
	s.stacked = e.value(0, s.Scores[0])
	s.following = e.estimate(s)
	s.Scores[0] = s.following
	if isSteady {
		s.Scores[0] = e.target.Plausible(e.steady.Estimate(new(e.steadyAnswers(s))))
	}
}

// scoreNetwork sets the answers of the network's current and averaged weights. all is as for blend.
func (e *ensemble) scoreNetwork(s *Scratch, all bool) {
	for which := layers.Current; which <= layers.Averaged; which++ {
		k := networked + which
		wanted := all || e.stack.shares[k] != 0 || e.stack.shares[k+logarithm] != 0
		if !s.consulted || !wanted {
			copy(s.answers[k], s.answers[which])
			s.outputs[k], s.outputs[k+logarithm] = s.outputs[which], s.outputs[which+logarithm]
			continue
		}

		answer := e.network.Answer(&s.pass, &s.context, which)
		if e.regression {
			s.outputs[k], s.outputs[k+logarithm] = answer[0], answer[1]
		} else {
			copy(s.answers[k], answer)
		}
	}
}

// value converts the output of an expert to a target within the known range.
func (e *ensemble) value(expert int, output float64) float64 {
	t := &e.target
	y := t.Raw.Value(output)
	if expert&logarithm != 0 {
		y = t.Unsquash(t.Log.Value(output))
	}
	low, high := t.Range()
	return min(max(y, low), high)
}

// Probabilities returns the softmax of the scores, which is valid until the scratch is used again.
func (s *Scratch) Probabilities() []float64 {
	s.p = append(s.p[:0], s.Scores...)
	deep.Softmax(s.p)
	return s.p
}
