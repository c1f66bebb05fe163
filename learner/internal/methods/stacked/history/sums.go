package history

import (
	"math"

	"github.com/jubatus/jubatus-go/learner/internal/base/fastexp"
	"github.com/jubatus/jubatus-go/learner/internal/methods/stacked/flat"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

const (
	hour = 3600
	day  = 24 * hour
)

// The spans are the indexes of the half-lives, named after what they remember.
const (
	Hours = iota
	Days
	Months
	Years
	Spans // their number
)

// halfLives are in seconds. Each is about 16 times the one before.
var halfLives = [Spans]float64{3 * hour, 2 * day, 30 * day, 480 * day}

// largestSum keeps sums finite.
const largestSum = 1e36

// key identifies a series of an id: the upper bits are a hash of the id, and the others one of the series.
type key uint64

const seriesBits = 16

// counts returns the key of the series that counts all examples of the same id.
func (k key) counts() key { return k >> seriesBits << seriesBits }

// sums are those of a series for each half-life, as they were at a time. Sums of different nodes add up.
type sums struct {
	at     float64
	values [Spans]float32
}

// fadedTo returns the values at a time that is not earlier.
func (s *sums) fadedTo(time float64) (values [Spans]float64) {
	for i, x := range s.values {
		values[i] = float64(x)
		if time > s.at {
			values[i] *= fastexp.Of((s.at - time) * math.Ln2 / halfLives[i])
		}
	}
	return values
}

func (s *sums) add(other *sums) {
	at := max(s.at, other.at)
	own, more := s.fadedTo(at), other.fadedTo(at)
	s.at = at
	for i := range s.values {
		s.values[i] = float32(min(max(own[i]+more[i], -largestSum), largestSum))
	}
}

// store has sums by their keys, in the order in which they were added. The zero value is empty.
type store struct {
	places map[key]int32
	keys   []uint64
	sums   []sums
}

// find returns the sums with a key, or nil.
func (s *store) find(k key) *sums {
	if i, ok := s.places[k]; ok {
		return &s.sums[i]
	}
	return nil
}

func (s *store) add(k key, more *sums) {
	if own := s.find(k); own != nil {
		own.add(more)
		return
	}
	if s.places == nil {
		s.places = map[key]int32{}
	}
	s.places[k] = int32(len(s.keys))
	s.keys, s.sums = append(s.keys, uint64(k)), append(s.sums, *more)
}

func (s *store) addAll(other *store) {
	for i, k := range other.keys {
		s.add(key(k), &other.sums[i])
	}
}

// append appends [keys, times, values].
func (s *store) append(b []byte) []byte {
	times, values := make([]float64, len(s.sums)), make([]float32, 0, Spans*len(s.sums))
	for i := range s.sums {
		times[i] = s.sums[i].at
		values = append(values, s.sums[i].values[:]...)
	}
	return flat.Append(flat.Append(flat.Append(mpack.AppendArrayHeader(b, 3), s.keys), times), values)
}

func readStore(d *mpack.Decoder) (s store) {
	d.ArrayOf(3)
	keys, times, values := flat.Read[uint64](d), flat.Within[float64](d, largestTime), flat.Within[float32](d, 2*largestSum)
	if !flat.Require(d, len(times) == len(keys) && len(values) == Spans*len(keys)) {
		return s
	}
	s = store{make(map[key]int32, len(keys)), make([]uint64, 0, len(keys)), make([]sums, 0, len(keys))}
	for i, k := range keys {
		s.add(key(k), &sums{times[i], [Spans]float32(values[Spans*i:])})
	}
	return s
}

// largestTime limits the times in stored data.
const largestTime = 1e20
