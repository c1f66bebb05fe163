package join

import (
	"fmt"
)

// Capacity is the number of outcomes up to which a consumer reads ahead of the windows.
const Capacity = 700_000

// Stream joins the events of a topic with the outcomes of another one. Events wait in their topic until their
// windows have closed. The caller asks Decide about the next event, does what the decision says, and asks again.
//
// Every outcome that has been added since Restart is in the store, unless it is from before the horizon. An event is
// labeled only if its window is after the horizon, after all records that retention has deleted, outside of
// silences, and complete in every partition. Outcomes are forgotten only while no event is between Decide and Label.
//
// A Stream is not safe for concurrent use.
type Stream struct {
	Options
	capacity   int
	outcomes   *store
	timeline   *timeline
	partitions []*partition
	share      share

	horizon  int64    // Earlier outcomes have been forgotten, or were never read.
	cut      int64    // The latest time up to which retention has deleted records in any partition.
	disorder disorder // By how much the times of deleted outcomes may be later than cut.
	began    int64    // The turn of the first event; see Event.Clock.
	counting *gapTest // The test that waits for SetOffsets.
	silence  period   // The latest silence that has ended.
	silent   bool     // Whether the last decision about silence has held an event back.
	resumed  int64    // When an outcome last arrived during a silence.

	crowded  int   // Old outcomes are forgotten when the store reaches this size.
	forgetAt int64 // Old outcomes are also forgotten when the store is full and the events reach this time.

	reached     int64 // The start of the window of the last event in order that was passed.
	closed      int64 // The latest end of a window that was passed.
	countedFrom int64 // Earlier outcomes are not counted, because they were counted before, or belong to an earlier consumer.
	// recent has the latest labeled events in two generations, to classify the outcomes that come after them.
	recent [2]map[uint64]labeledEvent
}

// noPeriod overlaps no window.
var noPeriod = period{distantFuture, distantPast}

// NewStream returns a stream that reads ahead until it has capacity outcomes, or more if a single window has more.
func NewStream(o Options, capacity int) *Stream {
	return &Stream{Options: o, capacity: capacity, outcomes: newStore(), horizon: distantFuture, closed: distantPast}
}

// Horizons returns the possible starting times for the outcomes that are kept while an event is processed, the
// earliest first. The best is the earliest one that adds at most limit outcomes to those of the last one, because
// it serves the most events that are out of order.
func (s *Stream) Horizons(e Event) (times []int64, limit int) {
	from, _ := s.Window(e.Clock)
	needed := from - s.Within.Milliseconds()/8
	return []int64{distantPast, needed - 24*hour, needed - hour, needed - 10*minute, needed - minute, needed}, s.capacity / 3
}

// Restart forgets all outcomes, because the caller reads them from one of an event's horizons on.
// SetProgress must follow for each partition.
func (s *Stream) Restart(e Event, horizon int64) {
	s.outcomes.reset(s.closed + 1)
	s.countedFrom = max(s.closed+1, e.Clock-hour)
	s.reached = distantPast
	s.recent = [2]map[uint64]labeledEvent{{}, {}}

	s.timeline = newTimeline(s.windowLength())
	s.silence = noPeriod
	s.horizon = horizon
	s.cut = distantPast
	s.began = e.Clock
	s.crowded = s.capacity
	s.forgetAt = distantPast

	s.partitions = nil
}

// Invalidate makes the next decision read the outcomes again. The caller's clock has been set, so the times at which they were
// read and fetched no longer compare with the present.
func (s *Stream) Invalidate() {
	s.horizon = distantFuture
	s.resumed = distantPast
}

// SetProgress says how far a partition has been read. The topic may have gained it since Restart.
func (s *Stream) SetProgress(number int, progress Progress) {
	for len(s.partitions) <= number {
		s.partitions = append(s.partitions, &partition{clock: distantPast, peak: distantPast, last: distantPast})
	}
	p := s.partitions[number]
	p.Progress = progress
	if p.Cut {
		p.undated = true
		p.first = nil
	}
	if p.More {
		return
	}

	p.live = true
	hidden := p.Open && len(p.first) == 0
	if p.undated && !hidden {
		s.dateCut(p)
	}
}

// dateCut infers from a partition's first records up to which time retention has deleted its outcomes.
func (s *Stream) dateCut(p *partition) {
	p.undated = false
	switch {
	case len(p.first) > 0:
		s.cut = max(s.cut, median(p.first))
	case !s.IgnoreSilence:
		// The partition is empty, so nothing says how recent its outcomes were.
		s.cut = max(s.cut, p.Fetched)
	}
}

// retained returns the time up to which retention may have deleted outcomes.
func (s *Stream) retained() int64 { return s.cut + s.disorder.second }

// expired reports whether retention may have deleted outcomes of a window, so that its event cannot be labeled.
func (s *Stream) expired(window period) bool { return window.from <= s.retained() }

