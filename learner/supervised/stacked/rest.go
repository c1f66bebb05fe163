package stacked

import "github.com/jubatus/jubatus-go/learner/kernels/layers"

// The network takes most of the time for a row, even where the linear model knows all that there is to learn. So a network
// that has had its chance, and has little share in the answers, learns only a sample of the rows. The stack learns from the
// same sample, so the network gets all rows again once it earns a share. Queries always consult it.
const (
	restingRows   = 20_000 // the network never rests before this many rows
	restingShare  = 0.25   // the network rests while its share of the stack is below this
	restingSample = 8      // a resting network learns one of this many rows
)

// duty is what the network does with a row that is learned.
type duty uint8

const (
	working duty = iota // the network learns all rows
	sampled             // the network rests, but learns this row
	resting             // the network skips this row
)

// networkDuty returns the network's duty for the next row. The network works while the data may have changed.
func (m *Model) networkDuty() duty {
	e := &m.ensemble
	settled := e.rows() > restingRows && m.drift.surprise.calm()
	switch {
	case e.network == nil || !settled || e.stack.networkShare() >= restingShare:
		return working
	case layers.Scramble(uint64(e.rows()))%restingSample == 0:
		return sampled
	}
	return resting
}

// dismissNetwork takes the opinion of a resting network out of an answer that was shown. The model then learns the same
// as in a replay, which shows no answer.
func (e *ensemble) dismissNetwork(s *Scratch) {
	if s.duty == resting && s.consulted {
		s.consulted = false
		e.blend(s, true)
	}
}
