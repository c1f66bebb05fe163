package mt19937

import (
	"encoding/binary"
	"errors"
	"math"
)

// stateSize is the size of an encoded Source: the words, the index of the next word and the spare
// result of Gauss.
const stateSize = 4*size + 2 + 1 + 8

// Append appends the state of the generator, for Restore.
func (s *Source) Append(b []byte) []byte {
	for _, word := range s.state {
		b = binary.LittleEndian.AppendUint32(b, word)
	}
	b = binary.LittleEndian.AppendUint16(b, uint16(s.next))
	spare := byte(0)
	if s.hasSpare {
		spare = 1
	}
	return binary.LittleEndian.AppendUint64(append(b, spare), math.Float64bits(s.spare))
}

var errState = errors.New("the state of a random generator is not valid")

// Restore continues with a state that Append has written. After an error, the generator
// is unchanged.
func (s *Source) Restore(b []byte) error {
	if len(b) != stateSize {
		return errState
	}
	next := int(binary.LittleEndian.Uint16(b[4*size:]))
	if next > size {
		return errState
	}
	for i := range s.state {
		s.state[i] = binary.LittleEndian.Uint32(b[4*i:])
	}
	s.next, s.hasSpare = next, b[4*size+2] != 0
	s.spare = math.Float64frombits(binary.LittleEndian.Uint64(b[4*size+3:]))
	return nil
}
