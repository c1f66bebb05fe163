package evaluation

import (
	"math"

	"github.com/jubatus/jubatus-go/learner/feedback/calibration"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// result is the result of get_evaluation.
type result struct {
	total, few, many part
	curve            []point
	drifts           uint64
	mistakes         []mistake // the newest first

	// precisions has the average precisions of the labels, if they are wanted. They are those of the model's recent answers, so the
	// short window does not report them.
	precisions map[string]float64
	thresholds *calibration.Thresholds // the source of precisions on a server; may be nil

	extended bool // whether the result has the optional fields
}

// part is the evaluation of a subset of the examples.
type part struct {
	sums
	baselines baselines
	labels    []label     // only for classifiers, as is confusion
	confusion []confusion // the confusion matrix, without correct answers
}

type label struct {
	name string
	counts
}

type confusion struct {
	label, answer string
	count         uint64
}

func (p *progress) result(total, few, many part) *result {
	return &result{total: total, few: few, many: many, curve: p.points(), drifts: p.drifts, mistakes: p.mistakes.newestFirst()}
}

// kind is what is evaluated. It determines how a result is encoded: as means
// instead of sums.
type kind uint8

const (
	answers kind = iota
	values
	rewards
)

// members returns the number of members of a part.
func (k kind) members() int { return [...]int{answers: 6, values: 3, rewards: 2}[k] }

// pointSize returns the number of members of a point.
func (k kind) pointSize() int { return [...]int{answers: 5, values: 5, rewards: 4}[k] }

// size returns the number of members of a result, without the optional one.
func (k kind) size() int {
	if k == rewards {
		return k.members() + 4 // without mistakes
	}
	return k.members() + 5
}

func (k kind) append(b []byte, r *result) []byte {
	more := 0
	if r.extended {
		more = 1
	}
	b = k.appendPart(mpack.AppendArrayHeader(b, k.size()+more), &r.total, r.precisions)
	for _, p := range []*part{&r.few, &r.many} {
		precisions := r.precisions
		if p == &r.few {
			precisions = nil
		}
		b = k.appendPart(mpack.AppendArrayHeader(b, k.members()+more), p, precisions)
		if r.extended {
			b = k.appendBaselines(b, &p.baselines)
		}
	}
	b = mpack.AppendArrayHeader(b, len(r.curve))
	for i := range r.curve {
		b = k.appendPoint(b, &r.curve[i], r.extended)
	}
	b = mpack.AppendUint(b, r.drifts)
	if k != rewards {
		b = mpack.AppendArrayHeader(b, len(r.mistakes))
		for _, m := range r.mistakes {
			b = append(b, m.encoded...)
		}
	}
	if r.extended {
		b = k.appendBaselines(b, &r.total.baselines)
	}
	return b
}

func (k kind) appendPart(b []byte, p *part, precisions map[string]float64) []byte {
	b = mpack.AppendUint(b, p.examples)
	if k != answers {
		return k.appendMeans(b, p.sums)
	}
	b = mpack.AppendUint(b, uint64(p.first))
	b = mpack.AppendFloat64(b, p.mean(p.first))
	b = k.appendMeans(b, p.sums)
	b = mpack.AppendArrayHeader(b, len(p.labels))
	for _, l := range p.labels {
		b = l.append(b, precisions)
	}
	b = mpack.AppendArrayHeader(b, len(p.confusion))
	for _, c := range p.confusion {
		b = mpack.AppendRaw(mpack.AppendRaw(mpack.AppendArrayHeader(b, 3), c.label), c.answer)
		b = mpack.AppendUint(b, c.count)
	}
	return b
}

// labelFields is the number of fields of a label_quality, without the optional one.
const labelFields = 6

func (l label) append(b []byte, precisions map[string]float64) []byte {
	precision, known := precisions[l.name]
	if known {
		b = mpack.AppendArrayHeader(b, labelFields+1)
	} else {
		b = mpack.AppendArrayHeader(b, labelFields)
	}

	b = mpack.AppendRaw(b, l.name)
	b = mpack.AppendUint(mpack.AppendUint(mpack.AppendUint(b, l.examples), l.answers), l.right)
	b = mpack.AppendFloat64(mpack.AppendFloat64(b, share(l.right, l.answers)), share(l.right, l.examples))
	if known {
		b = mpack.AppendFloat64(b, precision)
	}
	return b
}

func share(n, of uint64) float64 { return sums{examples: of}.mean(float64(n)) }

func (k kind) appendPoint(b []byte, p *point, extended bool) []byte {
	size := k.pointSize()
	shifted := extended && p.shift != 0
	if shifted {
		size++
	}
	b = mpack.AppendArrayHeader(b, size)
	b = mpack.AppendUint(mpack.AppendFloat64(b, seconds(p.until)), p.examples)
	if k == answers {
		b = mpack.AppendUint(b, uint64(p.first))
	}
	b = mpack.AppendUint(k.appendMeans(b, p.sums), p.drifts)
	if shifted {
		b = mpack.AppendFloat64(b, p.shift)
	}
	return b
}

// appendMeans appends the sums that are not numbers of examples as means.
func (k kind) appendMeans(b []byte, s sums) []byte {
	switch k {
	case answers:
		// The scores of classify and of train are sums of the same numbers in
		// different orders, so that further digits would differ.
		return mpack.AppendFloat64(b, math.Round(s.mean(s.second)*1e12)/1e12)
	case values:
		return mpack.AppendFloat64(mpack.AppendFloat64(b, s.mean(s.first)), math.Sqrt(s.mean(s.second)))
	default:
		return mpack.AppendFloat64(b, s.mean(s.first))
	}
}
