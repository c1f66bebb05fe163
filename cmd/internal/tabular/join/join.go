// Package join labels events with their outcomes, which come later or never: views with their clicks, or payments
// with their chargebacks. It has no clock. Times are milliseconds since 1970.
package join

import (
	"cmp"
	"fmt"
	"hash/maphash"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"
	"unique"

	"github.com/jubatus/jubatus-go/cmd/internal/display"
	"github.com/jubatus/jubatus-go/cmd/internal/tabular/dataset"
	"github.com/jubatus/jubatus-go/internal/cell"
)

// Options say how to join.
type Options struct {
	Outcomes  string // the name of their topic or file
	On, Time  Pair   // the columns with the ids, and with the times of files
	Label     string // the column with the label, which events get from their outcomes
	Otherwise string // the label of an event without one
	// Within is how long after its event an outcome counts. With 0, times do not matter.
	Within time.Duration
}

// Pair is the name of a column in the events and in the outcomes.
type Pair struct{ Event, Outcome string }

// ParsePair reads NAME or NAME=NAME.
func ParsePair(text string) Pair {
	event, outcome, _ := strings.Cut(text, "=")
	return Pair{event, cmp.Or(outcome, event)}
}

// Window returns the first and the last time of an event's outcome. One counts shortly before its event, too, because
// producers' clocks differ: for a tenth of the window, but from 5 to 60 seconds.
func (o Options) Window(event int64) (from, to int64) {
	early := min(max(o.Within/10, 5*time.Second), time.Minute)
	return event - early.Milliseconds(), event + o.Within.Milliseconds()
}

// Outcomes has the outcomes that events may still need. It is not safe for concurrent use.
type Outcomes struct {
	Options
	seed    maphash.Seed
	first   map[uint64]outcome   // by the hash of the id
	further map[uint64][]outcome // of the ids with several, in the order of time
	size    int
}

type outcome struct {
	at    int64
	label unique.Handle[string]
}

// New returns an empty set.
func New(o Options) *Outcomes {
	return &Outcomes{Options: o, seed: maphash.MakeSeed(), first: map[uint64]outcome{}, further: map[uint64][]outcome{}}
}

// Len returns the number of outcomes.
func (o *Outcomes) Len() int { return o.size }

// Add adds the row of an outcome, and reports whether it is the first one with its id.
func (o *Outcomes) Add(rows *dataset.Reader, row dataset.Row, at int64) (first bool, err error) {
	id, found := text(rows, row, o.On.Outcome)
	if !found {
		return false, fmt.Errorf("the outcome has no id in the column %q", o.On.Outcome)
	}
	label, err := o.labelIn(rows, row)
	if err != nil {
		return false, err
	}
	key := maphash.String(o.seed, id)
	x := outcome{at, unique.Make(label)}
	earliest, known := o.first[key]
	o.size++
	if !known || at < earliest.at {
		o.first[key] = x
		x = earliest
	}
	if known {
		list := o.further[key]
		o.further[key] = slices.Insert(list, firstAfter(list, x.at), x)
	}
	return !known, nil
}

// firstAfter returns the index of the first outcome after a time.
func firstAfter(list []outcome, at int64) int {
	i, _ := slices.BinarySearchFunc(list, at+1, func(x outcome, at int64) int { return cmp.Compare(x.at, at) })
	return i
}

// opposites has the label of an outcome that has none, such as a click with only an id, by that of events without one.
var opposites = map[string]string{"no": "yes", "No": "Yes", "NO": "YES", "false": "true", "False": "True", "FALSE": "TRUE", "0": "1"}

func (o *Outcomes) labelIn(rows *dataset.Reader, row dataset.Row) (string, error) {
	label, found := text(rows, row, o.Label)
	opposite, binary := opposites[o.Otherwise]
	_, boolean := cell.Bool([]byte(o.Otherwise))
	switch _, named := rows.Index(o.Label); {
	case binary && boolean && label == "1", binary && !found && !(named && rows.Separator() != 0):
		return opposite, nil
	case binary && boolean && label == "0": // JSON's booleans are read as numbers
		return o.Otherwise, nil
	case !found:
		return "", fmt.Errorf("the outcome has no label in the column %q", o.Label)
	}
	return label, nil
}

// text returns the value of a row in a column. A number has the same text in all formats.
func text(rows *dataset.Reader, row dataset.Row, column string) (string, bool) {
	v := valueIn(rows, row, column)
	switch {
	case v == nil:
		return "", false
	case v.Kind == dataset.Number && v.Text == "":
		return strconv.FormatFloat(v.Number, 'f', -1, 64), true
	}
	return v.Text, true
}

func valueIn(rows *dataset.Reader, row dataset.Row, column string) *dataset.Value {
	if id, named := rows.Index(column); named {
		for i := range row.Values {
			if row.Values[i].Column == id {
				return &row.Values[i]
			}
		}
	}
	return nil
}

// Complete gives the row of an event the label of its first outcome in time, or else the other label. It reports whether
// there was an outcome.
func (o *Outcomes) Complete(rows *dataset.Reader, row *dataset.Row, at int64) (joined bool, err error) {
	id, found := text(rows, *row, o.On.Event)
	if !found {
		return false, fmt.Errorf("the event has no id in the column %q", o.On.Event)
	}
	label := o.Otherwise
	x, joined := o.find(maphash.String(o.seed, id), at)
	if joined {
		label = x.label.Value()
	}
	column, err := rows.AddColumn(o.Label)
	if err != nil {
		return false, err
	}
	own := func(v dataset.Value) bool { return v.Column == column }
	row.Values = append(slices.DeleteFunc(row.Values, own), dataset.Value{Text: label, Column: column})
	return joined, nil
}

func (o *Outcomes) find(key uint64, event int64) (outcome, bool) {
	x, found := o.first[key]
	if !found || o.Within == 0 {
		return x, found
	}
	from, to := o.Window(event)
	if list := o.further[key]; x.at < from && len(list) > 0 {
		x = list[min(firstAfter(list, from-1), len(list)-1)]
	}
	return x, from <= x.at && x.at <= to
}

// Forget removes the outcomes from before a time.
func (o *Outcomes) Forget(before int64) {
	maps.DeleteFunc(o.first, func(_ uint64, x outcome) bool { return x.at < before })
	o.size = len(o.first)
	for key, list := range o.further {
		list = slices.Delete(list, 0, firstAfter(list, before-1))
		o.size += len(list)
		if _, kept := o.first[key]; !kept && len(list) > 0 {
			o.first[key] = list[0]
			list = list[1:]
		}
		o.further[key] = list
		if len(list) == 0 {
			delete(o.further, key)
		}
	}
}

// Summary describes a join that has read outcomes with some different ids, and found one for some events.
func (o Options) Summary(ids, joined int) string {
	return fmt.Sprintf("%s events had an outcome in %s; %s other outcomes were late or had no event",
		display.Count(joined), o.Outcomes, display.Count(max(ids-joined, 0)))
}

// Mismatch returns the warning for a join in which no event has an outcome.
func (o Options) Mismatch() string {
	return fmt.Sprintf("no event has an outcome in %s, so all get the label %q. Check --on and --within", o.Outcomes, o.Otherwise)
}
