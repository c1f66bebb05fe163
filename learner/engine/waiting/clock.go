package waiting

import (
	"slices"
	"time"
)

// This file keeps the ages of entries right when the wall clock is set.
//
// The time of an entry is always the present wall time less its age. When the wall clock jumps, all times move with it.
// Records on disk keep the wall time at which they were written, and their segment has the difference.

// leastJump is the smallest difference between the wall clock and the monotonic clock that counts as a jump.
const leastJump = time.Second

// now returns the wall time. It first shifts the times of the entries if the wall clock has jumped, or an outage has
// ended. The store is locked.
func (s *Store) now() time.Time {
	now := s.clock()
	s.followJump(now)
	s.trackOutage(now)
	return now
}

func (s *Store) followJump(now time.Time) {
	if s.aligned.IsZero() {
		s.aligned = now
	}
	jump := now.UnixNano() - s.aligned.UnixNano() - int64(now.Sub(s.aligned))
	if time.Duration(jump).Abs() < leastJump {
		return
	}

	s.aligned = now
	s.outage.movedAt += jump
	s.shift(jump)
	s.saveAges(now.UnixNano(), s.outage.savedPaused)
}

// shift moves the times of all entries by the given nanoseconds.
func (s *Store) shift(by int64) {
	for _, x := range s.shelves() {
		x.memory.shift(by)
		x.disk.shift(by)
	}
	s.feed.lag += by
}

func (m *memory) shift(by int64) {
	for at := m.byAge.Front(); at != nil; at = at.Next() {
		at.Value.(*entry).At += by
	}
}

func (d *disk) shift(by int64) {
	d.seal() // start a new segment: a later process knows only the new wall time
	for _, s := range d.segments {
		s.shift += by
		s.last += by
	}
	d.front = head{}
	d.refused = 0
}

// timeOf returns the time of the entry whose record has the time recorded.
func (s *segment) timeOf(recorded int64) int64 {
	return min(max(recorded, s.earliest), s.latest) + s.shift
}

// limitTimes clamps the times of newly loaded entries to now and to the times of later records. An entry from the
// future would hold up all later ones.
func (d *disk) limitTimes(now int64) {
	limit := now
	for _, s := range slices.Backward(d.segments) {
		if s.last > now+int64(leastJump) {
			s.latest = min(limit, s.final)
			s.last = s.latest
		}
		limit = min(limit, s.last)
	}
}

// retainLabels makes the labels that the log has just loaded no older than oldest. A label must outlast its prediction,
// whose record may be from a clock with another offset.
func (d *disk) retainLabels(oldest, now int64) {
	for _, s := range d.segments {
		s.earliest, s.latest = oldest, now+int64(discardGrace)
		s.last = s.timeOf(s.last)
	}
}