// Advance adds the time of a partition's next record, whether or not that is a usable outcome.
func (s *Stream) Advance(number int, at, now int64) {
	p := s.partitions[number]
	if delay := p.tick(at); delay < s.Within.Milliseconds() && !p.live {
		s.disorder.add(delay)
	}
	if p.live {
		p.arrive(at, now)
	}
	if s.silent {
		s.resumed = now
	}

	if p.undated {
		p.first = append(p.first, at)
		if len(p.first) == Quorum {
			s.dateCut(p)
		}
	}
}

// Add adds an outcome. It reports whether the outcome is counted, and the only one in memory with its id.
func (s *Stream) Add(x Outcome) (first bool) {
	if x.Time >= s.horizon {
		s.timeline.add(x.Time)
	}
	if s.silence.contains(period{x.Time, x.Time}) {
		s.silence = noPeriod
	}

	kind := s.kindOnArrival(x)
	if kind == Unmatched && x.Time < s.countedFrom {
		s.outcomes.addUncounted(x)
		return false
	}
	return s.outcomes.add(x, kind)
}

// kindOnArrival classifies an outcome by the events that have been passed before it was read.
func (s *Stream) kindOnArrival(x Outcome) Kind {
	key := s.outcomes.key(x.ID)
	for _, events := range s.recent {
		if event, known := events[key]; known {
			return event.kindOf(x.Time)
		}
	}
	if x.Time < s.reached {
		return Missed
	}
	return Unmatched
}

// AddUnusable counts a record of the outcomes that cannot be used, unless it is from long before the first event.
func (s *Stream) AddUnusable(at int64) (counted bool) {
	if at < s.countedFrom {
		return false
	}
	s.outcomes.count(entry{kind: Unusable, state: settled}, 1)
	return true
}

// Label returns the label of an event for which Decide has said Learn, and whether an outcome has given it. It may be called
// again for the same event.
func (s *Stream) Label(id string, e Event) (label string, joined bool) {
	key := s.outcomes.key(id)
	window := s.window(e.Time)
	before, repeated := s.recent[0][key]
	repeated = repeated && before.window.to == window.to

	// An event that is ahead of its partition's clock may have a wrong time. An outcome between the two times confirms that.
	if repeated {
		window = before.window
	} else if e.Time > e.Clock {
		if at, found := s.outcomes.firstUnused(key, e.Clock-hour); found {
			window.from = min(window.from, at)
		}
	}

	label, joined = s.outcomes.match(key, window)
	if !repeated {
		s.share.add(joined)
		s.remember(key, labeledEvent{window, joined})
	}
	if !joined {
		return s.Otherwise, false
	}
	return label, true
}

func (s *Stream) remember(key uint64, e labeledEvent) {
	const generation = 50_000
	if len(s.recent[0]) == generation {
		s.recent[0], s.recent[1] = s.recent[1], s.recent[0]
		clear(s.recent[0])
	}
	s.recent[0][key] = e
}

func (s *Stream) window(event int64) period {
	from, to := s.Window(event)
	return period{from, to}
}

// Len returns the number of outcomes in memory.
func (s *Stream) Len() int { return s.outcomes.size }

// Settle finalizes the kinds of the outcomes that the events have passed, given the time of the next event. It
// visits all outcomes.
func (s *Stream) Settle(next int64) { s.outcomes.settle(s.window(next).from) }

// Settled counts the outcomes whose kinds are final. An event that is far out of order can still change one.
func (s *Stream) Settled() Counts { return s.outcomes.settled }

// Counts counts all outcomes. Those whose events have not been processed yet are unmatched.
func (s *Stream) Counts() Counts { return s.outcomes.all }

// Collapse returns a warning if the share of events with an outcome has collapsed since the last call, and otherwise "".
func (s *Stream) Collapse() string {
	if s.share.drop == "" {
		return ""
	}
	warning := fmt.Sprintf("%s. Outcomes so far: %s", s.share.drop, s.Settled())
	s.share.drop = ""
	return warning
}

// forget removes the outcomes that are too old to be kept while an event is processed.
func (s *Stream) forget(e Event) {
	horizons, limit := s.Horizons(e)
	needed := horizons[len(horizons)-1]
	extra := make([]int, len(horizons))
	for x := range s.outcomes.entries {
		for i := 0; x.at() < needed && x.at() >= horizons[i]; i++ {
			extra[i]++
		}
	}
	best := 0
	for extra[best] > limit {
		best++
	}

	s.horizon = max(s.horizon, horizons[best])
	s.outcomes.forget(s.horizon)
	s.timeline.forget(s.horizon)

	// Forgetting visits all outcomes, so it waits until about a quarter of them may have become old.
	s.crowded = max(s.Len()+s.Len()/4, s.capacity)
	ahead := s.windowLength()
	if number, found := s.slowest(); found {
		ahead = max(ahead, s.partitions[number].clock-e.Clock)
	}
	s.forgetAt = e.Clock + ahead/4
}
