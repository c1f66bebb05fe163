package regression

import (
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/features/fv"
	"github.com/jubatus/jubatus-go/learner/feedback/evaluation"
	"github.com/jubatus/jubatus-go/learner/supervised/linear"
	"github.com/jubatus/jubatus-go/rpc/datum"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// linearModel is a method that has a weight for every feature. In models and diffs, the weights are
// stored like those of one label.
type linearModel struct {
	rule     *rule
	settings settings
	table    *linear.Linear
	targets  spread
	quality  *evaluation.Values // nil if evaluation is off
}

var label = []byte("+")

func newLinear(r *rule, s settings, env engine.Env) *linearModel {
	o := linear.Options{Shared: env.Cluster, CompatibilityMode: env.CompatibilityMode, Variance: r.variances}
	if r.rated {
		// The perceptron does not limit its steps. After a step larger than MaxStep, the answers
		// would be lost in rounding.
		o.MaxStep = 1e12
	}
	return &linearModel{rule: r, settings: s, table: linear.NewLinear(o)}
}

func (l *linearModel) estimate(v *fv.Vector, s *scratch) float64 {
	l.table.Score(v, &s.scores)
	if y := l.table.Find(label); y != linear.NoLabel {
		return s.scores.Of(y)
	}
	return 0
}

func (l *linearModel) explain(v *fv.Vector, s *scratch) (features, _ []evaluation.Feature) {
	v.SortMerge()
	l.table.Score(v, &s.scores)
	y := l.table.Find(label)
	return evaluation.Largest(v, evaluation.MaxFeatures, func(i int) float64 {
		return v.Value(i) * l.table.Weight(&s.scores, i, y)
	}), nil
}

func (l *linearModel) evaluateWith(q *evaluation.Values) { l.quality = q }

func (l *linearModel) trained() bool { return l.targets.n > 0 || l.table.Find(label) != linear.NoLabel }

func (l *linearModel) train(target float64, d *datum.Datum, v *fv.Vector, s *scratch) error {
	x := example{vector: v, table: l.table, scores: &s.scores}
	estimate := l.estimate(v, s)
	if l.quality != nil && !s.evaluated && l.quality.Add(target, evaluation.Estimate{Value: estimate}) {
		features, _ := l.explain(copied(v), &scratch{})
		l.quality.Explain(d, target, estimate, evaluation.AppendFeatures(nil, features))
	}
	x.off = target - estimate
	x.direction = -1 // also if the estimate is not a number
	if x.off > 0 {
		x.direction = 1
	}
	x.distance = x.direction * x.off
	l.targets.add(target)
	x.targets = &l.targets
	change, ok := l.rule.learn(&l.settings, x)
	if !ok {
		return nil
	}
	if change.skipped {
		l.table.Skip()
		return nil
	}
	y, _ := l.table.Register(label)
	if l.rule.variances {
		l.table.Learn(v, &s.scores, y, linear.NoLabel, x.direction, change.confident)
	} else {
		l.table.Move(v, &s.scores, y, linear.NoLabel, change.tau)
	}
	return nil
}

// Clear implements vectors.Model.
func (l *linearModel) Clear() {
	l.table.Clear()
	l.targets = spread{}
}

// Status implements vectors.Model.
func (l *linearModel) Status(set func(key, value string)) { l.table.Status(set) }

// Mixables implements vectors.Model.
func (l *linearModel) Mixables() []engine.Mixable { return []engine.Mixable{l.table} }

// Pack implements vectors.Model: [table].
func (l *linearModel) Pack(b []byte) []byte {
	return l.table.Pack(mpack.AppendArrayHeader(b, 1))
}

// Unpack implements vectors.Model.
func (l *linearModel) Unpack(r *mpack.Reader, from engine.Source) (commit func(), err error) {
	if err := r.Tuple(1); err != nil {
		return nil, err
	}
	table, err := l.table.Unpack(r, from)
	if err != nil {
		return nil, err
	}
	return func() {
		table()
		l.targets = spread{}
	}, nil
}

// State implements engine.Stateful.
func (l *linearModel) State(s *engine.State) { l.targets.State(s) }
