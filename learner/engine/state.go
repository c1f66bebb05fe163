package engine

import (
	"bytes"
	"errors"

	"github.com/jubatus/jubatus-go/learner/kernels/mt19937"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// State encodes or decodes the values of a Stateful. Each of its methods writes or reads one value, depending on the
// direction, so that a single function can describe both encoding and decoding.
type State struct {
	out []byte

	// in is nil when writing.
	in *mpack.Decoder

	// reader holds the encoded state, from which the decoder in the field "in" reads. It is nil when writing.
	reader *mpack.Reader
}

// AppendState appends to b the state of e that its model file lacks, if e is Stateful. The caller holds the model's
// lock, at least for reading.
func AppendState(b []byte, e Engine) []byte {
	s := &State{out: b}
	s.Of(e)
	return s.out
}

// ReadState restores the state that AppendState has written, from r. The engine e must just have loaded the model that
// was packed together with that state. After an error, e must load a model again. The caller holds the model's lock for
// writing.
func ReadState(r *mpack.Reader, e Engine) error {
	s := &State{in: mpack.Decode(r), reader: r}
	s.Of(e)
	if s.in.Err() == nil && len(r.Rest()) > 0 {
		return errOtherEngineState
	}
	return s.in.Err()
}

var errOtherEngineState = errors.New("the state is that of another engine")

// Of writes or reads the state of part, if it is Stateful.
func (s *State) Of(part any) {
	if p, ok := part.(Stateful); ok {
		p.State(s)
	}
}

// Reading reports whether values are read, not written.
func (s *State) Reading() bool { return s.in != nil }

// More reports whether there is more to read.
func (s *State) More() bool { return s.in != nil && s.reader.Len() > 0 }

// Uint64 appends *n to the state if s is being written, and reads the next value into *n if s is being read.
func (s *State) Uint64(n *uint64) {
	if s.in != nil {
		*n = s.in.Uint64()
	} else {
		s.out = mpack.AppendUint(s.out, *n)
	}
}

// Float64 appends *x to the state if s is being written, and reads the next value into *x if s is being read.
func (s *State) Float64(x *float64) {
	if s.in != nil {
		*x = s.in.Float64()
	} else {
		s.out = mpack.AppendFloat64(s.out, *x)
	}
}

// Bytes writes *b, or reads a copy into it.
func (s *State) Bytes(b *[]byte) {
	if s.in != nil {
		*b = bytes.Clone(s.in.Raw())
	} else {
		s.out = mpack.AppendRaw(s.out, *b)
	}
}

// Len writes the length n of a list, or reads one, and returns it. A length above max makes reading fail, and yields 0.
func (s *State) Len(n, max int) int {
	passed := uint64(n)
	s.Uint64(&passed)
	if passed > uint64(max) {
		s.Fail(errOtherEngineState)
		return 0
	}
	return int(passed)
}

// Random writes or reads the state of the generator r.
func (s *State) Random(r *mt19937.Source) {
	if s.in == nil {
		s.out = mpack.AppendRaw(s.out, r.Append(nil))
	} else if b := s.in.Raw(); s.in.Err() == nil {
		s.in.Fail(r.Restore(b))
	}
}

// Part writes or reads p, a part of the engine that has Pack and Unpack methods but is not stored in the model file.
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
