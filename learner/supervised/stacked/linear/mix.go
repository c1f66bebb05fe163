package linear

import "slices"

// changes tracks the features that a server has learned from since the last MIX. Their place is their
// index in ids, plus 1.
type changes struct {
	places []uint32 // by feature; 0 if it has not changed
	ids    []uint32
	later  []bool  // parallel to ids: whether a feature has changed since the last diff
	base   []table // by place: what all servers have in common
	sent   []table // by place: what the last diff had of the features that have changed since
	diffed int     // the number of places in the last diff

	// categories marks, by feature, the features that this process has learned as categories.
	categories []bool
}

func newChanges(tables int, wide bool) *changes {
	return &changes{base: newWeights(tables, wide).tables, sent: newWeights(tables, wide).tables}
}

// markProvisional records that a model with a single label has gained its second label since the last MIX; see agreeOnRival.
//
// The mark is the count of place 0, which no feature has. So it is in checkpoints and copies, and the next MIX removes it, also
// on a server of a release that does not know it.
func (c *changes) markProvisional() { c.base[0].rows[0][countAt] = 1 }

// provisional reports whether markProvisional was called since the last MIX.
func (c *changes) provisional() bool { return c.base[0].rows[0][countAt] != 0 }

// touch records that the features in ids are about to change.
func (c *changes) touch(w *weights, ids []uint32) {
	if missing := w.index.Len() + 1 - len(c.places); missing > 0 {
		c.places = append(roomy(c.places, missing), make([]uint32, missing)...)
	}
	for _, id := range ids {
		if place := c.places[id]; place != 0 {
			for i := 0; i < len(c.sent) && !c.later[place-1] && int(place) <= c.diffed; i++ {
				c.sent[i].set(place, &w.tables[i], id)
			}
			c.later[place-1] = true
		} else if id != 0 {
			c.ids, c.later = append(roomy(c.ids, 1), id), append(roomy(c.later, 1), true)
			c.places[id] = uint32(len(c.ids))
			for i := range c.base {
				c.base[i].set(c.places[id], &w.tables[i], id)
			}
		}
	}
}

// own reports whether only this server may know a feature: it has changed, and no MIX has counted it.
func (c *changes) own(id uint32) bool {
	return c != nil && int(id) < len(c.places) && c.places[id] != 0 && c.base[0].rows[c.places[id]][countAt] == 0
}

// Unshared returns the number of features that have changed since the last MIX.
func (m *Models) Unshared() int {
	if m.changes == nil {
		return 0
	}
	return len(m.changes.ids)
}

// Diff returns what the server has learned, and marks it as sent. It changes nothing that queries read.
func (m *Models) Diff() *Diff {
	c := m.changes
	if c == nil {
		return m.newDiff(0)
	}
	clear(c.later)
	c.diffed = len(c.ids)
	for k := range c.sent {
		c.sent[k].reset()
	}
	var x change
	d := m.newDiff(len(c.ids))
	for i, id := range c.ids {
		x.name = nil
		if c.own(id) {
			x.name = m.index.Name(id)
		}
		x.set(m.tables, id, whole)
		x.subtract(c.base, uint32(i+1))
		d.push(m.index.hashes[id-1], &x)
	}
	return d
}

var whole = [2]float32{1, 1}

// Put adds the result of a MIX to what all servers have in common. numbers maps the result's labels
// to local labels or -1, and is nil for a regression. included reports whether the result has the
// last diff. Put calls common while the models have only the common weights; common may call Evict.
func (m *Models) Put(result *Diff, numbers []int, included bool, common func()) {
	if result.wide {
		m.widen()
	}
	provisional := m.changes.provisional() // revert removes the mark
	rest := m.revert(included)
	if provisional {
		m.agreeOnRival(numbers)
	}
	m.each(result, 0, func(id uint32, x *change) { m.merge(id, x, whole, numbers, m.labels) })
	common()
	m.each(rest, 0, func(id uint32, x *change) {
		m.changes.touch(&m.weights, []uint32{id})
		m.merge(id, x, whole, nil, m.labels)
	})
}

// agreeOnRival corrects the common weights of a model that was loaded with a single label. They are its odds against the next
// label, but each server may have seen a different label next. The first further label of a result counts on all servers.
func (m *Models) agreeOnRival(numbers []int) {
	i := slices.IndexFunc(numbers, func(own int) bool { return own > 0 })
	if i >= 0 && numbers[i] != 1 {
		m.tables[0].relabel(1, numbers[i], m.labels)
	}
}

// merge is table.merge with a factor for each table.
func (w *weights) merge(id uint32, x *change, factors [2]float32, numbers []int, labels int) {
	for k := range w.tables {
		w.tables[k].merge(id, &x.rows[k], x.cells, factors[k], numbers, labels)
	}
}

// revert undoes all changes, and returns those that a MIX result lacks. included has the same meaning as in Put.
func (m *Models) revert(included bool) (rest *Diff) {
	var x change
	c, rest := m.changes, m.newDiff(0)
	for i, id := range c.ids {
		place, before := uint32(i+1), c.base
		if included && i < c.diffed {
			before = c.sent
		}
		if !included || c.later[i] {
			x.name = m.index.Name(id)
			x.set(m.tables, id, whole)
			x.subtract(before, place)
			// A feature that was only rehearsed would come back after an eviction without a count, and so become permanent.
			if count := m.Count(id); x.rows[0][countAt] > 0 || count == 0 || count >= exactCount {
				rest.push(m.index.hashes[id-1], &x)
			}
		}
		for k := range m.tables {
			m.tables[k].set(id, &c.base[k], place)
		}
		c.places[id] = 0
	}
	for k := range c.base {
		c.base[k].reset()
		c.sent[k].reset()
	}
	c.ids, c.later, c.diffed = c.ids[:0], c.later[:0], 0
	return rest
}
