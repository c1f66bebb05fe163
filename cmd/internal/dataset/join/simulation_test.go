package join

import (
	"slices"
	"sort"
)

// This file runs a Stream and its Clocks on partitions in memory. It only carries out their decisions.

// message is a record of a simulated topic.
type message struct {
	id, label string
	stamp     int64 // The time that its producer has given it.
	arrival   int64
}

// log is a partition, with its consumer's offset.
type log struct {
	messages    []message // All that will ever arrive, in that order.
	start, next int
	cut         bool
	clock       Clock
}

// unread returns the messages from the consumer's offset on that have arrived at a time.
func (l *log) unread(now int64) []message {
	rest := l.messages[l.next:]
	return rest[:sort.Search(len(rest), func(i int) bool { return rest[i].arrival > now })]
}

// offsetAt answers like a broker that is asked for the offset of a time.
func (l *log) offsetAt(at, now int64) int {
	offset := l.start
	for offset < len(l.messages) && l.messages[offset].arrival <= now && l.messages[offset].stamp < at {
		offset++
	}
	return offset
}

type takenEvent struct {
	id string
	Event
}

type simulation struct {
	events, outcomes []*log
	stream           *Stream
	now              int64
	seeks            int // How often the present stream has sought.
	queue            []takenEvent

	learned map[string][]string // The labels with which each event was learned.
	leftOut map[string]error
	counts  Counts // The sum over the streams that have ended.
	last    Decision
}

// restart replaces the consumer by one that has only the offsets of the events.
func (s *simulation) restart() {
	for kind, n := range s.stream.Counts() {
		s.counts[kind] += n
	}
	s.stream = NewStream(s.stream.Options, s.stream.capacity)
	s.seeks = 0
	for _, l := range s.events {
		l.clock = Clock{}
	}
}

// consume takes up to n events, until it must wait. It reports whether it has taken all n.
func (s *simulation) consume(n int) bool {
	defer s.flush()
	for n > 0 {
		s.noteProgress()
		l, e := s.earliest()
		if l == nil {
			number, found := s.stream.ReadAhead()
			if !found {
				return false
			}
			s.read(number)
			continue
		}

		id := l.messages[l.next].id
		s.last = s.stream.Decide(e, Situation{Now: s.now, Flushed: len(s.queue) == 0, Topics: s})
		switch s.last.Action {
		case Wait, Hold:
			return false
		case Seek:
			s.seek(e)
			continue
		case Read:
			s.read(s.last.Partition)
			continue
		case Count:
			s.count(s.last.Times)
			continue
		case Flush:
			s.flush()
			continue
		case Learn:
			s.queue = append(s.queue, takenEvent{id, e})
		case LeaveOut:
			s.leftOut[id] = s.last.Reason
		}
		l.clock.Pass(e)
		l.next++
		n--
	}
	return true
}

func (s *simulation) earliest() (first *log, event Event) {
	for _, l := range s.events {
		unread := l.unread(s.now)
		if len(unread) == 0 {
			continue
		}
		times := append(make([]int64, 0, Lookahead), unread[0].stamp)
		for i := 1; i < min(len(unread), Lookahead) && !l.clock.Agrees(times[0]); i++ {
			times = append(times, unread[i].stamp)
		}
		if e := l.clock.Place(times, s.now); first == nil || e.Clock < event.Clock {
			first, event = l, e
		}
	}
	return first, event
}

func (s *simulation) noteProgress() {
	if s.seeks == 0 {
		return
	}
	for number, l := range s.outcomes {
		s.stream.SetProgress(number, Progress{More: len(l.unread(s.now)) > 0, Cut: l.cut, Fetched: s.now})
		l.cut = false
	}
}

func (s *simulation) seek(e Event) {
	horizons, limit := s.stream.Horizons(e)
	best := slices.IndexFunc(horizons, func(horizon int64) bool {
		extra := 0
		for _, l := range s.outcomes {
			extra += l.offsetAt(horizons[len(horizons)-1], s.now) - l.offsetAt(horizon, s.now)
		}
		return extra <= limit
	})
	for _, l := range s.outcomes {
		l.next = l.offsetAt(horizons[best], s.now)
		if l.next-l.start < Quorum {
			l.next = l.start
			l.cut = l.start > 0
		}
	}
	s.stream.Restart(e, horizons[best])
	s.seeks++
}

func (s *simulation) count(times [3]int64) {
	var sums [3]int64
	for i, at := range times {
		for _, l := range s.events {
			sums[i] += int64(l.offsetAt(at, s.now))
		}
	}
	s.stream.SetOffsets(sums)
}

func (s *simulation) read(number int) {
	l := s.outcomes[number]
	unread := l.unread(s.now)
	for _, m := range unread[:min(len(unread), 10)] {
		at := Bound(m.stamp, s.now)
		s.stream.Advance(number, at, s.now)
		s.stream.Add(Outcome{m.id, m.label, at})
		l.next++
	}
}

func (s *simulation) flush() {
	for _, e := range s.queue {
		label, _ := s.stream.Label(e.id, e.Event)
		s.learned[e.id] = append(s.learned[e.id], label)
	}
	s.queue = s.queue[:0]
}

func (s *simulation) Waiting(from, to int64) (n int) {
	for _, l := range s.events {
		for _, m := range l.unread(s.now) {
			if from <= m.stamp && m.stamp <= to {
				n++
			}
		}
	}
	return n
}

func (s *simulation) Ratio() float64 {
	written := func(topic []*log) (n float64) {
		for _, l := range topic {
			n += float64(l.next + len(l.unread(s.now)))
		}
		return n
	}
	return written(s.outcomes) / written(s.events)
}
