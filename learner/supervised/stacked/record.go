package stacked

import (
	"math"
	"slices"

	"github.com/jubatus/jubatus-go/internal/cell"
	"github.com/jubatus/jubatus-go/learner/features/rows"
	"github.com/jubatus/jubatus-go/learner/supervised/stacked/history"
)

// This file adds examples to the history of their ids; past.go reads it.

// The series of an id, besides its examples.
var targetSeries = history.SeriesOf(0)

func labelSeries(label string) history.Series { return history.SeriesOf(rows.Hash(1, []byte(label))) }

func amountSeries(key *rows.Key) history.Series { return history.SeriesOf(derived(key, 0)) }

// presenceSeries counts the examples that have had a number.
func presenceSeries(key *rows.Key) history.Series { return history.SeriesOf(derived(key, 1)) }

// record adds a learned example to the history of its ids.
func (p *past) record(e *ensemble, x *example, s *pastScratch) {
	if !x.HasIDs || s.again {
		return
	}
	p.chooseSubjects(e)
	table, room := &p.Table, historyRoom(x.Limit)
	if time, ok := e.catalog.eventTime(x.Row); ok {
		table.Advance(time)
	} else {
		table.Tick()
	}

	for c := range idsOf(x.Row) {
		if id := history.ID(c.Hash); table.Admits(id, room) {
			p.recordID(e, id, x)
		}
	}
	if !p.Shared { // the servers of a cluster evict together, in a MIX
		table.Evict(room)
	}
}

func (p *past) recordID(e *ensemble, id history.ID, x *example) {
	table, weight := &p.Table, x.truth.Weight
	table.Add(id, history.Examples, weight)
	if e.regression {
		table.Add(id, targetSeries, weight*e.target.Plausible(x.truth.Target))
	} else if label := e.labels.names[x.truth.Label]; slices.Contains(p.labels, label) {
		table.Add(id, labelSeries(label), weight)
	}

	for n := range p.amountsOf(x.Row) {
		table.Add(id, amountSeries(n.Key), weight*math.Abs(n.X))
		table.Add(id, presenceSeries(n.Key), weight)
	}
}

// eventTime returns the time at which a row has happened. Other times, such as those of a birth or an expiry, vary much more
// between rows. Where that does not decide, as for the sign-ups of a young service, the event is the later one.
func (t *catalog) eventTime(row *rows.Row) (time float64, ok bool) {
	var least float64 // the range of the chosen column
	for i := range row.Numbers {
		n := &row.Numbers[i]
		c := t.find(n.Key)
		if c == nil || !n.Time && !c.hasUnixTimes() {
			continue
		}
		seconds, width := n.X, c.high-c.low
		if !n.Time {
			when, _ := cell.UnixTime(n.X)
			seconds = cell.Seconds(when)
			width *= seconds / n.X
		}
		if width == 0 { // a constant says nothing
			width = math.MaxFloat32
		}

		muchNarrower := width < least/2
		similarButLater := width < 2*least && seconds > time
		if !ok || muchNarrower || similarButLater {
			time, least, ok = seconds, width, true
		}
	}
	return time, ok
}
