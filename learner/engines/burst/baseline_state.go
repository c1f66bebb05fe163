package burst

import (
	"math"
	"slices"

	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// This file keeps unshared documents apart in checkpoints. In a model, they are part of a batch's own count, so that a saved file
// is complete, and every release can read it.

// withUnshared stands for the oldest unmixed batch of a series whose own counts in a model include unshared documents.
var withUnshared = math.Inf(-1)

// State implements engine.Stateful. The state is empty unless there are unshared documents.
func (b *baseline) State(s *engine.State) {
	b.catchUp()
	if s.More() || !s.Reading() && slices.ContainsFunc(b.series, (*series).hasUnshared) {
		s.Part(unsharedPart{b})
	}
}

type unsharedPart struct{ *baseline }

// Pack implements engine.Part: for each keyword, [[index, own count, unshared count]…] of the batches with unshared documents.
func (p unsharedPart) Pack(out []byte) []byte {
	out = mpack.AppendArrayHeader(out, len(p.series))
	for _, s := range p.series {
		var batches []*tally
		for batch := range s.unmixed {
			if batch.unshared.all > 0 {
				batches = append(batches, batch)
			}
		}

		out = mpack.AppendArrayHeader(out, len(batches))
		for _, batch := range batches {
			out = mpack.AppendInt(mpack.AppendArrayHeader(out, 3), int64(batch.index))
			out = batch.unshared.append(batch.own.append(out))
		}
	}
	return out
}

// Unpack implements engine.Part.
func (p unsharedPart) Unpack(r *mpack.Reader, _ engine.Source) (commit func(), err error) {
	d := mpack.Decode(r)
	d.ArrayOf(len(p.series))
	bySeries := make([][]tally, len(p.series))
	for i := range bySeries {
		bySeries[i] = mpack.List(d, func(d *mpack.Decoder) tally {
			d.ArrayOf(3)
			return tally{index: readIndex(d), own: readCount(d), unshared: readCount(d)}
		})
	}

	return func() {
		for i, s := range p.series {
			for _, stored := range bySeries[i] {
				s.restoreUnshared(stored)
			}
		}
	}, d.Err()
}

func (s *series) restoreUnshared(stored tally) {
	at, found := s.search(stored.index)
	if !found {
		s.retire(stored)
		return
	}
	s.batches[at].own, s.batches[at].unshared = stored.own, stored.unshared
}

// continueFromPeer drops what a peer has not shared yet, and takes the peer's other documents for this server's own.
func (s *series) continueFromPeer() {
	for i := range s.batches {
		b := &s.batches[i]
		if s.oldest == withUnshared {
			b.own = b.others
		}
		b.own = b.count()
	}
	s.batches = slices.DeleteFunc(s.batches, func(b tally) bool { return b.own.all == 0 })
	s.oldest, s.since = none, none
}
