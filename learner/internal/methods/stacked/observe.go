package stacked

import (
	"fmt"

	"github.com/jubatus/jubatus-go/internal/cell"
	"github.com/jubatus/jubatus-go/learner/internal/methods/rows"
	"github.com/jubatus/jubatus-go/learner/internal/methods/stacked/shape"
)

// observe adds a row to the totals and the columns, and reports whether its features have changed.
func (m *Model) observe(x *example, s *Scratch) (reshaped bool) {
	t, all := &m.catalog, &m.totals.all
	all[rowsAt]++
	all[clockAt]++
	t.counted, t.limit, t.strays = t.counted+1, x.Limit, 0
	before, change := len(t.columns), shape.Unchanged
	t.countCategories(x.Categories, x.sampled)
	placed := s.features.numbers
	for i := range x.Numbers {
		n, kind := &x.Numbers[i], cell.Number
		if n.Time {
			kind = cell.Time
		}
		c := t.count(n.Key, kind)
		if c == nil {
			continue
		}
		all[numbersAt]++
		if c.addNumber(n); n.Coded {
			t.addFrequent(c, n.Key, x.Digits(n), x.sampled)
		}
		if n.Time && n.Zoned {
			t.addOffset(n.Key.Name, n.Offset)
		}
		tracker, bin := t.shape(c, n.Key.Name), -1
		if len(placed) > 0 && placed[0].Number == n {
			reshaped = reshaped || placed[0].beyond != 0 // the range now includes it
			bin, placed = placed[0].bin, placed[1:]
		}
		if bin >= 0 && !n.Time {
			change = max(change, m.effect(c, tracker.Follow(n.X, x.priority, bin, x.feedback)))
		} else {
			change = max(change, m.effect(c, tracker.Add(n.X, x.priority)))
		}
	}
	for i := range x.Cells {
		change = max(change, m.observeCell(&x.Cells[i], x))
	}
	all[strayAt] += float64(t.strays)
	m.skip(s.features.skipped)
	m.misfit = m.misfit || change == shape.Moved
	return reshaped || change != shape.Unchanged || len(t.columns) > before
}

// effect returns what a change of a column's shape means for the model. A rare column is not worth a refit.
func (m *Model) effect(c *column, change shape.Change) shape.Change {
	if change == shape.Moved && c.numbers() < frequentShare*m.rows() {
		return shape.Refined
	}
	return change
}

func (m *Model) observeCell(v *rows.Cell, x *example) shape.Change {
	t := &m.catalog
	if v.Kind == cell.Unknown || v.Kind == cell.Category { // a reading that was not taken, or words that have been counted
		return shape.Unchanged
	}
	switch c := t.count(v.Key, v.Kind); {
	case c == nil:
	case v.Kind == cell.Set:
		for _, member := range v.Members {
			t.addFrequent(c, v.Key, member, x.sampled)
		}
	case v.Kind == cell.Ignored:
		m.report(c, v.Key)
	case v.Kind == cell.Vector:
		c.shortest, c.longest = min(c.shortest, float64(v.To-v.From)), max(c.longest, float64(v.To-v.From))
		tracker := t.shape(c, v.Key.Name)
		_, bin := tracker.Place(v.Length)
		return tracker.Follow(v.Length, x.priority, min(bin, tracker.Cuts()), x.feedback)
	}
	return shape.Unchanged
}

// report logs, once for each column, that its declaration drops values.
func (m *Model) report(c *column, key *rows.Key) {
	if !c.reported && m.options.Log != nil {
		m.options.Log.Warn(fmt.Sprintf("values of the column %.100q are not learned, because it is declared as another kind or as ignored; "+
			"get_columns counts them", key.Name))
	}
	c.reported = true
}
