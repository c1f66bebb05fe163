package classifier

import (
	"cmp"
	"strconv"

	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/engine/config"
	"github.com/jubatus/jubatus-go/learner/engine/edition"
	"github.com/jubatus/jubatus-go/learner/engine/shared"
	"github.com/jubatus/jubatus-go/learner/features/fv"
	"github.com/jubatus/jubatus-go/learner/features/unlearner"
	"github.com/jubatus/jubatus-go/learner/feedback/evaluation"
	"github.com/jubatus/jubatus-go/learner/supervised/adaptive"
	"github.com/jubatus/jubatus-go/learner/supervised/adaptive/neural"
	"github.com/jubatus/jubatus-go/rpc/datum"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// adaptiveMethod is the recommended method. It needs no parameters: package
// adaptive chooses the learning rates.
type adaptiveMethod struct {
	engine.Parts  // the model: [table, counts] and the network, preceded by the unlearner if there is one
	table         *adaptive.Table
	counts        *shared.Counts
	network       *neural.Network     // nil for none
	unlearner     unlearner.Unlearner // nil for none
	limit         labelLimit          // applies without an unlearner
	probabilities bool                // whether scores are probabilities
	quality       *quality            // nil if evaluation is off

	// learn is the update rule of the configured edition.
	learn func(t *adaptive.Table, v *fv.Vector, s *adaptive.Scores, y adaptive.Label)
}

func readAdaptive(parameter *config.Value, e edition.Edition, nonlinear bool, env engine.Env) (method, error) {
	a := &adaptiveMethod{table: adaptive.New(env.Cluster), counts: shared.NewCounts(), learn: learnByDensity}
	a.limit.max = defaultMaxLabels
	a.limit.count = func() int { return len(a.table.Listing()) }
	a.limit.has = func(label []byte) bool { return a.table.Find(label) != adaptive.NoLabel }
	if e >= edition.Second {
		a.learn = (*adaptive.Table).LearnOdds
	}
	if parameter != nil {
		o := config.Read(parameter, ".parameter")
		a.probabilities, _ = o.OptBool("probabilities")
		if e >= edition.Second {
			o.OptBool("linear")
		}
		a.limit.read(o)
		settings := unlearner.Read(o)
		if err := cmp.Or(o.Err(), a.limit.validate()); err != nil {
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
	if nonlinear {
		a.network = neural.New(true, env.Cluster)
		a.Parts = append(a.Parts, a.network)
	}
	return a, nil
}

// forget removes a label and reports whether it existed.
func (a *adaptiveMethod) forget(label []byte) bool {
	if a.network != nil {
		a.network.Delete(string(label))
	}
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
	s, handled := &m.adaptive, a.handles(v)
	a.score(v, m, true)
	if a.quality != nil && !m.evaluated {
		a.evaluate(label, d, v, m)
	}
	a.counts.Add(label)
	if y := a.table.Find(label); y != adaptive.NoLabel {
		a.table.Calibrate(s, y)
	}
	y := a.table.Register(label)
	a.learn(a.table, v, s, y)
	if handled {
		a.network.LearnLabel(v.Inputs, &m.blend, a.table.Name(y))
	}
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
	scores := m.sums // the softmax of these scores gives the probabilities
	y := a.table.Find(label)
	best, top, right := adaptive.NoLabel, 0.0, 0.0
	for i, l := range listing {
		if scores[i] *= factor; scores[i] > top || i == 0 {
			best, top = l, scores[i]
		}
		if l == y {
			right = scores[i]
		}
	}
	x := evaluation.Answer{None: best == adaptive.NoLabel, Right: best == y && y != adaptive.NoLabel}
	x.Loss = evaluation.Loss(scores, top, right, y != adaptive.NoLabel)
	if !x.None && !x.Right {
		x.Label = a.table.Name(best)
	}
	a.quality.record(label, x, d, v, m)
}

func (a *adaptiveMethod) evaluateWith(q *quality) { a.quality = q }

func (a *adaptiveMethod) classify(b []byte, v *fv.Vector, m *scratch) []byte {
	values, listing := a.score(v, m, false), a.table.Listing()
	if a.probabilities && m.blend.Share > 0 {
		values = m.blend.Values
	} else if a.probabilities {
		byLabel := a.table.Probabilities(&m.adaptive)
		for i, l := range listing {
			values[i] = byLabel[l]
		}
	}
	b = mpack.AppendArrayHeader(b, len(listing))
	for i, l := range listing {
		b = mpack.AppendRaw(mpack.AppendArrayHeader(b, 2), a.table.Name(l))
		b = mpack.AppendFloat64(b, values[i])
	}
	return b
}

func (a *adaptiveMethod) labels(out []byte) []byte { return a.counts.AppendAll(out) }

func (a *adaptiveMethod) setLabel(label []byte) (isNew bool, err error) {
	if isNew, err = enterLabel(a.counts, a.unlearner, label); err == nil {
		a.table.Register(label)
	}
	return isNew, err
}

// enterLabel adds a label without examples to the counts and to an unlearner, which may be nil.
func enterLabel(counts *shared.Counts, u unlearner.Unlearner, label []byte) (isNew bool, err error) {
	if u != nil && !u.CanTouch(label) {
		return false, unlearner.Full("label", label)
	}
	if isNew = counts.Enter(label); isNew && u != nil {
		isNew = u.Touch(label)
	}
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
	if a.network != nil {
		a.network.Clear()
	}
	if a.unlearner != nil {
		a.unlearner.Clear()
	}
}

// Status implements vectors.Model.
func (a *adaptiveMethod) Status(set func(key, value string)) {
	a.table.Status(set)
	set("probability_factor", strconv.FormatFloat(a.table.Factor(), 'g', -1, 64))
	if a.network != nil {
		a.network.Status(set)
	}
	if a.unlearner != nil {
		a.unlearner.Status(set)
	}
}

// Mixables implements vectors.Model.
func (a *adaptiveMethod) Mixables() []engine.Mixable {
	if a.network != nil {
		return []engine.Mixable{a.table, a.counts, a.network}
	}
	return []engine.Mixable{a.table, a.counts}
}
