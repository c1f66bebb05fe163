package regression

import (
	"fmt"

	"github.com/jubatus/jubatus-go/learner/adaptive"
	"github.com/jubatus/jubatus-go/learner/config"
	"github.com/jubatus/jubatus-go/learner/datum"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/evaluation"
	"github.com/jubatus/jubatus-go/learner/fv"
	"github.com/jubatus/jubatus-go/learner/internal/columns"
	"github.com/jubatus/jubatus-go/learner/internal/edition"
	"github.com/jubatus/jubatus-go/learner/moments"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// adaptiveMethod is the recommended method. It needs no parameters: package
// adaptive chooses the learning rates, and targets are standardized.
type adaptiveMethod struct {
	table   *adaptive.Table // its only label is "+"
	targets targets
	quality *evaluation.Values // nil if evaluation is off
}

func readAdaptive(parameter *config.Value, e edition.Edition, env engine.Env) (method, error) {
	if parameter != nil {
		if err := config.Read(parameter, ".parameter").Err(); err != nil {
			return nil, err
		}
	}
	a := &adaptiveMethod{table: adaptive.New(env.Cluster), targets: momentTargets{moments.Table()}}
	if e >= edition.Second {
		a.targets = &columnTargets{Table: columns.New(nil)}
	}
	return a, nil
}

// scale returns the scale of all targets. Its unit is 1 if they have no deviation.
func (a *adaptiveMethod) scale() columns.Scale {
	s := a.targets.scale()
	if !(s.Unit > 0) {
		s.Unit = 1
	}
	return s
}

func (a *adaptiveMethod) estimate(v *fv.Vector, s *scratch) float64 {
	a.table.Score(v, &s.adaptive)
	t := a.scale()
	return min(max(s.adaptive.Of(a.table.Find(label))*t.Unit+t.Center, t.Low), t.High)
}

// furthest limits the error from which the method learns, in standard deviations,
// so that a single wrong target does not matter much.
const furthest = 5

func (a *adaptiveMethod) train(target float64, d *datum.Datum, v *fv.Vector, s *scratch) error {
	estimate := a.estimate(v, s)
	if a.quality != nil && !s.evaluated && a.quality.Add(target, estimate) {
		features, _ := a.explain(copied(v), &scratch{})
		a.quality.Explain(d, target, estimate, features)
	}
	a.targets.add(target)
	t, y := a.scale(), a.table.Register(label)
	off := (target-t.Center)/t.Unit - s.adaptive.Of(y)
	a.table.Approach(v, &s.adaptive, y, min(max(off, -furthest), furthest))
	return nil
}

func (a *adaptiveMethod) explain(v *fv.Vector, s *scratch) (features, _ []evaluation.Feature) {
	v.SortMerge()
	a.table.Score(v, &s.adaptive)
	deviation, y := a.scale().Unit, a.table.Find(label)
	return evaluation.Largest(v, evaluation.MaxFeatures, func(i int) float64 {
		return v.Value(i) * a.table.Weight(&s.adaptive, i, y) * deviation
	}), nil
}

func (a *adaptiveMethod) evaluateWith(q *evaluation.Values) { a.quality = q }

// Clear implements vectors.Model.
func (a *adaptiveMethod) Clear() {
	a.table.Clear()
	a.targets.Clear()
}

// Status implements vectors.Model.
func (a *adaptiveMethod) Status(set func(key, value string)) { a.table.Status(set) }

// Mixables implements vectors.Model.
func (a *adaptiveMethod) Mixables() []engine.Mixable {
	return []engine.Mixable{a.table, a.targets.mixable()}
}

// Pack implements vectors.Model: [weights, targets…].
func (a *adaptiveMethod) Pack(b []byte) []byte {
	return a.targets.Pack(a.table.Pack(mpack.AppendArrayHeader(b, 1+a.targets.objects())))
}

// Unpack implements vectors.Model.
func (a *adaptiveMethod) Unpack(r *mpack.Reader, from engine.Source) (commit func(), err error) {
	if err := r.Tuple(1 + a.targets.objects()); err != nil {
		return nil, err
	}
	table, err := a.table.Unpack(r, from)
	if err != nil {
		return nil, err
	}
	targets, err := a.targets.Unpack(r, from)
	if err != nil {
		return nil, fmt.Errorf("targets: %w", err)
	}
	return func() { table(); targets() }, nil
}
