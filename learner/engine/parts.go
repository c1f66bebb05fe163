package engine

import "github.com/jubatus/jubatus-go/rpc/mpack"

// Part is a part of a model. Its methods are like those of Engine for a whole
// model.
type Part interface {
	Pack(b []byte) []byte
	Unpack(r *mpack.Reader, from Source) (commit func(), err error)
}

// Parts is a model that consists of several parts.
type Parts []Part

// Pack appends the model to b, as a MessagePack array with one element for each of its parts.
func (p Parts) Pack(b []byte) []byte {
	b = mpack.AppendArrayHeader(b, len(p))
	for _, part := range p {
		b = part.Pack(b)
	}
	return b
}

// Unpack reads what Pack wrote. Either all parts are replaced or none.
func (p Parts) Unpack(r *mpack.Reader, from Source) (commit func(), err error) {
	if err := r.Tuple(len(p)); err != nil {
		return nil, err
	}
	commits := make([]func(), len(p))
	for i, part := range p {
		if commits[i], err = part.Unpack(r, from); err != nil {
			return nil, err
		}
	}
	return func() {
		for _, commit := range commits {
			commit()
		}
	}, nil
}

// State implements Stateful: it writes or reads the state of each part.
func (p Parts) State(s *State) {
	for _, part := range p {
		s.Of(part)
	}
}
