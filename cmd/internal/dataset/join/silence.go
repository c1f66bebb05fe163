package join

import "fmt"

// This file decides whether a gap in the outcomes is an outage of their producers.

// judgeSilence decides about an event whose window is complete.
func (s *Stream) judgeSilence(window period, in Situation) Decision {
	silence, found := s.findSilence(window, in)
	s.silent = found && silence.to == distantFuture

	switch {
	case s.silent:
		d := Decision{Action: Hold}
		d.Reason = fmt.Errorf("%s has no outcomes %s, although events continue. If these events really had none, add --ignore-silence", s.Outcomes, silence)
		if in.Now-silence.from < s.windowLength() {
			// The next batch of outcomes may still be in time.
			d.Action = Wait
		}
		return d
	case in.Now-s.resumed < quiet:
		// A producer that recovers does not reach all partitions at once, and may send its backlog after new outcomes.
		return Decision{Action: Wait}
	case found:
		s.silence = silence
		reason := fmt.Sprintf("%s has no outcomes %s, so this event's label is unknown; --ignore-silence learns such events", s.Outcomes, silence)
		return Decision{Action: LeaveOut, Reason: LeftOutError(reason)}
	}
	return Decision{Action: Learn}
}

// findSilence returns the silence that overlaps a window. A silence is a gap in the outcomes that has too many events to be
// chance. It lasts until a quorum of outcomes has come.
func (s *Stream) findSilence(window period, in Situation) (silence period, found bool) {
	if s.IgnoreSilence {
		return noPeriod, false
	}
	if s.silence.overlaps(window) {
		return s.silence, true
	}

	t := s.timeline
	for i := t.find(window.from); i < len(t.runs) && t.runs[i].to < window.to; i++ {
		if s.expectedIn(&t.runs[i], t.gap(i, 1), in) >= silentOutcomes {
			return t.gap(i, Quorum), true
		}
	}
	return noPeriod, false
}

// expectedIn returns how many outcomes are expected for the events whose windows lie within the gap after a run.
func (s *Stream) expectedIn(r *run, gap period, in Situation) float64 {
	// Counting visits all waiting events, so a count serves for several decisions.
	const uses = 256

	test := &r.test
	if test.rate == 0 {
		test.rate = s.share.estimate(in.Topics.Ratio())
	}
	if test.uses == 0 || in.Now >= test.expires {
		events := s.eventsWithin(gap)
		test.waiting = in.Topics.Waiting(events.from, events.to)
		test.uses = uses
		test.expires = in.Now + second
	}
	test.uses--
	return float64(max(r.passed+test.waiting, test.logged)) * test.rate
}

// countNeeded returns the decision Count if the brokers should be asked about a gap that overlaps a window. They also know
// the events that an earlier consumer has passed, and those that do not fit into memory.
func (s *Stream) countNeeded(window period, now int64) (d Decision, needed bool) {
	if s.IgnoreSilence {
		return Decision{}, false
	}

	t := s.timeline
	for i := t.find(window.from); i < len(t.runs) && t.runs[i].to < window.to; i++ {
		r := &t.runs[i]
		// Where outcomes are rare, a gap follows nearly every outcome, and asking about all gaps would be slow.
		worthAsking := r.outcomes >= silentOutcomes || r.to < s.began
		if !worthAsking || now < r.test.askAgain {
			continue
		}

		events := s.eventsWithin(t.gap(i, 1))
		events.to = min(events.to, now)
		if events.from < 0 {
			events.from = events.to - s.windowLength()
		}
		if events.from < events.to {
			r.test.askAgain = now + quiet
			s.counting = &r.test
			return Decision{Action: Count, Times: [3]int64{events.from, (events.from + events.to) / 2, events.to}}, true
		}
	}
	return Decision{}, false
}

// SetOffsets answers the decision Count. For each of its times, it gets the sum of the events' offsets at that time.
func (s *Stream) SetOffsets(sums [3]int64) {
	// A single wrong timestamp can inflate one half of the period, but not both.
	s.counting.logged = 2 * int(min(sums[1]-sums[0], sums[2]-sums[1]))
}

// eventsWithin returns the times of the events whose windows are within a gap.
func (s *Stream) eventsWithin(gap period) period {
	// Nothing is known about the outcomes before the horizon, and those that retention has deleted do not count as a silence.
	from := max(gap.from, s.horizon, s.retained())
	opens, closes := s.Window(0)
	return period{from - opens, gap.to - closes}
}
