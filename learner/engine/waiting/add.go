package waiting

import (
	"crypto/rand"
	"encoding/hex"
	"sync"

	"github.com/jubatus/jubatus-go/rpc/wire"
	"github.com/jubatus/jubatus-go/rpc/wire/attemptid"
)

// This file adds new entries. Those that arrive while the store is busy form a group, which the first of their callers
// stores with one write. Callers cannot write in parallel: after a crash, a gap in a file would hide all later records.

// Add keeps copies of a datum and its answer, and returns their id, which cannot be guessed.
func (s *Store) Add(data, answer []byte) (id string) { return s.AddAttempt(0, data, answer) }

// AddAttempt is like Add, but lets Discard find the entry by attempt, unless attempt is 0.
func (s *Store) AddAttempt(attempt attemptid.ID, data, answer []byte) (id string) {
	var random Key
	rand.Read(random[:]) //nolint:errcheck // it never fails
	if attempt != 0 && s.HasDefault() {
		random = recordKey(random.position(), uint64(attempt))
	}

	g, place := s.arrivals.join(entry{Entry{Data: data, Answer: answer}, random})
	if place == 0 {
		s.addGroup(g)
	}
	g.stored.Wait()
	return g.server.ID(hex.EncodeToString(g.entries[place].key[:]))
}

// addGroup stores the open group, which grows until the store is free.
func (s *Store) addGroup(g *group) {
	defer g.stored.Done()
	defer s.announceEntries()
	s.mu.Lock()
	defer s.mu.Unlock()
	s.arrivals.closeGroup()

	g.server = s.server
	now := s.now().UnixNano()

	// Making room would end older predictions before their labels had time to arrive. So the new ids take no label.
	if s.HasDefault() && s.full() {
		s.lost.displaced += len(g.entries)
		return
	}

	for i := range g.entries {
		g.entries[i].At = now
	}
	s.add(g.entries, now, s.timeout)
	for _, e := range g.entries {
		s.feed.add(e.key, e.Entry)
	}
	s.drop(s.oldestAt(now))
}

// group is a batch of entries that are stored with one write. Once it is closed, it belongs to the caller of its first
// entry. The other callers may read it when it is stored.
type group struct {
	entries []entry
	server  wire.Issuer // the issuer in the entries' ids
	stored  sync.WaitGroup
}

// arrivals collects new entries in groups. Its lock is never held during a write.
type arrivals struct {
	mu   sync.Mutex
	open *group // the group that accepts entries, or nil
}

// join adds an entry to the open group or to a new one, and returns its index there.
func (a *arrivals) join(e entry) (g *group, place int) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.open == nil {
		a.open = new(group)
		a.open.stored.Add(1)
	}
	a.open.entries = append(a.open.entries, e)
	return a.open, len(a.open.entries) - 1
}

// closeGroup makes further entries join a new group.
func (a *arrivals) closeGroup() {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.open = nil
}
