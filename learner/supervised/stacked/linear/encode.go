package linear

import (
	"slices"
	"unsafe"

	"github.com/jubatus/jubatus-go/learner/supervised/stacked/flat"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// largest is the limit of all numbers, so that no score overflows.
const largest = 1e25

// append appends [rows] or, if the table is wide, [rows, lengths, cells]. The length of a feature's
// cells is doubled, and 1 is added if they are dense.
func (t *table) append(b []byte) []byte {
	numbers := unsafe.Slice((*float32)(unsafe.Pointer(unsafe.SliceData(t.rows))), len(row{})*len(t.rows))
	if !t.wide {
		return flat.Append(mpack.AppendArrayHeader(b, 1), numbers)
	}
	lengths := make([]uint32, len(t.spans))
	for id, s := range t.spans {
		lengths[id] = 2 * s.n
		if s.dense {
			lengths[id]++
		}
	}
	b = flat.Append(flat.Append(mpack.AppendArrayHeader(b, 3), numbers), lengths)
	b = mpack.AppendRawHeader(b, 4*t.used)
	for id := range t.spans {
		b = flat.AppendPart(b, t.of(uint32(id)))
	}
	return b
}

// readTable reads what append wrote for n features and the given number of labels.
func readTable(d *mpack.Decoder, n, labels int) (t table) {
	parts := d.Array()
	numbers := flat.Within[float32](d, largest)
	if !flat.Require(d, len(numbers) == len(row{})*n && (parts == 3 || parts == 1 && labels <= 2)) {
		return table{}
	}
	t.rows = unsafe.Slice((*row)(unsafe.Pointer(unsafe.SliceData(numbers))), n)
	flat.Require(d, !slices.ContainsFunc(t.rows, func(r row) bool { return r[squaresAt] < 0 || r[countAt] < 0 }))
	if parts == 1 {
		return t
	}
	lengths, at := flat.Read[uint32](d), uint64(0)
	t.wide, t.cells, t.spans = true, flat.Within[float32](d, largest), make([]span, len(lengths))
	for id, length := range lengths {
		t.spans[id] = span{at, length / 2, length / 2, length%2 == 1}
		if at += uint64(length / 2); !flat.Require(d, at <= uint64(len(t.cells)) && t.valid(uint32(id), labels)) {
			break
		}
	}
	if t.used = len(t.cells); !flat.Require(d, len(lengths) == n && at == uint64(t.used)) {
		return table{}
	}
	return t
}

// valid reports whether all cells of a feature are for label numbers below labels.
func (t *table) valid(id uint32, labels int) bool {
	cells := t.of(id)
	if t.spans[id].dense {
		return len(cells)%(2*denseStep) == 0 && len(cells)/2 < labels+denseStep &&
			!slices.ContainsFunc(cells[min(2*labels, len(cells)):], func(x float32) bool { return x != 0 })
	}
	for i := 0; i < len(cells); i += 3 {
		if !(0 <= cells[i] && cells[i] < float32(labels)) {
			return false
		}
	}
	return len(cells)%3 == 0
}

// Pack appends [index, [table…], faded counts, changed features, [their common table…]].
func (m *Models) Pack(b []byte) []byte {
	c := m.changes
	if c == nil {
		c = newChanges(len(m.tables), m.wide())
	}
	b = appendTables(m.index.append(mpack.AppendArrayHeader(b, 5)), m.tables)
	return appendTables(flat.Append(flat.Append(b, m.faded), c.ids), c.base)
}

func appendTables(b []byte, tables []table) []byte {
	b = mpack.AppendArrayHeader(b, len(tables))
	for i := range tables {
		b = tables[i].append(b)
	}
	return b
}

// readTables reads what appendTables wrote for n models and the given numbers of features and labels.
func readTables(d *mpack.Decoder, n, features, labels int) []table {
	d.ArrayOf(n)
	tables := make([]table, n)
	for k := range tables {
		tables[k] = readTable(d, features+1, labels)
		flat.Require(d, n == 1 || !tables[k].wide)
	}
	return tables
}

// Unpack reads what Pack wrote for n models and the given number of labels. With common, it leaves
// out the changes since the last MIX.
func Unpack(d *mpack.Decoder, n, labels int, shared, common bool) *Models {
	d.ArrayOf(5)
	m := &Models{weights: weights{index: readIndex(d)}, labels: labels}
	m.tables, m.faded = readTables(d, n, m.index.Len(), labels), flat.Within[float32](d, largest)
	c := newChanges(n, m.wide())
	c.ids, c.places = flat.Read[uint32](d), make([]uint32, m.index.Len()+1)
	c.later, c.base = make([]bool, len(c.ids)), readTables(d, n, len(c.ids), labels)
	flat.Require(d, c.base[0].wide == m.wide() && m.index.rehash(0))
	if d.Err() != nil {
		return m
	}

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
		provisional := c.provisional()
		c = newChanges(n, m.wide())
		if provisional {
			c.markProvisional()
		}
	}
	if shared {
		m.changes = c
	}
	return m
}
