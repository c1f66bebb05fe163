package vectors

import (
	"slices"
	"sync"

	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/features/fv"
	"github.com/jubatus/jubatus-go/learner/feedback/evaluation"
	"github.com/jubatus/jubatus-go/rpc/datum"
	"github.com/jubatus/jubatus-go/rpc/mpack"
	"github.com/jubatus/jubatus-go/rpc/wire/optional"
)

// Trainer is what Train needs of a model that learns heads of type H, with a scratch S.
type Trainer[H, S any] struct {
	Read    func(r *mpack.Reader) (H, error)
	Convert func(d *datum.Datum, v *fv.Vector) error
	// Learn learns an example (exclusive lock). It first evaluates the example, unless batched is set.
	Learn func(head H, d *datum.Datum, v *fv.Vector, s *S, batched bool) error

	// Evaluation is nil if evaluation is off. The following fields are not used then.
	Evaluation evaluation.Evaluation[H]
	// Query is like Convert, but does not change the converter.
	Query func(d *datum.Datum, v *fv.Vector) error
	// Preview answers an example for the evaluation of its batch (shared lock).
	Preview func(b *evaluation.Batch, head H, d *datum.Datum, v *fv.Vector, s *S)
	// OneByOne makes all calls behave as if they had asked for optional.OneByOne.
	OneByOne bool
}

// Train returns the handler of a method that learns from a list of [head, datum], and returns the length of the list.
// It evaluates a list before it learns any of it, and stops at the first element that fails. Head and datum may be
// missing. If the list is malformed anywhere, or has a number that is infinite or extreme, nothing is learned.
func Train[H, S any](t Trainer[H, S]) engine.Handler {
	var pool sync.Pool // of *batch[H, S]
	return func(call *engine.Call) error {
		b := get[H, S](&pool)
		defer b.put(&pool)
		n, err := b.learn(call, &t)
		if err != nil {
			return err
		}
		call.Out = mpack.AppendUint(call.Out, uint64(n))
		return nil
	}
}

func (b *batch[H, S]) learn(call *engine.Call, t *Trainer[H, S]) (n int, err error) {
	together := t.Evaluation != nil && !t.OneByOne && !call.Replaying() && !optional.OneByOne(call.Args, call.N)
	r := &call.Args
	if n, err = r.ArrayHeader(); err != nil {
		return 0, err
	}
	var held *evaluation.Batch
	if together && n > 1 {
		held = b.plan(call, t, n)
	}
	if n > Chunk {
		if err := b.check(call, n, t.Read, t.Convert); err != nil {
			return 0, err
		}
	}
	if n > Chunk && held != nil {
		if err := b.preview(call, t); err != nil {
			return 0, err
		}
	}
	for todo := n; todo > 0; {
		m := min(todo, Chunk)
		todo -= m
		list, start := r.Rest(), r.Pos()
		for i := range m {
			if err := b.decodePair(r, i, t.Read); err != nil {
				return 0, err
			}
			b.ends[i] = r.Pos() - start
		}
		for i := 0; i < m && 1 < n && n <= Chunk && !call.Replaying(); i++ {
			if err := checkNumbers(call, &b.data[i], t.Convert); err != nil {
				return 0, err
			}
		}
		if n <= Chunk && held != nil {
			if err := b.preview(call, t); err != nil {
				return 0, err
			}
		}
		for from, done := 0, 0; from < m; {
			end, failed := b.convert(call, from, m, t.Convert)
			if end > from {
				call.Part(list[done:b.ends[end-1]], end-from, n)
				done = b.ends[end-1]
				if err := b.learnNext(call, t, held, from, end); err != nil {
					return 0, err
				}
			}
			if failed != nil {
				return 0, failed
			}
			from = end
		}
	}
	return n, nil
}

// learnNext learns the data in a range of indexes. Their vectors are stored from index 0.
func (b *batch[H, S]) learnNext(call *engine.Call, t *Trainer[H, S], held *evaluation.Batch, from, end int) error {
	batched := t.Evaluation != nil && evaluation.Batched(call, held)
	call.Acquire()
	defer call.Unlock()
	for i := from; i < end; i++ {
		if err := t.Learn(b.heads[i], &b.data[i], &b.vectors[i-from], &b.scratch, batched); err != nil {
			return err
		}
		if t.Evaluation != nil && !call.Replaying() {
			t.Evaluation.Learned(held, b.heads[i])
		}
		call.Learned++
	}
	return nil
}

// plan begins the batch for a list of n pairs.
func (b *batch[H, S]) plan(call *engine.Call, t *Trainer[H, S], n int) *evaluation.Batch {
	call.RLock()
	defer call.Unlock()
	t.Evaluation.Plan(&b.answers, n)
	b.sample = slices.AppendSeq(b.sample, b.answers.Examples())
	return &b.answers
}

// preview lets the model answer the sampled pairs. Either check has located them, or the whole list is decoded.
func (b *batch[H, S]) preview(call *engine.Call, t *Trainer[H, S]) error {
	starts := b.starts
	v := &b.vectors[0]
	v.Call = call
	return b.answers.Ask(func(i int) error {
		if len(starts) > 0 {
			r := mpack.NewReader(starts[0])
			starts = starts[1:]
			i = 0
			if err := b.decodePair(&r, i, t.Read); err != nil {
				return err
			}
		}
		if t.Query(&b.data[i], v) == nil { // otherwise learning stops at this pair
			call.RLock()
			t.Preview(&b.answers, b.heads[i], &b.data[i], v, &b.scratch)
			call.Unlock()
		}
		return call.Steps(v.Len())
	})
}
