package linear

import (
	"slices"

	"github.com/jubatus/jubatus-go/learner/internal/stacked/flat"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// changes tracks the features that a node has learned from since the last MIX. Their place is their
// index in ids, plus 1.
type changes struct {
	places []uint32 // by feature; 0 if it has not changed
	ids    []uint32
	later  []bool  // like ids: whether a feature has changed since the last diff
	base   []table // by place: what all nodes have in common
	sent   []table // by place: the features as they were for the last diff
}

func newChanges(tables int, wide bool) *changes {
	return &changes{base: newWeights(tables, wide).tables, sent: newWeights(tables, wide).tables}
}

// touch records that some features are about to change.
func (c *changes) touch(w *weights, ids []uint32) {
	if missing := w.index.Len() + 1 - len(c.places); missing > 0 {
		c.places = append(c.places, make([]uint32, missing)...)
	}
	for _, id := range ids {
		if place := c.places[id]; place != 0 {
			c.later[place-1] = true
		} else if id != 0 {
			c.ids, c.later = append(c.ids, id), append(c.later, true)
			c.places[id] = uint32(len(c.ids))
			for i := range c.base {
				c.base[i].set(c.places[id], &w.tables[i], id)
			}
		}
	}
}

// Unshared returns the number of features that have changed since the last MIX.
func (m *Models) Unshared() int {
	if m.changes == nil {
		return 0
	}
	return len(m.changes.ids)
}

// Diff is what one node, or all, have learned since the last MIX.
type Diff struct{ weights }

// Diff returns what the node has learned, and marks it as sent. It changes nothing that queries read.
func (m *Models) Diff() *Diff {
	d := &Diff{newWeights(len(m.tables), m.wide())}
	c := m.changes
	if c == nil {
		return d
	}
	clear(c.later)
	c.sent = newWeights(len(m.tables), m.wide()).tables
	for i, id := range c.ids {
		d.index.push(m.index.hashes[id-1], m.index.Name(id))
		for k, place := 0, uint32(i+1); k < len(m.tables); k++ {
			c.sent[k].set(place, &m.tables[k], id)
			d.tables[k].set(place, &m.tables[k], id)
			d.tables[k].merge(place, &c.base[k], place, -1, nil, m.labels)
		}
	}
	return d
}

// Put adds the result of a MIX to what all nodes have in common. numbers has the own label for each of the
// result, or -1, and is nil for a regression. included reports whether the result has the last diff.
func (m *Models) Put(result *Diff, numbers []int, included bool) {
	if result.wide() {
		m.widen()
	}
	c, rest := m.changes, newWeights(len(m.tables), m.wide()).tables
	var ids []uint32 // of the features that keep a part of their changes, which is in rest
	for i, id := range c.ids {
		place, before := uint32(i+1), c.base
		if included && int(place) < len(c.sent[0].rows) {
			before = c.sent
		}
		if !included || c.later[i] {
			ids = append(ids, id)
			for k := range rest {
				rest[k].set(uint32(len(ids)), &m.tables[k], id)
				rest[k].merge(uint32(len(ids)), &before[k], place, -1, nil, m.labels)
			}
		}
		for k := range m.tables {
			m.tables[k].set(id, &c.base[k], place)
		}
		c.places[id] = 0
	}
	for from := uint32(1); int(from) <= result.index.Len(); from++ {
		id := m.adopt(&result.index, from)
		for k := range m.tables {
			m.tables[k].merge(id, &result.tables[k], from, 1, numbers, m.labels)
		}
	}
	m.changes = newChanges(len(m.tables), m.wide())
	m.changes.places = c.places
	m.changes.touch(&m.weights, ids)
	for i, id := range ids {
		for k := range m.tables {
			m.tables[k].merge(id, &rest[k], uint32(i+1), 1, nil, m.labels)
		}
	}
}

// Fold averages diffs. A node counts for a feature by its sum of squared gradients, which is how
// much it has learned about it.
type Fold struct {
	sum    weights
	totals [][]float32 // of the nodes' shares, by table and feature
	labels int
}

// NewFold returns an empty fold for n models.
func NewFold(n int) *Fold { return &Fold{sum: newWeights(n, false), totals: make([][]float32, n)} }

// Add adds a diff. numbers has the fold's label for each of the diff, as for Put, and labels is how many the fold has.
func (f *Fold) Add(d *Diff, numbers []int, labels int) {
	if !f.sum.wide() && (d.wide() || labels > 2) {
		f.sum.tables[0].widen(f.labels)
	}
	f.labels = labels
	for from := uint32(1); int(from) <= d.index.Len(); from++ {
		id := f.sum.adopt(&d.index, from)
		for k := range f.totals {
			share := min(max(d.tables[k].rows[from][squaresAt], 1e-9), 1e9)
			f.sum.tables[k].merge(id, &d.tables[k], from, share, numbers, labels)
			if int(id) > len(f.totals[k]) {
				f.totals[k] = append(f.totals[k], 0)
			}
			f.totals[k][id-1] += share
		}
	}
}

// Result returns the average.
func (f *Fold) Result() *Diff {
	for k, totals := range f.totals {
		for i, total := range totals {
			f.sum.tables[k].scale(uint32(i+1), 1/total)
			totals[i] = 1
		}
	}
	return &Diff{f.sum}
}

// Wide reports whether the diff has weights for each label, not one for the log odds of two.
func (d *Diff) Wide() bool { return d.wide() }

// Append appends [index, table…].
func (w *weights) Append(b []byte) []byte {
	b = w.index.append(mpack.AppendArrayHeader(b, 1+len(w.tables)))
	for i := range w.tables {
		b = w.tables[i].append(b)
	}
	return b
}

// ReadDiff reads what Diff.Append wrote for n models and some labels.
func ReadDiff(d *mpack.Decoder, n, labels int) *Diff {
	d.ArrayOf(1 + n)
	w := weights{index: readIndex(d)}
	for range n {
		w.tables = append(w.tables, readTable(d, w.index.Len()+1, labels))
	}
	flat.Require(d, n == 1 || !slices.ContainsFunc(w.tables, func(t table) bool { return t.wide }))
	return &Diff{w}
}

// Pack appends [weights, changed features, [their common table…]].
func (m *Models) Pack(b []byte) []byte {
	c := m.changes
	if c == nil {
		c = newChanges(len(m.tables), m.wide())
	}
	b = flat.Append(m.Append(mpack.AppendArrayHeader(b, 3)), c.ids)
	b = mpack.AppendArrayHeader(b, len(c.base))
	for i := range c.base {
		b = c.base[i].append(b)
	}
	return b
}

// Unpack reads what Pack wrote for n models and some labels. With common, it leaves out the changes
// since the last MIX.
func Unpack(d *mpack.Decoder, n, labels int, shared, common bool) *Models {
	d.ArrayOf(3)
	m := &Models{weights: ReadDiff(d, n, labels).weights, labels: labels}
	c := newChanges(n, m.wide())
	c.ids, c.places = flat.Read[uint32](d), make([]uint32, m.index.Len()+1)
	c.later = make([]bool, len(c.ids))
	d.ArrayOf(n)
	for k := range c.base {
		c.base[k] = readTable(d, len(c.ids)+1, labels)
		flat.Require(d, c.base[k].wide == m.wide())
	}
	flat.Require(d, m.index.rehash())
	for i, id := range c.ids {
		if !flat.Require(d, id > 0 && int(id) < len(c.places) && c.places[id] == 0) {
			return m
		}
		c.places[id] = uint32(i + 1)
		for k := 0; k < n && common; k++ {
			m.tables[k].set(id, &c.base[k], c.places[id])
		}
	}
	if common {
		c = newChanges(n, m.wide())
	}
	if shared {
		m.changes = c
	}
	return m
}
