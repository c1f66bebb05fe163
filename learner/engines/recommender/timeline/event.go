package timeline

import (
	"cmp"
	"math"
	"slices"
	"time"

	"github.com/jubatus/jubatus-go/learner/engine/stamps"
)

// Event is an update of a user. All its items have the same time.
type Event struct {
	User    string
	Ratings []Rating

	Source string // the partition of a topic that has delivered the event, or ""
	Offset uint64 // the offset of the event's record in that partition

	Arrival int64 // in a cluster, when this server first received the event, in Unix nanoseconds
	Fresh   bool  // whether the event counts regardless of when the user's last event arrived; see ArrivedInFuture

	// The following fields describe the user's original data on this server after the event.
	Owned     bool // whether the original data are the whole row
	Originals int  // if Owned: how many items the row has, including those with the rating 0
	Withdrawn int  // otherwise, how many items have the rating 0
}

// Rating is an item in an event.
type Rating struct {
	Item  string
	Value float64
}

// progress says which events a user's history contains.
type progress struct {
	latest     uint64     // the time of the last event
	events     uint64     // the number of events
	arrival    int64      // Event.Arrival of the last event
	deliveries []delivery // sorted by source

	// The following fields differ between servers.
	secondhand bool   // whether the last event came with another server's history, and not as a call
	withdrawn  uint32 // how many items had the rating 0 in the original data after the last event
}

// delivery is the latest record of a user in a partition.
type delivery struct{ source, offset uint64 }

// copyDelay is the longest expected time between the arrivals of a call at the two owners of a user.
const copyDelay = 2 * time.Second

// contains reports whether an event has been counted. A consumer redelivers records after a failure. And in a
// cluster, the other owner's history can overtake a call, or come before the replay of this server's journal.
func (p *progress) contains(e Event) bool {
	if e.Source == "" {
		return p.secondhand && !e.Fresh && e.Arrival != 0 && e.Arrival <= p.arrival+int64(copyDelay)
	}
	at, found := p.findSource(hashOf(e.Source))
	return found && e.Offset <= p.deliveries[at].offset
}

// ArrivedInFuture reports whether the last event of e's user seems to have arrived well after e, which has just arrived. A clock
// was wrong then, and e would be taken for a copy of that event, as would every event until that arrival time.
func (t *Timeline) ArrivedInFuture(e Event) bool {
	p := t.find(e.User).progress
	return p.secondhand && e.Arrival != 0 && p.arrival > e.Arrival+int64(stamps.Tolerance)
}

func (p *progress) findSource(source uint64) (at int, found bool) {
	return slices.BinarySearchFunc(p.deliveries, source, func(d delivery, source uint64) int { return cmp.Compare(d.source, source) })
}

// deliver records a delivery, unless there is a later one from its source.
func (p *progress) deliver(d delivery) {
	at, found := p.findSource(d.source)
	if found && d.offset <= p.deliveries[at].offset {
		return
	}

	p.deliveries = slices.Clone(p.deliveries) // the stored user still has the old list
	if found {
		p.deliveries[at] = d
	} else {
		p.deliveries = slices.Insert(p.deliveries, at, d)
	}
}

// count records a new event.
func (p *progress) count(e Event, now uint64) {
	p.latest = now
	p.events++
	p.arrival = max(p.arrival, e.Arrival)
	p.secondhand = false
	if e.Source != "" {
		p.deliver(delivery{hashOf(e.Source), e.Offset})
	}
}

// merge adds what another server knows.
func (p *progress) merge(other progress) {
	p.secondhand = p.secondhand || other.events > p.events
	p.latest = max(p.latest, other.latest)
	p.events = max(p.events, other.events)
	p.arrival = max(p.arrival, other.arrival)
	for _, d := range other.deliveries {
		p.deliver(d)
	}
}

// Learn records an event, after which the user has the items in a row. The row may be nil if Amends holds. For a sample
// of the events, Learn first predicts the event and returns the quality of that prediction; otherwise it returns nil.
func (t *Timeline) Learn(e Event, row Row) (quality *Quality) {
	p := t.find(e.User).progress
	p.withdrawn = uint32(e.Withdrawn)
	if p.contains(e) {
		t.storeEvent(e, row, p, keepOr(t.now))
		return nil
	}

	t.observeSorting(e)
	if !t.sorting.suspected() && t.samples() {
		quality = t.rehearse(e)
	}
	if t.sorting.certain() {
		t.sorting.rows++
	} else {
		t.observeOrder(e)
		t.now++
	}
	p.count(e, t.now)

	taken := make(map[uint64]bool, len(e.Ratings))
	for _, r := range e.Ratings {
		taken[hashOf(r.Item)] = true
		if r.Value == 0 {
			t.retired += itemBytes(r.Item)
		}
	}
	t.storeEvent(e, row, p, func(hash uint64, old stamp) stamp {
		if old.count > 0 && !taken[hash] {
			return old
		}
		return stamp{t.now, min(old.count, math.MaxUint32-1) + 1}
	})
	return quality
}

// storeEvent is like store for the arguments of Learn.
func (t *Timeline) storeEvent(e Event, row Row, p progress, next restamp) {
	t.change(e.User, p, func(number uint32) {
		if row == nil {
			t.amend(number, e.Ratings, next)
		} else {
			t.replaceRow(number, row, next)
		}

		u := &t.users.list[number]
		u.original = e.Owned
		if e.Owned {
			u.withdrawn = uint32(e.Originals - len(u.entries))
		}
	})
}

// Follow gives a user the items in a row that has changed without an event, such as a copy from another owner. New items
// count as old until a MIX brings their times.
func (t *Timeline) Follow(id string, row Row) {
	p := t.find(id).progress
	if t.horizon != (moment{}) {
		p.latest = max(p.latest, t.horizon.time+1)
	}
	t.store(id, row, p, keepOr(p.latest))
}

// keepOr returns a restamp that keeps existing stamps and gives new items the given time.
func keepOr(time uint64) restamp {
	return func(_ uint64, old stamp) stamp { return cmp.Or(old, stamp{time, 1}) }
}
