package classifier

import (
	"cmp"
	"iter"

	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/engine/config"
	"github.com/jubatus/jubatus-go/learner/engine/shared"
	"github.com/jubatus/jubatus-go/learner/engine/waiting"
	"github.com/jubatus/jubatus-go/learner/features/columns"
	"github.com/jubatus/jubatus-go/learner/features/rows"
	"github.com/jubatus/jubatus-go/learner/features/unlearner"
	"github.com/jubatus/jubatus-go/learner/feedback/calibration"
	"github.com/jubatus/jubatus-go/learner/feedback/evaluation"
	"github.com/jubatus/jubatus-go/learner/supervised/stacked"
	"github.com/jubatus/jubatus-go/learner/supervised/stacked/calls"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// stackedEngine is a classifier with edition 3 of the method adaptive, which reads rows without a converter.
type stackedEngine struct {
	calibration.Model // [model, counts], preceded by the unlearner if there is one
	model             *stacked.Model
	counts            *shared.Counts
	mixables          []engine.Mixable
	unlearner         unlearner.Unlearner    // nil for none
	maxLabels         int                    // the capacity of the unlearner
	limit             labelLimit             // applies without an unlearner
	probabilities     bool                   // whether scores are probabilities
	quality           *evaluation.Answers    // nil if evaluation is off
	thresholds        calibration.Thresholds // stays as it is if evaluation is off
	answer            calibration.Answer     // reusable buffer for remember
	handlers          calls.Handlers[[]byte, stacked.Scratch]
	trainer           calls.Trainer[[]byte, stacked.Scratch]
}

func newStacked(cfg *config.Value, evaluate bool, store *waiting.Store, env engine.Env) (engine.Engine, error) {
	e := &stackedEngine{counts: shared.NewCounts()}
	e.limit.max = defaultMaxLabels
	var settings unlearner.Settings
	var limits *config.Value
	options, err := stacked.Configure(cfg, env, func(parameter *config.Reader) {
		e.probabilities, _ = parameter.OptBool("probabilities")
		e.limit.read(parameter)
		settings = unlearner.Read(parameter)
		limits = parameter.OptAny("unlearner_parameter")
	})
	if err := cmp.Or(err, e.limit.validate()); err != nil {
		return nil, err
	}
	options.Count = e.counts.Of
	if e.unlearner, err = unlearner.New(settings, env.Now); err != nil {
		return nil, err
	}
	if u := e.unlearner; u != nil {
		e.maxLabels = int(config.ReadLenient(limits, "").Int("max_size"))
		e.trainer.HasRoom = e.hasRoom
		u.OnEvict(func(label string) { e.forget([]byte(label)) })
		options.Admit = func(labels []string) func([]byte) bool {
			for _, label := range labels {
				u.Touch([]byte(label))
			}
			return u.Has
		}
	}
	e.model = stacked.New(options)
	e.limit.count = e.model.Labels
	e.limit.has = func(label []byte) bool { return e.model.Find(label) >= 0 }
	if evaluate {
		e.quality = evaluation.NewAnswers(env)
		e.quality.CountsFrom(e.counts.AppendAll)
		e.quality.Thresholds = &e.thresholds
		e.handlers.Evaluation = e.quality
	}
	e.Parts, e.Record = unlearner.Parts(e.unlearner, e.model, e.counts), &e.thresholds
	e.mixables = append(e.model.Mixables(), e.counts, &e.thresholds)
	e.handlers.Declarations, e.handlers.Head, e.handlers.Pending = options.Declarations, (*mpack.Reader).Raw, store
	e.trainer.Learn = e.train
	e.trainer.AnswerAndLearn = e.answerAndLearn
	e.trainer.Preview = e.preview
	e.trainer.Note = e.thresholds.AddEncoded
	e.trainer.Check = e.model.Check
	e.trainer.HidesDates = e.model.HidesDates
	e.trainer.OneByOne = env.Predicted != nil
	return e, nil
}

// Waiting implements engine.Predictor.
func (e *stackedEngine) Waiting() *waiting.Store { return e.handlers.Pending }

// Handlers implements engine.Engine.
func (e *stackedEngine) Handlers() map[string]engine.Handler {
	h := &e.handlers
	handlers := map[string]engine.Handler{
		"train":          h.Train(e.trainer),
		"classify":       h.Ask(e.classify),
		"predict":        predictHandler(func(result predictionFunc) engine.Handler { return h.Predict(e.predict, result) }, e.probability),
		"label":          h.Label(e.learnLater),
		"explain":        h.AskOne(e.explain),
		"get_labels":     engine.Append0(e.counts.AppendAll),
		"set_label":      engine.Do1(e.setLabel),
		"delete_label":   engine.Do1(e.deleteLabel),
		"get_columns":    columns.Handler(e.model.AppendColumns),
		"get_example":    engine.Append0(e.model.AppendMedians),
		"get_evaluation": e.quality.Handler(),
		"get_thresholds": engine.Append1(e.getThresholds),
		"clear":          engine.Do0(e.clear),
	}
	if e.unlearner == nil {
		e.limit.guard(handlers)
	}
	return handlers
}

// hasRoom reports whether the unlearner has room for all the given labels.
func (e *stackedEngine) hasRoom(labels iter.Seq[[]byte]) bool {
	added := map[string]bool{}
	for label := range labels {
		if e.unlearner.Has(label) {
			continue
		}
		added[string(label)] = true
		if e.model.Labels()+len(added) > e.maxLabels {
			return false
		}
	}
	return true
}

// train learns an example. It first evaluates the present answer, unless the example is batched.
func (e *stackedEngine) train(label []byte, row *rows.Row, s *stacked.Scratch, batched bool) error {
	evaluated := e.quality != nil && !batched
	if err := e.begin(label, row, s, evaluated); err != nil {
		return err
	}
	if evaluated {
		if x := e.judge(label, s); e.quality.Add(label, x) {
			e.keepMistake(label, x, row)
		}
	}
	if !batched || e.outgrown(row) {
		e.remember(label, row, s.Scores, e.model.Label)
	}
	e.learn(label, row, s)
	return nil
}

// LearnBatch implements engine.BatchLearner.
func (e *stackedEngine) LearnBatch(c *engine.Call, b engine.Batch) error {
	return e.handlers.LearnBatch(c, &e.trainer, b)
}

// NewBatch implements engine.BatchLearner.
func (e *stackedEngine) NewBatch() engine.Batch {
	return calls.NewBatch(e.handlers.Declarations, e.model.NewLookahead(), func(truth engine.Target, spare []byte) ([]byte, error) {
		return append(spare[:0], truth.Label...), nil
	})
}

// answerAndLearn learns an example, and returns the label that had the highest score, if any.
func (e *stackedEngine) answerAndLearn(label []byte, row *rows.Row, s *stacked.Scratch) (answer engine.Target, err error) {
	if err := e.begin(label, row, s, true); err != nil {
		return answer, err
	}
	if best := evaluation.Best(s.Scores); best >= 0 {
		answer.Label = e.model.Label(best)
	}
	e.remember(label, row, s.Scores, e.model.Label)
	e.learn(label, row, s)
	return answer, nil
}

// preview answers an example of a batch.
func (e *stackedEngine) preview(b *evaluation.Batch, label []byte, row *rows.Row, s *stacked.Scratch) {
	if e.model.Ask(row, s) != nil {
		return // train will refuse it, too
	}
	if x := e.judge(label, s); e.quality.Hold(b, label, x) {
		e.keepMistake(label, x, row)
	}
	e.note(b, label, row, s)
}

// begin admits and answers an example that is learned next. shown is as for stacked.Model.Begin.
func (e *stackedEngine) begin(label []byte, row *rows.Row, s *stacked.Scratch, shown bool) error {
	if e.unlearner != nil {
		if !e.unlearner.CanTouch(label) {
			return unlearner.Full("label", label)
		} else if err := e.model.Check(row); err != nil { // before another label is evicted
			return err
		}
		e.unlearner.Touch(label)
	}
	return e.model.Begin(row, s, shown)
}

// learn learns the example that begin has answered.
func (e *stackedEngine) learn(label []byte, row *rows.Row, s *stacked.Scratch) {
	e.counts.Add(label)
	e.model.LearnLabel(row, s, label)
}

// judge compares the answer in a scratch with the right label.
func (e *stackedEngine) judge(label []byte, s *stacked.Scratch) evaluation.Answer {
	right := e.model.Find(label)
	best, loss := evaluation.Judge(s.Scores, right)
	if best < 0 {
		return evaluation.Answer{None: true, Loss: loss}
	}
	return evaluation.Answer{Label: e.model.Label(best), Right: best == right, Loss: loss}
}

func (e *stackedEngine) keepMistake(label []byte, x evaluation.Answer, row *rows.Row) {
	reasons, _ := e.model.Explain(row, new(stacked.Scratch)) // the model has accepted the row
	e.quality.Explain(row.Datum(), label, x.Label, evaluation.AppendFeatures(nil, reasons.Of(e.model.Find([]byte(x.Label)), e.model.Find(label))))
}

func (e *stackedEngine) classify(out []byte, row *rows.Row, s *stacked.Scratch) ([]byte, error) {
	if err := e.model.Ask(row, s); err != nil {
		return nil, err
	}
	return e.appendScores(out, s), nil
}

func (e *stackedEngine) appendScores(out []byte, s *stacked.Scratch) []byte {
	scores := s.Scores
	if e.probabilities {
		scores = s.Probabilities()
	}
	out = mpack.AppendArrayHeader(out, len(scores))
	for place, score := range scores {
		out = mpack.AppendFloat64(mpack.AppendRaw(mpack.AppendArrayHeader(out, 2), e.model.Label(place)), score)
	}
	return out
}

// predict appends an evaluation.Prediction. It has no scores if no key of the row is known.
func (e *stackedEngine) predict(out []byte, row *rows.Row, s *stacked.Scratch) ([]byte, error) {
	memo, err := e.model.Predict(row, s)
	if err != nil {
		return nil, err
	}
	if s.Unknown {
		out = mpack.AppendArrayHeader(out, 0)
	} else {
		out = e.appendScores(out, s)
	}
	return mpack.AppendRaw(e.quality.Guess().Append(out), memo), nil
}

func (e *stackedEngine) probability(scores []float64, best int) float64 {
	if e.probabilities {
		return scores[best]
	}
	return softmax(scores, best, 1)
}

// learnLater handles the method label.
func (e *stackedEngine) learnLater(out, label, stored []byte, row *rows.Row, s *stacked.Scratch) ([]byte, error) {
	earlier := evaluation.ReadPrediction(stored)
	row.Memo = earlier.Extra
	var given scoreList
	x := given.judge(earlier.Answer, label, scoreScale{probabilities: e.probabilities, factor: 1})
	if row.Weight > 0 {
		if err := e.begin(label, row, s, false); err != nil {
			return nil, err
		}
		if e.quality != nil && e.quality.AddLate(label, x, earlier.Guess) {
			e.keepMistake(label, x, row)
		}
		e.remember(label, row, given.scores, func(place int) string { return string(given.labels[place]) })
		e.learn(label, row, s)
	}
	return mpack.AppendBool(out, x.Right), nil
}

func (e *stackedEngine) explain(out []byte, row *rows.Row, s *stacked.Scratch) ([]byte, error) {
	reasons, err := e.model.Explain(row, s)
	if err != nil || s.Unknown {
		return nil, cmp.Or(err, columns.ErrUnknown)
	}
	list := make([]explanation, 0, len(reasons))
	for place, score := range s.Scores {
		list = append(list, explanation{label: e.model.Label(place), score: score, features: reasons.Of(place, -1)})
	}
	return appendExplanations(out, list), nil
}

func (e *stackedEngine) setLabel(label []byte) (isNew bool, err error) {
	if isNew, err = enterLabel(e.counts, e.unlearner, label); err == nil {
		e.model.AddLabel(label)
	}
	return isNew, err
}

// forget removes a label and reports whether it existed.
func (e *stackedEngine) forget(label []byte) bool {
	e.thresholds.Delete(label)
	ok := e.model.DeleteLabel(label)
	return e.counts.Delete(label) || ok
}

func (e *stackedEngine) deleteLabel(label []byte) (existed bool, err error) {
	if existed = e.forget(label); existed && e.unlearner != nil {
		e.unlearner.Remove(label)
	}
	return existed, nil
}

func (e *stackedEngine) clear() (bool, error) {
	e.model.Clear()
	e.counts.Clear()
	e.thresholds.Clear()
	e.quality.Clear()
	e.handlers.Pending.Clear()
	if e.unlearner != nil {
		e.unlearner.Clear()
	}
	return true, nil
}

// NewEpoch implements engine.EpochAware.
func (e *stackedEngine) NewEpoch() { e.quality.Restart() }

// Quality implements engine.Evaluated.
func (e *stackedEngine) Quality() []engine.Metric { return e.quality.Quality() }

// Examples returns the number of examples of all labels.
func (e *stackedEngine) Examples() uint64 { return sumCounts(e.counts.AppendAll(nil)) }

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
func (e *stackedEngine) Status(set func(key, value string)) {
	e.model.Status(set)
	if e.unlearner != nil {
		e.unlearner.Status(set)
	}
}

// PacksArrays reports that copying the model is cheaper than replaying its journal.
func (*stackedEngine) PacksArrays() {}

// Mixables implements engine.Engine.
func (e *stackedEngine) Mixables() []engine.Mixable { return e.mixables }

// LinearWeights yields the model's linear weights, for jubadump.
func (e *stackedEngine) LinearWeights(yield func(feature, label string, weight float64)) {
	e.model.LinearWeights(yield)
}
