package graph

// table stores rows by id. Each row has a slot, a small dense number
// that does not change until the row is removed; then it is reused.
type table[K comparable, T any] struct {
	slots map[K]uint32
	rows  []T
	free  []uint32
}

// find returns the slot of an id.
func (t *table[K, T]) find(id K) (slot uint32, ok bool) {
	slot, ok = t.slots[id]
	return slot, ok
}

// get returns the row of an id, or nil if there is none. It is valid until the
// next add.
func (t *table[K, T]) get(id K) *T {
	slot, ok := t.slots[id]
	if !ok {
		return nil
	}
	return &t.rows[slot]
}

// add adds a row for a new id.
func (t *table[K, T]) add(id K, row T) uint32 {
	if t.slots == nil {
		t.slots = map[K]uint32{}
	}
	var slot uint32
	if n := len(t.free); n > 0 {
		slot = t.free[n-1]
		t.free = t.free[:n-1]
		t.rows[slot] = row
	} else {
		slot = uint32(len(t.rows))
		t.rows = append(t.rows, row)
	}
	t.slots[id] = slot
	return slot
}

// remove removes the row of an id.
func (t *table[K, T]) remove(id K) {
	slot, ok := t.slots[id]
	if !ok {
		return
	}
	var zero T
	t.rows[slot] = zero
	t.free = append(t.free, slot)
	delete(t.slots, id)
}

// len returns the number of rows.
func (t *table[K, T]) len() int { return len(t.slots) }
