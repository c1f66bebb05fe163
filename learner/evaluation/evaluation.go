// Package evaluation measures how good a model is while it learns: every
// example is predicted before it is learned. Answers is for classifiers, Values
// for regressions and Rewards for bandits. They keep totals, the latest 5,000
// examples, a curve of the whole time and the latest mistakes, and they detect
// when the model suddenly becomes worse.
//
// Their methods need the model's lock: exclusive to record something, shared to
// read. A nil pointer is an evaluation that is off.
//
// This package is an implementation detail of Jubatus, and is not meant for other programs.
// They should use rpc/client or learner/embedded.
package evaluation

import (
	"time"

	"github.com/jubatus/jubatus-go/learner/config"
	"github.com/jubatus/jubatus-go/learner/datum"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/internal/methods/prequential"
)

// ErrOff is the error of get_evaluation if evaluation is off.
var ErrOff = prequential.ErrOff

// Member is the member of configurations that turns evaluation off.
const Member = "evaluate"

// Answer is a classifier's answer to an example, compared with the right label.
type Answer struct {
	Label string  // empty if there was none
	None  bool    // there was no label to choose from
	Right bool    // whether Label is the right one
	Loss  float64 // see the function of this name
}

// Read reads whether evaluation is on, and returns the configuration without
// that.
func Read(cfg *config.Value) (on bool, rest *config.Value, err error) {
	r := config.ReadLenient(cfg, "")
	on, given := r.OptBool(Member)
	if err := r.Err(); err != nil {
		return false, nil, err
	}
	return on || !given, cfg.Without(Member), nil
}

// Answers evaluates a classifier.
type Answers prequential.Answers

// NewAnswers returns an empty evaluation.
func NewAnswers(env engine.Env) *Answers { return (*Answers)(prequential.NewAnswers(env)) }

// Clear forgets everything.
func (a *Answers) Clear() { (*prequential.Answers)(a).Clear() }

// Add records the answer to an example. It returns whether to call Explain,
// because it is a mistake that will be kept.
func (a *Answers) Add(label []byte, x Answer) (explain bool) {
	return (*prequential.Answers)(a).Add(label, prequential.Answer(x))
}

// Explain keeps the mistake that was added last, and the features that caused it.
func (a *Answers) Explain(d *datum.Datum, label []byte, answer string, features []Feature) {
	(*prequential.Answers)(a).Explain(d, label, answer, AppendFeatures(nil, features))
}

// Append appends the result of get_evaluation.
func (a *Answers) Append(b []byte) []byte { return (*prequential.Answers)(a).Append(b) }

// Quality returns the figures for engine.Evaluated.
func (a *Answers) Quality() []engine.Figure { return (*prequential.Answers)(a).Quality() }

// Values evaluates a regression.
type Values prequential.Values

// NewValues returns an empty evaluation.
func NewValues(env engine.Env) *Values { return (*Values)(prequential.NewValues(env)) }

// Clear forgets everything.
func (v *Values) Clear() { (*prequential.Values)(v).Clear() }

// Add records the estimate for an example. It returns whether to call Explain.
// Examples whose error is not a number, or is too large to be squared, do not
// count.
func (v *Values) Add(target, estimate float64) (explain bool) {
	return (*prequential.Values)(v).Add(target, prequential.Estimate{Value: estimate})
}

// Explain keeps the large error that was added last, and the features that caused it.
func (v *Values) Explain(d *datum.Datum, target, estimate float64, features []Feature) {
	(*prequential.Values)(v).Explain(d, target, estimate, AppendFeatures(nil, features))
}

// Append appends the result of get_evaluation.
func (v *Values) Append(b []byte) []byte { return (*prequential.Values)(v).Append(b) }

// Quality returns the figures for engine.Evaluated.
func (v *Values) Quality() []engine.Figure { return (*prequential.Values)(v).Quality() }

// Rewards evaluates a bandit by the rewards that its choices brought.
type Rewards prequential.Rewards

// NewRewards returns an empty evaluation.
func NewRewards(env engine.Env) *Rewards { return (*Rewards)(prequential.NewRewards(env)) }

// Clear forgets everything.
func (r *Rewards) Clear() { (*prequential.Rewards)(r).Clear() }

// Add records the reward of a choice. Rewards that are not finite, or so large
// that their sum might not be, do not count.
func (r *Rewards) Add(reward float64) {
	(*prequential.Rewards)(r).Add(prequential.Pull{Reward: reward})
}

// Choose records a choice whose reward is 0, unless Credit follows.
func (r *Rewards) Choose() { (*prequential.Rewards)(r).Choose() }

// Credit adds a reward to the latest choice, even if it is for an earlier one.
func (r *Rewards) Credit(reward float64) {
	(*prequential.Rewards)(r).Credit(prequential.Pull{Reward: reward})
}

// Append appends the result of get_evaluation.
func (r *Rewards) Append(b []byte) []byte { return (*prequential.Rewards)(r).Append(b) }

// Quality returns the figures for engine.Evaluated.
func (r *Rewards) Quality() []engine.Figure { return (*prequential.Rewards)(r).Quality() }

// Budget limits the time for predictions that are only made to evaluate them to about 5 %.
type Budget prequential.Budget

// Run calls predict, unless less than 20 times the duration of the last call has
// passed since then.
func (b *Budget) Run(now func() time.Time, predict func()) bool {
	return (*prequential.Budget)(b).Run(now, predict)
}

// Merge appends what several servers have evaluated together. The results are
// those of get_evaluation of the same service.
func Merge(out []byte, results [][]byte) ([]byte, error) { return prequential.Merge(out, results) }

// Judge compares the scores of all labels with the right label, which has the
// index right, or -1 if it has no score. It returns the index of the answer, the
// first label with the highest score, or -1 if there is none, and its loss.
func Judge(scores []float64, right int) (answer int, loss float64) {
	return prequential.Judge(scores, right)
}

// Loss returns the log loss of an answer: -ln p, where p is the softmax of the
// right label's score, e^score / Σ e^scores. top is the highest of the scores, and
// own that of the right label. If it is not known, so that it has no score, own
// must be 0. The loss is at most 700, also if a score is not a number.
func Loss(scores []float64, top, own float64, known bool) float64 {
	return prequential.Loss(scores, top, own, known)
}
