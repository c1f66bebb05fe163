package engine

import (
	"bytes"
	"errors"

	"github.com/jubatus/jubatus-go/learner/mt19937"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// Stateful is an Engine, or a part of one, that keeps more than its models contain,
// whose format is the original's: random generators, the next id, and what was clustered
// last. What it learns later depends on this.
type Stateful interface {
	// State passes each of these values to s, always in the same order. If s is being
	// read, that changes them (exclusive lock), otherwise it does not (shared lock).
	State(s *State)
}

// State writes or reads the values that models lack.
type State struct {
	out    []byte
	in     *mpack.Decoder // nil when writing
	reader *mpack.Reader  // that of in
}

// AppendState appends what an engine keeps besides its model, if anything (shared lock).
func AppendState(b []byte, e Engine) []byte {
	s := &State{out: b}
	s.Of(e)
	return s.out
}

// ReadState reads what AppendState wrote when the engine's model was packed, and which
// has just been loaded (exclusive lock). After an error, the engine must load a model again.
func ReadState(r *mpack.Reader, e Engine) error {
	s := &State{in: mpack.Decode(r), reader: r}
	s.Of(e)
	if s.in.Err() == nil && len(r.Rest()) > 0 {
		return errForeignState
	}
	return s.in.Err()
}

var errForeignState = errors.New("the state is that of another engine")

// Of passes the state of a part, if it has any.
func (s *State) Of(part any) {
	if p, ok := part.(Stateful); ok {
		p.State(s)
	}
}

// Reading reports whether values are read, not written.
func (s *State) Reading() bool { return s.in != nil }

// More reports whether there is more to read.
func (s *State) More() bool { return s.in != nil && s.reader.Len() > 0 }

// Uint64 passes a number.
func (s *State) Uint64(n *uint64) {
	if s.in != nil {
		*n = s.in.Uint64()
	} else {
		s.out = mpack.AppendUint(s.out, *n)
	}
}

// Float64 passes a number.
func (s *State) Float64(x *float64) {
	if s.in != nil {
		*x = s.in.Float64()
	} else {
		s.out = mpack.AppendFloat64(s.out, *x)
	}
}

// Bytes passes bytes, which are copied when they are read.
func (s *State) Bytes(b *[]byte) {
	if s.in != nil {
		*b = bytes.Clone(s.in.Raw())
	} else {
		s.out = mpack.AppendRaw(s.out, *b)
	}
}

// Len passes the length of a list that is at most max long, and returns it.
func (s *State) Len(n, max int) int {
	passed := uint64(n)
	s.Uint64(&passed)
	if passed > uint64(max) {
		s.Fail(errForeignState)
		return 0
	}
	return int(passed)
}

// Random passes a random generator.
func (s *State) Random(r *mt19937.Source) {
	if s.in == nil {
		s.out = mpack.AppendRaw(s.out, r.Append(nil))
	} else if b := s.in.Raw(); s.in.Err() == nil {
		s.in.Fail(r.Restore(b))
	}
}

// Part passes a part that can be packed but is not in the model.
func (s *State) Part(p Part) {
	if s.in == nil {
		s.out = p.Pack(s.out)
		return
	}
	commit := mpack.Read(s.in, func(r *mpack.Reader) (func(), error) { return p.Unpack(r, FromFile) })
	if s.in.Err() == nil {
		commit()
	}
}

// Fail makes reading fail, unless err is nil.
func (s *State) Fail(err error) {
	if s.in != nil {
		s.in.Fail(err)
	}
}
