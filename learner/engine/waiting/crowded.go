package waiting

// Crowded reports whether the store is so full that new predictions should go to another server. It waits for no disk.
func (s *Store) Crowded() bool {
	// The holder of the lock may be writing to a disk that hangs.
	if !s.mu.TryLock() {
		return s.wasCrowded.Load()
	}
	defer s.mu.Unlock()

	// A store drops overdue entries only when it is used. A store that proxies avoid still has them, so they must not count.
	crowded := s.memory.mostlyFull(s.oldest()) || s.disk.mostlyFull(s.oldest())
	s.wasCrowded.Store(crowded)
	return crowded
}

// full reports whether a shelf with a default label accepts no further predictions.
func (s *shelf) full() bool {
	memoryFull := int64(len(s.memory.entries)) >= admitted(maxCount) || int64(s.memory.bytes) >= admitted(maxBytes)
	diskFull := int64(s.disk.waiting) >= admitted(maxRecords) || s.disk.bytes >= admitted(s.disk.limit)
	return memoryFull || s.disk.waiting > 0 && diskFull
}

// admitted returns the amount at which a store is full. It is below nearly(limit), so that no entry has to end early.
func admitted(limit int64) int64 { return limit - limit/8 }

// mostly returns the amount at which a store is crowded. It is below admitted(limit), so that proxies have time to react.
func mostly(limit int64) int64 { return limit - limit/4 }

// mostlyFull reports whether the entries from after the time oldest fill most of the memory.
func (m *memory) mostlyFull(oldest int64) bool {
	count, bytes := int64(len(m.entries)), int64(m.bytes)
	for at := m.byAge.Front(); count > mostly(maxCount) || bytes > mostly(maxBytes); at = at.Next() {
		x := at.Value.(*entry)
		if x.At > oldest {
			return true
		}
		count--
		bytes -= int64(x.size())
	}
	return false
}

// mostlyFull reports whether the segments with entries from after the time oldest fill most of the log.
func (d *disk) mostlyFull(oldest int64) bool {
	var count, bytes int64
	for _, s := range d.segments {
		if s.last > oldest {
			count += int64(s.waiting)
			bytes += s.end - s.next
		}
	}
	return count > mostly(maxRecords) || bytes > mostly(d.limit)
}
