package calls

import (
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/features/rows"
	"github.com/jubatus/jubatus-go/learner/kernels/preload"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// Lookahead does the part of a model's work for a typed batch that does not depend on the weights.
// Begin and Resolve run in the goroutine that fills the batches. The others have the model locked.
type Lookahead interface {
	// Begin precedes the first row, each time that the batch is filled.
	Begin()
	// Resolve sets the Features of a row, and starts to load the memory for doing so with the next one.
	Resolve(row, next *rows.Row)
	// Prefetch starts to load what the model needs to learn a row.
	Prefetch(next *rows.Row)
	// End follows the last row that is learned.
	End()
}

// typedBatch implements engine.Batch. It has a reader of its own, so its keys are never shared between
// the goroutine that fills batches and the one that learns them.
type typedBatch[H any] struct {
	reader *rows.Reader
	ahead  Lookahead
	head   func(truth engine.Target, spare H) (H, error)

	examples []cached[H] // those beyond the length keep their memory for later ones
	answers  []engine.Target

	size     int // the sum of the rows' sizes
	capacity int // the sum of the capacities of all examples, including the spare ones
}

// NewBatch returns an empty batch for LearnBatch. head converts a label or target, and may
// reuse the memory of an earlier head.
func NewBatch[H any](d *rows.Source, ahead Lookahead, head func(truth engine.Target, spare H) (H, error)) engine.Batch {
	return &typedBatch[H]{reader: rows.NewReader(d), ahead: ahead, head: head}
}

// Reset implements engine.Batch.
func (b *typedBatch[H]) Reset() {
	// Examples keep the memory of their largest row. Drop them before a few large rows have enlarged all of them.
	if b.capacity > 4*max(b.size, maxCachedSize) {
		b.examples = nil
		b.capacity = 0
	}
	b.examples = b.examples[:0]
	b.answers = b.answers[:0]
	b.size = 0
	b.ahead.Begin()
}

// Add implements engine.Batch.
func (b *typedBatch[H]) Add(truth engine.Target, datum []byte) (err error) {
	n := len(b.examples)
	if n == cap(b.examples) {
		b.examples = append(b.examples, cached[H]{})
	}
	b.examples = b.examples[:n+1]
	x := &b.examples[n]

	if x.head, err = b.head(truth, x.head); err != nil {
		return err
	}
	from := mpack.NewReader(datum)
	if err := b.reader.Read(nil, &from, &x.row); err != nil {
		return err
	}
	if n > 0 { // the last row stays unresolved, which only makes it a little slower
		b.ahead.Resolve(&b.examples[n-1].row, &x.row)
	}

	b.size += x.row.Size()
	b.capacity += x.grow()
	return x.row.BadWeight
}

// Answers implements engine.Batch.
func (b *typedBatch[H]) Answers() []engine.Target { return b.answers }

// prefetch starts to load the memory for the examples after an index, which another processor has written. An
// example leads to its values, and these lead to the weights, so each step is further ahead than the next one.
func (b *typedBatch[H]) prefetch(i int) {
	const weightsAhead, valuesAhead, exampleAhead = 1, 2, 3
	if i+exampleAhead >= len(b.examples) {
		return
	}
	b.ahead.Prefetch(&b.examples[i+weightsAhead].row)

	row := &b.examples[i+valuesAhead].row
	preload.List(row.Features)
	preload.List(row.Numbers)
	preload.List(row.Categories)

	preload.List(b.examples[i+exampleAhead:][:1])
}

// LearnBatch learns the examples of a batch from NewBatch in their order. Those with the weight 0 get an empty answer.
func (h *Handlers[H, S]) LearnBatch(call *engine.Call, model *Trainer[H, S], rows engine.Batch) error {
	return h.handle(func(call *engine.Call, b *batch[H, S]) error {
		return h.learnTyped(call, model, rows.(*typedBatch[H]), &b.scratch)
	})(call)
}

func (h *Handlers[H, S]) learnTyped(call *engine.Call, model *Trainer[H, S], b *typedBatch[H], s *S) error {
	call.Acquire()
	for i := range b.examples {
		b.prefetch(i)
		x := &b.examples[i]
		x.row.Limit = h.Limit

		var answer engine.Target
		if x.row.Weight > 0 {
			var err error
			if answer, err = model.AnswerAndLearn(x.head, &x.row, s); err != nil {
				return err
			}
		}
		b.answers = append(b.answers, answer)
		call.Learned++
	}
	b.ahead.End()
	return nil
}
