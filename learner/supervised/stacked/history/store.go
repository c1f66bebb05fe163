package history

import (
	"github.com/jubatus/jubatus-go/learner/supervised/stacked/flat"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// store has sums by their keys, in the order in which they were added. The zero value is empty.
//
// The series of an id are a list. Most are added together, so they are neighbors in memory, and the index has only the ids.
type store struct {
	last    map[key]int32 // the index of an id's last entry plus 1, by the key of its examples
	entries []entry
}

type entry struct {
	key key
	sums
	previous int32 // the index of the same id's previous entry plus 1
}

// find returns the sums with a key, or nil.
func (s *store) find(k key) *sums {
	for i := s.last[k.counts()]; i > 0; i = s.entries[i-1].previous {
		if e := &s.entries[i-1]; e.key == k {
			return &e.sums
		}
	}
	return nil
}

func (s *store) add(k key, more *sums) {
	if own := s.find(k); own != nil {
		own.add(more)
		return
	}
	if s.last == nil {
		s.last = map[key]int32{}
	}
	s.entries = append(s.entries, entry{k, *more, s.last[k.counts()]})
	s.last[k.counts()] = int32(len(s.entries))
}

func (s *store) addAll(other *store) {
	for i := range other.entries {
		e := &other.entries[i]
		s.add(e.key, &e.sums)
	}
}

// bytesPerEntry is the memory of an entry, including its share of the index.
const bytesPerEntry = 56

func (s *store) bytes() float64 { return bytesPerEntry * float64(len(s.entries)) }

// append appends [keys, times, values].
func (s *store) append(b []byte) []byte {
	n := len(s.entries)
	keys, times, values := make([]uint64, n), make([]float64, n), make([]float32, 0, Spans*n)
	for i := range s.entries {
		e := &s.entries[i]
		keys[i], times[i] = uint64(e.key), e.at
		values = append(values, e.values[:]...)
	}
	return flat.Append(flat.Append(flat.Append(mpack.AppendArrayHeader(b, 3), keys), times), values)
}

// largestTime limits the times in stored data.
const largestTime = 1e20

func readStore(d *mpack.Decoder) (s store) {
	d.ArrayOf(3)
	keys, times, values := flat.Read[uint64](d), flat.Within[float64](d, largestTime), flat.Within[float32](d, 2*largestSum)
	if !flat.Require(d, len(times) == len(keys) && len(values) == Spans*len(keys)) {
		return s
	}
	s.entries = make([]entry, 0, len(keys))
	for i, k := range keys {
		s.add(key(k), &sums{times[i], [Spans]float32(values[Spans*i:])})
	}
	return s
}
