package join

// maxLead is by how much an event may be ahead of its partition's clock and still hold back the events after it.
const maxLead = 10 * minute

// Action is what the caller of Decide does next.
type Action uint8

// The actions. After Learn and LeaveOut, the caller continues with the next event.
const (
	Learn    Action = iota // Take the event, and call Label for it.
	LeaveOut               // Take the event, but do not learn it, because its label is unknown.
	Read                   // Add further records of the decision's partition.
	Seek                   // Read the outcomes from one of the event's horizons on; see Restart.
	Count                  // Look up the events' offsets at the decision's times, and call SetOffsets.
	Flush                  // Label the events that were taken, so that their outcomes can be forgotten.
	Wait                   // Wait for time to pass, or for outcomes to arrive.
	Hold                   // Wait, and report that the outcomes are silent.
)

// Decision is the result of Decide.
type Decision struct {
	Action    Action
	Partition int      // The partition to read.
	Times     [3]int64 // The start, the middle and the end of the period whose events are to be counted.
	Reason    error    // Why the event is left out, or the silence for which it waits. Otherwise it is nil.
}

// LeftOutError says why the label of an event is unknown.
type LeftOutError string

func (e LeftOutError) Error() string { return string(e) }

const (
	errExpired LeftOutError = "retention has deleted the outcomes of this event's time; --since skips such events"
	errAhead   LeftOutError = "the event's time is far ahead of the other events in its partition"
	errBehind  LeftOutError = "the event's time is far behind the other events in its partition, and the outcomes of that time are not in memory"
)

// Situation is what a decision depends on, besides the event and the outcomes.
type Situation struct {
	Now     int64
	Idle    int64 // When there last was no event to process. Later outcomes may have been written along with their events.
	Flushed bool  // Whether all events that were taken have their labels.
	Topics  Topics
}

// Topics gives the counts that distinguish a silence, which is an outage of the outcomes' producers, from a lack of events.
type Topics interface {
	// Waiting returns how many of the events that have not been taken are known to have a time in a period.
	Waiting(from, to int64) int
	// Ratio returns about how many outcomes have been written for each event.
	Ratio() float64
}

// Decide says what to do about the next event.
func (s *Stream) Decide(e Event, in Situation) Decision {
	if d, needed := s.load(e, in.Flushed); needed {
		return d
	}

	d := s.judge(e, in)
	if d.Action == Learn || d.Action == LeaveOut {
		turn := s.window(e.Clock)
		s.reached = turn.from
		s.closed = max(s.closed, turn.to)
		if window := s.window(e.Time); window.from > max(s.horizon, s.retained()) {
			s.timeline.pass(window)
		}
	}
	return d
}

// ReadAhead returns a partition whose records can be added although no window needs them. A producer that has lagged has
// put its outcomes after later ones, where only reading ahead finds them.
func (s *Stream) ReadAhead() (partition int, found bool) {
	partition, found = s.slowest()
	return partition, found && s.Len() < s.capacity
}

// slowest returns the partition with the earliest clock among those that have more records.
func (s *Stream) slowest() (number int, found bool) {
	earliest := distantFuture
	for i, p := range s.partitions {
		if p.More && p.clock < earliest {
			number = i
			earliest = p.clock
		}
	}
	return number, earliest < distantFuture
}

// load returns the next step that brings the outcomes for an event's turn into memory, if one is needed. It goes by the
// partition's clock, so no event that is out of order makes the stream read or forget anything.
func (s *Stream) load(e Event, flushed bool) (d Decision, needed bool) {
	turn := s.window(e.Clock)
	if turn.from < s.horizon {
		if !flushed {
			return Decision{Action: Flush}, true
		}
		return Decision{Action: Seek}, true
	}

	number, found := s.slowest()
	if !found {
		return Decision{}, false
	}

	// The clock does not trigger forgetting while events are out of order, because more of a backlog may follow.
	outdated := s.Len() >= s.capacity && e.Clock >= s.forgetAt && e.Time == e.Clock
	if outdated || s.Len() >= s.crowded {
		if !flushed {
			return Decision{Action: Flush}, true
		}
		s.forget(e)
	}
	return Decision{Action: Read, Partition: number}, s.Len() < s.capacity || !s.partitions[number].passed(turn.to)
}

// judge decides about an event once nothing more is to be read for it.
func (s *Stream) judge(e Event, in Situation) Decision {
	window := s.window(e.Time)
	earlier := s.window(min(e.Time, e.Clock))
	if !s.complete(earlier.to, in) {
		return Decision{Action: Wait}
	}

	switch {
	case e.Future:
		return Decision{Action: LeaveOut, Reason: errAhead}
	case window.from < s.horizon:
		return Decision{Action: LeaveOut, Reason: errBehind}
	case s.expired(earlier):
		return Decision{Action: LeaveOut, Reason: errExpired}
	}

	if d, needed := s.countNeeded(earlier, in.Now); needed {
		return d
	}
	if e.Time > e.Clock {
		return s.judgeAhead(e, in)
	}
	return s.judgeSilence(window, in)
}

// judgeAhead decides about an event that is ahead of its partition's clock, and must not hold up the partition for long.
func (s *Stream) judgeAhead(e Event, in Situation) Decision {
	if d := s.judgeSilence(s.window(e.Clock), in); d.Action != Learn {
		return d
	}

	window := s.window(e.Time)
	if s.complete(window.to, in) {
		if _, silent := s.findSilence(window, in); !silent {
			return Decision{Action: Learn}
		}
	} else if _, full := s.slowest(); !full && e.Due() == e.Time {
		return Decision{Action: Wait}
	}
	return Decision{Action: LeaveOut, Reason: errAhead}
}

// complete reports whether all outcomes up to a time have been added, as far as is known.
func (s *Stream) complete(to int64, in Situation) bool {
	fresh := max(in.Idle, in.Now-quiet)
	for _, p := range s.partitions {
		lagging := !s.IgnoreSilence && !p.More && p.catchingUp(to)
		if lagging || !p.complete(to, fresh) {
			return false
		}
	}
	return true
}
