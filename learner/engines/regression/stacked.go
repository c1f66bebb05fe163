package regression

import (
	"cmp"
	"math"
	"time"

	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/engine/config"
	"github.com/jubatus/jubatus-go/learner/engine/finite"
	"github.com/jubatus/jubatus-go/learner/engine/waiting"
	"github.com/jubatus/jubatus-go/learner/features/columns"
	"github.com/jubatus/jubatus-go/learner/features/rows"
	"github.com/jubatus/jubatus-go/learner/feedback/calibration"
	"github.com/jubatus/jubatus-go/learner/feedback/evaluation"
	"github.com/jubatus/jubatus-go/learner/supervised/stacked"
	"github.com/jubatus/jubatus-go/learner/supervised/stacked/calls"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// stackedEngine is a regression with edition 3 of the method adaptive, which reads rows without a converter.
type stackedEngine struct {
	calibration.Model // packs the model as its only part, followed by the calibration record
	model             *stacked.Model
	mixables          []engine.Mixable
	quality           *evaluation.Values // nil if evaluation is off
	errors            calibration.Errors // stays as it is if evaluation is off
	now               func() time.Time
	handlers          calls.Handlers[float64, stacked.Scratch]
	trainer           calls.Trainer[float64, stacked.Scratch]
}

func newStacked(cfg *config.Value, evaluate bool, store *waiting.Store, env engine.Env) (engine.Engine, error) {
	options, err := stacked.Configure(cfg, env, func(*config.Reader) {})
	if err != nil {
		return nil, err
	}
	options.Regression = true
	e := &stackedEngine{model: stacked.New(options), now: env.Now}
	e.Parts, e.Record = (engine.Parts{e.model}), &e.errors
	e.mixables = append(e.model.Mixables(), &e.errors)
	if evaluate {
		e.quality = evaluation.NewValues(env)
		e.handlers.Evaluation = e.quality
	}
	e.handlers.Declarations, e.handlers.Head, e.handlers.Pending = options.Declarations, readTarget, store
	e.trainer.Learn = e.train
	e.trainer.AnswerAndLearn = e.answerAndLearn
	e.trainer.Preview = e.preview
	e.trainer.Note = e.errors.AddEncoded
	e.trainer.Check = e.model.Check
	e.trainer.HidesDates = e.model.HidesDates
	e.trainer.OneByOne = env.Predicted != nil
	return e, nil
}

// Pack implements engine.Engine.
func (e *stackedEngine) Pack(b []byte) []byte { return e.model.PackSteady(e.Model.Pack(b)) }

// Unpack implements engine.Engine.
func (e *stackedEngine) Unpack(r *mpack.Reader, from engine.Source) (commit func(), err error) {
	setModel, err := e.Model.Unpack(r, from)
	if err != nil {
		return nil, err
	}
	setSteady, err := e.model.UnpackSteady(r, from)
	if err != nil {
		return nil, err
	}
	return func() {
		setModel()
		setSteady()
	}, nil
}

// Waiting implements engine.Predictor.
func (e *stackedEngine) Waiting() *waiting.Store { return e.handlers.Pending }

// Handlers implements engine.Engine.
func (e *stackedEngine) Handlers() map[string]engine.Handler {
	h := &e.handlers
	return map[string]engine.Handler{
		"train":              h.Train(e.trainer),
		"estimate":           h.Ask(e.estimate),
		"estimate_quantiles": e.estimateQuantiles,
		"predict":            h.Predict(e.predict, appendPrediction),
		"label":              h.Label(e.learnLater),
		"explain":            h.AskOne(e.explain),
		"get_columns":        columns.Handler(e.model.AppendColumns),
		"get_example":        engine.Append0(e.model.AppendMedians),
		"get_evaluation":     e.quality.Handler(),
		"clear":              engine.Do0(e.clear),
	}
}

// train learns an example. It first evaluates the present estimate, unless the example is batched.
func (e *stackedEngine) train(target float64, row *rows.Row, s *stacked.Scratch, batched bool) error {
	evaluated := e.quality != nil && !batched
	if err := e.model.Begin(row, s, evaluated); err != nil {
		return err
	}
	if evaluated {
		x := e.withRange(e.answer(s))
		if e.quality.Add(target, x) {
			e.keepMistake(target, x.Value, row)
		}
	}
	if !batched || e.outgrown(row) {
		e.remember(target, e.answer(s))
	}
	e.model.LearnValue(row, s, target)
	return nil
}

// LearnBatch implements engine.BatchLearner.
func (e *stackedEngine) LearnBatch(c *engine.Call, b engine.Batch) error {
	return e.handlers.LearnBatch(c, &e.trainer, b)
}

// NewBatch implements engine.BatchLearner.
func (e *stackedEngine) NewBatch() engine.Batch {
	return calls.NewBatch(e.handlers.Declarations, e.model.NewLookahead(), func(truth engine.Target, _ float64) (float64, error) {
		return truth.Number, finite.Check("the target", truth.Number)
	})
}

// answerAndLearn learns an example, and returns the estimate made before learning it.
func (e *stackedEngine) answerAndLearn(target float64, row *rows.Row, s *stacked.Scratch) (engine.Target, error) {
	if err := e.model.Begin(row, s, true); err != nil {
		return engine.Target{}, err
	}
	answer := engine.Target{Number: s.Scores[0]}
	e.remember(target, e.answer(s))
	e.model.LearnValue(row, s, target)
	return answer, nil
}

// preview answers an example of a batch. If the model refuses it, train will, too.
func (e *stackedEngine) preview(b *evaluation.Batch, target float64, row *rows.Row, s *stacked.Scratch) {
	if e.model.Ask(row, s) != nil {
		return
	}
	x := e.withRange(e.answer(s))
	if e.quality.Hold(b, target, x) {
		e.keepMistake(target, x.Value, row)
	}
	if !e.outgrown(row) {
		b.Notes = calibration.Pair{Estimate: x.Value, Target: target}.Append(b.Notes)
	}
}

// answer returns the estimate in a scratch.
func (e *stackedEngine) answer(s *stacked.Scratch) evaluation.Estimate {
	return evaluation.Estimate{Value: s.Scores[0], None: e.model.Examples() == 0}
}

func (e *stackedEngine) keepMistake(target, estimate float64, row *rows.Row) {
	reasons, _ := e.model.Explain(row, new(stacked.Scratch)) // the model has accepted the row
	e.quality.Explain(row.Datum(), target, estimate, evaluation.AppendFeatures(nil, reasons.Of(0, -1)))
}

func (e *stackedEngine) estimate(out []byte, row *rows.Row, s *stacked.Scratch) ([]byte, error) {
	if err := e.model.Ask(row, s); err != nil {
		return nil, err
	}
	return mpack.AppendFloat64(out, s.Scores[0]), nil
}

// predict appends an evaluation.Prediction. Its estimate is NaN if the model is untrained, or knows no key of the row.
func (e *stackedEngine) predict(out []byte, row *rows.Row, s *stacked.Scratch) ([]byte, error) {
	memo, err := e.model.Predict(row, s)
	if err != nil {
		return nil, err
	}
	x := e.answer(s)
	if x.None || s.Unknown {
		x = evaluation.Estimate{Value: math.NaN(), None: true}
	}
	out = e.quality.Guess().Append(mpack.AppendFloat64(out, x.Value))
	out = mpack.AppendRaw(out, memo)
	if r := e.withRange(x).Range; r.Known {
		out = mpack.AppendFloat64(mpack.AppendFloat64(out, r.Low), r.High)
	}
	return out, nil
}

// learnLater handles the method label.
func (e *stackedEngine) learnLater(out []byte, target float64, stored []byte, row *rows.Row, s *stacked.Scratch) ([]byte, error) {
	earlier := evaluation.ReadPrediction(stored)
	row.Memo = earlier.Extra
	x, err := readEstimate(earlier)
	if err != nil {
		return nil, err
	}
	if row.Weight == 0 {
		err = e.model.Ask(row, s)
	} else {
		err = e.model.Begin(row, s, x.None)
	}
	if err != nil {
		return nil, err
	}
	if x.None {
		x.Value = s.Scores[0]
	}
	if row.Weight > 0 {
		if e.quality != nil && e.quality.AddLate(target, x, earlier.Guess) {
			e.keepMistake(target, x.Value, row)
		}
		e.remember(target, x)
		e.model.LearnValue(row, s, target)
	}
	return mpack.AppendFloat64(out, target-x.Value), nil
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
	e.errors.Clear()
	e.quality.Clear()
	e.handlers.Pending.Clear()
	return true, nil
}

// NewEpoch implements engine.EpochAware.
func (e *stackedEngine) NewEpoch() { e.quality.Restart() }

// Quality implements engine.Evaluated.
func (e *stackedEngine) Quality() []engine.Metric { return e.quality.Quality() }

// Bound limits the model to bytes. The returned function reports why the model cannot stay within the limit.
func (e *stackedEngine) Bound(bytes uint64) (overflow func() error) {
	e.handlers.Limit = bytes
	e.model.SetLimit(bytes)
	return e.model.Overflow
}

// Describe implements engine.Describer.
func (e *stackedEngine) Describe(column *engine.ColumnSummary) { e.model.Describe(column) }

// Settle implements engine.Settler.
func (e *stackedEngine) Settle() { e.model.Settle() }

// Status implements engine.Engine.
func (e *stackedEngine) Status(set func(key, value string)) { e.model.Status(set) }

// PacksArrays reports that copying the model is cheaper than replaying its journal.
func (*stackedEngine) PacksArrays() {}

// Examples returns the number of learned rows.
func (e *stackedEngine) Examples() uint64 { return e.model.Examples() }

// Mixables implements engine.Engine.
func (e *stackedEngine) Mixables() []engine.Mixable { return e.mixables }

// LinearWeights yields the model's linear weights, for jubadump.
func (e *stackedEngine) LinearWeights(yield func(feature, label string, weight float64)) {
	e.model.LinearWeights(yield)
}
