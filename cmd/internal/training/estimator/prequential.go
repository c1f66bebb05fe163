package estimator

import (
	"context"
	"slices"

	"github.com/jubatus/jubatus-go/cmd/internal/training/examples"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/vectors"
)

// This file trains a model in this process that answers each example before it learns it; see Model.Predicts.

// Prepared is a batch of examples for which all work is done that does not depend on the model's state.
type Prepared struct {
	model    *Model
	examples []examples.Example
	rows     engine.Batch // nil if the model gets the encoded examples
}

// Prepare converts examples to typed rows, if the model takes typed rows. It may run while the model learns an
// earlier batch, but all calls of Prepare and Release must be in one goroutine.
func (m *Model) Prepare(batch []examples.Example) Prepared {
	p := Prepared{model: m, examples: batch, rows: m.emptyRows()}
	if p.rows == nil {
		return p
	}

	for i := range batch {
		x := &batch[i]
		if p.rows.Add(engine.Target{Label: x.Label, Number: x.Value}, x.Datum[:cap(x.Datum)]) != nil {
			// The model will refuse the encoded example, too, which gives the error in order and in the server's words.
			return Prepared{model: m, examples: batch}
		}
	}
	return p
}

// emptyRows returns a batch for typed rows, or nil if the model takes none.
func (m *Model) emptyRows() engine.Batch {
	if last := len(m.released) - 1; last >= 0 {
		rows := m.released[last]
		m.released = m.released[:last]
		rows.Reset()
		return rows
	}
	return m.Local.NewBatch()
}

// Release lets a later batch reuse the memory of this one.
func (p Prepared) Release() {
	if p.rows != nil {
		p.model.released = append(p.model.released, p.rows)
	}
}

// LearnAndAnswer trains the model, and returns what it has answered to each example before it learned it.
// A model must get one batch after the other.
func (p Prepared) LearnAndAnswer(ctx context.Context) ([]Answer, error) {
	m := p.model
	if p.rows == nil {
		return m.learnEncoded(ctx, p.examples)
	}

	if err := m.Local.LearnBatch(ctx, p.rows); err != nil {
		return nil, err
	}
	answers := make([]Answer, len(p.examples))
	for i, a := range p.rows.Answers() {
		answers[i] = Answer{Label: a.Label, Value: a.Number}
	}
	return answers, nil
}

// learnEncoded is LearnAndAnswer with ordinary calls. The answers come from the model's evaluation.
func (m *Model) learnEncoded(ctx context.Context, batch []examples.Example) ([]Answer, error) {
	m.predicted = make([]Answer, 0, len(batch))
	defer func() { m.predicted = nil }()
	for chunk := range slices.Chunk(batch, vectors.Chunk) { // an engine would decode a longer call twice, to check it first
		method, params := m.learning(m.spare, chunk)
		m.spare = params
		if _, err := m.Transport().Call(ctx, method, params, false); err != nil {
			return nil, err
		}
	}
	if len(m.predicted) != len(batch) {
		return nil, errWrongNumber
	}
	return m.predicted, nil
}
