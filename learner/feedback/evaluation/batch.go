package evaluation

import (
	"iter"
	"math/bits"
	"time"

	"github.com/jubatus/jubatus-go/learner/engine"
)

// Evaluation is what the handlers of train and label need of Answers or Values. H is a label or a target.
type Evaluation[H any] interface {
	// Plan begins a batch of n examples, and chooses those that the model has to answer (shared lock).
	Plan(b *Batch, n int)
	// Learned gives the baselines an example that the model has learned, and records the next
	// answer of its batch, which may be nil. So a refused call counts only as far as it was
	// learned. A replay does not call Learned, because the warnings have been logged already.
	Learned(b *Batch, head H)
	// SetPrevious sets the label or target that the client sent last, if examples were learned in another order.
	SetPrevious(head H)
}

// Batch holds the answers to the examples of a call, which the model gives before it learns any of them.
//
// Answering all examples of a large call would take too long. So they are divided into strata of successive ones. One random
// example of each is answered, and that answer counts for the whole stratum. A batch has three phases:
//
//  1. Evaluation.Plan chooses the strata.
//  2. Ask lets the model answer one example of each. Nothing is recorded yet, so a shared lock suffices.
//  3. Evaluation.Learned is called for each learned example, and records the answer of its stratum.
type Batch struct {
	// Notes holds the answers for the model's calibration record, in that record's encoding. The model appends them in the second
	// phase.
	Notes []byte

	sampler *sampler
	began   time.Time
	guess   Guess // what the baselines answered at the start of the call; they must not see its examples either
	strata  []stratum

	// asked is the stratum that the model is answering in the second phase.
	asked *stratum

	// In the third phase, all strata before the index next are recorded. recorded counts the examples that have been
	// recorded for strata[next], and is less than its size.
	next     int
	recorded int
}

// stratum is a run of successive examples, with the answer to one of them.
type stratum struct {
	example int  // the index in the call of the example that is answered
	size    int  // how many examples the answer counts for
	held    bool // whether the model has answered; otherwise the fields below are not set

	// A classifier sets the right label and its answer. A regression sets the residual.
	label    []byte
	answer   Answer
	residual residual
}

// Examples yields the indexes of the examples to answer, in ascending order.
func (b *Batch) Examples() iter.Seq[int] {
	return func(yield func(int) bool) {
		for i := range b.strata {
			if !yield(b.strata[i].example) {
				return
			}
		}
	}
}

// Ask calls answer for each index of Examples, until it fails. answer passes what the model says to Hold.
func (b *Batch) Ask(answer func(example int) error) error {
	if b.sampler.slow && len(b.strata) > 0 {
		defer b.sampler.charge(b.sampler.now())
	}

	for i := range b.strata {
		b.asked = &b.strata[i]
		if err := answer(b.asked.example); err != nil {
			return err
		}
	}
	return nil
}

// advance returns the stratum of the next example to record, or nil if the stratum has no answer. At the end of each
// stratum, it also returns a stratum for the drift detector, which must see each answer only about once.
func (b *Batch) advance() (recorded, watched *stratum) {
	if b == nil || b.next == len(b.strata) {
		return nil, nil
	}

	recorded = &b.strata[b.next]
	b.recorded++
	if b.recorded == recorded.size {
		// Multiples of the golden ratio are spread evenly over the batch. In their own order, the answers to a sorted
		// call would look like a drift.
		const goldenRatio = 0x9e3779b97f4a7c15
		i, _ := bits.Mul64(uint64(b.next)*goldenRatio, uint64(len(b.strata)))
		if b.strata[i].held {
			watched = &b.strata[i]
		}

		b.next++
		b.recorded = 0
	}

	if !recorded.held {
		return nil, nil
	}
	return recorded, watched
}

// Batched reports whether the examples of a call's next change belong to a batch, so that the model must not
// evaluate them while it learns. b is that batch, or nil. The journal records the result: a replay has only
// parts of the call, whose evaluation would be too good.
func Batched(call *engine.Call, b *Batch) bool {
	if b == nil && !call.Replaying() {
		return false
	}

	// A live call with a batch journals a number. A replay reads it, which fails if the call had no batch.
	_, err := call.Number(func() (uint64, error) { return 1, nil })
	return err == nil
}
