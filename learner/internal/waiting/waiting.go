// Package waiting keeps data that have been answered until their labels or rewards arrive, so that the model
// can learn from them then.
package waiting

import (
	"encoding/hex"
	"errors"
	"fmt"
	"log/slog"
	"strconv"
	"sync"
	"time"

	"github.com/jubatus/jubatus-go/internal/wire/issuer"
	"github.com/jubatus/jubatus-go/learner/config"
)

// Member is the member of configurations that says for how many seconds predictions wait.
const Member = "label_timeout"

// DefaultTimeout applies without Member.
const DefaultTimeout = time.Hour

const maxSeconds = 366 * 24 * 3600

// ReadTimeout reads Member, and returns the configuration without it.
func ReadTimeout(cfg *config.Value) (timeout time.Duration, rest *config.Value, err error) {
	r := config.ReadLenient(cfg, "")
	if r.OptAny(Member) == nil {
		return DefaultTimeout, cfg, nil
	}
	seconds := r.Float(Member)
	if err = r.Err(); err == nil && !(0 < seconds && seconds <= maxSeconds) {
		err = config.InvalidParameter(fmt.Sprint("0 < ", Member, " <= ", maxSeconds))
	}
	return time.Duration(seconds * float64(time.Second)), cfg.Without(Member), err
}

// ErrUnknown is the error for an id that has no entry.
var ErrUnknown = errors.New("there is no prediction with this id: it has its label already, it is older than " + Member +
	" (an hour by default), there were too many later ones, or the server was restarted without a state directory")

// Engine is an engine that has a store.
type Engine interface {
	// Waiting returns the store, which is always the same, or nil.
	Waiting() *Store
}

// Resumer is an Engine that must know the entries which Open has found.
type Resumer interface {
	// Resume is called after Open, before any call.
	Resume()
}

// Entry is a datum and its answer, as they are encoded.
type Entry struct {
	Data, Answer []byte
	Settled      bool // whether Settle was called
}

// Store keeps entries in memory or, after Open, on disk. It may be used concurrently.
type Store struct {
	now     func() time.Time
	timeout time.Duration
	keeps   bool // whether expired entries stay until Expired returns them

	mu     sync.Mutex
	server issuer.Server
	memory memory // also has what the disk has refused
	disk   disk
	lost   losses
}

// losses counts the entries that were removed without a label or reward.
type losses struct {
	expired   int
	displaced int // before their time, for lack of room
}

func (l *losses) add(n int, overdue bool) {
	if overdue {
		l.expired += n
	} else {
		l.displaced += n
	}
}

// New returns an empty store. Its ids begin with the name of the server, such as 10.0.0.1_9199. With keeps, the
// store drops nothing by itself: the caller must call Expired after each Add.
func New(server string, now func() time.Time, timeout time.Duration, keeps bool) *Store {
	return &Store{server: issuer.Server{Address: server}, now: now, timeout: timeout, keeps: keeps}
}

// Key is the part of an id that a store reads. The server's name does not matter, since a server may restart
// with another address. No entry has the zero key.
type Key [16]byte

// KeyOf returns the key of an id, which is zero if that is not valid.
func KeyOf(id string) (k Key) {
	if text := issuer.Key(id); len(text) == 2*len(k) {
		if _, err := hex.Decode(k[:], []byte(text)); err == nil {
			return k
		}
	}
	return Key{}
}

// SetMember makes further ids contain the server's id in the roster, by which proxies find it at a later address.
func (s *Store) SetMember(id string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.server.Member = id
}

// Open continues with the entries in a directory, and keeps further ones there. It must be called after the
// journal's replay, which may clear the store.
func (s *Store) Open(dir string, log *slog.Logger) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if err := s.disk.open(dir, log); err != nil {
		return fmt.Errorf("read the predictions that wait for labels: %w", errors.Join(err, s.disk.close()))
	}
	return nil
}

// Close writes all entries to the disk. The store then only has those in memory.
func (s *Store) Close() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.disk.close()
}

// oldest returns the time, in nanoseconds since 1970, up to which entries are overdue.
func (s *Store) oldest() int64 { return s.now().UnixNano() - int64(s.timeout) }

// Add keeps copies of a datum and its answer, and returns their id, which cannot be guessed.
func (s *Store) Add(data, answer []byte) (id string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	now, e := s.now().UnixNano(), Entry{Data: data, Answer: answer}
	key, ok := s.disk.add(e, now, s.timeout)
	if !ok {
		key = s.memory.add(e, now)
	}
	s.drop(now - int64(s.timeout))
	return s.server.ID(hex.EncodeToString(key[:]))
}

// state is what has happened to an entry.
type state byte

const (
	fresh state = iota + 1
	settled
	taken
)

// advance returns the entry with a key as it was, unless it is from before a time, and raises its state.
func (s *Store) advance(key Key, oldest int64, to state) (Entry, bool) {
	if e, ok := s.memory.advance(key, oldest, to); ok {
		return e, true
	}
	return s.disk.advance(key, oldest, to)
}

// Take returns the entry with an id and removes it.
func (s *Store) Take(id string) (Entry, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	oldest := s.oldest()
	s.drop(oldest)
	if e, ok := s.advance(KeyOf(id), oldest, taken); ok {
		return e, nil
	}
	return Entry{}, ErrUnknown
}

// Peek returns the entry with an id, which must not be changed, even if it is overdue.
func (s *Store) Peek(id string) (Entry, bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.advance(KeyOf(id), never, fresh)
}

// Settle is like Peek, and marks the entry for later calls.
func (s *Store) Settle(key Key) (Entry, bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.advance(key, never, settled)
}

// Stored passes the entries on disk to a function, the oldest first. That must not use the store.
func (s *Store) Stored(yield func(Key, Entry)) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.disk.each(yield)
}

// Clear removes all entries.
func (s *Store) Clear() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.memory = memory{}
	s.disk.clear()
}

// Expired removes and returns all entries beyond the limits, and up to n that are too old.
func (s *Store) Expired(n int) (expired []Entry) {
	s.mu.Lock()
	defer s.mu.Unlock()
	oldest := s.oldest()
	for _, pop := range [...]func(int64) (Entry, int64, bool){s.disk.pop, s.memory.pop} {
		for {
			limit := oldest
			if len(expired) >= n {
				limit = never
			}
			e, at, ok := pop(limit)
			if !ok {
				break
			}
			s.lost.add(1, at <= oldest)
			expired = append(expired, e)
		}
	}
	return expired
}

// drop removes what is too old or too much.
func (s *Store) drop(oldest int64) {
	if s.keeps {
		return
	}
	for _, at, ok := s.memory.pop(oldest); ok; _, at, ok = s.memory.pop(oldest) {
		s.lost.add(1, at <= oldest)
	}
	s.disk.drop(oldest, &s.lost)
}

// Status removes what has expired or no longer fits the disk, and reports keys of get_status.
func (s *Store) Status(set func(key, value string)) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.disk.measure()
	s.drop(s.oldest())
	set("predictions_waiting", strconv.Itoa(len(s.memory.entries)+s.disk.waiting))
	set("predictions_expired", strconv.Itoa(s.lost.expired))
	set("predictions_displaced", strconv.Itoa(s.lost.displaced))
}
