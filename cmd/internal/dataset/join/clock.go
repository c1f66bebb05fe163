package join

import "slices"

const (
	// MaxSkew is by how much the times of records may differ from a clock without being suspect.
	MaxSkew = minute
	// Lookahead is how many records of a partition decide whether the first of them is out of order.
	Lookahead = 63
)

// Clock is the time that a partition of events has reached. It never goes back. It advances only to a time that
// two successive records in order have reached, so no single record moves it. The zero value is ready for use.
//
// A record's turn is the time at which it is processed. That is its own time, unless the record is out of order.
type Clock struct {
	time    int64
	last    int64 // The turn of the last record; see Event.Clock.
	records int
}

// Pass advances the clock over the record that was placed last.
func (c *Clock) Pass(e Event) {
	c.time = max(c.now(), min(c.last, e.Clock))
	c.last = e.Clock
	c.records++
}

func (c *Clock) now() int64 {
	if c.records < 2 {
		return distantPast
	}
	return c.time
}

// Agrees reports whether a record's time is so close to the clock that Place needs no later records.
func (c *Clock) Agrees(at int64) bool { return at-MaxSkew <= c.now() && c.now() <= at+MaxSkew }

// Event is the place in time of a partition's next record.
type Event struct {
	// Time is the record's own time, or the time of its reading if that is much earlier.
	Time int64
	// Clock is the record's turn: the time at which it is processed. It differs from Time only if the record is out of order.
	Clock int64
	// Future is set if the record's time was in the future when it was read, and the time of reading cannot replace
	// it, because the partition is read with a delay.
	Future bool
}

// Due returns the time whose window must have closed before the event is learned or left out.
func (e Event) Due() int64 {
	if e.Future || e.Time-e.Clock > maxLead {
		return e.Clock
	}
	return e.Time
}

// Bound returns the time to use for a record with the time at that was read at the time read. A time in the future
// counts as the present. The result leaves room for calculations, whatever a producer has written.
func Bound(at, read int64) int64 {
	if at > read+MaxSkew {
		return read
	}
	return max(at, distantPast/2)
}

// Place places the partition's next record, which was read at the time read. times begins with the record's own
// time, and continues with those of the next records, up to Lookahead in all. Place reorders them.
//
// Earlier records alone cannot distinguish a wrong time from the end of a pause, or from the start of a producer's
// backlog. So a record is out of order only if the later ones disagree with it, too.
func (c *Clock) Place(times []int64, read int64) Event {
	own := times[0]
	at := Bound(own, read)
	e := Event{Time: at, Clock: at}
	if c.Agrees(own) {
		return e
	}

	// A record that is ahead takes its turn with its nearest neighbors.
	nearest := at
	if len(times) > Quorum {
		nearest = median(times[1 : 1+Quorum])
	}

	// Times in the future are certainly wrong, so they are ignored, unless there are hardly any others.
	slices.Sort(times)
	if possible, _ := slices.BinarySearch(times, read+MaxSkew+1); possible >= Quorum-1 {
		times = times[:possible]
	}
	next := Bound(times[len(times)/2], read)

	switch clock := max(c.now(), next); {
	case own > clock+MaxSkew:
		e.Clock = min(clock, at, max(c.now(), nearest))
		e.Future = own != at && at > clock+MaxSkew
	case own < c.now():
		beginsBacklog := len(times) > Lookahead/2 && next < c.now()-MaxSkew
		if !beginsBacklog {
			e.Clock = c.now()
		}
	}
	return e
}

// median sorts some times, and returns the middle one, or the later of the two in the middle.
func median(times []int64) int64 {
	slices.Sort(times)
	return times[len(times)/2]
}
