package stacked

import (
	"fmt"
	"testing"

	"github.com/jubatus/jubatus-go/learner/features/rows"
	"github.com/jubatus/jubatus-go/learner/supervised/stacked/deep"
	"github.com/jubatus/jubatus-go/rpc/datum"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// learner drives a model as an engine does.
type learner struct {
	*Model
	t     *testing.T
	shown bool // whether the answers to learned rows are

	counts  map[string]uint64
	reader  *rows.Reader
	row     rows.Row
	scratch Scratch
}

func newLearner(t *testing.T, o Options) *learner {
	if o.Declarations == nil {
		o.Declarations = rows.NewSource(nil)
	}
	l := &learner{t: t, counts: map[string]uint64{}, reader: rows.NewReader(o.Declarations)}
	o.Count = func(label []byte) uint64 { return l.counts[string(label)] }
	l.Model = New(o)
	return l
}

func (l *learner) check(err error) {
	if err != nil {
		l.t.Fatal(err)
	}
}

func (l *learner) read(d *datum.Datum) *rows.Row {
	l.check(l.reader.Read(nil, new(mpack.NewReader(d.Append(nil))), &l.row))
	return &l.row
}

// learn learns a truth as a label or as a target.
func (l *learner) learn(d *datum.Datum, truth int) {
	l.check(l.Begin(l.read(d), &l.scratch, l.shown))
	if l.ensemble.regression {
		l.LearnValue(&l.row, &l.scratch, float64(truth))
		return
	}
	label := fmt.Sprint(truth)
	l.counts[label]++
	l.LearnLabel(&l.row, &l.scratch, []byte(label))
}

// loss returns the squared error of a regression, or the Brier score of a classifier.
func (l *learner) loss(d *datum.Datum, truth int) float64 {
	s := &l.scratch
	l.check(l.Ask(l.read(d), s))
	if l.ensemble.regression {
		miss := s.Scores[0] - float64(truth)
		return miss * miss
	}
	deep.Softmax(s.Scores)
	return brier(s.Scores, l.Find(fmt.Append(nil, truth)))
}

// source draws an example.
type source func() (d *datum.Datum, truth int)

func (l *learner) learnFrom(next source, n int) {
	for range n {
		l.learn(next())
	}
}

func (l *learner) meanLoss(next source) (mean float64) {
	const tests = 2000
	for range tests {
		mean += l.loss(next()) / tests
	}
	return mean
}
