package regression

import (
	"fmt"

	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/engine/config"
	"github.com/jubatus/jubatus-go/learner/engine/edition"
	"github.com/jubatus/jubatus-go/learner/features/columns"
	"github.com/jubatus/jubatus-go/learner/features/fv"
	"github.com/jubatus/jubatus-go/learner/features/moments"
	"github.com/jubatus/jubatus-go/learner/feedback/evaluation"
	"github.com/jubatus/jubatus-go/learner/supervised/adaptive"
	"github.com/jubatus/jubatus-go/learner/supervised/adaptive/neural"
	"github.com/jubatus/jubatus-go/learner/supervised/adaptive/reasons"
	"github.com/jubatus/jubatus-go/rpc/datum"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// adaptiveMethod is the recommended method. It needs no parameters: package
// adaptive chooses the learning rates, and targets are standardized.
type adaptiveMethod struct {
	table   *adaptive.Table // the only label is "+"
	targets targets
	network *neural.Network    // nil for none
	quality *evaluation.Values // nil if evaluation is off
}

func readAdaptive(parameter *config.Value, e edition.Edition, nonlinear bool, env engine.Env) (method, error) {
	if parameter != nil {
		o := config.Read(parameter, ".parameter")
		if e >= edition.Second {
			o.OptBool("linear")
		}
		if err := o.Err(); err != nil {
			return nil, err
		}
	}
	a := &adaptiveMethod{table: adaptive.New(env.Cluster), targets: momentTargets{moments.Table()}}
	if e >= edition.Second {
		a.targets = &columnTargets{Table: columns.New(nil)}
	}
	if nonlinear {
		a.network = neural.New(false, env.Cluster)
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
	return a.value(a.score(v, s, false))
}

// value converts a standardized estimate to the unit of the targets.
func (a *adaptiveMethod) value(score float64) float64 {
	t := a.scale()
	return min(max(score*t.Unit+t.Center, t.Low), t.High)
}

// handles reports whether there is a network, and whether it handles a vector.
func (a *adaptiveMethod) handles(v *fv.Vector) bool {
	return a.network != nil && neural.Handles(v.Inputs, 1)
}

// score returns the standardized estimate for a vector. Unless learns is set, the network is evaluated only if it matters.
func (a *adaptiveMethod) score(v *fv.Vector, s *scratch, learns bool) float64 {
	a.table.Score(v, &s.adaptive)
	s.blend.Values, s.blend.Share = append(s.blend.Values[:0], s.adaptive.Of(a.table.Find(label))), 0
	if a.handles(v) && (learns || a.network.Trusted()) {
		a.network.Blend(v.Inputs, &s.blend)
	}
	return s.blend.Values[0]
}

// furthest limits the error from which the method learns, in standard deviations,
// so that a single wrong target does not matter much.
const furthest = 5

func (a *adaptiveMethod) train(target float64, d *datum.Datum, v *fv.Vector, s *scratch) error {
	estimate, before := a.value(a.score(v, s, true)), a.scale()
	if a.quality != nil && !s.evaluated && a.quality.Add(target, evaluation.Estimate{Value: estimate}) {
		features, _ := a.explain(copied(v), &scratch{})
		a.quality.Explain(d, target, estimate, evaluation.AppendFeatures(nil, features))
	}
	a.targets.add(target)
	t, y := a.scale(), a.table.Register(label)
	off := (target-t.Center)/t.Unit - s.adaptive.Of(y)
	a.table.Approach(v, &s.adaptive, y, min(max(off, -furthest), furthest))
	if a.handles(v) {
		a.network.LearnValue(v.Inputs, &s.blend, target, fv.Scale{Center: before.Center, Unit: before.Unit}, fv.Scale{Center: t.Center, Unit: t.Unit})
	}
	return nil
}

func (a *adaptiveMethod) explain(v *fv.Vector, s *scratch) (features, _ []evaluation.Feature) {
	v.SortMerge()
	score, deviation, y := a.score(v, s, false), a.scale().Unit, a.table.Find(label)
	blend := reasons.Blend{
		Total: score * deviation, Share: s.blend.Share,
		Linear:  func(i int) float64 { return v.Value(i) * a.table.Weight(&s.adaptive, i, y) * deviation },
		Network: func(e neural.Effect) float64 { return e.Values[0] * deviation },
	}
	if blend.Share > 0 {
		blend.Effects = a.network.Effects(v.Inputs, &s.blend)
	}
	return blend.List(v), nil
}

func (a *adaptiveMethod) evaluateWith(q *evaluation.Values) { a.quality = q }

func (a *adaptiveMethod) trained() bool { return a.table.Find(label) != adaptive.NoLabel }

// Clear implements vectors.Model.
func (a *adaptiveMethod) Clear() {
	a.table.Clear()
	a.targets.Clear()
	if a.network != nil {
		a.network.Clear()
	}
}

// Status implements vectors.Model.
func (a *adaptiveMethod) Status(set func(key, value string)) {
	a.table.Status(set)
	if a.network != nil {
		a.network.Status(set)
	}
}

// Mixables implements vectors.Model.
func (a *adaptiveMethod) Mixables() []engine.Mixable {
	if a.network != nil {
		return []engine.Mixable{a.table, a.targets.mixable(), a.network}
	}
	return []engine.Mixable{a.table, a.targets.mixable()}
}

// State implements engine.Stateful.
func (a *adaptiveMethod) State(s *engine.State) {
	if a.network != nil {
		a.network.State(s)
	}
}

// Pack implements vectors.Model: [weights, targets…], and with a network [weights, targets, network].
func (a *adaptiveMethod) Pack(b []byte) []byte {
	if a.network != nil {
		return engine.Parts{a.table, a.targets, a.network}.Pack(b)
	}
	return a.targets.Pack(a.table.Pack(mpack.AppendArrayHeader(b, 1+a.targets.objects())))
}

// Unpack implements vectors.Model.
func (a *adaptiveMethod) Unpack(r *mpack.Reader, from engine.Source) (commit func(), err error) {
	if a.network != nil {
		return engine.Parts{a.table, a.targets, a.network}.Unpack(r, from)
	}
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
