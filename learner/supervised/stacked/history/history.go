// Package history keeps faded sums for the ids in a column, such as cards: of their examples, of some labels, and of numbers.
// Each is kept for several half-lives, so there is no window to choose.
package history

import (
	"cmp"
	"math"
	"slices"

	"github.com/jubatus/jubatus-go/learner/kernels/layers"
)

// Table has the history of all ids. Methods that change it need exclusive access; the others may be called concurrently.
// The zero value is empty, and takes no part in MIX.
type Table struct {
	// Shared is set if the table takes part in MIX.
	Shared bool

	clock  clock
	common store // as of the last MIX; everything if the table is not shared
	own    store // what this server has learned since the last MIX
	unsent store // the part of own that the last diff lacks, while a MIX is running
	mixing bool

	evicted float64 // the number of evicted ids
}

// ID is the hash of an id and its column.
type ID uint64

// Series is something that is summed up for each id.
type Series uint16

// Examples is the series that counts the examples.
const Examples Series = 0

// SeriesOf returns the series for a hash. The result is never Examples.
func SeriesOf(hash uint64) Series { return Series(hash%math.MaxUint16) + 1 }

func (id ID) key(s Series) key { return key(layers.Scramble(uint64(id))).counts() | key(s) }

// Advance advances the clock for an example with a time, in seconds.
func (t *Table) Advance(time float64) { t.clock.advance(time) }

// Tick is like Advance for an example without a time.
func (t *Table) Tick() { t.clock.tick() }

// Add adds a number to a series of an id.
func (t *Table) Add(id ID, s Series, x float64) {
	k, more := id.key(s), sums{at: t.clock.now}
	for i := range more.values {
		more.values[i] = float32(min(max(x, -largestSum), largestSum))
	}

	if !t.Shared {
		t.common.add(k, &more)
		return
	}
	t.own.add(k, &more)
	if t.mixing {
		t.unsent.add(k, &more)
	}
}

func (t *Table) find(k key) (sum sums, ok bool) {
	common, own := t.common.find(k), t.own.find(k)
	if common == nil {
		common, own = own, nil
	}
	if common == nil {
		return sum, false
	}

	sum = *common
	if own != nil {
		sum.add(own)
	}
	return sum, true
}

// Past is what a series of an id has summed up.
type Past struct {
	sums
	now float64
}

// Past returns the sums of an id's series, or false if there are none.
func (t *Table) Past(id ID, s Series) (p Past, ok bool) {
	p.sums, ok = t.find(id.key(s))
	p.now = t.clock.now
	return p, ok
}

// Sums returns the sums for each half-life, as they have faded by now.
func (p *Past) Sums() [Spans]float64 { return p.fadedTo(p.now) }

// Per returns the sums divided by counts, the series that has counted their examples, or 0 where the count is 0.
func (p *Past) Per(counts *Past) (means [Spans]float64) {
	at := max(p.at, counts.at)
	sums, n := p.fadedTo(at), counts.fadedTo(at)
	for i := range means {
		if n[i] > 0 {
			means[i] = sums[i] / n[i]
		}
	}
	return means
}

// Bytes returns about how much memory the table takes.
func (t *Table) Bytes() float64 { return t.common.bytes() + t.own.bytes() }

// Evicted returns how many ids have been dropped for lack of memory.
func (t *Table) Evicted() float64 { return t.evicted }

// Admits reports whether Add may be called for an id. A shared table evicts only in a MIX, so until
// then it refuses new ids once its changes since the last MIX take more than room/4 bytes.
func (t *Table) Admits(id ID, room float64) bool {
	full := t.Shared && room > 0 && t.own.bytes() > room/4
	return !full || t.own.find(id.key(Examples)) != nil
}

// Evict drops the ids with the fewest recent examples if the table takes more than room bytes; 0 means no limit.
func (t *Table) Evict(room float64) {
	const kept = 0.75 // the share of the room that an eviction leaves, so that evictions are rare
	s := &t.common
	if room == 0 || s.bytes() <= room {
		return
	}

	// All series of an id have the id's rank, and so are evicted together.
	type ranked struct {
		rank float64
		id   key
	}
	ranks := make([]ranked, len(s.entries))
	for i, e := range s.entries {
		ranks[i] = ranked{s.rank(e.key.counts()), e.key.counts()}
	}
	compare := func(a, b ranked) int { return cmp.Or(cmp.Compare(a.rank, b.rank), cmp.Compare(a.id, b.id)) }
	sorted := slices.Clone(ranks)
	slices.SortFunc(sorted, compare)
	lastDropped := sorted[len(sorted)-1-int(kept*room/bytesPerEntry)]

	var rest store
	for i, e := range s.entries {
		if compare(ranks[i], lastDropped) > 0 {
			rest.add(e.key, &e.sums)
		} else if e.key == ranks[i].id {
			t.evicted++
		}
	}
	t.common = rest
}

// rank returns the logarithm of an id's faded number of examples, plus an offset that is the same for all ids.
func (s *store) rank(counts key) float64 {
	sum := s.find(counts)
	if sum == nil || sum.values[Months] <= 0 {
		return math.Inf(-1)
	}
	return sum.at/halfLives[Months] + math.Log2(float64(sum.values[Months]))
}
