// Package classifier learns online to assign labels to data, with linear
// methods from the perceptron to confidence-weighted learning, or by votes of
// the nearest neighbors.
package classifier

import (
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/engine/config"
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

// Classifier is the engine of the classifier service.
type Classifier struct {
	*vectors.Engine[method]
	quality  *quality       // nil if evaluation is off
	pending  *waiting.Store // answers without a label
	oneByOne bool           // see vectors.Trainer.OneByOne
}

// method is a classification algorithm with its model.
type method interface {
	vectors.Model

	// train learns from a datum and its vector, which is sorted and has no key twice. It first
	// evaluates the current answer.
	train(label []byte, d *datum.Datum, v *fv.Vector, s *scratch) error
	// classify appends [[label, score]…] for a vector.
	classify(out []byte, v *fv.Vector, s *scratch) []byte
	// explain returns how the scores of all labels come about. It may sort the
	// vector.
	explain(v *fv.Vector, s *scratch) []explanation
	// blame returns the features that favored the answer over the right label. The vector must be
	// as train requires.
	blame(label, answer string, v *fv.Vector, s *scratch) []evaluation.Feature
	// evaluateWith sets where train records its answers.
	evaluateWith(q *quality)

	// labels appends {label: number of trainings}.
	labels(out []byte) []byte
	setLabel(label []byte) (isNew bool, err error)
	deleteLabel(label []byte) (existed bool, err error)
}

// New builds a classifier from its configuration. Errors are those of package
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
	c := Classifier{Engine: e, pending: store, oneByOne: env.Predicted != nil}
	if evaluate {
		c.quality = &quality{Answers: evaluation.NewAnswers(env), now: env.Now, model: e.Model}
		c.quality.CountsFrom(e.Model.labels)
		e.Model.evaluateWith(c.quality)
	}
	return c, nil
}

// Waiting returns the predictions that wait for their labels.
func (c Classifier) Waiting() *waiting.Store { return c.pending }

// Handlers implements engine.Engine.
func (c Classifier) Handlers() map[string]engine.Handler {
	convert := c.Converter.ConvertUpdateSorted
	var probability probabilityFunc
	a, isAdaptive := c.Model.(*adaptiveMethod)
	if isAdaptive {
		convert, probability = c.Converter.ConvertUpdate, a.probability // keys may repeat
	}
	predict := func(result predictionFunc) engine.Handler {
		return vectors.Predict(c.pending, c.Converter.Convert, c.predict, result)
	}
	trainer := vectors.Trainer[[]byte, scratch]{Read: (*mpack.Reader).Raw, Convert: convert, Learn: c.train,
		Query: c.Converter.Convert, Preview: c.preview, OneByOne: c.oneByOne}
	if c.quality != nil {
		trainer.Evaluation = c.quality.Answers
	}
	handlers := map[string]engine.Handler{
		"train":          vectors.Train(trainer),
		"classify":       vectors.Ask(c.Converter.Convert, c.Model.classify),
		"predict":        predictHandler(predict, probability),
		"label":          vectors.LearnLater(c.pending, (*mpack.Reader).Raw, convert, c.learnLater),
		"explain":        vectors.AskOne(c.Converter.Convert, c.explain),
		"get_labels":     engine.Append0(c.Model.labels),
		"set_label":      engine.Do1(c.Model.setLabel),
		"delete_label":   engine.Do1(c.Model.deleteLabel),
		"get_columns":    engine.Append0(c.Converter.AppendColumns),
		"get_example":    columns.ExampleHandler(c.Converter.State()),
		"get_evaluation": c.quality.answers().Handler(),
		"get_thresholds": calibration.Refuse,
		"clear":          c.clear,
	}
	if isAdaptive && a.unlearner == nil {
		a.limit.guard(handlers)
	}
	return handlers
}

func (c Classifier) train(label []byte, d *datum.Datum, v *fv.Vector, s *scratch, evaluated bool) error {
	s.evaluated = evaluated
	return c.Model.train(label, d, v, s)
}

// Examples returns the number of examples of all labels.
func (c Classifier) Examples() uint64 { return sumCounts(c.Model.labels(nil)) }

// sumCounts adds up a result of get_labels.
func sumCounts(labels []byte) (sum uint64) {
	r := mpack.NewReader(labels)
	d := mpack.Decode(&r)
	for range d.Map() {
		d.Skip()
		sum += d.Uint64()
	}
	return sum
}

func (c Classifier) clear(call *engine.Call) error {
	if err := c.Clear(call); err != nil {
		return err
	}
	c.pending.Clear()
	if c.quality != nil {
		c.quality.Clear()
	}
	return nil
}
