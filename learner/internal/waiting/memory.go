package waiting

import (
	"container/list"
	"crypto/rand"
	"math"
)

// Limits of the entries in memory.
const (
	maxCount = 100_000
	maxBytes = 64 << 20
	overhead = 256 // bytes of an entry besides its content
)

// never is a time before all entries.
const never = math.MinInt64

// memory keeps entries until the process ends. The zero value is empty.
type memory struct {
	entries map[Key]*list.Element
	byAge   list.List // of *entry, the oldest first
	bytes   int
}

type entry struct {
	Entry
	key Key
	at  int64
}

func (e *entry) size() int { return len(e.Data) + len(e.Answer) + overhead }

func (m *memory) add(e Entry, now int64) (key Key) {
	rand.Read(key[:]) //nolint:errcheck // it never fails
	n := len(e.Data)
	both := append(append(make([]byte, 0, n+len(e.Answer)), e.Data...), e.Answer...)
	x := &entry{Entry{Data: both[:n:n], Answer: both[n:]}, key, now}
	if m.entries == nil {
		m.entries = map[Key]*list.Element{}
	}
	m.entries[x.key] = m.byAge.PushBack(x)
	m.bytes += x.size()
	return x.key
}

// advance is like Store.advance.
func (m *memory) advance(key Key, oldest int64, to state) (Entry, bool) {
	found, ok := m.entries[key]
	if !ok || found.Value.(*entry).at <= oldest {
		return Entry{}, false
	}
	x := found.Value.(*entry)
	e := x.Entry
	if x.Settled = x.Settled || to == settled; to == taken {
		m.remove(found)
	}
	return e, true
}

// pop removes the oldest entry if it is from before a time or beyond the limits, and returns it with its time.
func (m *memory) pop(oldest int64) (e Entry, at int64, ok bool) {
	first := m.byAge.Front()
	if first == nil || first.Value.(*entry).at > oldest && m.bytes <= maxBytes && len(m.entries) <= maxCount {
		return Entry{}, 0, false
	}
	x := m.remove(first)
	return x.Entry, x.at, true
}

func (m *memory) remove(at *list.Element) *entry {
	x := m.byAge.Remove(at).(*entry)
	delete(m.entries, x.key)
	m.bytes -= x.size()
	return x
}
