// Package join labels events with their outcomes, which come later or never: views with their clicks, or payments
// with their chargebacks. Files joins two files. Stream makes the decisions for two topics, without I/O and without
// reading the time. Times are milliseconds since 1970.
package join

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"github.com/jubatus/jubatus-go/cmd/internal/cli/display"
	"github.com/jubatus/jubatus-go/cmd/internal/dataset/dates"
	"github.com/jubatus/jubatus-go/internal/cell"
)

// Durations in milliseconds.
const (
	second int64 = 1000
	minute       = 60 * second
	hour         = 60 * minute
)

// These times are before and after all others, and leave room for adding durations.
const distantPast, distantFuture int64 = -1 << 61, 1 << 61

// Options say how to join.
type Options struct {
	Outcomes  string // The name of the outcomes' topic or file.
	On, Time  Pair   // The columns with the ids and with the times. Time may be zero.
	Label     string // The column with the label, which events get from their outcomes.
	Otherwise string // The label of an event without an outcome.
	// Within is how long after its event an outcome counts. With 0, times do not matter.
	Within time.Duration
	// IgnoreSilence says that a period without any outcomes is no outage, so that its events get the label Otherwise.
	IgnoreSilence bool
	// Dates states the notations of the times.
	Dates dates.Option

	eventNotation, outcomeNotation cell.DateNotation // The notations of the time columns, set by WithNotations.
}

// Outcome is what has happened to the event with an id.
type Outcome struct {
	ID, Label string
	Time      int64
}

// Pair is the name of a column in the events and in the outcomes.
type Pair struct{ Event, Outcome string }

// ParsePair reads NAME or NAME=NAME.
func ParsePair(text string) Pair {
	event, outcome, _ := strings.Cut(text, "=")
	return Pair{event, cmp.Or(outcome, event)}
}

// Window returns the first and the last time at which an outcome counts for an event. The window opens shortly
// before the event, because producers' clocks differ: by a tenth of its length, but by 5 to 60 seconds.
func (o Options) Window(event int64) (from, to int64) {
	early := min(max(o.Within/10, 5*time.Second), time.Minute)
	return event - early.Milliseconds(), event + o.Within.Milliseconds()
}

// windowLength returns the time from the opening of a window to its closing.
func (o Options) windowLength() int64 {
	from, to := o.Window(0)
	return to - from
}

// Summary describes a join, given how many different ids the outcomes had, and how many events got an outcome.
func (o Options) Summary(ids, joined int) string {
	return fmt.Sprintf("%s events had an outcome in %s; %s other outcomes were late or had no event",
		display.Count(joined), o.Outcomes, display.Count(max(ids-joined, 0)))
}

// Mismatch returns the warning for a join in which no event has an outcome.
func (o Options) Mismatch() string {
	return fmt.Sprintf("no event has an outcome in %s, so all get the label %q. Check --on and --within", o.Outcomes, o.Otherwise)
}

func formatTime(at int64) string { return time.UnixMilli(at).UTC().Format(time.RFC3339) }
