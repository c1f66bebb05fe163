package columns

import (
	"github.com/jubatus/jubatus-go/internal/cell"
	"github.com/jubatus/jubatus-go/rpc/datum"
)

// A datum is plain if a literal, unscaled table reads all its values as they were sent: it has only
// single numbers in columns of numbers, and single strings in undeclared columns of strings.
// Converters with simple rules need less time for such a datum than it takes to fill and count its
// cells, so it is read and learned without them.

// isPlain reports whether data with the keys of the slots are plain.
func (t *Table) isPlain(slots []slot) bool {
	for i := range slots {
		s := &slots[i]
		mostly := t.view(s.row).mostly
		number := s.form == numberForm && mostly == cell.Number && (s.kind == cell.Unknown || s.kind == cell.Number)
		text := s.form == stringForm && isString(mostly) && s.kind == cell.Unknown
		if !s.alone || s.marked() || !number && !text {
			return false
		}
	}
	return len(slots) > 0
}

// ReadPlain is a shortcut for Read followed by Row.Datum. It returns nil unless the datum is plain
// and has the same keys as the row's previous one. The row has no cells, but can be learned.
func (t *Table) ReadPlain(d *datum.Datum, r *Row) *datum.Datum {
	r.Release()
	l := &r.layout
	if !l.belongsTo(t) || !l.plain || r.epoch != t.epoch.Load() || !l.fits(d) {
		return nil
	}
	r.plain = d
	if l.sorted {
		return d
	}
	for i := range l.slots {
		if s := &l.slots[i]; s.form == numberForm {
			r.datum.Nums = append(r.datum.Nums, d.Nums[s.index])
		} else {
			r.datum.Strings = append(r.datum.Strings, d.Strings[s.index])
		}
	}
	return &r.datum
}

// learnPlain counts the values of a plain datum whose slots have the right rows.
func (t *Table) learnPlain(d *datum.Datum, slots []slot) {
	for i := range slots {
		if s := &slots[i]; s.form == numberForm {
			if run, x := &t.runs[s.row], d.Nums[s.index].Value; run.has(x) {
				run.numbers++
			} else {
				run.add(x)
			}
		} else {
			text := d.Strings[s.index].Value
			kind := kindOf(text)
			if own := t.count(s.row, kind, true, true); kind == cell.Category {
				own.addFrequent(text)
			}
		}
	}
}

// addPlain adds the cells of the row's plain datum.
func (r *Row) addPlain() {
	for i := range r.layout.slots {
		v, c := r.layout.slots[i].value(r.plain), r.next()
		c.Key, c.Kind, c.Number = v.key, cell.Number, v.number
		if v.form == stringForm {
			c.Kind, c.Text, c.quoted = kindOf(v.text), v.text, true
		}
	}
}

// endRun adds the run of a row to its summary and its view.
func (t *Table) endRun(row int) {
	r := t.runs[row]
	if r.numbers == 0 {
		return
	}
	all := tally{data: r.numbers, extent: r}
	all.kinds[0] = r.numbers
	t.summaries.Own(row).merge(&all)
	t.views[row].merge(&all)
	t.runs[row] = extent{}
}

// endRuns brings all summaries up to date.
func (t *Table) endRuns() {
	for row := range t.runs {
		t.endRun(row)
	}
}

// settle is endRuns for methods that otherwise only read the table.
func (t *Table) settle() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.endRuns()
}
