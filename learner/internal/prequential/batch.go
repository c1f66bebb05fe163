package prequential

import (
	"iter"
	"math/bits"

	"github.com/jubatus/jubatus-go/learner/engine"
)

// Evaluation is what the handlers of train and label need of Answers or Values. H is a label or a target.
type Evaluation[H any] interface {
	// Plan begins a batch of n examples, and chooses those that the model has to answer (shared lock).
	Plan(b *Batch, n int)
	// Learned gives the baselines an example that the model has learned, and records the next answer of its
	// batch, which may be nil. So a refused call counts only as far as it was learned. A replay does not
	// call it: the warnings were logged before.
	Learned(b *Batch, head H)
	// SetPrevious sets what the client has sent last, if that was not learned last.
	SetPrevious(head H)
}

// Batch holds the answers to the examples of a call, which the model gives before it learns any of them.
// The examples are divided into strata of successive ones. One random example of each is answered, and its
// outcome counts for the whole stratum.
type Batch struct {
	sampler  *sampler
	guess    Guess
	strata   []stratum
	asked    *stratum // the one that is being answered
	next     int      // the stratum that is being recorded
	recorded int      // examples of that stratum
}

type stratum struct {
	example, size int
	held          bool // whether there is an outcome

	label    []byte // of a classifier, like the next
	answer   Answer
	residual residual // of a regression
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

// advance returns the stratum of the next example to record, or nil if that has no outcome. Once for each
// stratum, it also returns one for the drift detector. These are spread over the whole batch, so that a
// sorted call does not look like a change.
func (b *Batch) advance() (recorded, watched *stratum) {
	if b == nil || b.next == len(b.strata) {
		return nil, nil
	}
	recorded = &b.strata[b.next]
	b.recorded++
	if b.recorded == recorded.size {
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
	if b == nil && !call.Repeated() {
		return false
	}
	_, err := call.Number(func() (uint64, error) { return 1, nil }) // other records lack the number
	return err == nil
}
