package join

import "slices"

const (
	// transit is how long after its time an outcome is expected in its partition.
	transit = second
	// jitter is how far a partition's clock must be beyond a window, because neighboring outcomes are not quite in order.
	jitter = 5 * second
	// quiet is for how long a partition must receive nothing until its producers count as having caught up.
	quiet = 5 * second
)

// Progress says how far a partition of the outcomes has been read.
type Progress struct {
	More    bool  // Whether there may be records that have not been added.
	Open    bool  // Whether an open transaction hides further records.
	Cut     bool  // Whether retention has deleted records that were not added yet. Each such deletion is reported only once.
	Fetched int64 // When the fetch that showed this progress began.
}

// partition is what a Stream knows about a partition of the outcomes.
type partition struct {
	Progress

	// The clock is the latest time that three quarters of a block of records have reached.
	clock int64
	block []int64
	peak  int64 // The latest time that two successive records have reached.
	last  int64 // The time of the last record.

	// Retention deletes the start of each partition separately. While undated is set, the time of that cut is unknown.
	undated bool
	first   []int64 // The times of the first records after the deleted ones.

	live     bool    // Whether the end has been reached, so that further records have just arrived.
	arrivals []int64 // The times of the latest records that have arrived without a pause of quiet between them.
	arrived  int64   // When the last record in arrivals arrived.
}

// tick advances the clock over a record, and returns how far its time is behind that of earlier records.
func (p *partition) tick(at int64) (delay int64) {
	p.block = append(p.block, at)
	if len(p.block) == Lookahead {
		slices.Sort(p.block)
		p.clock = max(p.clock, p.block[Lookahead/4])
		p.block = p.block[:0]
	}

	p.peak = max(p.peak, min(p.last, at))
	p.last = at
	return p.peak - at
}

// arrive notes that a record with the time at has just arrived.
func (p *partition) arrive(at, now int64) {
	switch {
	case now-p.arrived > quiet:
		p.arrivals = p.arrivals[:0]
	case len(p.arrivals) == Quorum:
		p.arrivals = slices.Delete(p.arrivals, 0, 1)
	}
	p.arrivals = append(p.arrivals, at)
	p.arrived = now
}

// catchingUp reports whether the partition is still receiving outcomes from before a time.
func (p *partition) catchingUp(to int64) bool {
	if len(p.arrivals) < Quorum || p.Fetched-p.arrived > quiet {
		return false
	}
	latest := [Quorum]int64(p.arrivals)
	reached := median(latest[:])

	// Much older outcomes come from a wrong clock, which would hold the events back forever.
	return to-7*24*hour < reached && reached <= to
}

// passed reports whether most of the partition's recent records are from after a time.
func (p *partition) passed(to int64) bool { return p.clock > to+jitter }

// complete reports whether the partition's outcomes up to a time have been added. A fetch that began before fresh does not
// show that there are no more.
func (p *partition) complete(to, fresh int64) bool {
	switch {
	case p.More:
		return p.passed(to)
	case p.Fetched < fresh:
		return false
	case p.Open:
		return p.passed(to)
	}
	return p.Fetched > to+transit
}

// disorder has the two longest delays of outcomes. The second longest is used, so that no single record decides.
type disorder struct{ first, second int64 }

func (d *disorder) add(delay int64) {
	d.second = max(d.second, min(d.first, delay))
	d.first = max(d.first, delay)
}
