package classifier

import (
	"slices"

	"github.com/jubatus/jubatus-go/learner/adaptive"
	"github.com/jubatus/jubatus-go/learner/config"
	"github.com/jubatus/jubatus-go/learner/datum"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/evaluation"
	"github.com/jubatus/jubatus-go/learner/fv"
	"github.com/jubatus/jubatus-go/learner/internal/edition"
	"github.com/jubatus/jubatus-go/learner/shared"
	"github.com/jubatus/jubatus-go/learner/unlearner"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// adaptiveMethod is the recommended method. It needs no parameters: package
// adaptive chooses the learning rates.
type adaptiveMethod struct {
	engine.Parts  // the model: [table, counts], preceded by the unlearner if there is one
	table         *adaptive.Table
	counts        *shared.Counts
	unlearner     unlearner.Unlearner // nil for none
	probabilities bool                // whether scores are probabilities
	quality       *quality            // nil if evaluation is off

	// learn is the update of the edition.
	learn func(t *adaptive.Table, v *fv.Vector, s *adaptive.Scores, y adaptive.Label)
}

func readAdaptive(parameter *config.Value, e edition.Edition, env engine.Env) (method, error) {
	a := &adaptiveMethod{table: adaptive.New(env.Cluster), counts: shared.NewCounts(), learn: learnByDensity}
	if e >= edition.Second {
		a.learn = (*adaptive.Table).LearnOdds
	}
	if parameter != nil {
		o := config.Read(parameter, ".parameter")
		a.probabilities, _ = o.OptBool("probabilities")
		settings := unlearner.Read(o)
		if err := o.Err(); err != nil {
			return nil, err
		}
		u, err := unlearner.New(settings, env.Now)
		if err != nil {
			return nil, err
		}
		if u != nil {
			a.unlearner = u
			a.table.SetUnlearner(u)
			u.OnEvict(func(label string) { a.forget([]byte(label)) })
		}
	}
	a.Parts = unlearner.Parts(a.unlearner, a.table, a.counts)
	return a, nil
}

// forget removes a label and reports whether it existed.
func (a *adaptiveMethod) forget(label []byte) bool {
	ok := a.table.Delete(label)
	return a.counts.Delete(label) && ok
}

func (a *adaptiveMethod) train(label []byte, d *datum.Datum, v *fv.Vector, m *scratch) error {
	if a.unlearner != nil && !a.unlearner.CanTouch(label) {
		return unlearner.Full("label", label)
	}
	if a.unlearner != nil {
		a.unlearner.Touch(label)
	}
	s := &m.adaptive
	a.table.Score(v, s)
	if a.quality != nil && !m.evaluated {
		a.evaluate(label, d, v, m)
	}
	a.counts.Add(label)
	if y := a.table.Find(label); y != adaptive.NoLabel {
		a.table.Calibrate(s, y)
	}
	a.learn(a.table, v, s, a.table.Register(label))
	return nil
}

// learnByDensity is the update of edition 1, whose loss depends on the vector.
func learnByDensity(t *adaptive.Table, v *fv.Vector, s *adaptive.Scores, y adaptive.Label) {
	if v.Dense() {
		t.Distinguish(v, s, y)
	} else {
		t.Separate(v, s, y)
	}
}

// evaluate records how well the scores, which are in m, predict the label.
func (a *adaptiveMethod) evaluate(label []byte, d *datum.Datum, v *fv.Vector, m *scratch) {
	listing, factor := a.table.Listing(), a.table.Factor()
	scores := slices.Grow(m.sums[:0], len(listing))[:len(listing)] // their softmax is the probabilities
	best, top := adaptive.NoLabel, 0.0
	for i, l := range listing {
		if scores[i] = factor * m.adaptive.Of(l); scores[i] > top || i == 0 {
			best, top = l, scores[i]
		}
	}
	m.sums = scores
	y := a.table.Find(label)
	x := evaluation.Answer{None: best == adaptive.NoLabel, Right: best == y && y != adaptive.NoLabel}
	x.Loss = evaluation.Loss(scores, top, factor*m.adaptive.Of(y), y != adaptive.NoLabel)
	if !x.None && !x.Right {
		x.Label = a.table.Name(best)
	}
	a.quality.record(label, x, d, v, m)
}

func (a *adaptiveMethod) evaluateWith(q *quality) { a.quality = q }

func (a *adaptiveMethod) classify(b []byte, v *fv.Vector, m *scratch) []byte {
	s := &m.adaptive
	a.table.Score(v, s)
	answer := s.Of
	if a.probabilities {
		p := a.table.Probabilities(s)
		answer = func(l adaptive.Label) float64 { return p[l] }
	}
	listing := a.table.Listing()
	b = mpack.AppendArrayHeader(b, len(listing))
	for _, l := range listing {
		b = mpack.AppendRaw(mpack.AppendArrayHeader(b, 2), a.table.Name(l))
		b = mpack.AppendFloat64(b, answer(l))
	}
	return b
}

func (a *adaptiveMethod) explain(v *fv.Vector, m *scratch) []explanation {
	v.SortMerge()
	s := &m.adaptive
	a.table.Score(v, s)
	var list []explanation
	for _, l := range a.table.Listing() {
		list = append(list, explanation{label: a.table.Name(l), score: s.Of(l),
			features: evaluation.Largest(v, evaluation.MaxFeatures, func(i int) float64 {
				return v.Value(i) * a.table.Weight(s, i, l)
			})})
	}
	return list
}

func (a *adaptiveMethod) blame(label, answer string, v *fv.Vector, m *scratch) []evaluation.Feature {
	s := &m.adaptive
	a.table.Score(v, s)
	y, r := a.table.Find([]byte(label)), a.table.Find([]byte(answer))
	return evaluation.Largest(v, evaluation.MaxFeatures, func(i int) float64 {
		return v.Value(i) * (a.table.Weight(s, i, r) - a.table.Weight(s, i, y))
	})
}

func (a *adaptiveMethod) labels(out []byte) []byte { return a.counts.AppendAll(out) }

func (a *adaptiveMethod) setLabel(label []byte) (isNew bool, err error) {
	if a.unlearner != nil && !a.unlearner.CanTouch(label) {
		return false, unlearner.Full("label", label)
	}
	isNew = a.counts.Enter(label)
	if isNew && a.unlearner != nil {
		isNew = a.unlearner.Touch(label)
	}
	a.table.Register(label)
	return isNew, nil
}

func (a *adaptiveMethod) deleteLabel(label []byte) (existed bool, err error) {
	existed = a.forget(label)
	if existed && a.unlearner != nil {
		a.unlearner.Remove(label)
	}
	return existed, nil
}

// Clear implements vectors.Model.
func (a *adaptiveMethod) Clear() {
	a.table.Clear()
	a.counts.Clear()
	if a.unlearner != nil {
		a.unlearner.Clear()
	}
}

// Status implements vectors.Model.
func (a *adaptiveMethod) Status(set func(key, value string)) {
	a.table.Status(set)
	if a.unlearner != nil {
		a.unlearner.Status(set)
	}
}

// Mixables implements vectors.Model.
func (a *adaptiveMethod) Mixables() []engine.Mixable { return []engine.Mixable{a.table, a.counts} }
