package regression

import (
	"github.com/jubatus/jubatus-go/learner/datum"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/evaluation"
	"github.com/jubatus/jubatus-go/learner/fv"
	"github.com/jubatus/jubatus-go/learner/internal/methods/prequential"
	"github.com/jubatus/jubatus-go/learner/storage"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// linear is a method that has a weight for every feature. In models and diffs,
// these are the weights of a label.
type linear struct {
	rule     *rule
	settings settings
	table    *storage.Linear
	targets  spread
	quality  *prequential.Values // nil if evaluation is off
}

var label = []byte("+")

func newLinear(r *rule, s settings, env engine.Env) *linear {
	o := storage.Options{Shared: env.Cluster, Foreign: env.Foreign, Variance: r.variances}
	if r.rated {
		// The perceptron does not limit its steps. After a larger one, the answers
		// would be lost in rounding.
		o.MaxStep = 1e12
	}
	return &linear{rule: r, settings: s, table: storage.NewLinear(o)}
}

func (l *linear) estimate(v *fv.Vector, s *scratch) float64 {
	l.table.Score(v, &s.scores)
	if y := l.table.Find(label); y != storage.NoLabel {
		return s.scores.Of(y)
	}
	return 0
}

func (l *linear) explain(v *fv.Vector, s *scratch) (features, _ []evaluation.Feature) {
	v.SortMerge()
	l.table.Score(v, &s.scores)
	y := l.table.Find(label)
	return evaluation.Largest(v, evaluation.MaxFeatures, func(i int) float64 {
		return v.Value(i) * l.table.Weight(&s.scores, i, y)
	}), nil
}

func (l *linear) evaluateWith(q *prequential.Values) { l.quality = q }

func (l *linear) trained() bool { return l.targets.n > 0 || l.table.Find(label) != storage.NoLabel }

func (l *linear) train(target float64, d *datum.Datum, v *fv.Vector, s *scratch) error {
	x := example{vector: v, table: l.table, scores: &s.scores}
	estimate := l.estimate(v, s)
	if l.quality != nil && !s.evaluated && l.quality.Add(target, prequential.Estimate{Value: estimate}) {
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
		l.table.Learn(v, &s.scores, y, storage.NoLabel, x.direction, change.confident)
	} else {
		l.table.Move(v, &s.scores, y, storage.NoLabel, change.tau)
	}
	return nil
}

// Clear implements vectors.Model.
func (l *linear) Clear() {
	l.table.Clear()
	l.targets = spread{}
}

// Status implements vectors.Model.
func (l *linear) Status(set func(key, value string)) { l.table.Status(set) }

// Mixables implements vectors.Model.
func (l *linear) Mixables() []engine.Mixable { return []engine.Mixable{l.table} }

// Pack implements vectors.Model: [table].
func (l *linear) Pack(b []byte) []byte {
	return l.table.Pack(mpack.AppendArrayHeader(b, 1))
}

// Unpack implements vectors.Model.
func (l *linear) Unpack(r *mpack.Reader, from engine.Source) (commit func(), err error) {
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
func (l *linear) State(s *engine.State) { l.targets.State(s) }
