package waiting

import (
	"iter"
	"time"
)

// shelf keeps entries on disk, and in memory if the disk refuses them.
type shelf struct {
	memory memory
	disk   disk
}

// add stores entries. Entries that go to disk get new keys with the same secrets.
func (s *shelf) add(entries []entry, now int64, timeout time.Duration) {
	for len(entries) > 0 {
		n := s.disk.add(entries, now, timeout)
		if n == 0 {
			s.memory.add(entries[0].key, entries[0].Entry)
			n = 1
		}
		entries = entries[n:]
	}
}

// adopt adds an entry of another store to an indexed shelf, unless the shelf already has it.
func (s *shelf) adopt(key Key, e Entry, now int64, timeout time.Duration) {
	key = recordKey(0, key.secret())
	if _, known := s.disk.locate(key.secret()); !known && s.memory.entries[key] == nil {
		s.add([]entry{{e, key}}, now, timeout)
	}
}

// advance returns the entry with key in its previous state, unless it is older than oldest, and raises its state.
func (s *shelf) advance(key Key, oldest int64, to state) (Entry, bool) {
	if s.disk.indexed {
		key = recordKey(0, key.secret())
	}
	if e, ok := s.memory.advance(key, oldest, to); ok {
		return e, true
	}
	return s.disk.advance(key, oldest, to)
}

// pop is like memory.pop, and begins with the disk.
func (s *shelf) pop(oldest int64) (Entry, bool) {
	if e, ok := s.disk.pop(oldest); ok {
		return e, true
	}
	return s.memory.pop(oldest)
}

// appendDue appends the due entries (see memory.due), those on disk first, until list has the given length.
func (s *shelf) appendDue(list []entry, length int, oldest int64) []entry {
	for _, due := range [...]iter.Seq2[Key, Entry]{s.disk.due(oldest), s.memory.due(oldest)} {
		for key, e := range due {
			if len(list) == length {
				return list
			}
			list = append(list, entry{e, key})
		}
	}
	return list
}

// drop removes the entries that are older than oldest or exceed the limits.
func (s *shelf) drop(oldest int64, lost *losses) {
	for e, ok := s.memory.pop(oldest); ok; e, ok = s.memory.pop(oldest) {
		lost.add(1, e.At <= oldest)
	}
	s.disk.drop(oldest, lost)
}

func (s *shelf) clear() {
	s.memory = memory{}
	s.disk.clear()
}

func (s *shelf) count() int { return len(s.memory.entries) + s.disk.waiting }

func (s *shelf) size() int64 { return int64(s.memory.bytes) + s.disk.bytes }
