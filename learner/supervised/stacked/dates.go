package stacked

import (
	"slices"
	"time"

	"github.com/jubatus/jubatus-go/internal/cell"
	"github.com/jubatus/jubatus-go/learner/features/rows"
	"github.com/jubatus/jubatus-go/learner/supervised/stacked/deep"
)

// While some labels arrive sooner than others, a model hides the dates of its rows from its experts, which still see the hour and
// the weekday. A date is any number that tells when a row has happened, including a serial number. Which columns are hidden is
// part of the columns, and so of MIX and of model files. Each server decides that from its own rows; see delays.go.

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

// hides reports whether the experts must not see the numbers of a column. The counts in a history
// rise and fall with the labels that have arrived, so they would reveal the date, too.
func (t *catalog) hides(c *column) bool { return t.hidden != nil && (c.counting || c.datesHidden()) }

// hidesWeekdays reports whether a hidden column of times is so coarse that even its weekday tells the date, as that of the first
// day of each month does.
func (t *catalog) hidesWeekdays(c *column) bool {
	const week = 7 * 24 * 3600
	return c.datesHidden() && c.numeric >= 0 && t.numeric[c.numeric].Grain() > week
}

// listHidden notes the inputs that the network must ignore. Its ring has rows from before the dates were hidden, and it would
// otherwise learn that a row without a date has the quick label.
func (t *catalog) listHidden() {
	t.hidden = nil
	if !slices.ContainsFunc(t.columns, func(c column) bool { return c.datesHidden() }) {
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
		for day := 0; day < 7 && t.hidesWeekdays(c); day++ {
			t.hidden.Categories = append(t.hidden.Categories, deep.Slot(derived(&key, weekdayFeature+day)))
		}
		for hour := 0; hour < 24 && t.hidesWeekdays(c); hour++ {
			t.hidden.Categories = append(t.hidden.Categories, deep.Slot(derived(&key, hourFeature+hour)))
		}
	}
}

// hiddenDates returns the keys of the columns whose dates are hidden, in their order. It leaves out those of histories.
func (t *catalog) hiddenDates() (keys []string) {
	for i, key := range t.keys {
		if c := &t.columns[i]; c.datesHidden() && !c.past {
			keys = append(keys, key)
		}
	}
	slices.Sort(keys)
	return keys
}

// HidesDates reports whether some labels arrive sooner than others, so that the model hides the dates of its rows.
func (m *Model) HidesDates() bool { return m.ensemble.catalog.hidden != nil }
