package engine

// Target is the label of a classifier, or the number of a regression.
type Target struct {
	Label  string
	Number float64
}

// Batch is a list of typed examples for the BatchLearner that has made it. One goroutine must reset and fill all batches of
// a model. It may do so while the model learns another batch, because typing does not depend on what was learned.
type Batch interface {
	// Reset removes all examples.
	Reset()

	// Add types an example. The row refers to the encoded datum, which must not change before Reset.
	// Further bytes may follow the datum, and make reading its end faster. After an error, the batch must be reset.
	Add(truth Target, datum []byte) error

	// Answers returns what the model has answered to each example before it learned it.
	Answers() []Target
}
