package calls

import (
	"iter"

	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/features/rows"
	"github.com/jubatus/jubatus-go/learner/feedback/evaluation"
	"github.com/jubatus/jubatus-go/rpc/mpack"
	"github.com/jubatus/jubatus-go/rpc/wire/optional"
)

// Trainer is what Train needs of a model.
type Trainer[H, S any] struct {
	// Learn learns an example (exclusive lock). It first evaluates it, unless it is batched.
	Learn func(head H, row *rows.Row, s *S, batched bool) error
	// AnswerAndLearn learns an example of a typed batch, and returns the answer from before that (exclusive lock).
	AnswerAndLearn func(head H, row *rows.Row, s *S) (engine.Target, error)
	// Preview answers an example for the evaluation of its batch (shared lock).
	Preview func(b *evaluation.Batch, head H, row *rows.Row, s *S)
	// Note receives the notes of a batch after its examples are learned, also in a replay (exclusive lock).
	Note func(notes []byte)
	// Check returns the error with which Learn would refuse a row now (shared lock). It may change the row.
	Check func(row *rows.Row) error
	// HasRoom reports whether the model can learn some heads without refusing or evicting any (shared
	// lock). It is nil if the model always can.
	HasRoom func(heads iter.Seq[H]) bool
	// HidesDates reports whether the model has noticed that some labels arrive sooner than others (shared lock).
	HidesDates func() bool
	// OneByOne makes all calls behave like those that ask for it; see optional.OneByOne.
	OneByOne bool
}

// Train returns the handler that learns a list of [head, datum] in a pseudorandom order, and returns its
// length. If the list is malformed anywhere, or has a number that is not finite, nothing is learned.
// Otherwise it learns exactly the examples that precede the first one that fails. Examples with the
// weight 0 are left out. Those with the history of an id keep their order, unless labels have different delays.
//
// The journal gets the examples in the order in which they are learned, so a replay does not shuffle them.
func (h *Handlers[H, S]) Train(t Trainer[H, S]) engine.Handler {
	return h.handle(func(call *engine.Call, b *batch[H, S]) (err error) {
		c := training[H, S]{handlers: h, model: &t, call: call, batch: b}
		oneByOne := t.OneByOne || call.Replaying() || optional.OneByOne(call.Args, call.N)
		if c.length, err = call.Args.ArrayHeader(); err != nil {
			return err
		}
		c.together = c.length > 1 && !oneByOne
		b.pinned += call.Args.Len()
		for done := 0; done < c.length; done += len(b.examples) {
			refusal := c.readBlock(c.length - done)
			if done == 0 && !call.Replaying() { // the rest is checked before anything is learned
				if err := h.check(call, b, call.Args, c.length-len(b.examples)); err != nil {
					return err
				}
			}
			if err := c.learnBlock(); err != nil {
				return err
			}
			if refusal != nil {
				return refusal
			}
		}
		call.Out = mpack.AppendUint(call.Out, uint64(c.length))
		return nil
	})
}

// training is the state of one call of train.
type training[H, S any] struct {
	*batch[H, S]
	handlers *Handlers[H, S]
	model    *Trainer[H, S]
	call     *engine.Call
	length   int  // the number of examples in the call
	together bool // false if each example is treated like a call of its own

	encoded []byte         // the list, from the current block on
	seed    uint64         // a hash of the rows so far
	hasIDs  bool           // whether a row so far has an id with a history
	vectors map[uint64]int // the length of the vectors so far, by the hash of their key

	held *evaluation.Batch // the answers to the block; nil if they are not given in advance
	last example           // the block's last weighty example as it was sent, if answers are held
}

// learnBlock learns the examples of the block, and locks the model for each chunk.
func (c *training[H, S]) learnBlock() error {
	if c.together && c.handlers.Evaluation != nil {
		if err := c.preview(); err != nil {
			return err
		}
	}
	if c.together && !c.keepsOrder() {
		c.shuffle()
	}
	for rest := c.examples; len(rest) > 0; {
		var rows [chunk]*rows.Row
		n := 0
		for size := 0; n < min(chunk, len(rest)) && size < chunkSize; n++ {
			var err error
			if c.heads[n], rows[n], err = c.load(rest[n], &c.rows[n]); err != nil {
				return err
			}
			size += rows[n].Size()
		}
		c.record(rest[:n])
		if err := c.learnChunk(rows[:n], n == len(rest)); err != nil {
			return err
		}
		rest = rest[n:]
	}
	return nil
}

// record declares the examples that the journal gets with the next change.
func (c *training[H, S]) record(examples []example) {
	n := len(examples)
	if !c.together {
		c.call.Part(c.encoded[examples[0].start:examples[n-1].end], n, c.length)
		return
	}
	c.part = mpack.AppendArrayHeader(c.part[:0], n)
	header := len(c.part)
	for _, x := range examples {
		c.part = append(c.part, c.encoded[x.start:x.end]...)
	}
	if n == c.length {
		c.call.Instead("train", c.part)
	} else {
		c.call.Part(c.part[header:], n, c.length)
	}
}

// batchSize returns Row.Batch. The journal records it, because a replay has only parts of the call.
func (c *training[H, S]) batchSize() (uint64, error) {
	if !c.together {
		return 0, nil
	}
	return uint64(c.length), nil
}

// learnChunk learns some rows, whose heads are in the batch. final reports whether they end the block.
func (c *training[H, S]) learnChunk(rows []*rows.Row, final bool) error {
	limit := c.handlers.limit(c.call)
	size, _ := c.call.Number(c.batchSize) // records of release 1.4.0 lack it
	batched := evaluation.Batched(c.call, c.held)
	var notes []byte
	if batched && final {
		// A replay cannot repeat the answers of a batch. Its record has none if it is from release 1.9.0, or precedes the block's end.
		notes, _ = c.call.Bytes(func() ([]byte, error) { return c.held.Notes, nil })
	}

	c.call.Acquire()
	defer c.call.Unlock()
	for i, row := range rows {
		row.Limit = limit
		row.Batch = size
		if row.Weight > 0 {
			if err := c.model.Learn(c.heads[i], row, &c.scratch, batched); err != nil {
				return err
			}
			c.handlers.learned(c.call, c.held, c.heads[i])
		}
		c.call.Learned++
	}
	if len(notes) > 0 {
		c.model.Note(notes)
	}
	if final && c.last.weighty {
		c.handlers.Evaluation.SetPrevious(c.head(c.last))
	}
	return nil
}
