package evaluation

import (
	"cmp"
	"slices"

	"github.com/jubatus/jubatus-go/learner/datum"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/internal/excerpt"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// Limits of what is kept about labels, so that no client can exhaust the memory.
// Examples with further labels count only in the sums.
const (
	maxLabels     = 1 << 13
	maxLabelBytes = 1 << 20 // of all names
)

const recentLabels = 64

// Answers evaluates a classifier. Its sums are the right answers and the losses.
type Answers struct {
	progress
	names     []string // of the labels by number
	numbers   map[string]uint32
	recent    [recentLabels]uint32 // numbers that are found faster than in the map
	nameBytes int
	counts    []counts
	confused  *matrix // only mistakes
	latest    latest[verdict]
}

// counts are how often a label was right, was the answer, and both.
type counts struct{ examples, answers, right uint64 }

// noLabel is the number of labels that are not kept, and of missing answers.
const noLabel = ^uint32(0)

type verdict struct {
	label, answer uint32

	right bool
	loss  float64
}

// Answer is a classifier's answer to an example, compared with the right label.
type Answer struct {
	Label string  // empty if there was none
	None  bool    // there was no label to choose from
	Right bool    // whether Label is the right one
	Loss  float64 // see the function of this name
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
		*a = Answers{progress: a.progress, numbers: map[string]uint32{}, confused: newMatrix()}
	}
}

// Add records the answer to an example. It returns whether to call Explain,
// because it is a mistake that will be kept.
func (a *Answers) Add(label []byte, x Answer) (explain bool) {
	if a.predicted != nil && x.Right {
		a.predicted(string(label), 0)
	} else if a.predicted != nil {
		a.predicted(x.Label, 0)
	}
	v := verdict{numberOf(a, label), noLabel, x.Right, x.Loss}
	one := sums{examples: 1, second: x.Loss}
	badness := 1.0
	if x.Right {
		one.first, badness = 1, 0
		v.answer = v.label
	} else if !x.None {
		v.answer = numberOf(a, x.Label)
	}
	a.latest.add(v)
	a.count(v)
	a.add(one)
	if change := a.detect(badness); change != nil {
		a.warn(change, "the classifier has become worse: %.3g of the latest %d answers were right, %.3g of the %d before",
			1-change.after, change.latest, 1-change.before, change.examples)
	}
	return !x.Right && a.mistakes.due(a.now)
}

// Explain keeps the mistake that was added last, and the features that caused
// it.
func (a *Answers) Explain(d *datum.Datum, label []byte, answer string, features []Feature) {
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

// part returns the totals with names instead of numbers.
func (a *Answers) part() part {
	p := part{sums: a.total}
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
func (a *Answers) Append(b []byte) []byte {
	return answers.append(b, a.result(a.part(), a.last(few), a.last(many)))
}

// Quality returns the figures for engine.Evaluated.
func (a *Answers) Quality() []engine.Figure {
	if a == nil {
		return nil
	}
	all := a.quality()
	var s sums
	for v := range a.latest.last(few) {
		s.add(v.sums())
	}
	if s.examples > 0 {
		all = append(all, engine.Figure{Name: "accuracy", Value: s.mean(s.first)},
			engine.Figure{Name: "log_loss", Value: s.mean(s.second)})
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
