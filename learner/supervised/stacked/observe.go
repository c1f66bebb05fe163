package stacked

import (
	"fmt"

	"github.com/jubatus/jubatus-go/internal/cell"
	"github.com/jubatus/jubatus-go/learner/features/rows"
	"github.com/jubatus/jubatus-go/learner/supervised/stacked/shape"
)

// strayShare is the share of the rows below which the first numbers of a model are strays, such as the text "true".
const strayShare = 1.0 / 16

// observe adds a row to the totals and the columns, and reports whether its features have changed.
func (m *Model) observe(x *example, s *Scratch) (reshaped bool) {
	e := &m.ensemble
	t, all := &e.catalog, &e.totals.all
	all[rowsAt]++
	all[clockAt]++
	drawn := m.dates.count(x)
	t.counted++
	t.limit = x.Limit
	t.strays = 0
	before := len(t.columns)

	t.countCategories(x.Categories, x.sampled)

	// placed has the row's numbers whose bins are known from its features, in the same order.
	placed := s.features.numbers
	change := shape.Unchanged
	numbers, seen := 0.0, 0.0 // the count of numbers in this row, and in its columns so far
	for i := range x.Numbers {
		n, kind := &x.Numbers[i], cell.Number
		if n.Time {
			kind = cell.Time
		}
		c := t.count(n.Key, kind)
		if c == nil {
			continue
		}
		numbers++
		seen += c.numbers()
		c.addNumber(n)
		if n.Coded {
			t.addFrequent(c, n.Key, x.Digits(n), x.sampled)
		}
		if n.Time && n.Zoned {
			t.addOffset(n.Key.Name, n.Offset)
		}

		tracker, bin := t.shape(c, n.Key.Name), -1
		mayBeClock := n.Time || c.watched || c.hasUnixTimes()
		if drawn || mayBeClock {
			m.dates.observe(e, n, x.class, drawn, m.budget.growth.peers)
		}
		if len(placed) > 0 && placed[0].Number == n {
			reshaped = reshaped || placed[0].beyond != 0 // the column's range now includes the number
			bin = placed[0].bin
			placed = placed[1:]
		}
		if bin >= 0 && !n.Time { // times have no unit that could change
			change = max(change, e.effect(c, tracker.Follow(n.X, x.priority, bin, x.feedback)))
		} else {
			change = max(change, e.effect(c, tracker.Add(n.X, x.priority)))
		}
	}

	// The first number that counts enlarges the constant of all rows, so a stray number must not count.
	if all[numbersAt] > 0 || seen >= strayShare*e.rows() {
		all[numbersAt] += numbers
	}

	for i := range x.Cells {
		change = max(change, m.observeCell(&x.Cells[i], x))
	}

	if m.dates.finishRow(e) {
		change = shape.Moved
	}
	if change != shape.Unchanged && t.hidden != nil { // the list depends on the shapes
		t.listHidden()
	}

	all[strayAt] += float64(t.strays)
	e.skip(s.features.skipped)
	m.rehearsal.misfit = m.rehearsal.misfit || change == shape.Moved
	return reshaped || change != shape.Unchanged || len(t.columns) > before
}

// effect returns what a change of a column's shape means for the model. A rare column is not worth a refit.
func (e *ensemble) effect(c *column, change shape.Change) shape.Change {
	if change == shape.Moved && c.numbers() < frequentShare*e.rows() {
		return shape.Refined
	}
	return change
}

// observeCell adds a cell to its column, and returns what that has done to the shape of its vectors' lengths.
func (m *Model) observeCell(v *rows.Cell, x *example) shape.Change {
	t := &m.ensemble.catalog
	// An unknown cell is a reading that resolve has rejected. A category has been counted with the others.
	if v.Kind == cell.Unknown || v.Kind == cell.Category {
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
