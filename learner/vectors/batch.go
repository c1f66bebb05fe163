package vectors

import (
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/features/fv"
	"github.com/jubatus/jubatus-go/learner/vectors/lists"
	"github.com/jubatus/jubatus-go/rpc/datum"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// Chunk is the number of data of a list that are decoded and converted before
// the model is locked for them, or fewer if they have many features. This bounds the
// memory for long lists and the time for which other calls wait.
const Chunk = lists.Chunk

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
	return lists.LearnAll(read, convert, add, learn)
}

// Ask returns the handler of a method that takes a list of data and returns a
// list with an answer for each. Only answer is called with the model locked; it
// appends the answer for a vector, and its last argument is memory that later
// calls reuse.
func Ask[S any](
	convert func(d *datum.Datum, v *fv.Vector) error,
	answer func(out []byte, v *fv.Vector, s *S) []byte,
) engine.Handler {
	return lists.Ask(convert, answer)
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
