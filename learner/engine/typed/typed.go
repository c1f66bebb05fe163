// Package typed lets a command hand typed rows to a model in its own process. Typing a row does not depend
// on what the model has learned, so one goroutine can fill a batch while another one learns the previous batch.
package typed

import "context"

// Value is the label of a classifier, or the number of a regression.
type Value struct {
	Label  string
	Number float64
}

// Model is an engine, or the transport to one, that may take typed rows.
type Model interface {
	// NewBatch returns an empty batch, or nil if the engine's method takes only encoded data.
	NewBatch() Batch
}

// Batch is a list of examples for the model that has made it. One goroutine must reset and fill all batches
// of a model. It may do so while the model learns another batch.
type Batch interface {
	// Reset removes all examples.
	Reset()

	// Add types an example. The row refers to the encoded datum, which must not change before Reset.
	// Further bytes may follow the datum, and make reading its end faster. After an error, the batch must be reset.
	Add(truth Value, datum []byte) error

	// Answers returns what the model has answered to each example before it learned it.
	Answers() []Value
}

type key struct{}

// With returns the context for a call of train that learns a batch in its order, instead of its argument.
// The server admits and counts that call like any other. The examples are left out of the model's evaluation,
// because the caller gets all answers.
func With(ctx context.Context, b Batch) context.Context { return context.WithValue(ctx, key{}, b) }

// From returns the batch of a context, or nil. ctx is nil in the replay of a call.
func From(ctx context.Context) Batch {
	if ctx == nil {
		return nil
	}
	b, _ := ctx.Value(key{}).(Batch)
	return b
}

// Tester is a regression whose quantiles can come from the errors of a test. No call may be in progress.
type Tester interface {
	Test(pairs []Pair) Coverage
}

// Pair is a regression's estimate for an example, and its target.
type Pair struct{ Estimate, Target float64 }

// Coverage says how often the 90 % range was right.
type Coverage struct{ Ranges, Right int }
