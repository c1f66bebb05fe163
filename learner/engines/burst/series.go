package burst

import (
	"cmp"
	"slices"
)

// series is a keyword with its latest batches, for the method baseline. Positions in it, including
// keyword.oldest and keyword.since, are indexes of batches.
type series struct {
	*keyword
	origin  trend   // the trend after the batches that were dropped
	batches []tally // the batches with documents, the oldest first
	retired []tally // batches with unshared documents that have left the history
	settled int     // how many batches have a valid trend
	mixing  bool    // whether the result of a MIX may have counts for this keyword, not for a removed one

	leftAt    *float64 // the latest batch before the last leap far ahead, or nil; it is not stored
	discarded int      // how many batches have been discarded as misplaced since the last report
}

// tally has the documents of one batch. All servers receive those of add_documents, though not at the same
// moment, so the counts of others are kept apart: adding to them would count some documents twice.
type tally struct {
	index       float64
	own, others count // others is the highest count of any server in a MIX
	before      trend

	// unshared has the documents that only this server has, and sent those of them that are in the last diff.
	unshared, sent count
}

// count returns all documents that this server knows of.
func (b *tally) count() count { return larger(b.own, b.others).plus(b.unshared) }

func larger(a, b count) count {
	if cmp.Or(cmp.Compare(a.all, b.all), cmp.Compare(a.relevant, b.relevant)) < 0 {
		return b
	}
	return a
}

func (s *series) search(index float64) (at int, found bool) {
	if n := len(s.batches); n > 0 && s.batches[n-1].index == index {
		return n - 1, true
	}
	return slices.BinarySearchFunc(s.batches, index, func(b tally, index float64) int { return cmp.Compare(b.index, index) })
}

// change returns a batch whose count is about to change, or nil if it is older than the history. opened
// reports whether it is new. The caller must call settle before it reads a trend.
func (s *series) change(index float64, o *options) (b *tally, opened bool) {
	at, found := s.search(index)
	if !found {
		s.noteLeap(index, o)
		if len(s.batches) >= o.stored && !s.makeRoom(index, at, o) {
			return nil, false
		}
		at, _ = s.search(index)
		s.batches, s.settled = slices.Insert(s.batches, at, tally{index: index}), min(s.settled, at)
	}
	s.settled = min(s.settled, at+1)
	return &s.batches[at], !found
}

// makeRoom removes a batch for a new one, whose place is at. It reports false if the new one is older than the history.
func (s *series) makeRoom(index float64, at int, o *options) bool {
	if wrong, found := s.misplaced(index, at, o); found {
		s.batches = slices.Delete(s.batches, wrong, wrong+1)
		s.settled = min(s.settled, wrong)
		s.discarded++
		return true
	}
	if at == 0 {
		return false
	}

	s.origin, _ = s.judge(&s.batches[0], s.origin)
	s.retire(s.batches[0])
	s.batches = s.batches[1:]
	s.settled = max(s.settled-1, 0)
	return true
}

// add counts this server's documents in a batch that change has returned. onlyHere is set if no other server receives them.
func (s *series) add(b *tally, c count, onlyHere bool) {
	if onlyHere {
		b.unshared = b.unshared.plus(c)
	} else {
		b.own = b.own.plus(c)
	}
	s.oldest, s.since = min(s.oldest, b.index), min(s.since, b.index)
}

// settle computes the trends that changes have affected.
func (s *series) settle() {
	for ; s.settled < len(s.batches); s.settled++ {
		t := s.origin
		if s.settled > 0 {
			previous := &s.batches[s.settled-1]
			t, _ = s.judge(previous, previous.before)
		}
		s.batches[s.settled].before = t
	}
}

func (s *series) judge(b *tally, before trend) (after trend, weight float64) {
	return before.next(b.index, b.count().share(), s.scaling, s.gamma)
}

// at returns the count and the weight of a batch.
func (s *series) at(index float64) (c count, weight float64) {
	if at, found := s.search(index); found {
		b := &s.batches[at]
		_, weight = s.judge(b, b.before)
		return b.count(), weight
	}
	return count{}, 0
}

// window returns the batches up to an index. It has none if the index is outside of the history.
func (s *series) window(index float64, o *options) *result {
	if n := len(s.batches); n == 0 || !(s.batches[0].index <= index && index <= s.batches[n-1].index) {
		return &result{window: window{start: -1}}
	}
	first := index - float64(o.batches-1)
	r := &result{window{first * o.interval, make([]count, o.batches)}, make([]float64, o.batches)}
	for i := range o.batches {
		r.counts[i], r.weights[i] = s.at(first + float64(i))
	}
	return r
}
