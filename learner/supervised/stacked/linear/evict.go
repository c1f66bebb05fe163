package linear

import (
	"math"
	"slices"
)

// The use of a feature is its count, of which a part fades with each eviction. It depends only on numbers
// that are the same on all servers after a MIX, to the last bit, so they all evict the same features.

// fading is the share of its use that a feature loses with each eviction.
const fading = 0.2

// Rank is a use, rounded to the upper bits of its float32.
type Rank uint16

const rankShift = 17

// rank returns the rank of a feature, and whether it can be evicted. The hash orders features of similar use.
func (m *Models) rank(id uint32) (r Rank, ok bool) {
	use := m.Count(id)
	ok = use > 0
	if int(id) < len(m.faded) {
		use = max(use-m.faded[id], 0)
	}
	tie := 1 + float32(uint8(m.index.hashes[id-1]>>8))/1024 // below 1/(1-fading), so it never outweighs an eviction's age
	return Rank(math.Float32bits(abs(use*tie)) >> rankShift), ok
}

// Bytes returns the memory of the features, without spare capacity. It depends only on what Pack appends.
func (m *Models) Bytes() int {
	return m.index.Len()*m.fixedBytes() + len(m.index.names) + 4*m.tables[0].used
}

// fixedBytes returns the memory of a feature without its name and its cells.
func (m *Models) fixedBytes() int {
	const indexBytes, rowBytes, spanBytes = 48, 16, 24 // indexBytes covers two slots, hash, end, place and faded count
	if m.wide() {
		return indexBytes + rowBytes + spanBytes
	}
	return indexBytes + rowBytes*len(m.tables)
}

// Cutoff returns the lowest rank that lets Evict free the given bytes. A feature that only this
// server knows counts once for each of the given number of servers.
func (m *Models) Cutoff(bytes, servers int) (cutoff Rank) {
	sizes, fixed := make([]int, 1<<(31-rankShift)), m.fixedBytes()
	for id := uint32(1); int(id) <= m.index.Len(); id++ {
		size := fixed + len(m.index.Name(id))
		if m.wide() {
			size += 4 * int(m.tables[0].spans[id].n)
		}
		if m.changes.own(id) {
			size *= servers
		}
		if r, ok := m.rank(id); ok {
			sizes[r] += size
		}
	}
	for r := 0; r < len(sizes) && bytes > 0; r++ {
		bytes -= sizes[r]
		if sizes[r] > 0 {
			cutoff = Rank(r + 1)
		}
	}
	return cutoff
}

// unused reports whether a feature has no data, as when only a lost diff had it.
func (m *Models) unused(id uint32) bool {
	return !slices.ContainsFunc(m.tables, func(t table) bool { return t.rows[id] != row{} })
}

// Evict removes the features below a rank and yields their names. It also removes unused features. The
// remaining features get new numbers, and their use fades. The models must have no changes that a MIX lacks.
func (m *Models) Evict(cutoff Rank, yield func(name []byte)) {
	kept, faded := make([]uint32, 0, m.index.Len()), make([]float32, 1, m.index.Len()+1)
	for id := uint32(1); int(id) <= m.index.Len(); id++ {
		if r, ok := m.rank(id); ok && r < cutoff {
			yield(m.index.Name(id))
			continue
		}
		if m.unused(id) {
			continue
		}
		var old float32
		if int(id) < len(m.faded) {
			old = m.faded[id]
		}
		kept, faded = append(kept, id), append(faded, old+float32(fading*(m.Count(id)-old)))
	}
	m.index.retain(kept)
	for k := range m.tables {
		m.tables[k].retain(kept)
	}
	m.faded = faded
	if m.changes != nil { // the features have other numbers now
		clear(m.changes.categories)
	}
}
