package retention

import "container/list"

func (x *Index) isFull() bool { return x.Len() >= x.capacity() }

func (x *Index) isCrowded() bool { return x.Len() >= x.usual || x.isFull() }

// makeRoom evicts entries to make room for a new id, and reports whether the id may be added.
func (x *Index) makeRoom() bool {
	if !x.isCrowded() {
		return true
	}
	if x.limit == Plain {
		x.remove(x.leastRecent())
		return true
	}

	// Evicting up to two ids for each new one shrinks a table that has grown back to its usual size.
	replaced := x.evictSilent()
	for range 2 {
		if x.isCrowded() && x.evictOnProbation() {
			replaced = true
		}
	}
	return replaced || !x.isFull()
}

// leastRecent returns the entry that has had no update for the longest time. The index must not be empty.
func (x *Index) leastRecent() *entry {
	a, b := back(x.probation), back(x.established)
	if a == nil || b != nil && b.last < a.last {
		return b
	}
	return a
}

// evictSilent examines one established id, evicts it if it has gone silent, and reports whether it did.
func (x *Index) evictSilent() bool {
	e := back(x.established)
	if e == nil {
		return false
	}
	if e.hour == 0 {
		e.hour = uint32(x.hour)
	}

	silent := x.clock-e.last > max(silentGaps*e.gap, uint64(x.usual))
	recent := x.hour <= uint64(e.hour)+matureHours
	spared := e.updates >= mature && recent && !x.isFull()
	if !silent || spared {
		x.established.MoveToFront(x.established.Back()) // a slow id must not hide the silent ones behind it
		return false
	}
	x.remove(e)
	return true
}

// evictOnProbation evicts the least recently updated id on probation, unless the id deserves more time.
func (x *Index) evictOnProbation() bool {
	e := back(x.probation)
	if e == nil || x.clock-e.last <= x.probes.grace(x.clock) {
		return false
	}

	// However many ids are established, new ones need room to wait for their next updates.
	if x.probation.Len() < x.usual/2 && !x.isFull() {
		return false
	}
	x.remove(e)
	return true
}

func (x *Index) remove(e *entry) {
	x.listOf(e).Remove(x.entries[e.id])
	delete(x.entries, e.id)
	x.evict(e.id)
}

// back returns the last entry of a list, or nil.
func back(l *list.List) *entry {
	if l.Len() == 0 {
		return nil
	}
	return l.Back().Value.(*entry)
}
