package regression

import (
	"cmp"
	"math"

	"github.com/jubatus/jubatus-go/learner/config"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/evaluation"
	"github.com/jubatus/jubatus-go/learner/internal/columns"
	"github.com/jubatus/jubatus-go/learner/internal/rows"
	"github.com/jubatus/jubatus-go/learner/internal/stacked"
	"github.com/jubatus/jubatus-go/learner/internal/waiting"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// stackedEngine is a regression with edition 3 of the method adaptive, which reads rows without a converter.
type stackedEngine struct {
	engine.Parts // [model]
	model        *stacked.Model
	mixables     []engine.Mixable
	quality      *evaluation.Values // nil if evaluation is off
	handlers     rows.Handlers[float64, stacked.Scratch]
	trainer      rows.Trainer[float64, stacked.Scratch]
}

func newStacked(cfg *config.Value, evaluate bool, store *waiting.Store, env engine.Env) (engine.Engine, error) {
	options, err := stacked.Configure(cfg, env, func(*config.Reader) {})
	if err != nil {
		return nil, err
	}
	options.Regression = true
	e := &stackedEngine{model: stacked.New(options)}
	if e.Parts, e.mixables = (engine.Parts{e.model}), e.model.Mixables(); evaluate {
		e.quality = evaluation.NewValues(env)
	}
	e.handlers.Declarations, e.handlers.Head, e.handlers.Pending = options.Declarations, readTarget, store
	e.trainer.Learn = func(target float64, row *rows.Row, s *stacked.Scratch) error {
		_, err := e.train(target, math.NaN(), row, s)
		return err
	}
	e.trainer.Check = e.model.Check
	e.trainer.OneByOne = env.Predicted != nil
	return e, nil
}

// Waiting implements waiting.Engine.
func (e *stackedEngine) Waiting() *waiting.Store { return e.handlers.Pending }

// Handlers implements engine.Engine.
func (e *stackedEngine) Handlers() map[string]engine.Handler {
	h := &e.handlers
	return map[string]engine.Handler{
		"train":          h.Train(e.trainer),
		"estimate":       h.Ask(e.estimate),
		"predict":        h.Predict(e.predict, appendPrediction),
		"label":          h.Label(e.learnLater),
		"explain":        h.AskOne(e.explain),
		"get_columns":    columns.Handler(e.model.AppendColumns),
		"get_example":    engine.Append0(e.model.AppendMedians),
		"get_evaluation": engine.Append0(e.getEvaluation),
		"clear":          engine.Do0(e.clear),
	}
}

// train learns an example. It evaluates an earlier estimate, or the present one if that is NaN, and returns it.
func (e *stackedEngine) train(target, estimate float64, row *rows.Row, s *stacked.Scratch) (float64, error) {
	answer := e.model.Begin
	if row.Weight == 0 {
		answer = e.model.Ask
	}
	if err := answer(row, s); err != nil {
		return 0, err
	}
	if math.IsNaN(estimate) {
		estimate = s.Scores[0]
	}
	if row.Weight == 0 {
		return estimate, nil
	}
	if e.quality != nil && e.quality.Add(target, estimate) {
		reasons, _ := e.model.Explain(row, new(stacked.Scratch)) // Begin has accepted the row
		e.quality.Explain(row.Datum(), target, estimate, reasons.Of(0, -1))
	}
	e.model.LearnValue(row, s, target)
	return estimate, nil
}

func (e *stackedEngine) estimate(out []byte, row *rows.Row, s *stacked.Scratch) ([]byte, error) {
	if err := e.model.Ask(row, s); err != nil {
		return nil, err
	}
	return mpack.AppendFloat64(out, s.Scores[0]), nil
}

// predict appends the estimate for a row, or NaN if no key of it is known.
func (e *stackedEngine) predict(out []byte, row *rows.Row, s *stacked.Scratch) ([]byte, error) {
	estimate, err := e.estimate(out, row, s)
	if err == nil && s.Unknown {
		return mpack.AppendFloat64(out, math.NaN()), nil
	}
	return estimate, err
}

// learnLater handles the method label.
func (e *stackedEngine) learnLater(out []byte, target float64, answer []byte, row *rows.Row, s *stacked.Scratch) ([]byte, error) {
	r := mpack.NewReader(answer)
	estimate, err := r.Float64()
	if err == nil {
		estimate, err = e.train(target, estimate, row, s)
	}
	return mpack.AppendFloat64(out, target-estimate), err
}

func (e *stackedEngine) explain(out []byte, row *rows.Row, s *stacked.Scratch) ([]byte, error) {
	reasons, err := e.model.Explain(row, s)
	if err != nil || s.Unknown {
		return nil, cmp.Or(err, columns.ErrUnknown)
	}
	out = mpack.AppendFloat64(mpack.AppendArrayHeader(out, 3), s.Scores[0])
	return evaluation.AppendFeatures(evaluation.AppendFeatures(out, reasons.Of(0, -1)), nil), nil
}

func (e *stackedEngine) clear() (bool, error) {
	e.model.Clear()
	e.quality.Clear()
	e.handlers.Pending.Clear()
	return true, nil
}

func (e *stackedEngine) getEvaluation(out []byte) ([]byte, error) {
	if e.quality == nil {
		return nil, evaluation.ErrOff
	}
	return e.quality.Append(out), nil
}

// Quality implements engine.Evaluated.
func (e *stackedEngine) Quality() []engine.Figure { return e.quality.Quality() }

// Bound makes the model stay within some bytes, and returns the function that reports why it cannot.
func (e *stackedEngine) Bound(bytes uint64) (overflow func() error) {
	e.handlers.Limit = bytes
	e.model.SetLimit(bytes)
	return e.model.Overflow
}

// Settle ends the training with a table. It needs exclusive access.
func (e *stackedEngine) Settle() { e.model.Settle() }

// Status implements engine.Engine.
func (e *stackedEngine) Status(set func(key, value string)) { e.model.Status(set) }

// PacksArrays reports that copying the model is cheaper than replaying its journal.
func (*stackedEngine) PacksArrays() {}

// Examples returns the number of learned rows.
func (e *stackedEngine) Examples() uint64 { return e.model.Examples() }

// Mixables implements engine.Engine.
func (e *stackedEngine) Mixables() []engine.Mixable { return e.mixables }
