package evaluation

import (
	"cmp"
	"math"
	"slices"
	"time"

	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/feedback/calibration"
	"github.com/jubatus/jubatus-go/learner/feedback/excerpt"
	"github.com/jubatus/jubatus-go/rpc/datum"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// Limits of what is kept about labels, so that no client can exhaust the memory.
// Examples with further labels count only in the sums.
const (
	maxLabels     = 1 << 13
	maxLabelBytes = 1 << 20 // the total size of all label names
)

const recentLabels = 64

// Answers evaluates a classifier. Its sums are the right answers and the losses.
type Answers struct {
	progress
	names     []string // the label names, by number
	numbers   map[string]uint32
	recent    [recentLabels]uint32 // a cache of label numbers that is faster than the map
	nameBytes int
	counts    []counts
	confused  *matrix // the confusion matrix, without correct answers
	latest    latest[verdict]

	history      history
	shifts       uint64
	appendCounts func([]byte) []byte // appends the model's result of get_labels; may be nil

	// Thresholds has the average precisions. It may be nil.
	Thresholds *calibration.Thresholds
}

// counts are how often a label was the correct one, how often it was the answer, and how often it was both.
type counts struct{ examples, answers, right uint64 }

// noLabel is the label number for labels that are not kept, and for missing answers.
const noLabel = ^uint32(0)

type verdict struct {
	label, answer uint32

	right bool
	loss  float64

	weight          int32 // the size of its stratum
	untrained       bool  // whether neither the model nor the baselines had an answer
	guessed         bool  // whether the baselines had answers
	usual, previous bool  // whether each baseline was right
}

// Answer is a classifier's answer to an example, compared with the right label.
type Answer struct {
	Label string  // empty if there was none
	None  bool    // there was no label to choose from
	Right bool    // whether Label is the right one
	Loss  float64 // the log loss; see the function Loss
}

// NewAnswers returns an empty evaluation.
func NewAnswers(env engine.Env) *Answers {
	a := &Answers{progress: newProgress(env)}
	a.Clear()
	return a
}

// Clear forgets everything.
func (a *Answers) Clear() {
	if a != nil {
		a.clear()
		*a = Answers{progress: a.progress, appendCounts: a.appendCounts, Thresholds: a.Thresholds,
			numbers: map[string]uint32{}, confused: newMatrix()}
	}
}

// Restart forgets the latest answers, which came from a model that has been replaced. The totals stay.
func (a *Answers) Restart() {
	if a != nil {
		a.latest = latest[verdict]{}
		a.detector = detector{}
	}
}

// Add records the answer to an example. It returns whether to call Explain,
// because it is a mistake that will be kept.
func (a *Answers) Add(label []byte, x Answer) (explain bool) { return a.AddLate(label, x, a.Guess()) }

// AddLate is like Add for an earlier answer, and what the baselines said at that time.
func (a *Answers) AddLate(label []byte, x Answer, guess Guess) (explain bool) {
	if a.predicted != nil && x.Right {
		a.predicted(string(label), 0)
	} else if a.predicted != nil {
		a.predicted(x.Label, 0)
	}
	a.record(label, x, guess, 1, a.arrive(nil))
	a.watch(x, 1)
	return !x.Right && a.mistakes.due(a.now)
}

// SetSlow declares that the model needs much longer to answer than to learn.
func (a *Answers) SetSlow() { a.sampler.slow = true }

// Plan implements Evaluation.
func (a *Answers) Plan(b *Batch, n int) { a.sampler.plan(b, n, a.Guess()) }

// Hold is like Add for the example that a batch asks for (shared lock). The label must outlive the batch.
func (a *Answers) Hold(b *Batch, label []byte, x Answer) (explain bool) {
	b.asked.held = true
	b.asked.label = label
	b.asked.answer = x
	return !x.Right && !x.None && a.mistakes.due(a.now)
}

// Learned implements Evaluation.
func (a *Answers) Learned(b *Batch, label []byte) {
	recorded, watched := b.advance()
	if recorded != nil {
		x := recorded.answer
		if x.None { // count it as a uniform guess, or a first call would have a perfect loss
			x.Loss = math.Log(float64(max(len(a.names), 1)))
		}
		a.record(recorded.label, x, b.guess, recorded.size, a.arrive(b))
	}
	if watched != nil {
		a.watch(watched.answer, watched.size)
	}
	a.follow(label)
}

// record counts one example of a stratum of size weight.
func (a *Answers) record(label []byte, x Answer, guess Guess, weight int, at time.Time) {
	truth := code(label)
	v := verdict{
		label: numberOf(a, label), answer: noLabel, right: x.Right, loss: x.Loss, weight: int32(weight),
		untrained: x.None && !guess.known, guessed: guess.known, usual: guess.usual == truth, previous: guess.previous == truth,
	}
	if x.Right {
		v.answer = v.label
	} else if !x.None {
		v.answer = numberOf(a, x.Label)
	}
	a.weight = weight
	a.latest.add(v, at)
	a.count(v)
	a.add(v.sums())
}

// watch looks for a drift, given the answer for a stratum of size weight.
func (a *Answers) watch(x Answer, weight int) {
	badness := 1.0
	if x.Right {
		badness = 0
	}
	if change := a.detect(badness); change != nil {
		a.warn(change.latest*weight, "the classifier has become worse: %.3g of the latest %d answers were right, %.3g of the %d before",
			1-change.after, change.latest, 1-change.before, change.examples)
	}
}

// Explain keeps a mistake, and the encoded list of features that caused it (shared lock).
func (a *Answers) Explain(d *datum.Datum, label []byte, answer string, features []byte) {
	a.mistakes.add(a.now(), d, mpack.AppendRaw(mpack.AppendRaw(nil, excerpt.Clip(label)), excerpt.Clip(answer)), features)
}

// numberOf returns the number of a label and assigns one if there is room.
func numberOf[T string | []byte](a *Answers, label T) uint32 {
	var recent *uint32
	if end := len(label) - 1; end >= 0 {
		recent = &a.recent[(label[0]+label[end])%recentLabels]
		if n := *recent; int(n) < len(a.names) && a.names[n] == string(label) {
			return n
		}
	}
	n, ok := a.numbers[string(label)]
	if !ok {
		n = assign(a, label)
	}
	if recent != nil {
		*recent = n
	}
	return n
}

func assign[T string | []byte](a *Answers, label T) uint32 {
	if len(a.names) == maxLabels || a.nameBytes+len(label) > maxLabelBytes {
		return noLabel
	}
	n, name := uint32(len(a.names)), string(label)
	a.names = append(a.names, name)
	a.numbers[name] = n
	a.nameBytes += len(name)
	a.counts = append(a.counts, counts{})
	return n
}

// count adds an answer to the totals.
func (a *Answers) count(v verdict) {
	v.compare(&a.baselines)
	if v.label != noLabel {
		c := &a.counts[v.label]
		c.examples++
		if v.right {
			c.right++
		}
	}
	if v.answer != noLabel {
		a.counts[v.answer].answers++
	}
	if v.right || v.label == noLabel || v.answer == noLabel {
		return
	}
	a.confused.add(v.label, v.answer)
}

// last evaluates the latest n examples.
func (a *Answers) last(n int) part {
	some := Answers{names: a.names, counts: make([]counts, len(a.names)), confused: newMatrix()}
	for v := range a.latest.last(n) {
		some.count(*v)
		some.total.add(v.sums())
	}
	return some.part()
}

func (v *verdict) sums() sums {
	s := sums{examples: 1, second: v.loss}
	if v.right {
		s.first = 1
	}
	return s
}

// compare adds the verdict to a comparison with the baselines.
func (v *verdict) compare(b *baselines) {
	b.count(!v.untrained, v.weight)
	if !v.guessed {
		return
	}
	b.compared++
	for i, right := range [predictors]bool{byModel: v.right, byUsual: v.usual, byPrevious: v.previous} {
		if right {
			b.first[i]++
		}
	}
}

// part returns the totals with names instead of numbers.
func (a *Answers) part() part {
	p := part{sums: a.total, baselines: a.baselines}
	for i, c := range a.counts {
		if c != (counts{}) {
			p.labels = append(p.labels, label{a.names[i], c})
		}
	}
	for pair, n := range a.confused.all {
		p.confusion = append(p.confusion, confusion{a.names[pair[0]], a.names[pair[1]], n})
	}
	p.sort()
	return p
}

// Append appends the result of get_evaluation.
func (a *Answers) Append(b []byte) []byte { return answers.append(b, a.report()) }

// Handler returns the handler of get_evaluation.
func (a *Answers) Handler() engine.Handler { return answers.handler(a != nil, a) }

func (a *Answers) report() *result {
	r := a.result(a.part(), a.last(few), a.last(many))
	r.thresholds = a.Thresholds
	return r
}

// Quality returns the metrics for engine.Evaluated.
func (a *Answers) Quality() []engine.Metric {
	if a == nil {
		return nil
	}
	all := append(a.quality(), engine.Metric{Name: "label_shifts", Value: float64(a.shifts)})
	var s sums
	for v := range a.latest.last(a.recentWindow()) {
		s.add(v.sums())
	}
	if s.examples > 0 {
		all = append(all, engine.Metric{Name: "accuracy", Value: s.mean(s.first)},
			engine.Metric{Name: "log_loss", Value: s.mean(s.second)})
	}
	return all
}

// sort sorts labels by name, and confusions with the most frequent one first.
func (p *part) sort() {
	slices.SortFunc(p.labels, func(a, b label) int { return cmp.Compare(a.name, b.name) })
	slices.SortFunc(p.confusion, func(a, b confusion) int {
		return cmp.Or(cmp.Compare(b.count, a.count), cmp.Compare(a.label, b.label), cmp.Compare(a.answer, b.answer))
	})
}
