package stacked

import (
	"math"

	"github.com/jubatus/jubatus-go/learner/features/rows"
	"github.com/jubatus/jubatus-go/learner/supervised/stacked/flat"
	"github.com/jubatus/jubatus-go/learner/supervised/stacked/shape"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// opinions are the answers of all experts to a row. A prediction keeps them while it waits for its label, so
// that the stack is fitted to what the experts knew when the client asked.
type opinions struct {
	// answers has a classifier's logit for each label, or a regression's standardized estimate.
	answers [experts][]float64

	// trend is the estimate of a regression's linear trend. beyond is the part of that estimate which comes from numbers
	// outside of their known ranges. Both are in the unit of the targets.
	trend, beyond float64
}

// overshoot returns the field beyond in deviations of scale, whose deviation must not be 0.
func (o *opinions) overshoot(scale *shape.Scale) float64 {
	return clip(o.beyond/scale.Deviation, shape.LargestError)
}

// maxOpinionLabels limits the labels of a classifier whose predictions keep opinions, which take 16 bytes for each label.
const maxOpinionLabels = 64

// Predict is like Ask for a row whose label comes later. It returns the row's Memo, to be kept until then:
// [rows, hash of the labels, answers, scale and trend of a regression], followed by the row's past.
func (m *Model) Predict(row *rows.Row, s *Scratch) (memo []byte, err error) {
	e := &m.ensemble
	if err := m.prepare(row, s, false); err != nil {
		return nil, err
	}
	e.consult(s, true)

	memo = mpack.AppendFloat64(mpack.AppendArrayHeader(nil, 4), e.rows())
	var answers []float32
	var values []float64
	var labels uint64
	if m.Labels() <= maxOpinionLabels {
		labels = e.labelsHash()
		for _, k := range e.stack.members {
			for _, x := range s.answers[k] {
				answers = append(answers, float32(x))
			}
		}
	}
	if e.regression {
		values = []float64{e.target.Raw.Mean, e.target.Raw.Deviation, s.trend, s.beyond}
	}
	memo = flat.Append(flat.Append(mpack.AppendUint(memo, labels), answers), values)
	if row.Extended {
		memo = s.past.append(memo)
	}
	return memo, nil
}

// pastInMemo returns the past in a memo of Predict, which is empty if the row had none.
func pastInMemo(memo []byte) []byte {
	r := mpack.NewReader(memo)
	if r.Skip() != nil {
		return nil
	}
	return r.Rest()
}

func (e *ensemble) labelsHash() (hash uint64) {
	for _, label := range e.labels.order {
		hash = rows.Hash(hash, []byte(e.labels.names[label]))
	}
	return hash
}

// remember returns the opinions in a memo of Predict, and how many rows the model has learned since. If the memo
// is empty or does not fit the model any more, it returns the present opinions of the scratch.
func (e *ensemble) remember(memo []byte, s *Scratch) (o *opinions, delay float64) {
	if len(memo) == 0 {
		return &s.opinions, 0
	}

	d := mpack.Decode(new(mpack.NewReader(memo)))
	d.ArrayOf(4)
	learned := d.Float64()
	labels := d.Uint64()
	answers := flat.Within[float32](d, 1e9)
	var values [4]float64
	if e.regression {
		flat.Fill(d, values[:], math.MaxFloat64)
	}

	// A negative delay means that the model was replaced. And if the model has since learned much
	// of what it knows, its experts have different strengths by now.
	n := len(s.Scores)
	delay = e.rows() - learned
	outdated := delay < 0 || learned < 2*delay+2
	complete := d.Err() == nil && len(answers) == n*len(e.stack.members)
	if outdated || !complete || labels != e.labelsHash() {
		return &s.opinions, delay
	}

	o = &s.earlier
	o.trend, o.beyond = values[2], values[3]
	for i, k := range e.stack.members {
		o.answers[k] = o.answers[k][:0]
		for _, x := range answers[i*n:][:n] {
			o.answers[k] = append(o.answers[k], float64(x))
		}
		if e.regression { // the scale of the targets has changed since
			o.answers[k][0] = e.target.Raw.Score(e.target.Plausible(values[0] + o.answers[k][0]*values[1]))
		}
	}
	return o, delay
}
