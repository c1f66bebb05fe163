// Package pending keeps data that have been answered until their right answers
// arrive, so that the model can learn from them then.
package pending

import (
	"container/list"
	"crypto/rand"
	"encoding/hex"
	"errors"
	"strings"
	"sync"
	"time"
)

// Limits of a store. If they are exceeded, the oldest entries are dropped.
const (
	Time     = time.Hour
	maxCount = 100_000
	maxBytes = 64 << 20
	overhead = 256 // bytes of an entry besides its content
)

// ErrUnknown is the error for an id that has no entry.
var ErrUnknown = errors.New("there is no prediction with this id: it is more than an hour old, " +
	"there were too many later ones, it has its label already, or the server was restarted")

// Store keeps data with the answers that they got. It may be used concurrently.
type Store struct {
	server string
	now    func() time.Time
	wait   time.Duration
	keeps  bool // whether expired entries stay until Expired returns them

	mu      sync.Mutex
	entries map[string]*list.Element
	byAge   list.List // of entry, the oldest first
	bytes   int
}

// Entry is a datum and its answer, as they are encoded.
type Entry struct{ Data, Answer []byte }

type entry struct {
	Entry
	id    string
	until time.Time
}

func (e *entry) size() int { return len(e.Data) + len(e.Answer) + overhead }

// New returns an empty store. Its ids begin with the name of the server, such as
// 10.0.0.1_9199.
func New(server string, now func() time.Time) *Store {
	return &Store{server: server, now: now, wait: Time, entries: map[string]*list.Element{}}
}

// NewExpiring is like New for entries that expire after another time. The store does not drop
// them: the caller must call Expired after each Add.
func NewExpiring(server string, now func() time.Time, wait time.Duration) *Store {
	s := New(server, now)
	s.wait, s.keeps = wait, true
	return s
}

// Issuer returns the name of the server that issued an id.
func Issuer(id string) (server string, ok bool) {
	i := strings.LastIndexByte(id, '-')
	return id[:max(i, 0)], i > 0
}

// Add keeps copies of a datum and its answer, and returns their id, which cannot
// be guessed.
func (s *Store) Add(data, answer []byte) (id string) {
	var random [12]byte
	rand.Read(random[:]) //nolint:errcheck // it never fails
	id = s.server + "-" + hex.EncodeToString(random[:])
	both := append(append(make([]byte, 0, len(data)+len(answer)), data...), answer...)
	e := &entry{id: id, Entry: Entry{both[:len(data):len(data)], both[len(data):]}}

	s.mu.Lock()
	defer s.mu.Unlock()
	now := s.now()
	e.until = now.Add(s.wait)
	s.entries[id] = s.byAge.PushBack(e)
	s.bytes += e.size()
	s.drop(now)
	return id
}

// Take returns the entry with an id and removes it.
func (s *Store) Take(id string) (Entry, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	now := s.now()
	s.drop(now)
	found, ok := s.entries[id]
	if !ok || !now.Before(found.Value.(*entry).until) {
		return Entry{}, ErrUnknown
	}
	return s.remove(found).Entry, nil
}

// Peek returns the entry with an id, which must not be changed, or false if there is none.
func (s *Store) Peek(id string) (Entry, bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if found, ok := s.entries[id]; ok {
		return found.Value.(*entry).Entry, true
	}
	return Entry{}, false
}

// Clear removes all entries.
func (s *Store) Clear() {
	s.mu.Lock()
	defer s.mu.Unlock()
	clear(s.entries)
	s.byAge.Init()
	s.bytes = 0
}

// Expired removes and returns all entries beyond the limits, and up to n that are too old.
func (s *Store) Expired(n int) (expired []Entry) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for now := s.now(); s.full() || len(expired) < n && s.overdue(now); {
		expired = append(expired, s.remove(s.byAge.Front()).Entry)
	}
	return expired
}

// drop removes what is too old or too much.
func (s *Store) drop(now time.Time) {
	for !s.keeps && (s.full() || s.overdue(now)) {
		s.remove(s.byAge.Front())
	}
}

func (s *Store) full() bool { return s.bytes > maxBytes || s.byAge.Len() > maxCount }

// overdue reports whether the oldest entry is too old.
func (s *Store) overdue(now time.Time) bool {
	first := s.byAge.Front()
	return first != nil && !now.Before(first.Value.(*entry).until)
}

func (s *Store) remove(at *list.Element) *entry {
	e := s.byAge.Remove(at).(*entry)
	delete(s.entries, e.id)
	s.bytes -= e.size()
	return e
}
