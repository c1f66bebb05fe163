package delay

import (
	"github.com/jubatus/jubatus-go/learner/supervised/stacked/flat"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// Sampler draws the examples whose numbers a Course gets. They belong to the leading group, which is one that most of the latest
// examples have, or at least many. A rare group proves nothing: the ids of new accounts rise like a clock among frauds.
//
// The longer a group leads, the fewer of its examples are drawn, so courses take hardly any time. The zero value has seen none.
type Sampler struct {
	leader float64
	led    float64         // the leader's examples since it took the lead
	counts [groups]float64 // the examples of each group since the leader has last had a batch of them
}

// Draws counts an example, and reports whether it is drawn. random is a random number for it.
func (s *Sampler) Draws(class int, random uint64) bool {
	const (
		takeover      = 3 * batchSize // the examples with which another group takes the lead
		rowsPerStride = 64            // the leader's examples after which the stride grows by 1
		longestStride = 32
	)
	group := class % groups
	s.counts[group]++
	if s.led == 0 || s.counts[group] >= takeover {
		*s = Sampler{leader: float64(group)}
	}
	if float64(group) != s.leader {
		return false
	}

	if s.counts[group] >= batchSize {
		clear(s.counts[:])
	}
	s.led++
	stride := min(1+s.led/rowsPerStride, longestStride)
	return uint32(random)%uint32(stride) == 0
}

func (s *Sampler) numbers() []*float64 {
	all := []*float64{&s.leader, &s.led}
	for group := range groups {
		all = append(all, &s.counts[group])
	}
	return all
}

// Append appends the sampler as an array of numbers.
func (s *Sampler) Append(b []byte) []byte { return flat.AppendFields(b, s.numbers()) }

// ReadSampler reads what Sampler.Append wrote.
func ReadSampler(from *mpack.Decoder) (s Sampler) {
	flat.ReadFields(from, s.numbers(), largest)
	flat.Require(from, s.led >= 0)
	return s
}
