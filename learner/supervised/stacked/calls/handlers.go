// Package calls makes the handlers of the engines that use package stacked. They decode the data of a call to typed rows
// without the model's lock.
package calls

import (
	"context"
	"slices"
	"sync"

	"github.com/jubatus/jubatus-go/internal/cell"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/engine/waiting"
	"github.com/jubatus/jubatus-go/learner/features/rows"
	"github.com/jubatus/jubatus-go/learner/feedback/evaluation"
	"github.com/jubatus/jubatus-go/rpc/datum"
	"github.com/jubatus/jubatus-go/rpc/mpack"
	"github.com/jubatus/jubatus-go/rpc/wire/attemptid"
)

// A list is read in chunks, and the model is locked for each. That bounds the memory, and the time for
// which other calls wait.
const (
	chunk     = 32
	chunkSize = 1 << 14 // the size limit of a chunk's rows, in values and words
	// largeAnswer is the size of an answer after which the model is unlocked for others.
	largeAnswer = 1 << 16
)

// Handlers makes the handlers of a model that learns heads of type H, such as labels. The functions that
// they call have the model locked, and get a scratch S that later calls reuse.
type Handlers[H, S any] struct {
	Declarations *rows.Source
	Head         func(r *mpack.Reader) (H, error)
	Pending      *waiting.Store
	Evaluation   evaluation.Evaluation[H] // nil if it is off
	Limit        uint64                   // the Row.Limit of the rows that are learned

	pool sync.Pool // of *batch[H, S]
}

// batch is the memory of a call.
type batch[H, S any] struct {
	*rows.Reader
	block[H]
	answers  evaluation.Batch
	heads    [chunk]H
	rows     [chunk]rows.Row
	spare    rows.Row // for examples that are only checked
	borrowed rows.Row // the memory for the result of borrow
	large    bool     // whether a row has needed too much memory to keep
	scratch  S
}

func (h *Handlers[H, S]) handle(do func(call *engine.Call, b *batch[H, S]) error) engine.Handler {
	return func(call *engine.Call) error {
		b, ok := h.pool.Get().(*batch[H, S])
		if !ok {
			b = &batch[H, S]{Reader: rows.NewReader(h.Declarations)}
		}
		b.large = call.Args.Len() > 1<<20 // rows keep the call's memory reachable
		err := do(call, b)
		if !b.large {
			b.trim()
			h.pool.Put(b)
		}
		return err
	}
}

// read reads a datum into a row of the batch.
func (b *batch[H, S]) read(call *engine.Call, from *mpack.Reader, row *rows.Row) error {
	err := b.Read(call, from, row)
	b.large = b.large || max(b.Size(), row.Size()) > chunkSize
	return err
}

// limit returns the memory limit for the next change of a call. The journal records it, because it can differ after a restart.
func (h *Handlers[H, S]) limit(call *engine.Call) uint64 {
	limit, _ := call.Number(func() (uint64, error) { return h.Limit, nil }) // an older record without this number means no limit
	return limit
}

// learned passes an example that the model has learned to the evaluation. held may be nil.
func (h *Handlers[H, S]) learned(call *engine.Call, held *evaluation.Batch, head H) {
	if h.Evaluation != nil && !call.Replaying() {
		h.Evaluation.Learned(held, head)
	}
}

// Answer appends the answer to a row.
type Answer[S any] func(out []byte, row *rows.Row, s *S) ([]byte, error)

// Ask returns the handler that takes a list of data, and returns the list of their answers.
func (h *Handlers[H, S]) Ask(answer Answer[S]) engine.Handler {
	return h.handle(func(call *engine.Call, b *batch[H, S]) error {
		n, err := call.Args.ArrayHeader()
		if err != nil {
			return err
		}
		out := mpack.AppendArrayHeader(call.Out, n)
		for done := 0; done < n; {
			m := 0
			for size := 0; m < min(chunk, n-done) && size < chunkSize; m++ {
				rest := call.Args
				if err := b.read(call, &call.Args, &b.rows[m]); err != nil {
					return malformed(rest, n-done-m, err)
				}
				size += b.rows[m].Size()
			}
			if out, err = b.ask(call, out, m, answer); err != nil {
				return err
			}
			if done += m; done == m && done < n { // the other answers will have about the same size
				expected := (len(out) - len(call.Out)) / m * (n - done)
				if err := call.CheckSize(expected / 2); err != nil {
					return err
				}
				out = slices.Grow(out, expected)
			}
		}
		call.Out = out
		return nil
	})
}

