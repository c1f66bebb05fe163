package kafka

import (
	"fmt"
	"time"

	"github.com/jubatus/jubatus-go/internal/clock"
)

// This file lets a join continue after the consumer's clock has been set. A join compares the times of records
// with the times at which it has fetched them, so it cannot use the monotonic clock.

// clockWatch detects steps of the wall clock. It has the readings of both clocks at one moment.
type clockWatch struct{ wall, monotonic time.Time }

func watchClock() clockWatch {
	now := time.Now()
	return clockWatch{wall: now.Round(0), monotonic: now}
}

// step returns by how much the wall clock has been set forward since the watch began. It is negative for a step back.
func (w clockWatch) step() time.Duration {
	now := time.Now()
	return now.Sub(w.wall) - now.Sub(w.monotonic)
}

// followClock discards the times that a join has taken from the wall clock, if the clock has been set meanwhile.
func (s *source) followClock() {
	step := s.clock.step()
	if step.Abs() <= clock.Tolerance {
		return
	}

	s.clock = watchClock()
	now := s.clock.wall.UnixMilli()
	s.idleAt = now
	s.outcomes.Invalidate()
	for _, p := range s.cursors {
		p.redate(now)
	}

	direction := "forward"
	if step < 0 {
		direction = "back"
	}
	s.outcomes.log.Warn(fmt.Sprintf("this consumer's clock was set %s by %v. While it is ahead, windows close early, and labels may be wrong",
		direction, step.Abs().Round(time.Second)))
}

// redate makes the decoded records count as read at the time now.
func (p *cursor) redate(now int64) {
	for i := range p.records {
		p.records[i].decodedAt = now
	}
	p.placed = false
}
