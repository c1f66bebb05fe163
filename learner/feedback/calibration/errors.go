package calibration

import (
	"cmp"
	"math"
	"slices"
	"sync/atomic"

	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/engine/finite"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// maxPairs is how many of the latest pairs a model keeps.
const maxPairs = 2000

// Pair is a regression's estimate for an example, and its target.
type Pair struct{ Estimate, Target float64 }

// Append appends the pair for Errors.AddEncoded.
func (p Pair) Append(b []byte) []byte {
	return mpack.AppendFloat64(mpack.AppendFloat64(b, p.Estimate), p.Target)
}

func (p Pair) valid() bool { return finite.Ok(p.Estimate) && finite.Ok(p.Target) }

// Errors has the latest pairs of a regression. The zero value is empty.
type Errors struct {
	trailing
	pairs []Pair // the oldest first
	own   int    // how many of the last pairs have arrived since the last MIX

	sent   bool // whether a diff has been sent and its MIX result is pending
	unsent int  // how many pairs have arrived since that diff

	// index is nil unless a recent query has needed it, so that learning alone does not pay for it.
	index  atomic.Pointer[index]
	sample sample
}

// index has the pairs in the order of their estimates. Among equal ones, the oldest is first.
type index struct {
	pairs     []Pair
	negatives int // how many targets are negative

	unused atomic.Int64 // how many pairs have arrived since the last query
}

// maxUnused is about the number of updates that take as long as building an index.
const maxUnused = 512

func (e *Errors) sorted() *index {
	if x := e.index.Load(); x != nil {
		x.unused.Store(0)
		return x
	}

	x := &index{pairs: slices.Clone(e.pairs)}
	slices.SortStableFunc(x.pairs, func(a, b Pair) int { return cmp.Compare(a.Estimate, b.Estimate) })
	for _, p := range x.pairs {
		x.count(p, 1)
	}
	e.index.Store(x)
	return x
}

func (x *index) count(p Pair, change int) {
	if p.Target < 0 {
		x.negatives += change
	}
}

// below returns the number of pairs with a lower estimate.
func (x *index) below(estimate float64) int {
	low, high := 0, len(x.pairs)
	for low < high {
		if middle := (low + high) / 2; x.pairs[middle].Estimate < estimate {
			low = middle + 1
		} else {
			high = middle
		}
	}
	return low
}

// upTo is like below, and also counts the equal estimates.
func (x *index) upTo(estimate float64) int { return x.below(math.Nextafter(estimate, math.Inf(1))) }

// Add keeps a pair, unless its numbers are extreme.
func (e *Errors) Add(p Pair) {
	if !p.valid() {
		return
	}

	x := e.index.Load()
	if x != nil && x.unused.Add(1) > maxUnused {
		x = nil
		e.index.Store(nil)
	}
	if len(e.pairs) == maxPairs {
		if x != nil {
			at := x.below(e.pairs[0].Estimate)
			x.pairs = slices.Delete(x.pairs, at, at+1)
			x.count(e.pairs[0], -1)
		}
		e.pairs = e.pairs[1:]
	}

	if x != nil {
		x.pairs = slices.Insert(x.pairs, x.upTo(p.Estimate), p)
		x.count(p, 1)
	}
	e.pairs = append(e.pairs, p)
	e.own = min(e.own+1, maxPairs)
	e.unsent = min(e.unsent+1, maxPairs)
}

// AddEncoded keeps the pairs that Pair.Append has written, as far as they are valid.
func (e *Errors) AddEncoded(pairs []byte) {
	r := mpack.NewReader(pairs)
	for d := mpack.Decode(&r); r.Len() > 0; {
		p := Pair{d.Float64(), d.Float64()}
		if d.Err() != nil {
			return
		}
		e.Add(p)
	}
}

// set replaces the pairs by the last ones of a list.
func (e *Errors) set(pairs []Pair, own int) {
	e.pairs, e.own = last(pairs, maxPairs), own
	e.sent = false
	e.index.Store(nil)
}

// last returns up to n pairs from the end of a list.
func last(pairs []Pair, n int) []Pair { return pairs[max(len(pairs)-n, 0):] }

// common returns the pairs that all servers have.
func (e *Errors) common() []Pair { return e.pairs[:len(e.pairs)-e.own] }

// Empty implements Record.
func (e *Errors) Empty() bool { return len(e.pairs) == 0 }

// Clear implements Record.
func (e *Errors) Clear() { e.set(nil, 0) }

// Pack appends [common pairs, own pairs].
func (e *Errors) Pack(b []byte) []byte {
	b = appendPairs(mpack.AppendArrayHeader(b, 2), e.common())
	return appendPairs(b, last(e.pairs, e.own))
}

// Unpack implements engine.Part.
func (e *Errors) Unpack(r *mpack.Reader, from engine.Source) (commit func(), err error) {
	d := mpack.Decode(r)
	d.ArrayOf(2)
	common, own := readPairs(d), readPairs(d)
	if from == engine.FromPeer {
		own = nil
	}
	return func() { e.set(slices.Concat(common, own), len(own)) }, d.Err()
}

// appendPairs appends [estimate, target, estimate, …].
func appendPairs(b []byte, pairs []Pair) []byte {
	b = mpack.AppendArrayHeader(b, 2*len(pairs))
	for _, p := range pairs {
		b = p.Append(b)
	}
	return b
}

func readPairs(d *mpack.Decoder) []Pair {
	n := d.Array()
	if !require(d, n%2 == 0 && n <= 2*maxPairs) {
		return nil
	}
	pairs := make([]Pair, n/2)
	for i := range pairs {
		pairs[i] = Pair{d.Float64(), d.Float64()}
		require(d, pairs[i].valid())
	}
	return pairs
}

// Diff implements engine.Mixable.
func (e *Errors) Diff(b []byte) []byte {
	e.sent, e.unsent = true, 0
	return appendPairs(b, last(e.pairs, e.own))
}

// Requeue implements engine.Requeuer.
func (e *Errors) Requeue() { e.sent = false }

// Put implements engine.Mixable.
func (e *Errors) Put(r *mpack.Reader) (ok bool, err error) {
	d := mpack.Decode(r)
	mixed := readPairs(d)
	if err := d.Err(); err != nil {
		return false, err
	}

	kept := e.own
	if e.sent {
		kept = e.unsent
	}
	e.set(slices.Concat(e.common(), mixed, last(e.pairs, kept)), kept)
	return true, nil
}

// NewFold implements engine.Mixable.
func (*Errors) NewFold() engine.Fold { return new(pairFold) }

// pairFold has the diff of each server.
type pairFold struct {
	diffs [][]Pair
	total int
}

func (f *pairFold) Add(diff *mpack.Reader) error {
	d := mpack.Decode(diff)
	pairs := readPairs(d)
	f.diffs = append(f.diffs, pairs)
	f.total += len(pairs)
	return d.Err()
}

// Append leaves out the same share of each server's oldest pairs if there are too many.
func (f *pairFold) Append(b []byte) []byte {
	var all []Pair
	for _, pairs := range f.diffs {
		all = append(all, last(pairs, len(pairs)*maxPairs/max(f.total, maxPairs))...)
	}
	return appendPairs(b, all)
}
