package vectors

import (
	"errors"
	"slices"
	"sync"

	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/engine/finite"
	"github.com/jubatus/jubatus-go/learner/features/fv"
	"github.com/jubatus/jubatus-go/learner/feedback/evaluation"
	"github.com/jubatus/jubatus-go/rpc/datum"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// Chunk is the number of data of a list that are decoded and converted before
// the model is locked for them, or fewer if they have many features. This bounds the
// memory for long lists and the time for which other calls wait.
const Chunk = 32

// manyFeatures is the number of converted features at which a chunk ends early and the model is
// locked.
const manyFeatures = 1 << 14

// largeAnswer is the size of an answer after which the model is unlocked for others.
const largeAnswer = 1 << 16

// LearnAll returns the handler of a method that learns from a list of [head,
// datum] as a whole, and returns true. If any element fails, nothing is
// learned. Only learn is called with the model locked. It receives the memory
// in which add has collected the data, and empties it for later calls.
func LearnAll[H, S any](
	read func(r *mpack.Reader) (H, error),
	convert func(d *datum.Datum, v *fv.Vector) error,
	add func(s *S, head H, d *datum.Datum, v *fv.Vector) error,
	learn func(s *S),
) engine.Handler {
	var pool sync.Pool // of *batch[H, S]
	return func(call *engine.Call) error {
		b := get[H, S](&pool)
		r := &call.Args
		n, err := r.ArrayHeader()
		if err != nil {
			return err
		}
		if err := b.check(call, n, read, convert); err != nil {
			return err
		}
		b.vectors[0].Call = call
		for range n {
			if err := b.decodePair(r, 0, read); err != nil {
				return err
			}
			if err := convert(&b.data[0], &b.vectors[0]); err != nil {
				return err
			}
			if err := add(&b.scratch, b.heads[0], &b.data[0], &b.vectors[0]); err != nil {
				return err
			}
		}
		call.Acquire()
		learn(&b.scratch)
		call.Learned = n
		b.put(&pool) // but not after an error: add may have collected data
		call.Out = mpack.AppendBool(call.Out, true)
		return nil
	}
}

// Ask returns the handler of a method that takes a list of data and returns a
// list with an answer for each. Only answer is called with the model locked; it
// appends the answer for a vector, and its last argument is memory that later
// calls reuse.
func Ask[S any](
	convert func(d *datum.Datum, v *fv.Vector) error,
	answer func(out []byte, v *fv.Vector, s *S) []byte,
) engine.Handler {
	var pool sync.Pool // of *batch[struct{}, S]
	return func(call *engine.Call) error {
		b := get[struct{}, S](&pool)
		defer b.put(&pool)
		return b.ask(call, convert, answer)
	}
}

// AskOne returns the handler of a method whose only argument is a datum. Only
// answer is called with the model locked; it appends the answer for the vector,
// and its last argument is memory that later calls reuse.
func AskOne[S any](
	convert func(d *datum.Datum, v *fv.Vector) error,
	answer func(out []byte, v *fv.Vector, s *S) ([]byte, error),
) engine.Handler {
	type one struct {
		engine.Current
		datum  datum.Datum
		vector fv.Vector
		memory S
	}
	return engine.Handle(func(out []byte, o *one) ([]byte, error) {
		return answer(out, &o.vector, &o.memory)
	}, func(r *mpack.Reader, o *one) error {
		if err := o.datum.Decode(r); err != nil {
			return err
		}
		o.vector.Call = o.Call
		return convert(&o.datum, &o.vector)
	})
}

// batch is the memory of one call, which later calls reuse. H is the type of
// what precedes each datum to learn from, such as a label.
type batch[H, S any] struct {
	heads   [Chunk]H
	data    [Chunk]datum.Datum
	vectors [Chunk]fv.Vector
	ends    [Chunk]int // where each encoded pair ends
	scratch S

	answers evaluation.Batch
	sample  []int    // the indexes of the pairs that are answered in advance
	starts  [][]byte // the rest of the list at each sampled pair, as check has found it
}

func get[H, S any](pool *sync.Pool) *batch[H, S] {
	if b, ok := pool.Get().(*batch[H, S]); ok {
		return b
	}
	return &batch[H, S]{}
}

// put keeps the memory for the next call, except for the memory of unusually large data.
func (b *batch[H, S]) put(pool *sync.Pool) {
	const large = 1 << 14
	for i := range b.vectors {
		if b.vectors[i].Len() > large {
			b.vectors[i] = fv.Vector{}
			b.data[i] = datum.Datum{}
		}
	}
	clear(b.starts)
	b.sample, b.starts = b.sample[:0], b.starts[:0]
	pool.Put(b)
}

// check reads n pairs of a head and a datum. It fails if any pair is malformed, or else for the
// first pair with an infinite or extreme number.
func (b *batch[H, S]) check(
	call *engine.Call, n int,
	read func(r *mpack.Reader) (H, error),
	convert func(d *datum.Datum, v *fv.Vector) error,
) (extreme error) {
	if call.Replaying() { // the list was admitted when it was recorded
		return nil
	}
	r := call.Args
	for i := range n {
		if found := len(b.starts); found < len(b.sample) && b.sample[found] == i {
			b.starts = append(b.starts, r.Rest())
		}
		if err := b.decodePair(&r, 0, read); err != nil {
			return err
		}
		if err := call.Steps(1 + len(b.data[0].Nums)); err != nil {
			return err
		}
		if extreme == nil {
			extreme = checkNumbers(call, &b.data[0], convert)
		}
	}
	return extreme
}

// checkNumbers returns the error of converting a datum if the error is due to an infinite or
// extreme number. Most data have no such number and are not converted.
func checkNumbers(call *engine.Call, d *datum.Datum, convert func(d *datum.Datum, v *fv.Vector) error) error {
	for i := range d.Nums {
		if !finite.Ok(d.Nums[i].Value) {
			var e *finite.Error
			v := fv.NewProbe()
			v.Call = call
			if err := convert(d, v); errors.As(err, &e) {
				return e
			}
			return nil
		}
	}
	return nil
}

// convert converts the data in a range of indexes, and stops early at manyFeatures. It returns the
// index after the last converted datum. The vectors are stored from index 0.
func (b *batch[H, S]) convert(
	call *engine.Call, from, to int, convert func(d *datum.Datum, v *fv.Vector) error,
) (end int, err error) {
	features := 0
	for end = from; end < to && features < manyFeatures; end++ {
		v := &b.vectors[end-from]
		v.Call = call
		if err := convert(&b.data[end], v); err != nil {
			return end, err
		}
		features += v.Len()
	}
	return end, nil
}

func (b *batch[H, S]) ask(
	call *engine.Call,
	convert func(d *datum.Datum, v *fv.Vector) error,
	answer func(out []byte, v *fv.Vector, s *S) []byte,
) error {
	r := &call.Args
	n, err := r.ArrayHeader()
	if err != nil {
		return err
	}
	out := mpack.AppendArrayHeader(call.Out, n)
	for todo := n; todo > 0; {
		m := min(todo, Chunk)
		todo -= m
		for i := range m {
			if err := b.data[i].Decode(r); err != nil {
				return err
			}
		}
		for from := 0; from < m; {
			end, failed := b.convert(call, from, m, convert)
			if failed != nil {
				// If the list is malformed, that error takes precedence.
				for range todo {
					if err := datum.Check(r); err != nil {
						return err
					}
				}
				return failed
			}
			call.Acquire()
			for i := range end - from {
				before := len(out)
				if out = answer(out, &b.vectors[i], &b.scratch); len(out)-before < largeAnswer {
					continue
				}
				call.Unlock() // other calls may need the model
				if err := call.CheckOut(out); err != nil {
					return err
				}
				call.Acquire()
			}
			call.Unlock()
			if err := call.CheckOut(out); err != nil {
				return err
			}
			from = end
		}
		if todo > 0 && todo == n-Chunk {
			// The other answers will have about the same size.
			expected := (len(out) - len(call.Out)) / Chunk * todo
			if err := call.CheckSize(expected / 2); err != nil {
				return err
			}
			out = slices.Grow(out, expected)
		}
	}
	call.Out = out
	return nil
}

// decodePair reads a [head, datum], in which either may be missing, into the batch at index i.
func (b *batch[H, S]) decodePair(r *mpack.Reader, i int, read func(r *mpack.Reader) (H, error)) error {
	var none H
	b.heads[i] = none
	b.data[i].Reset()
	return readPair(r, &b.heads[i], read, b.data[i].Decode)
}

// readPair reads a [head, datum], in which either may be missing.
func readPair[H any](r *mpack.Reader, head *H, read func(r *mpack.Reader) (H, error), decode func(r *mpack.Reader) error) error {
	n, err := r.ArrayHeader()
	if err != nil {
		return err
	}
	for k := range n {
		switch k {
		case 0:
			*head, err = read(r)
		case 1:
			err = decode(r)
		default:
			err = r.Skip()
		}
		if err != nil {
			return err
		}
	}
	return nil
}
