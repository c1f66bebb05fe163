package waiting

import (
	"context"
	"time"

	"github.com/jubatus/jubatus-go/internal/wait"
)

// This file keeps entries from aging during an outage, which is a time in which their labels cannot be delivered.
//
// While an outage lasts, the store only adds up its duration, and Store.oldest stands still. Afterwards, the times of all
// entries move forward by that sum. ages.go covers the time between two processes.

const (
	// HeartbeatPeriod is how often a server must call Heartbeat.
	HeartbeatPeriod = 500 * time.Millisecond
	// maxSilence is the time without a heartbeat after which the process counts as frozen.
	maxSilence = 2 * HeartbeatPeriod

	// refusalSpan is how long an outage lasts after the disk has refused a label, unless it accepts another one earlier.
	refusalSpan = 10 * time.Second

	// Moving the times starts new segments, so outages are added up until they reach this fraction of the timeout.
	postponeShare = 1024
)

// outage tracks the time that does not count toward the timeout.
type outage struct {
	heartbeat time.Time // the latest one by the process's clock, or zero if the store gets none
	unready   bool      // as of the latest heartbeat
	follows   bool      // whether the store is a mirror, whose entries age only as their owner reports
	ownerTime int64     // Changes.Time of the latest message to a mirror

	checked time.Time     // up to when outages have been added up
	pending time.Duration // the outages by which the entries' times have not moved yet

	savedPaused bool // whether the saved ages say that the entries have stopped aging

	movedAt int64         // when the times have last moved; later entries have their real times
	moved   time.Duration // the most by which any entry's time has moved
}

// Heartbeat tells the store that the process runs, and whether the server is ready for labels. After the first call, entries
// only age while further calls follow each HeartbeatPeriod.
func (s *Store) Heartbeat(ready bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	now := s.now()
	s.outage.heartbeat = time.Now()
	s.outage.unready = !ready
	s.trackOutage(now) // an outage may end now
}

// AwaitEntries waits while the store needs no heartbeats, because it is empty. Only one goroutine may use it.
func (s *Store) AwaitEntries(ctx context.Context) {
	s.mu.Lock()
	empty := s.empty()
	s.mu.Unlock()
	if empty {
		wait.For(ctx, s.filled)
	}
}

// announceEntries wakes AwaitExpiring and AwaitEntries.
func (s *Store) announceEntries() {
	wait.Wake(s.added)
	wait.Wake(s.filled)
}

// empty reports whether the store has no predictions, whether its own or those of others.
func (s *Store) empty() bool { return s.count()+s.inherited.count()+s.copies.count() == 0 }

// trackOutage accounts for the time since its last call.
func (s *Store) trackOutage(now time.Time) {
	o := &s.outage
	elapsed := max(now.Sub(o.checked), 0)
	o.checked = now

	if s.empty() {
		o.pending = 0
		if !o.heartbeat.IsZero() {
			o.heartbeat = time.Now() // the next entry must not find the store frozen
		}
		return
	}

	paused := s.inOutage(now)
	if paused {
		o.pending += elapsed
	}
	if !paused {
		s.endOutage(now)
	}
	if paused != o.savedPaused {
		s.saveAges(now.UnixNano(), paused)
	}
}

func (s *Store) inOutage(now time.Time) bool {
	o := &s.outage
	frozen := !o.heartbeat.IsZero() && time.Since(o.heartbeat) > maxSilence
	refusedAt := s.late.labels.disk.refused
	noRoom := refusedAt != 0 && now.UnixNano()-refusedAt < int64(refusalSpan)
	return frozen || noRoom || o.unready || o.follows
}

// endOutage moves the times of the entries, unless the outages so far were very short.
func (s *Store) endOutage(now time.Time) {
	if s.outage.pending > s.timeout/postponeShare {
		s.postpone(now)
	}
}

// postpone moves the times of all entries forward by the pending outages, but not beyond now.
func (s *Store) postpone(now time.Time) {
	o := &s.outage
	if o.pending == 0 {
		return
	}
	s.shift(int64(o.pending))
	for _, x := range s.predictionShelves() {
		x.memory.clamp(now.UnixNano())
		x.disk.clamp(now.UnixNano())
	}
	o.movedAt = now.UnixNano()
	o.moved += o.pending
	o.pending = 0
	s.saveAges(now.UnixNano(), s.inOutage(now))
}

// followOwner lets the entries of a mirror age by as much as those of their owner have since its previous message.
func (s *Store) followOwner(ownerTime int64) {
	now, o := s.now(), &s.outage
	aged := time.Duration(ownerTime - o.ownerTime)
	first := o.ownerTime == 0
	o.ownerTime = ownerTime

	// The time of an owner in an outage varies only by the imprecision of its clocks.
	if !first && aged > time.Millisecond {
		o.pending -= min(aged, o.pending)
		s.endOutage(now)
	}
}

// earliestTime returns a time that is not after the one at which the answer of an entry was really given.
func (o *outage) earliestTime(e Entry) int64 {
	if e.At > o.movedAt {
		return e.At
	}
	return e.At - int64(o.moved)
}

// clamp makes no entry later than latest.
func (m *memory) clamp(latest int64) {
	for at := m.byAge.Front(); at != nil; at = at.Next() {
		x := at.Value.(*entry)
		x.At = min(x.At, latest)
	}
}

// clamp makes no entry later than latest. No segment may be active.
func (d *disk) clamp(latest int64) {
	for _, s := range d.segments {
		s.latest = min(s.latest, latest-s.shift)
		s.last = min(s.last, latest)
	}
}
