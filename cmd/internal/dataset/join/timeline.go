package join

import (
	"fmt"
	"slices"
	"sort"
)

const (
	// silentOutcomes is how many outcomes the events in a gap must be expected to have for the gap to be a silence. By chance,
	// that happens to two gaps in a billion.
	silentOutcomes = 20
	// Quorum is the least number of records from which a time is inferred, so that no single one decides.
	Quorum = 3
)

// period is the time from one moment to another, including both.
type period struct{ from, to int64 }

func (p period) overlaps(other period) bool { return p.from <= other.to && other.from <= p.to }
func (p period) contains(other period) bool { return p.from <= other.from && other.to <= p.to }

// String describes the period for a message.
func (p period) String() string {
	hasStart, hasEnd := p.from > distantPast+1, p.to < distantFuture
	switch {
	case hasStart && hasEnd:
		return fmt.Sprintf("from %s to %s", formatTime(p.from), formatTime(p.to))
	case hasStart:
		return "since " + formatTime(p.from)
	case hasEnd:
		return "before " + formatTime(p.to)
	}
	return "at all"
}

// timeline records when there were outcomes, whatever their ids. It alternates between runs of outcomes and gaps.
//
// The runs are sorted, and each gap is longer than a window: a shorter one is normal for a producer that sends batches. So a
// window overlaps at most two gaps. The first run has no outcomes and is in the distant past, and the last gap has no end.
type timeline struct {
	window int64 // The length of a window.
	runs   []run
}

// run is a period with outcomes, and what is known about the gap after it.
type run struct {
	period
	outcomes int
	passed   int // How many events have been passed whose windows are within the gap.
	test     gapTest
}

// gapTest is the state of the test whether a gap is a silence. It is zero before the first test.
type gapTest struct {
	rate    float64 // The share of events with an outcome before the gap, which the gap's own events must not lower.
	waiting int     // How many events of the gap were waiting when they were counted, less those passed since.
	expires int64   // When these events are counted again at the latest.
	uses    int     // For how many more decisions that count serves.

	logged   int   // How many events the brokers have in the gap.
	askAgain int64 // When the brokers may be asked again.
}

func newTimeline(window int64) *timeline {
	return &timeline{window: window, runs: []run{{period: period{distantPast, distantPast}}}}
}

// timelineOf returns the timeline of all outcomes in a store.
func timelineOf(s *store, window int64) *timeline {
	times := make([]int64, 0, s.size)
	for e := range s.entries {
		times = append(times, e.at())
	}
	slices.Sort(times)

	t := newTimeline(window)
	for _, at := range times {
		t.add(at)
	}
	return t
}

// find returns the index of the last run that begins at or before the given time.
func (t *timeline) find(at int64) int {
	return sort.Search(len(t.runs)-1, func(i int) bool { return t.runs[i+1].from > at })
}

// add adds the time of an outcome.
func (t *timeline) add(at int64) {
	i := t.find(at)
	switch r := &t.runs[i]; {
	case at <= r.to:
		r.outcomes++
		return
	case at-r.to <= t.window:
		*r = run{period: period{r.from, at}, outcomes: r.outcomes + 1}
	default:
		r.test = gapTest{}
		i++
		t.runs = slices.Insert(t.runs, i, run{period: period{at, at}, outcomes: 1})
	}

	if i+1 < len(t.runs) && t.runs[i+1].from-at <= t.window {
		t.runs[i+1].from = t.runs[i].from
		t.runs[i+1].outcomes += t.runs[i].outcomes
		t.runs = slices.Delete(t.runs, i, i+1)
	}
}

// gap returns the period from the end of a run until n further outcomes have come.
func (t *timeline) gap(i, n int) period {
	from := t.runs[i].to + 1
	for _, r := range t.runs[i+1:] {
		n -= r.outcomes
		if n <= 0 {
			return period{from, r.from - 1}
		}
	}
	return period{from, distantFuture}
}

// pass counts an event if its window is within a gap.
func (t *timeline) pass(window period) {
	i := t.find(window.from)
	if r := &t.runs[i]; t.gap(i, 1).contains(window) {
		r.passed++
		r.test.waiting = max(r.test.waiting-1, 0)
	}
}

// forget removes the runs whose gaps end before a time.
func (t *timeline) forget(before int64) {
	if i := t.find(before); i > 1 {
		t.runs = slices.Delete(t.runs, 1, i)
	}
}

// silences returns the gaps that are silences, in order, and how many of the passed events were in them. rate is the share of
// events that have an outcome.
func (t *timeline) silences(rate float64) (all []period, events int) {
	for i, r := range t.runs {
		if r.endsInSilence(rate) {
			all = append(all, t.gap(i, 1))
			events += r.passed
		}
	}
	return all, events
}

// endsInSilence reports whether the gap after a run is a silence. rate is the share of events that have an outcome.
func (r *run) endsInSilence(rate float64) bool { return float64(r.passed)*rate >= silentOutcomes }
