// Package regression learns online to predict a number from data, with linear
// methods from the perceptron to confidence-weighted learning, or as the
// average of the nearest neighbors.
package regression

import (
	"math"

	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/engine/config"
	"github.com/jubatus/jubatus-go/learner/engine/finite"
	"github.com/jubatus/jubatus-go/learner/engine/waiting"
	"github.com/jubatus/jubatus-go/learner/features/columns"
	"github.com/jubatus/jubatus-go/learner/features/fv"
	"github.com/jubatus/jubatus-go/learner/feedback/calibration"
	"github.com/jubatus/jubatus-go/learner/feedback/evaluation"
	"github.com/jubatus/jubatus-go/learner/supervised/adaptive/neural"
	"github.com/jubatus/jubatus-go/learner/supervised/stacked"
	"github.com/jubatus/jubatus-go/learner/vectors"
	"github.com/jubatus/jubatus-go/rpc/datum"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// Regression is the engine of the regression service.
type Regression struct {
	*vectors.Engine[method]
	quality  *evaluation.Values // nil if evaluation is off
	pending  *waiting.Store     // predictions whose value is not known yet
	oneByOne bool               // see vectors.Trainer.OneByOne
}

// method is a regression algorithm with its model.
type method interface {
	vectors.Model

	// train learns that the value of a datum and its vector is target. It first evaluates the
	// current prediction. Keys of the vector may repeat.
	train(target float64, d *datum.Datum, v *fv.Vector, s *scratch) error
	// trained reports whether the model has learned any example.
	trained() bool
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
	if cfg, err = readDefaultLabel(cfg, store); err != nil {
		return nil, err
	}
	if stacked.Wanted(cfg) {
		return newStacked(cfg, evaluate, store, env)
	}
	options, cfg, err := fv.ReadOptions(cfg, env.RemoteConfig)
	if err != nil {
		return nil, err
	}
	options.Inputs = neural.Wanted(options.Edition, cfg)
	options.Predicts = true
	if storesRows(cfg) {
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
	r := Regression{Engine: e, pending: store, oneByOne: env.Predicted != nil}
	if evaluate {
		r.quality = evaluation.NewValues(env)
		e.Model.evaluateWith(r.quality)
	}
	return r, nil
}

// Waiting returns the predictions that wait for their labels.
func (e Regression) Waiting() *waiting.Store { return e.pending }

// Handlers implements engine.Engine.
func (e Regression) Handlers() map[string]engine.Handler {
	trainer := vectors.Trainer[float64, scratch]{Read: readTarget, Convert: e.Converter.ConvertUpdate, Learn: e.train,
		Query: e.Converter.Convert, Preview: e.preview, OneByOne: e.oneByOne}
	if e.quality != nil {
		trainer.Evaluation = e.quality
	}
	return map[string]engine.Handler{
		"train":              vectors.Train(trainer),
		"estimate":           vectors.Ask(e.Converter.Convert, e.appendEstimate),
		"predict":            vectors.Predict(e.pending, e.Converter.Convert, e.predict, appendPrediction),
		"label":              vectors.LearnLater(e.pending, readTarget, e.Converter.ConvertUpdate, e.learnLater),
		"explain":            vectors.AskOne(e.Converter.Convert, e.explain),
		"get_columns":        engine.Append0(e.Converter.AppendColumns),
		"get_example":        columns.ExampleHandler(e.Converter.State()),
		"get_evaluation":     e.quality.Handler(),
		"estimate_quantiles": calibration.Refuse,
		"clear":              e.clear,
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

func (e Regression) train(target float64, d *datum.Datum, v *fv.Vector, s *scratch, evaluated bool) error {
	s.evaluated = evaluated
	return e.Model.train(target, d, v, s)
}

// preview answers an example of a batch.
func (e Regression) preview(b *evaluation.Batch, target float64, d *datum.Datum, v *fv.Vector, s *scratch) {
	x := evaluation.Estimate{Value: e.Model.estimate(v, s), None: !e.Model.trained()}
	if e.quality.Hold(b, target, x) {
		e.keepMistake(target, x.Value, d, v)
	}
}

func (e Regression) keepMistake(target, estimate float64, d *datum.Datum, v *fv.Vector) {
	features, neighbors := e.Model.explain(copied(v), &scratch{})
	e.quality.Explain(d, target, estimate, evaluation.AppendFeatures(nil, append(features, neighbors...)))
}

// predict appends an evaluation.Prediction. Its estimate is NaN if the model is untrained, or knows
// no key of the vector's datum.
func (e Regression) predict(out []byte, v *fv.Vector, s *scratch) []byte {
	estimate := math.NaN()
	if e.Model.trained() && !v.Unknown() {
		estimate = e.Model.estimate(v, s)
	}
	return e.quality.Guess().Append(mpack.AppendFloat64(out, estimate))
}

func appendPrediction(out []byte, id string, stored []byte) []byte {
	return append(mpack.AppendRaw(mpack.AppendArrayHeader(out, 2), id), evaluation.ReadPrediction(stored).Answer...)
}

// readEstimate returns the estimate of a prediction.
func readEstimate(p evaluation.Prediction) (evaluation.Estimate, error) {
	r := mpack.NewReader(p.Answer)
	value, err := r.Float64()
	return evaluation.Estimate{Value: value, None: math.IsNaN(value), Range: p.Range}, err
}

// learnLater handles the method label: it evaluates an earlier estimate and
// learns the right value.
func (e Regression) learnLater(out []byte, target float64, stored []byte, d *datum.Datum, v *fv.Vector, s *scratch) ([]byte, error) {
	earlier := evaluation.ReadPrediction(stored)
	x, err := readEstimate(earlier)
	if err != nil {
		return nil, err
	}
	if x.None {
		x.Value = e.Model.estimate(v, s)
	}
	if e.quality != nil && e.quality.AddLate(target, x, earlier.Guess) {
		e.keepMistake(target, x.Value, d, v)
	}
	if err := e.train(target, d, v, s, true); err != nil {
		return nil, err
	}
	if e.quality != nil && !v.Call.Replaying() {
		e.quality.Learned(nil, target)
	}
	return mpack.AppendFloat64(out, target-x.Value), nil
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

func (e Regression) clear(call *engine.Call) error {
	if err := e.Clear(call); err != nil {
		return err
	}
	e.pending.Clear()
	e.quality.Clear()
	return nil
}

// NewEpoch implements engine.EpochAware.
func (e Regression) NewEpoch() { e.quality.Restart() }

var _ engine.Evaluated = Regression{}

// Quality implements engine.Evaluated.
func (e Regression) Quality() []engine.Metric { return e.quality.Quality() }

// Status implements engine.Engine. Unlike other engines, the original's
// regression does not report the converter's weights.
func (e Regression) Status(set func(key, value string)) {
	e.Model.Status(set)
	e.Converter.ColumnsStatus(set)
}
