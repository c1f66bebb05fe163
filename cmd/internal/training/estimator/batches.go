package estimator

import (
	"cmp"
	"context"
	"errors"
	"math"
	"runtime"
	"slices"

	"github.com/jubatus/jubatus-go/cmd/internal/training/examples"
	"github.com/jubatus/jubatus-go/learner/feedback/evaluation"
	"github.com/jubatus/jubatus-go/rpc/client"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// This file has the calls with many examples. It copies their encoded data, because a client.Datum would take more time
// than the model's work.

// Flow returns how to send the rows of a table to the model. If ordered is set, the model gets one batch at a
// time. Otherwise each server has a batch to work on and another that waits.
func (m *Model) Flow(ordered bool) examples.Flow {
	const mostServers = 32
	f := examples.Flow{Batch: examples.MaxBatch, Tasks: 4, Ordered: ordered, AnyOrder: m.anyOrder}
	if !ordered {
		f.Tasks = max(f.Tasks, 2*min(m.servers, mostServers)+1)
	}
	return f
}

// PredictionFlow is like Flow for rows that are kept until they are written with their answers. A model in this process
// answers on all processors, unless it learns the rows.
func (m *Model) PredictionFlow() examples.Flow {
	const (
		maxBytes = 16 << 20
		// Small batches spread even a short file over the processors.
		localBatch = 64
		// A list of items or neighbors takes long to find, and can be much larger than its row.
		listBatch = 16
	)
	f := m.Flow(m.Scoring.Learn)
	f.Values = true
	f.Bytes = maxBytes

	if !m.Remote && !f.Ordered {
		f.Tasks = max(f.Tasks, 2*runtime.GOMAXPROCS(0)) // tasks finish in order, so some only wait for an earlier one
		f.Batch = localBatch
	}
	if m.Type == "recommender" || m.Type == examples.NearestNeighbor {
		f.Batch = listBatch
	}
	return f
}

// Servers returns how many servers had the model when it was connected, or 0 for a model in this process.
func (m *Model) Servers() int { return m.servers }

// room returns an upper bound for the bytes that a batch takes in a call.
func room(batch []examples.Example) int {
	size := 1 // one byte for an argument after the examples
	for i := range batch {
		size += len(batch[i].Datum) + len(batch[i].Label) + 16
	}
	return size
}

// Learn trains a classifier, a regression or a clustering with some examples, in their order.
func (m *Model) Learn(ctx context.Context, batch []examples.Example) error {
	method, params := m.learning(nil, batch)
	_, err := m.Transport().Call(ctx, method, params, false)
	m.sent.add(len(batch), err)
	return err
}

// learning returns the call for Learn, in the memory of spare.
func (m *Model) learning(spare []byte, batch []examples.Example) (method string, params []byte) {
	all := func(b []byte) []byte {
		b = slices.Grow(b, room(batch))
		for i := range batch {
			b = m.AppendExample(b, &batch[i])
		}
		return b
	}
	return m.Encode(spare, Update{Examples: all, Count: len(batch), OneByOne: true})
}

// Answer is what a model says about an example: a label, a number or neighbors.
type Answer struct {
	Label string  // for an anomaly detector, the reason for an alarm
	Value float64 // for a classifier, the label's score
	Share float64 // the softmax of that score, with the model's factor

	Ranking   []Answer          // for a classifier, its Model.Top best labels, the best first
	Chosen    []Answer          // for a classifier, the answers for Model.Chosen
	Quantiles []float64         // for a regression, the quantiles at Model.Levels
	Neighbors []client.RowScore // with their distances, the nearest first
}

// IsEmpty reports whether a classifier's answer is that of a model without labels.
func (a Answer) IsEmpty() bool { return a.Label == "" && a.Value == 0 && a.Share == 0 }

var errWrongNumber = errors.New("the server returned another number of answers than it was asked for")

// Answers returns the answers to some examples. It may be called concurrently, unless Scoring.Learn is set.
func (m *Model) Answers(ctx context.Context, batch []examples.Example) ([]Answer, error) {
	method := "classify"
	switch m.Type {
	case "anomaly":
		return m.scores(ctx, batch)
	case "clustering":
		return m.nearestClusters(ctx, batch)
	case examples.NearestNeighbor:
		return m.neighbors(ctx, batch)
	case "regression":
		method = "estimate"
	}
	d, err := m.ask(ctx, method, batch, nil)
	if err != nil {
		return nil, err
	}
	all, best := make([]Answer, len(batch)), bestLabel{factor: m.factor.get(), top: m.Top, chosen: m.Chosen}
	for i := range all {
		if m.Type == "regression" {
			all[i].Value = d.Float64()
		} else {
			all[i] = best.read(d)
		}
	}
	if d.Err() != nil || len(m.Levels) == 0 {
		return all, d.Err()
	}
	if err := m.addQuantiles(ctx, batch, all); err != nil {
		return nil, err
	}
	return all, nil
}

// ask calls a method with the data of some examples and an encoded further argument, which may be nil. The decoder reads
// the answers.
func (m *Model) ask(ctx context.Context, method string, batch []examples.Example, further []byte) (*mpack.Decoder, error) {
	arguments := 2
	if further != nil {
		arguments++
	}
	params := mpack.AppendArrayHeader(make([]byte, 0, 16+len(m.name)+room(batch)), arguments)
	params = mpack.AppendArrayHeader(mpack.AppendRaw(params, m.name), len(batch))
	for i := range batch {
		params = append(params, batch[i].Datum...)
	}

	result, err := m.Transport().Call(ctx, method, append(params, further...), true)
	if err != nil {
		return nil, err
	}
	d := mpack.Decode(new(mpack.NewReader(result)))
	if d.Array() != len(batch) {
		return nil, errWrongNumber
	}
	return d, nil
}

// bestLabel finds the answers in the result of classify.
type bestLabel struct {
	factor         float64
	top            int // the length of a ranking
	chosen         []string
	labels         [][]byte
	scores, scaled []float64
}

// read returns the answer in the scores for one datum. It is zero if the model has no labels.
func (b *bestLabel) read(d *mpack.Decoder) Answer {
	b.labels, b.scores, b.scaled = b.labels[:0], b.scores[:0], b.scaled[:0]
	for n := d.Array(); n > 0 && d.Err() == nil; n-- {
		fields := d.Array()
		b.labels = append(b.labels, d.Raw())
		score := d.Float64()
		b.scores = append(b.scores, score)
		b.scaled = append(b.scaled, score*b.factor)
		for ; fields > 2 && d.Err() == nil; fields-- {
			d.Skip()
		}
	}
	best, _ := evaluation.Judge(b.scaled, -1)
	if best < 0 {
		return Answer{}
	}
	loss := evaluation.Loss(b.scaled, b.scaled[best], b.scaled[best], true)
	answer := Answer{Label: string(b.labels[best]), Value: b.scores[best], Share: math.Exp(-loss)}
	if b.top > 0 {
		answer.Ranking = b.rank(best, answer.Share)
	}
	for _, label := range b.chosen {
		one := Answer{Label: label}
		if i := slices.IndexFunc(b.labels, func(name []byte) bool { return string(name) == label }); i >= 0 {
			one.Value, one.Share = b.scores[i], answer.Share*math.Exp(b.scaled[i]-b.scaled[best])
		}
		answer.Chosen = append(answer.Chosen, one)
	}
	return answer
}

// rank returns the best of the labels that read has just read. best is the index of the answer, which has a share.
func (b *bestLabel) rank(best int, share float64) []Answer {
	order := []int{best} // the answer comes first, even in a tie
	for i := range b.labels {
		if i != best {
			order = append(order, i)
		}
	}
	slices.SortStableFunc(order, func(i, j int) int { return cmp.Compare(b.scores[j], b.scores[i]) })

	ranking := make([]Answer, min(b.top, len(order)))
	for place := range ranking {
		i := order[place]
		ranking[place] = Answer{Label: string(b.labels[i]), Value: b.scores[i], Share: share * math.Exp(b.scaled[i]-b.scaled[best])}
	}
	return ranking
}
