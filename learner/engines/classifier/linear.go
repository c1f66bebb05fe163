package classifier

import (
	"math"

	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/engine/shared"
	"github.com/jubatus/jubatus-go/learner/features/fv"
	"github.com/jubatus/jubatus-go/learner/features/unlearner"
	"github.com/jubatus/jubatus-go/learner/feedback/evaluation"
	"github.com/jubatus/jubatus-go/learner/supervised/linear"
	"github.com/jubatus/jubatus-go/rpc/datum"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// linearModel is a method that has a weight for every feature and label. A label's
// score is the sum of a vector's values times its weights.
type linearModel struct {
	engine.Parts // the model: [table, counts], preceded by the unlearner if there is one
	rule         *rule
	constants    constants
	table        *linear.Linear
	counts       *shared.Counts
	unlearner    unlearner.Unlearner // nil for none
	quality      *quality            // nil if evaluation is off
}

// maxStep is the largest change of a weight. After a larger change, a margin of 1 would be lost in
// rounding. Only data whose features are all tiny would need it.
const maxStep = 1e12

func newLinear(r *rule, regularization float32, u unlearner.Unlearner, env engine.Env) *linearModel {
	l := &linearModel{
		rule:      r,
		constants: newConstants(regularization),
		table: linear.NewLinear(linear.Options{
			Shared: env.Cluster, CompatibilityMode: env.CompatibilityMode, Variance: r.variances, MaxStep: maxStep,
		}),
		counts:    shared.NewCounts(),
		unlearner: u,
	}
	l.Parts = unlearner.Parts(u, l.table, l.counts)
	if u != nil {
		l.table.SetUnlearner(u)
		u.OnEvict(func(label string) {
			l.table.Delete([]byte(label))
			l.counts.Delete([]byte(label))
		})
	}
	return l
}

// checkRoom returns an error if the unlearner cannot make room for a label.
func (l *linearModel) checkRoom(label []byte) error {
	if l.unlearner == nil || l.unlearner.CanTouch(label) {
		return nil
	}
	return unlearner.Full("label", label)
}

func (l *linearModel) train(label []byte, d *datum.Datum, v *fv.Vector, m *scratch) error {
	if err := l.checkRoom(label); err != nil {
		return err
	}
	// A training counts whether or not it changes a weight.
	l.counts.Add(label)
	s := &m.scores
	l.table.Score(v, s)
	y := l.table.Find(label)
	x := example{vector: v}
	var r linear.Label
	r, x.right, x.margin = l.rival(y, s)
	if l.quality != nil && !m.evaluated {
		l.evaluate(label, y, r, x.right, d, v, m)
	}
	if y == linear.NoLabel && r == linear.NoLabel {
		x.right = len(label) == 0
	}
	if l.rule.variances {
		x.variance = l.table.Variances(v, s, y, r)
	}
	change, outcome := l.rule.learn(&l.constants, x)
	if outcome == ignore {
		return nil
	}
	if outcome == register {
		l.table.Register(label)
		return nil
	}
	if r != linear.NoLabel && l.table.Name(r) == "" {
		r = linear.NoLabel // the weights of the empty label change only for its own examples
	}
	switch {
	case !l.rule.variances:
		y, _ = l.table.Register(label)
		l.table.Move(v, s, y, r, change.tau)
	case v.Len() > 0:
		y, _ = l.table.Register(label)
		l.table.Learn(v, s, y, r, 1, change.confident)
	}
	if l.unlearner != nil {
		l.unlearner.Touch(label)
	}
	return nil
}

// evaluate records the answer to an example with known scores. The answer is y, which may be
// NoLabel, if right is set, otherwise r.
func (l *linearModel) evaluate(label []byte, y, r linear.Label, right bool, d *datum.Datum, v *fv.Vector, m *scratch) {
	s := &m.scores
	x := evaluation.Answer{Right: right}
	own, top := 0.0, 0.0
	if y != linear.NoLabel {
		own = s.Of(y)
	}
	switch {
	case right:
		top = own
	case r == linear.NoLabel:
		x.None = true
	default:
		top, x.Label = s.Of(r), l.table.Name(r)
	}
	x.Loss = evaluation.Loss(l.table.All(s, &m.sums), top, own, y != linear.NoLabel)
	l.quality.record(label, x, d, v, m)
}

func (l *linearModel) evaluateWith(q *quality) { l.quality = q }

// rival returns the label other than y with the best score, or NoLabel if there
// is none. Ties go to the label that is listed first. It also returns whether y
// has a better score, and by how much. A label that does not exist has score 0.
func (l *linearModel) rival(y linear.Label, s *linear.Scores) (r linear.Label, wins bool, margin float64) {
	r = linear.NoLabel
	best, listed, first := -math.MaxFloat64, false, false
	for i, candidate := range l.table.Listing() {
		if candidate == y {
			listed = true
			continue
		}
		if score := s.Of(candidate); i == 0 || score > best {
			best, r, first = score, candidate, listed
		}
	}
	of := func(l linear.Label) float64 {
		if l == linear.NoLabel {
			return 0
		}
		return s.Of(l)
	}
	margin = of(y) - of(r)
	beatsRival := margin > 0 || margin == 0 && first
	wins = y != linear.NoLabel && (r == linear.NoLabel || beatsRival)
	return r, wins, margin
}

func (l *linearModel) classify(b []byte, v *fv.Vector, m *scratch) []byte {
	s := &m.scores
	l.table.Score(v, s)
	listing := l.table.Listing()
	b = mpack.AppendArrayHeader(b, len(listing))
	for _, label := range listing {
		b = mpack.AppendArrayHeader(b, 2)
		b = mpack.AppendRaw(b, l.table.Name(label))
		b = mpack.AppendFloat64(b, s.Of(label))
	}
	return b
}

func (l *linearModel) explain(v *fv.Vector, m *scratch) []explanation {
	s := &m.scores
	l.table.Score(v, s)
	listing := l.table.Listing()
	list := make([]explanation, len(listing))
	for i, label := range listing {
		list[i] = explanation{label: l.table.Name(label), score: s.Of(label)}
	}
	v.SortMerge()
	l.table.Score(v, s)
	for i, label := range listing {
		list[i].features = evaluation.Largest(v, evaluation.MaxFeatures, func(i int) float64 {
			return v.Value(i) * l.table.Weight(s, i, label)
		})
	}
	return list
}

func (l *linearModel) blame(label, answer string, v *fv.Vector, m *scratch) []evaluation.Feature {
	s := &m.scores
	l.table.Score(v, s)
	y, r := l.table.Find([]byte(label)), l.table.Find([]byte(answer))
	return evaluation.Largest(v, evaluation.MaxFeatures, func(i int) float64 {
		return v.Value(i) * (l.table.Weight(s, i, r) - l.table.Weight(s, i, y))
	})
}

func (l *linearModel) labels(out []byte) []byte { return l.counts.AppendAll(out) }

func (l *linearModel) setLabel(label []byte) (bool, error) {
	if err := l.checkRoom(label); err != nil {
		return false, err
	}
	_, ok := l.table.Register(label)
	ok = l.counts.Enter(label) && ok
	if ok && l.unlearner != nil {
		ok = l.unlearner.Touch(label)
	}
	return ok, nil
}

func (l *linearModel) deleteLabel(label []byte) (bool, error) {
	ok := l.table.Delete(label)
	ok = l.counts.Delete(label) && ok
	if ok && l.unlearner != nil {
		ok = l.unlearner.Remove(label)
	}
	return ok, nil
}

// Clear implements vectors.Model.
func (l *linearModel) Clear() {
	l.table.Clear()
	l.counts.Clear()
	if l.unlearner != nil {
		l.unlearner.Clear()
	}
}

// Status implements vectors.Model.
func (l *linearModel) Status(set func(key, value string)) {
	l.table.Status(set)
	if l.unlearner != nil {
		l.unlearner.Status(set)
	}
}

// Mixables implements vectors.Model.
func (l *linearModel) Mixables() []engine.Mixable { return []engine.Mixable{l.table, l.counts} }
