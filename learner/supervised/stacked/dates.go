package stacked

import (
	"fmt"
	"log/slog"
	"slices"
	"time"

	"github.com/jubatus/jubatus-go/internal/cell"
	"github.com/jubatus/jubatus-go/learner/features/rows"
	"github.com/jubatus/jubatus-go/learner/supervised/stacked/deep"
	"github.com/jubatus/jubatus-go/learner/supervised/stacked/delay"
	"github.com/jubatus/jubatus-go/learner/supervised/stacked/flat"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// While some labels arrive sooner than others, a model hides the dates of a column of times from
// its experts, which still see the hour and the weekday. Each server detects that in its own rows.
// The decision is part of the column, and so of MIX and of model files.

// maxDelayColumns is the number of columns of times whose delays are watched.
const maxDelayColumns = 8

// dateWatch decides which dates are hidden.
type dateWatch struct {
	call   delay.Call
	delays delays
	log    *slog.Logger // may be nil
}

// delays are a server's delay detectors, one for each watched column.
type delays []columnDelays

type columnDelays struct {
	column int32 // the column's index in the catalog
	delay.Detector
}

// switches returns how often the dates of a column have been hidden or shown again. The count is stored negated in e.shortest,
// which only vectors use otherwise. MIX keeps the minimum of that field, so the server with the most switches prevails.
func (e *extent) switches() float64 { return max(-e.shortest, 0) }

// datesHidden reports whether the experts must not see the dates of a column.
func (e *extent) datesHidden() bool { return e.shortest < 0 && int64(-e.shortest)%2 == 1 }

// hasUnixTimes reports whether all numbers of a column look like times of one decade. Clients send Unix times without a
// declaration.
func (e *extent) hasUnixTimes() bool {
	const first, widest = 1e9, 1.25
	return e.low >= first && e.high < widest*e.low && cell.LikeUnixTime(e.low) && cell.LikeUnixTime(e.high)
}

// watch passes the time of an example to the detector of the column at index. It reports whether
// that has hidden any dates, or shown them again.
func (w *dateWatch) watch(t *catalog, index int32, row delay.Row) (switched bool) {
	i := slices.IndexFunc(w.delays, func(d columnDelays) bool { return d.column == index })
	if i < 0 && len(w.delays) == maxDelayColumns {
		return false
	}
	if i < 0 {
		i = len(w.delays)
		w.delays = append(w.delays, columnDelays{column: index})
	}

	d := &w.delays[i]
	switch d.Add(row) {
	case delay.Unequal:
		overruled := slices.ContainsFunc(w.delays, func(other columnDelays) bool { return other.Overrules(&d.Detector) })
		switched = w.hide(t, index, !overruled)
	case delay.Equal:
		switched = w.hide(t, index, false)
	case delay.Open:
	}
	return switched
}

// hide hides or shows the dates of the column at index, and reports whether that is a change.
func (w *dateWatch) hide(t *catalog, index int32, hidden bool) bool {
	c := &t.columns[index]
	if c.datesHidden() == hidden {
		return false
	}
	c.shortest = -(c.switches() + 1)
	t.listHidden()

	message := "all labels arrive equally late again, so the model uses the dates of the column %.100q"
	if hidden {
		message = "some labels arrive sooner than others, so the model uses only the hour and the weekday of the column %.100q"
	}
	if w.log != nil {
		w.log.Info(fmt.Sprintf(message, t.keys[index]))
	}
	return true
}

// hides reports whether the experts must not see the numbers of a column. The counts in a history
// rise and fall with the labels that have arrived, so they would reveal the date, too.
func (t *catalog) hides(c *column) bool { return t.hidden != nil && (c.counting || c.datesHidden()) }

// listHidden notes the inputs that the network must ignore. Its ring has rows from before the dates were hidden, and it would
// otherwise learn that a row without a date has the quick label.
func (t *catalog) listHidden() {
	t.hidden = nil
	if t.hiddenDates() == nil {
		return
	}

	t.hidden = new(deep.Inputs)
	for i := range t.columns {
		c := &t.columns[i]
		if !c.datesHidden() || c.numeric < 0 {
			continue
		}
		t.hidden.Columns = append(t.hidden.Columns, uint32(c.numeric))
		key := rows.Key{Hash: hashOf(t.keys[i])}
		for month := time.January; month <= time.December; month++ {
			t.hidden.Categories = append(t.hidden.Categories, deep.Slot(derived(&key, monthFeature+int(month))))
		}
	}
}

// hiddenDates returns the keys of the columns whose dates are hidden, in their order.
func (t *catalog) hiddenDates() (keys []string) {
	for i, key := range t.keys {
		if t.columns[i].datesHidden() {
			keys = append(keys, key)
		}
	}
	slices.Sort(keys)
	return keys
}

// append appends [[index of the column, detector]…].
func (all delays) append(b []byte) []byte {
	b = mpack.AppendArrayHeader(b, len(all))
	for i := range all {
		b = mpack.AppendInt(mpack.AppendArrayHeader(b, 2), int64(all[i].column))
		b = all[i].Append(b)
	}
	return b
}

func readDelays(d *mpack.Decoder) (all delays) {
	for i, n := 0, d.Array(); i < n && flat.Require(d, n <= maxDelayColumns); i++ {
		d.ArrayOf(2)
		all = append(all, columnDelays{d.Int32(), delay.Read(d)})
	}
	return all
}