// malformed returns the error of a malformed list of n data, which takes precedence over another one.
func malformed(list mpack.Reader, n int, other error) error {
	for range n {
		if err := datum.Check(&list); err != nil {
			return err
		}
	}
	return other
}

func (b *batch[H, S]) ask(call *engine.Call, out []byte, n int, answer Answer[S]) (_ []byte, err error) {
	for i := 0; i < n && err == nil; {
		call.Acquire()
		for start := len(out); i < n && err == nil && len(out)-start < largeAnswer; i++ {
			out, err = answer(out, &b.rows[i], &b.scratch)
		}
		call.Unlock()
		if err == nil {
			err = call.CheckOut(out)
		}
	}
	return out, err
}

// AskOne returns the handler whose only argument is a datum.
func (h *Handlers[H, S]) AskOne(answer Answer[S]) engine.Handler {
	return h.handle(func(call *engine.Call, b *batch[H, S]) error {
		if err := b.read(call, &call.Args, &b.rows[0]); err != nil {
			return err
		}
		call.Acquire()
		out, err := answer(call.Out, &b.rows[0], &b.scratch)
		if err == nil {
			call.Out = out
		}
		return err
	})
}

// Predict is like AskOne, and keeps the datum and its answer for Label. result appends the result of the call.
func (h *Handlers[H, S]) Predict(answer Answer[S], result func(out []byte, id string, answer []byte) []byte) engine.Handler {
	return h.handle(func(call *engine.Call, b *batch[H, S]) error {
		row := &b.rows[0]
		if err := b.read(call, &call.Args, row); err != nil {
			return err
		}
		if row.BadWeight != nil {
			return row.BadWeight
		}

		call.Acquire()
		given, err := answer(nil, row, &b.scratch)
		if err != nil {
			return err
		}
		id := h.Pending.AddAttempt(attemptid.In(call.Args.Rest()), row.Encoded, given)
		call.Out = result(call.Out, id, given)
		return nil
	})
}

// Label returns the handler whose arguments are the id of a prediction and the right head. learn also
// gets the earlier answer, and appends the result of the call.
func (h *Handlers[H, S]) Label(learn func(out []byte, head H, answer []byte, row *rows.Row, s *S) ([]byte, error)) engine.Handler {
	return h.handle(func(call *engine.Call, b *batch[H, S]) error {
		id, err := call.Args.String()
		if err != nil {
			return err
		}
		head, err := h.Head(&call.Args)
		if err != nil {
			return err
		}
		if call.Replaying() {
			h.Pending.Replayed(id)
		}
		var entry waiting.Entry // the journal records it, because it is gone when the call is replayed
		if entry.Data, err = call.Bytes(func() (_ []byte, err error) { entry, err = h.Pending.Take(id); return entry.Data, err }); err != nil {
			return err
		}
		if entry.Answer, err = call.Bytes(func() ([]byte, error) { return entry.Answer, nil }); err != nil {
			return err
		}
		data := mpack.NewReader(entry.Data)
		if err := b.read(call, &data, &b.rows[0]); err != nil {
			return err
		}
		b.rows[0].Limit = h.limit(call)
		call.Acquire()
		out, err := learn(call.Out, head, entry.Answer, &b.rows[0], &b.scratch)
		if err != nil {
			return err
		}
		if b.rows[0].Weight > 0 {
			h.learned(call, nil, head)
		}
		call.Out = out
		return nil
	})
}

// Weight returns the weight of an encoded datum. It is 1 unless a column states it.
func (h *Handlers[H, S]) Weight(datum []byte) float64 {
	if !h.weighted() {
		return 1
	}
	weight := 1.0
	read := h.handle(func(call *engine.Call, b *batch[H, S]) error {
		err := b.read(call, &call.Args, &b.rows[0])
		if err == nil {
			weight = b.rows[0].Weight
		}
		return err
	})
	_ = read(&engine.Call{Context: context.Background(), Args: mpack.NewReader(datum)}) // the model refuses that datum, too
	return weight
}

// weighted reports whether a column states the weight.
func (h *Handlers[H, S]) weighted() bool {
	for _, c := range *h.Declarations.Load() {
		if c.Kind == cell.Weight {
			return true
		}
	}
	return false
}
