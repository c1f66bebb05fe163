package stacked

import (
	"fmt"
	"slices"

	"github.com/jubatus/jubatus-go/internal/cell"
	"github.com/jubatus/jubatus-go/learner/supervised/stacked/delay"
)

// This file decides which columns are hidden. A clock that shows different delays is hidden, and leads: all columns that put the
// rows in the same order follow it. They would tell the date as well, even if they are too coarse to show the delays themselves.

// conclude acts on the verdict of a clock's detector.
func (w *dateWatch) conclude(t *catalog, k *clock, verdict delay.Verdict) {
	const young = 512 // in fewer rows, many a measurement has not turned back yet
	premature := k.inferred && t.columns[k.column].numbers() < young
	if verdict == delay.Open || premature {
		return
	}

	late := verdict == delay.Unequal && !w.isOverruled(t, k)
	if late == k.leads(t) {
		return
	}
	k.cleared = !late
	if late {
		w.hide(t, k.column, true)
	}
	w.reconcile(t, true)
}

// leads reports whether a clock is hidden, and has not shown equal delays since. Another server may have hidden it.
func (k *clock) leads(t *catalog) bool {
	c := &t.columns[k.column]
	cleared := k.cleared && k.switches == c.switches()
	return c.datesHidden() && !cleared
}

// isOverruled reports whether another clock shows that the gap between the labels in a column is not due to delays.
func (w *dateWatch) isOverruled(t *catalog, k *clock) bool {
	for i := range w.clocks {
		if witness := &w.clocks[i]; witness != k && witness.overrules(t, k) {
			return true
		}
	}
	return false
}

func (k *clock) overrules(t *catalog, other *clock) bool {
	if !other.inferred {
		return !k.inferred && k.Overrules(&other.Detector, t.columns[other.column].unit()/t.columns[k.column].unit())
	}

	// The unit of an inferred clock can only be guessed from its span, which is too rough to compare two delays.
	prompt := !k.Suspects() && !k.leads(t)
	return prompt && k.Overrules(&other.Detector, k.Span()/other.Span())
}

// unit returns the seconds for which 1 stands in a column of times, or of Unix times.
func (c *column) unit() float64 {
	if !c.hasUnixTimes() {
		return 1
	}
	when, _ := cell.UnixTime(c.high)
	return cell.Seconds(when) / c.high
}

// finishRow reports whether the current row has hidden any dates, or shown them again. Now and then, it revises the followers,
// because a column can be new, or change for the first time.
func (w *dateWatch) finishRow(e *ensemble) (switched bool) {
	const period = 256 // in rows
	if e.catalog.hidden != nil && uint64(e.rows())%period == 0 {
		w.reconcile(&e.catalog, false)
	}
	switched, w.switched = w.switched, false
	return switched
}

// reconcile hides the columns that follow a leader, and shows the others. concluded reports whether a clock has just given a
// reason for that. Without one and without leaders, the server may only have yet to find the clock that its model has hidden.
func (w *dateWatch) reconcile(t *catalog, concluded bool) {
	var leaders []int32
	for i := range w.clocks {
		if w.clocks[i].leads(t) {
			leaders = append(leaders, w.clocks[i].column)
		}
	}

	informed := concluded || len(leaders) > 0
	for i := range int32(len(t.columns)) {
		c := &t.columns[i]
		measured := c.numeric >= 0 && c.tally[cell.Vector] == 0 && !c.past
		if !measured || slices.Contains(leaders, i) {
			continue
		}
		if informed || w.refuted(c) {
			w.hide(t, i, t.follows(c, leaders))
		}
	}
	w.reconcilePast(t)
}

// reconcilePast hides the numbers in the past of ids that different delays would make misleading. The ratio of a serial number
// to the usual one tells the date. And the last hours of a history have only the labels that were sent last.
func (w *dateWatch) reconcilePast(t *catalog) {
	dates := t.hiddenDates()
	for i, key := range t.keys {
		if amount, ok := amountInRatio(key); ok {
			w.hide(t, int32(i), slices.Contains(dates, amount))
		} else if isOutcomeOfHours(key) {
			w.hide(t, int32(i), len(dates) > 0)
		}
	}
}

// follows reports whether a column puts the rows in about the same order as one of the leaders, or in the opposite one.
func (t *catalog) follows(c *column, leaders []int32) bool {
	tolerance := 0.04
	if c.datesHidden() { // a column near the limit must not be switched back and forth
		tolerance *= 2
	}
	own := &t.numeric[c.numeric].Tracker
	return slices.ContainsFunc(leaders, func(leader int32) bool {
		return own.MovesWith(&t.numeric[t.columns[leader].numeric].Tracker, tolerance)
	})
}

// hide hides or shows the dates of the column at index.
func (w *dateWatch) hide(t *catalog, index int32, hidden bool) {
	c := &t.columns[index]
	if c.datesHidden() == hidden {
		return
	}
	c.shortest = -(c.switches() + 1)
	t.listHidden()
	w.switched = true

	if w.log != nil && !c.past {
		w.log.Info(fmt.Sprintf(switchMessage(c), t.keys[index]))
	}
}

// switchMessage returns the format of the log's message about a column that has been switched.
func switchMessage(c *column) string {
	switch {
	case !c.datesHidden():
		return "the column %.100q no longer tells which labels arrive sooner, so the model uses it again"
	case c.kind() == cell.Time:
		return "some labels arrive sooner than others, so the model uses only the hour and the weekday of the column %.100q"
	}
	return "some labels arrive sooner than others, so the model does not use the column %.100q, which tells the date"
}
