// Package regression learns online to predict a number from data, with linear
// methods from the perceptron to confidence-weighted learning, or as the
// average of the nearest neighbors.
package regression

import (
	"math"

	"github.com/jubatus/jubatus-go/learner/config"
	"github.com/jubatus/jubatus-go/learner/datum"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/evaluation"
	"github.com/jubatus/jubatus-go/learner/finite"
	"github.com/jubatus/jubatus-go/learner/fv"
	"github.com/jubatus/jubatus-go/learner/internal/columns"
	"github.com/jubatus/jubatus-go/learner/internal/network"
	"github.com/jubatus/jubatus-go/learner/internal/stacked"
	"github.com/jubatus/jubatus-go/learner/internal/waiting"
	"github.com/jubatus/jubatus-go/learner/pending"
	"github.com/jubatus/jubatus-go/learner/vectors"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// Regression is the engine of the regression service.
type Regression struct {
	*vectors.Engine[method]
	quality *evaluation.Values // nil if evaluation is off
	pending *pending.Store     // predictions whose value is not known yet
}

// method is a way to learn.
type method interface {
	vectors.Model

	// train learns that the value of a datum and its vector is target. Before, it
	// evaluates the current prediction. Keys of the vector may repeat.
	train(target float64, d *datum.Datum, v *fv.Vector, s *scratch) error
	// estimate predicts the value of a vector.
	estimate(v *fv.Vector, s *scratch) float64
	// explain returns the parts of an estimate, the largest first: of features or
	// of neighbors. It may sort the vector.
	explain(v *fv.Vector, s *scratch) (features, neighbors []evaluation.Feature)
	// evaluateWith sets where train records its predictions.
	evaluateWith(q *evaluation.Values)
}

// New builds a regression from its configuration. Errors are those of package
// config.
func New(cfg *config.Value, env engine.Env) (engine.Engine, error) {
	evaluate, cfg, err := evaluation.Read(cfg)
	if err != nil {
		return nil, err
	}
	timeout, cfg, err := waiting.ReadTimeout(cfg)
	if err != nil {
		return nil, err
	}
	store := waiting.New(env.ID, env.Now, timeout, false)
	if stacked.Wanted(cfg) {
		return newStacked(cfg, evaluate, store, env)
	}
	options, cfg, err := fv.ReadOptions(cfg, env.RemoteConfig)
	if err != nil {
		return nil, err
	}
	options.Inputs = network.Wanted(options.Edition, cfg)
	if options.Predicts = true; storesRows(cfg) {
		options.Numbers = fv.Raw
	}
	e, err := vectors.Build(cfg, options, env, func(name string, parameter *config.Value, env engine.Env) (method, error) {
		if name == "adaptive" {
			return readAdaptive(parameter, options.Edition, options.Inputs, env)
		}
		return newMethod(name, parameter, env)
	}, "adaptive")
	if err != nil {
		return nil, err
	}
	r := Regression{Engine: e, pending: (*pending.Store)(store)}
	if evaluate {
		r.quality = evaluation.NewValues(env)
		e.Model.evaluateWith(r.quality)
	}
	return r, nil
}

// Waiting returns the predictions that wait for their labels.
func (e Regression) Waiting() *waiting.Store { return (*waiting.Store)(e.pending) }

// Handlers implements engine.Engine.
func (e Regression) Handlers() map[string]engine.Handler {
	return map[string]engine.Handler{
		"train":          vectors.Learn(readTarget, e.Converter.ConvertUpdate, e.Model.train),
		"estimate":       vectors.Ask(e.Converter.Convert, e.appendEstimate),
		"predict":        vectors.Predict(e.pending, e.Converter.Convert, e.predict, appendPrediction),
		"label":          vectors.LearnLater(e.pending, readTarget, e.Converter.ConvertUpdate, e.learnLater),
		"explain":        vectors.AskOne(e.Converter.Convert, e.explain),
		"get_columns":    engine.Append0(e.Converter.AppendColumns),
		"get_example":    columns.ExampleHandler(e.Converter.State()),
		"get_evaluation": engine.Append0(e.getEvaluation),
		"clear":          e.clear,
	}
}

// readTarget reads a value to learn.
func readTarget(r *mpack.Reader) (float64, error) {
	x, err := r.Float64()
	if err == nil {
		err = finite.Check("the target", x)
	}
	return x, err
}

func (e Regression) appendEstimate(out []byte, v *fv.Vector, s *scratch) []byte {
	return mpack.AppendFloat64(out, e.Model.estimate(v, s))
}

// predict appends the estimate for a vector, or NaN if no key of its datum is known.
func (e Regression) predict(out []byte, v *fv.Vector, s *scratch) []byte {
	if v.Unknown() {
		return mpack.AppendFloat64(out, math.NaN())
	}
	return e.appendEstimate(out, v, s)
}

func appendPrediction(out []byte, id string, estimate []byte) []byte {
	return append(mpack.AppendRaw(mpack.AppendArrayHeader(out, 2), id), estimate...)
}

// learnLater handles the method label: it evaluates an earlier estimate and
// learns the right value.
func (e Regression) learnLater(out []byte, target float64, answer []byte, d *datum.Datum, v *fv.Vector, s *scratch) ([]byte, error) {
	r := mpack.NewReader(answer)
	estimate, err := r.Float64()
	if err != nil {
		return nil, err
	}
	if math.IsNaN(estimate) {
		estimate = e.Model.estimate(v, s)
	}
	if e.quality != nil && e.quality.Add(target, estimate) {
		features, neighbors := e.Model.explain(copied(v), &scratch{})
		e.quality.Explain(d, target, estimate, append(features, neighbors...))
	}
	s.evaluated = true
	if err := e.Model.train(target, d, v, s); err != nil {
		return nil, err
	}
	return mpack.AppendFloat64(out, target-estimate), nil
}

func (e Regression) explain(out []byte, v *fv.Vector, s *scratch) ([]byte, error) {
	if v.Unknown() {
		return nil, columns.ErrUnknown
	}
	value := e.Model.estimate(v, s)
	features, neighbors := e.Model.explain(v, s)
	out = mpack.AppendFloat64(mpack.AppendArrayHeader(out, 3), value)
	return evaluation.AppendFeatures(evaluation.AppendFeatures(out, features), neighbors), nil
}

func (e Regression) getEvaluation(out []byte) ([]byte, error) {
	if e.quality == nil {
		return nil, evaluation.ErrOff
	}
	return e.quality.Append(out), nil
}

func (e Regression) clear(call *engine.Call) error {
	if err := e.Clear(call); err != nil {
		return err
	}
	e.pending.Clear()
	e.quality.Clear()
	return nil
}

var _ engine.Evaluated = Regression{}

// Quality implements engine.Evaluated.
func (e Regression) Quality() []engine.Figure { return e.quality.Quality() }

// Status implements engine.Engine. Unlike other engines, the original's
// regression does not report the converter's weights.
func (e Regression) Status(set func(key, value string)) {
	e.Model.Status(set)
	e.Converter.ColumnsStatus(set)
}
