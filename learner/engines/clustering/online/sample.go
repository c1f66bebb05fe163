package online

import (
	"cmp"
	"errors"
	"hash/fnv"
	"math"
	"math/rand/v2"
	"slices"

	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// Config contains the parameters of a stream.
type Config struct {
	K      int  // the number of clusters
	Slots  int  // the size of the sample
	Forget bool // whether the sample prefers recent points
}

// MaxBytes returns the size of the largest point that a sample should be given.
func (c Config) MaxBytes() int { return c.Slots / 4 * slotBytes }

// Sample is a list of points in the order of their arrival, which Trim reduces to a random sample.
// The zero value is empty.
type Sample struct {
	entries []entry
	clock   uint64 // the slots of all points that were ever added
	slots   int    // the slots that the entries occupy
}

type entry struct {
	*Point
	stamp uint64 // the clock before the point was added
	label int    // in a stream: the point's cluster, or none
}

// Clock returns a number that grows with each added point.
func (s *Sample) Clock() uint64 { return s.clock }

// Len returns the number of points.
func (s *Sample) Len() int { return len(s.entries) }

// Points yields the points, the oldest first.
func (s *Sample) Points(yield func(*Point) bool) {
	for _, e := range s.entries {
		if !yield(e.Point) {
			return
		}
	}
}

// Draw returns the random number for the next point.
func (s *Sample) Draw(id string) uint32 {
	h := fnv.New64a()
	h.Write([]byte(id))
	return uint32(rand.NewPCG(h.Sum64(), s.clock).Uint64())
}

// Add adds a point.
func (s *Sample) Add(p *Point) {
	s.entries = append(s.entries, entry{p, s.clock, none})
	s.clock += uint64(p.slots())
	s.slots += p.slots()
}

// Overfull reports whether the points take more than twice the slots that Trim leaves.
func (s *Sample) Overfull(c Config) bool { return s.slots > 2*c.Slots }

// DropBefore removes the points that were added before the given clock.
func (s *Sample) DropBefore(clock uint64) {
	s.drop(func(i int) bool { return s.entries[i].stamp < clock })
}

func (s *Sample) drop(unwanted func(i int) bool) {
	var kept []entry
	for i, e := range s.entries {
		if unwanted(i) {
			s.slots -= e.slots()
		} else {
			kept = append(kept, e)
		}
	}
	s.entries = kept
}

// meanLifetime is the mean of the points' lifetimes, as a share of the slots. They are distributed
// exponentially. The latest points, which all stay, fill the remaining share.
const meanLifetime = 0.75

// Trim removes points until the others fit into the slots. Each point has a random lifetime, and
// those whose life ends last are kept. Without Config.Forget, all lives begin at the same time.
func (s *Sample) Trim(c Config) {
	if s.slots <= c.Slots {
		return
	}
	ends, order := make([]float64, len(s.entries)), make([]int, len(s.entries))
	for i, e := range s.entries {
		order[i], ends[i] = i, float64(-math.Log((float64(e.Draw)+1)/(1<<32))*meanLifetime*float64(c.Slots))
		if c.Forget {
			ends[i] -= float64(s.clock - e.stamp)
		}
	}
	slices.SortFunc(order, func(a, b int) int { return cmp.Or(cmp.Compare(ends[b], ends[a]), b-a) })
	kept, used := make([]bool, len(order)), 0
	for _, i := range order {
		if used > 0 && used+s.entries[i].slots() > c.Slots {
			break
		}
		kept[i], used = true, used+s.entries[i].slots()
	}
	s.drop(func(i int) bool { return !kept[i] })
}

// Append appends [clock, [[stamp, point]…]].
func (s *Sample) Append(b []byte) []byte {
	b = mpack.AppendArrayHeader(mpack.AppendUint(mpack.AppendArrayHeader(b, 2), s.clock), len(s.entries))
	for _, e := range s.entries {
		b = e.Append(mpack.AppendUint(mpack.AppendArrayHeader(b, 2), e.stamp))
	}
	return b
}

var errStamps = errors.New("the points of a sample are not in the order of their arrival")

// ReadSample reads what Append wrote.
func ReadSample(d *mpack.Decoder) (s Sample) {
	d.ArrayOf(2)
	clock := d.Uint64()
	for range d.Array() {
		d.ArrayOf(2)
		stamp, p := d.Uint64(), ReadPoint(d)
		if stamp < s.clock || stamp > math.MaxInt64 {
			d.Fail(errStamps)
		}
		if d.Err() != nil {
			return Sample{}
		}
		s.clock = stamp
		s.Add(p)
	}
	if clock < s.clock || clock > math.MaxInt64 {
		d.Fail(errStamps)
	}
	s.clock = clock
	return s
}
