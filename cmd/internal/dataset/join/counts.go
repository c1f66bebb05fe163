package join

import (
	"fmt"

	"github.com/jubatus/jubatus-go/cmd/internal/cli/display"
)

// Kind is what has become of an outcome. If several events have its id, it gets the highest kind that any of them gives it.
type Kind uint8

// The kinds of outcomes.
const (
	Unmatched Kind = iota // No event that is known has its id.
	Late                  // It happened after its event's window.
	Early                 // It happened before its event's window.
	Repeated              // Its event has another outcome.
	Missed                // It was read after its event had been labeled. Reports include these in the late ones.
	Joined                // It has labeled an event.
	Unusable              // It is unreadable, or lacks its id or label.

	kinds
)

// Counts has the number of outcomes of each kind.
type Counts [kinds]int

// String lists the counts for a report.
func (c Counts) String() string {
	n := display.Count
	return fmt.Sprintf("%s joined, %s early, %s late, %s repeated, %s unusable, %s unmatched",
		n(c[Joined]), n(c[Early]), n(c[Late]+c[Missed]), n(c[Repeated]), n(c[Unusable]), n(c[Unmatched]))
}

// Doubt is a warning that many outcomes were not joined with any event, all for the same reason.
type Doubt struct {
	Kind Kind
	Text string
}

// doubts lists the kinds that indicate wrong labels once they exceed a share of the joined outcomes. Unmatched
// outcomes are normal, because each consumer of a group also reads the outcomes of the other consumers' events.
var doubts = []struct {
	kind  Kind
	share float64
	cause string
}{
	{Early, 0.02, "are from before their events. If events are sent late or in batches, name the column of their true times with --time"},
	{Missed, 0.02, "arrived late, after their events had been learned. Their producer may lag by more than --within, " +
		"or this consumer's clock may be ahead"},
	{Unusable, 0.02, "are unusable. A producer may have changed its format"},
	{Late, 1, "are late, after the windows of their events. Check --within and the producers' clocks"},
}

// Doubts returns the warnings that the counts call for.
func (c Counts) Doubts() []Doubt {
	const few = 5

	var all []Doubt
	for _, d := range doubts {
		if n := c[d.kind]; n >= few && float64(n) > d.share*float64(c[Joined]) {
			text := fmt.Sprintf("labels may be wrong: %s outcomes were joined, but %s %s", display.Count(c[Joined]), display.Count(n), d.cause)
			all = append(all, Doubt{d.kind, text})
		}
	}
	return all
}
