package waiting

import (
	"container/list"
	"iter"
	"math"
)

// Limits of the entries in memory.
const (
	maxCount = 100_000
	maxBytes = 64 << 20
	overhead = 256 // bytes of an entry besides its content
)

// Times before and after all entries.
const never, always = math.MinInt64, math.MaxInt64

// memory keeps entries until the process ends. The zero value is empty.
type memory struct {
	entries map[Key]*list.Element
	byAge   list.List // of *entry, the oldest first
	bytes   int
}

type entry struct {
	Entry
	key Key
}

func (e *entry) size() int { return len(e.Data) + len(e.Answer) + overhead }

func (m *memory) add(key Key, e Entry) {
	n := len(e.Data)
	both := append(append(make([]byte, 0, n+len(e.Answer)), e.Data...), e.Answer...)
	e.Data, e.Answer = both[:n:n], both[n:]
	x := &entry{e, key}
	if m.entries == nil {
		m.entries = map[Key]*list.Element{}
	}
	m.entries[x.key] = m.byAge.PushBack(x)
	m.bytes += x.size()
}

// advance is like shelf.advance.
func (m *memory) advance(key Key, oldest int64, to state) (Entry, bool) {
	found, ok := m.entries[key]
	if !ok || found.Value.(*entry).At <= oldest {
		return Entry{}, false
	}
	x := found.Value.(*entry)
	e := x.Entry
	x.Settled = x.Settled || to == settled
	if to == taken {
		m.remove(found)
	}
	return e, true
}

// pop removes and returns the oldest entry if it is older than oldest or the limits are exceeded.
func (m *memory) pop(oldest int64) (Entry, bool) {
	first := m.byAge.Front()
	if first == nil || first.Value.(*entry).At > oldest && m.bytes <= maxBytes && len(m.entries) <= maxCount {
		return Entry{}, false
	}
	return m.remove(first).Entry, true
}

// due yields entries, oldest first, while they are older than oldest or the remaining entries are close to the limits.
func (m *memory) due(oldest int64) iter.Seq2[Key, Entry] {
	return func(yield func(Key, Entry) bool) {
		bytes, count := int64(m.bytes), int64(len(m.entries))
		for at := m.byAge.Front(); at != nil; at = at.Next() {
			x := at.Value.(*entry)
			crowded := bytes > nearly(maxBytes) || count > nearly(maxCount)
			early := x.At > oldest && !crowded
			if early || !yield(x.key, x.Entry) {
				return
			}
			bytes -= int64(x.size())
			count--
		}
	}
}

// nearly returns the amount at which entries end early, so that no label is dropped at the limit.
func nearly(limit int64) int64 { return limit - limit/16 }

func (m *memory) remove(at *list.Element) *entry {
	x := m.byAge.Remove(at).(*entry)
	delete(m.entries, x.key)
	m.bytes -= x.size()
	return x
}
