package classifier

import (
	"cmp"
	"iter"

	"github.com/jubatus/jubatus-go/learner/config"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/evaluation"
	"github.com/jubatus/jubatus-go/learner/internal/columns"
	"github.com/jubatus/jubatus-go/learner/internal/rows"
	"github.com/jubatus/jubatus-go/learner/internal/stacked"
	"github.com/jubatus/jubatus-go/learner/internal/waiting"
	"github.com/jubatus/jubatus-go/learner/shared"
	"github.com/jubatus/jubatus-go/learner/unlearner"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// stackedEngine is a classifier with edition 3 of the method adaptive, which reads rows without a converter.
type stackedEngine struct {
	engine.Parts  // [model, counts], preceded by the unlearner if there is one
	model         *stacked.Model
	counts        *shared.Counts
	mixables      []engine.Mixable
	unlearner     unlearner.Unlearner // nil for none
	maxLabels     int                 // of the unlearner
	probabilities bool                // whether scores are probabilities
	quality       *evaluation.Answers // nil if evaluation is off
	handlers      rows.Handlers[[]byte, stacked.Scratch]
	trainer       rows.Trainer[[]byte, stacked.Scratch]
}

func newStacked(cfg *config.Value, evaluate bool, store *waiting.Store, env engine.Env) (engine.Engine, error) {
	e := &stackedEngine{counts: shared.NewCounts()}
	var settings unlearner.Settings
	var limits *config.Value
	options, err := stacked.Configure(cfg, env, func(parameter *config.Reader) {
		e.probabilities, _ = parameter.OptBool("probabilities")
		settings = unlearner.Read(parameter)
		limits = parameter.OptAny("unlearner_parameter")
	})
	if err != nil {
		return nil, err
	}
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
	if e.model = stacked.New(options); evaluate {
		e.quality = evaluation.NewAnswers(env)
	}
	e.Parts, e.mixables = unlearner.Parts(e.unlearner, e.model, e.counts), append(e.model.Mixables(), e.counts)
	e.handlers.Declarations, e.handlers.Head, e.handlers.Pending = options.Declarations, (*mpack.Reader).Raw, store
	e.trainer.Learn = func(label []byte, row *rows.Row, s *stacked.Scratch) error { return e.train(label, row, s, nil) }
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
		"classify":       h.Ask(e.classify),
		"predict":        predictHandler(func(result predictionFunc) engine.Handler { return h.Predict(e.predict, result) }, e.probability),
		"label":          h.Label(e.learnLater),
		"explain":        h.AskOne(e.explain),
		"get_labels":     engine.Append0(e.counts.AppendAll),
		"set_label":      engine.Do1(e.setLabel),
		"delete_label":   engine.Do1(e.deleteLabel),
		"get_columns":    columns.Handler(e.model.AppendColumns),
		"get_example":    engine.Append0(e.model.AppendMedians),
		"get_evaluation": engine.Append0(e.getEvaluation),
		"clear":          engine.Do0(e.clear),
	}
}

// hasRoom reports whether the unlearner has room for all of some labels.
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

// train learns an example, and evaluates the earlier answer to it, or the present one if that is nil.
func (e *stackedEngine) train(label []byte, row *rows.Row, s *stacked.Scratch, earlier *evaluation.Answer) error {
	if e.unlearner != nil {
		if !e.unlearner.CanTouch(label) {
			return unlearner.Full("label", label)
		} else if err := e.model.Check(row); err != nil { // before another label is evicted
			return err
		}
		e.unlearner.Touch(label)
	}
	if err := e.model.Begin(row, s); err != nil {
		return err
	}
	if e.quality != nil {
		e.evaluate(label, row, s, earlier)
	}
	e.counts.Add(label)
	e.model.LearnLabel(row, s, label)
	return nil
}

func (e *stackedEngine) evaluate(label []byte, row *rows.Row, s *stacked.Scratch, earlier *evaluation.Answer) {
	right := e.model.Find(label)
	var x evaluation.Answer
	if earlier != nil {
		x = *earlier
	} else if best, loss := evaluation.Judge(s.Scores, right); best < 0 {
		x = evaluation.Answer{None: true, Loss: loss}
	} else {
		x = evaluation.Answer{Label: e.model.Label(best), Right: best == right, Loss: loss}
	}
	if e.quality.Add(label, x) {
		reasons, _ := e.model.Explain(row, new(stacked.Scratch)) // Begin has accepted the row
		e.quality.Explain(row.Datum(), label, x.Label, reasons.Of(e.model.Find([]byte(x.Label)), right))
	}
}

func (e *stackedEngine) classify(out []byte, row *rows.Row, s *stacked.Scratch) ([]byte, error) {
	if err := e.model.Ask(row, s); err != nil {
		return nil, err
	}
	scores := s.Scores
	if e.probabilities {
		scores = s.Probabilities()
	}
	out = mpack.AppendArrayHeader(out, len(scores))
	for place, score := range scores {
		out = mpack.AppendFloat64(mpack.AppendRaw(mpack.AppendArrayHeader(out, 2), e.model.Label(place)), score)
	}
	return out, nil
}

// predict appends the scores of a row, or none if no key of it is known.
func (e *stackedEngine) predict(out []byte, row *rows.Row, s *stacked.Scratch) ([]byte, error) {
	scores, err := e.classify(out, row, s)
	if err == nil && s.Unknown {
		return mpack.AppendArrayHeader(out, 0), nil
	}
	return scores, err
}

func (e *stackedEngine) probability(scores []float64, best int) float64 {
	if e.probabilities {
		return scores[best]
	}
	return softmax(scores, best, 1)
}

// learnLater handles the method label.
func (e *stackedEngine) learnLater(out, label, answer []byte, row *rows.Row, s *stacked.Scratch) ([]byte, error) {
	x := judge(answer, label)
	if row.Weight > 0 {
		if err := e.train(label, row, s, &x); err != nil {
			return nil, err
		}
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
	e.quality.Clear()
	if e.handlers.Pending.Clear(); e.unlearner != nil {
		e.unlearner.Clear()
	}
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

// Examples returns the number of examples of all labels.
func (e *stackedEngine) Examples() uint64 { return sumCounts(e.counts.AppendAll(nil)) }

// Bound makes the model stay within some bytes, and returns the function that reports why it cannot.
func (e *stackedEngine) Bound(bytes uint64) (overflow func() error) {
	e.handlers.Limit = bytes
	e.model.SetLimit(bytes)
	return e.model.Overflow
}

// Settle ends the training with a table. It needs exclusive access.
func (e *stackedEngine) Settle() { e.model.Settle() }

// Status implements engine.Engine.
func (e *stackedEngine) Status(set func(key, value string)) {
	if e.model.Status(set); e.unlearner != nil {
		e.unlearner.Status(set)
	}
}

// PacksArrays reports that copying the model is cheaper than replaying its journal.
func (*stackedEngine) PacksArrays() {}

// Mixables implements engine.Engine.
func (e *stackedEngine) Mixables() []engine.Mixable { return e.mixables }
