package join

import "fmt"

// share tracks the share of events that have an outcome.
type share struct {
	usual  sample // The events so far. Older ones weigh less.
	latest sample // The events that have not been compared with usual yet.
	drop   string // The warning about the latest collapse of the share, until it is reported.
}

type sample struct{ events, joined float64 }

func (s sample) plus(other sample) sample {
	return sample{s.events + other.events, s.joined + other.joined}
}

func (s sample) rate() float64 { return s.joined / s.events }

// add adds an event. A collapse of the share shows that one of several producers of outcomes has stopped.
func (s *share) add(joined bool) {
	const (
		block    = 200  // A comparison needs this many expected outcomes.
		collapse = 0.65 // Of 200 expected outcomes, this share is five standard deviations too few.
		memory   = 10 * block
	)

	s.latest.events++
	if joined {
		s.latest.joined++
	}

	if s.usual.joined >= block {
		expected := s.latest.events * s.usual.rate()
		if expected < block {
			return
		}
		if s.latest.joined < collapse*expected {
			s.drop = fmt.Sprintf("labels may be wrong: the share of events with an outcome has fallen from %.3g %% to %.3g %%. A producer of outcomes may have stopped",
				100*s.usual.rate(), 100*s.latest.rate())
		}
	}

	s.usual = s.usual.plus(s.latest)
	s.latest = sample{}
	if s.usual.joined > memory {
		s.usual = sample{s.usual.events / 2, s.usual.joined / 2}
	}
}

// estimate returns the expected share. Until enough events have had an outcome, as after a restart, it relies on the ratio
// of the two topics' sizes. It prefers a low share then, because a high one would take a normal gap for a silence.
func (s *share) estimate(ratio float64) float64 {
	const (
		enough  = 20
		highest = 0.2
		unknown = 0.02 // With this share, a topic that has never had an outcome is silent after 1,000 events.
	)

	seen := s.usual.plus(s.latest)
	switch {
	case seen.joined >= enough:
		return seen.rate()
	case ratio == 0:
		return unknown
	}
	return min(ratio, highest, (seen.joined+1)/(seen.events+1))
}
