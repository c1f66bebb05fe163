// Package waiting keeps data that have been answered until their labels or rewards arrive, so that the model
// can learn from them then.
package waiting

import (
	"encoding/binary"
	"encoding/hex"
	"errors"
	"fmt"
	"log/slog"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/jubatus/jubatus-go/learner/engine/config"
	"github.com/jubatus/jubatus-go/rpc/outcome"
	"github.com/jubatus/jubatus-go/rpc/wire"
)

// Member is the configuration key that sets how many seconds predictions wait for their labels.
const Member = "label_timeout"

// DefaultTimeout is the label timeout if the configuration lacks Member.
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
var ErrUnknown = fmt.Errorf("%w: it has its label already, it is older than %s (an hour by default), too many others were waiting, "+
	"or the server was restarted without a state directory", outcome.NoPrediction, Member)

// Entry is a datum and its answer, as they are encoded.
type Entry struct {
	Data, Answer []byte
	At           int64 // the present wall time less the entry's age, in nanoseconds since 1970
	Settled      bool  // whether Settle was called, or the entry must not get the default label
	Inherited    bool  // whether another store has issued its id
}

// Store keeps entries in memory or, after Open, on disk. It may be used concurrently.
type Store struct {
	clock   func() time.Time
	timeout time.Duration
	keeps   bool // whether expired entries stay until Expired returns them

	arrivals arrivals
	durability

	moving sync.RWMutex // held while entries are on their way to another store, so that none is taken twice

	mu        sync.Mutex
	aligned   time.Time // when the times of the entries last agreed with the wall clock, or zero; see now
	server    wire.Issuer
	shelf     // the entries whose ids this store issued
	inherited shelf
	copies    shelf // a challenger's answers to the current model's predictions
	lost      losses
	late      late
	feed      feed
	outage    outage

	mirrors Mirrors

	preserving atomic.Bool
	wasCrowded atomic.Bool   // the latest result of Crowded
	added      chan struct{} // receives a value after new entries or labels; see AwaitExpiring
	filled     chan struct{} // receives a value after new entries; see AwaitEntries
}

// losses counts the entries that were removed without a label or reward.
type losses struct {
	expired   int
	displaced int // removed early for lack of room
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
	s := &Store{server: wire.Issuer{Address: server}, clock: now, timeout: timeout, keeps: keeps, added: make(chan struct{}, 1)}
	s.inherited.disk.indexed = true
	s.copies.disk.indexed = true
	s.late.labels.disk.indexed = true
	s.mirrors.newMirror = s.newMirror

	s.filled = make(chan struct{}, 1)
	s.feed.changed = make(chan struct{}, 1)
	s.dirtied = make(chan struct{}, 1)
	for _, x := range s.shelves() {
		x.disk.dirtied = s.dirtied
	}
	return s
}

func (s *Store) shelves() []*shelf {
	return []*shelf{&s.shelf, &s.inherited, &s.copies, &s.late.labels}
}

// predictionShelves returns all shelves except that of the labels.
func (s *Store) predictionShelves() []*shelf { return []*shelf{&s.shelf, &s.inherited, &s.copies} }

// Key is the part of an id that a store reads. The server's name does not matter, since a server may restart
// with another address. No entry has the zero key.
type Key [wire.PredictionKeyLength / 2]byte

func (k Key) position() int64 { return int64(binary.BigEndian.Uint64(k[:])) }

// secret returns the random part of a key.
func (k Key) secret() uint64 { return binary.BigEndian.Uint64(k[8:]) }

// KeyOf returns the key of id, or the zero key if id is invalid.
func KeyOf(id string) (k Key) {
	if text := wire.PredictionKey(id); len(text) == 2*len(k) {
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

// Suffixes of the sibling directories of the directory with a store's own entries.
const (
	inheritedSuffix = "-inherited"
	copiesSuffix    = "-copies"
	labelsSuffix    = "-labels"
)

// Open loads the entries in dir and its siblings, and stores new entries there. It must be called after the journal's
// replay, which may clear the store.
func (s *Store) Open(dir string, log *slog.Logger) error {
	defer s.announceEntries()
	s.mu.Lock()
	defer s.mu.Unlock()
	now := s.now().UnixNano()
	err := errors.Join(s.disk.open(dir, log), s.inherited.disk.open(dir+inheritedSuffix, log), s.copies.disk.open(dir+copiesSuffix, log),
		s.late.labels.disk.open(dir+labelsSuffix, log))
	if err != nil {
		return fmt.Errorf("read the predictions that wait for labels: %w", errors.Join(err, s.close()))
	}

	s.outage.movedAt = now
	for _, x := range s.predictionShelves() {
		s.outage.moved = max(s.outage.moved, x.disk.restoreAges(now))
	}
	s.saveAges(now, s.outage.savedPaused)
	s.late.labels.disk.retainLabels(now-int64(s.timeout), now)
	for _, id := range s.late.replayed {
		s.finish(id)
	}
	return nil
}

// Close writes all entries to the disk. The store then only has those in memory.
func (s *Store) Close() error {
	err := errors.Join(s.mirrors.close(), s.Sync())
	s.mu.Lock()
	defer s.mu.Unlock()
	s.saveAges(s.now().UnixNano(), true)
	return errors.Join(err, s.close())
}

func (s *Store) close() error {
	return errors.Join(s.disk.close(), s.inherited.disk.close(), s.copies.disk.close(), s.late.labels.disk.close())
}

// oldest returns the time, in nanoseconds since 1970, up to which entries are overdue.
func (s *Store) oldest() int64 { return s.oldestAt(s.now().UnixNano()) }

// oldestAt is like oldest for the latest result of now.
func (s *Store) oldestAt(now int64) int64 { return now - int64(s.outage.pending+s.timeout) }

// state is what has happened to an entry.
type state byte

const (
	fresh state = iota + 1
	settled
	taken
)

// find is like shelf.advance, but looks for id on whichever shelf has it.
func (s *Store) find(id string, oldest int64, to state) (Entry, bool) {
	key := KeyOf(id)
	if strings.HasPrefix(id, copyPrefix) {
		return s.copies.advance(key, oldest, to)
	}
	if e, ok := s.advance(key, oldest, to); ok {
		return e, true
	}
	e, ok := s.inherited.advance(key, oldest, to)
	e.Inherited = ok
	return e, ok
}

// Take returns the entry with an id and removes it, unless it is one that Due has returned.
func (s *Store) Take(id string) (Entry, error) {
	s.moving.RLock()
	defer s.moving.RUnlock()
	s.mu.Lock()
	defer s.mu.Unlock()
	oldest, to := s.oldest(), taken
	if id != "" && s.late.learning[KeyOf(id).secret()] == id {
		oldest, to = never, fresh // Finish removes it
	}
	s.drop(oldest)
	if e, ok := s.find(id, oldest, to); ok {
		if to == taken {
			s.ending()
			s.feed.end(KeyOf(id))
		}
		return e, nil
	}
	return Entry{}, ErrUnknown
}

// Peek returns the entry with an id, even if it is overdue. The caller must not modify the entry. Its time is when the
// answer was given, or earlier if there has been an outage since.
func (s *Store) Peek(id string) (Entry, bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.now() // corrects Entry.At if the wall clock has jumped
	e, found := s.find(id, never, fresh)
	e.At = s.outage.earliestTime(e)
	return e, found
}

const copyPrefix = "copy-"

// CopyID returns the id under which a store finds the entry that Copy has added for another id.
func CopyID(id string) string { return copyPrefix + wire.PredictionKey(id) }

// Copy keeps this model's answer to a prediction that another model has made with an id.
func (s *Store) Copy(id string, e Entry) {
	defer s.announceEntries()
	s.mu.Lock()
	defer s.mu.Unlock()
	s.copies.adopt(KeyOf(id), e, s.now().UnixNano(), s.timeout)
	s.drop(s.oldest())
}

// Settle is like Peek for an entry that is not inherited, and marks it for later calls.
func (s *Store) Settle(key Key) (Entry, bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	defer s.ending()
	return s.advance(key, never, settled)
}

// Stored calls yield for each entry on disk that is not inherited, oldest first. yield must not use the store.
func (s *Store) Stored(yield func(Key, Entry)) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for key, e := range s.disk.from(0) {
		yield(key, e)
	}
}

// Clear removes all entries for good, unless Preserve is running.
func (s *Store) Clear() {
	if s.Preserving() {
		return
	}

	s.mirrors.clear() // clear mirrors first, so that none is taken over afterwards
	s.mu.Lock()
	for _, x := range s.shelves() {
		x.clear()
	}
	s.feed.close()
	s.late.seen = labelsSeen{}
	log := s.disk.log
	s.mu.Unlock()

	if err := s.Sync(); err != nil {
		log.Warn("cleared predictions may return after a power failure: " + err.Error())
	}
}

// Preserve calls a function that empties the model only to replace it, so that the entries must stay.
func (s *Store) Preserve(empty func() error) error {
	s.preserving.Store(true)
	defer s.preserving.Store(false)
	return empty()
}

// Preserving reports whether Preserve is running.
func (s *Store) Preserving() bool { return s.preserving.Load() }

// Expired removes and returns all entries beyond the limits, and up to n that are too old.
func (s *Store) Expired(n int) (expired []Entry) {
	s.mu.Lock()
	defer s.mu.Unlock()
	oldest := s.oldest()
	for _, from := range [...]*shelf{&s.shelf, &s.inherited} {
		for {
			limit := oldest
			if len(expired) >= n {
				limit = never
			}
			e, ok := from.pop(limit)
			if !ok {
				break
			}
			s.lost.add(1, e.At <= oldest)
			s.ending()
			e.Inherited = from == &s.inherited
			expired = append(expired, e)
		}
	}
	return expired
}

// drop removes the entries that are too old or exceed the limits.
func (s *Store) drop(oldest int64) {
	if s.keeps {
		return
	}
	s.copies.drop(oldest, new(losses)) // no client has their ids
	if s.learnsLate() {
		oldest = never // keep expired entries, which Due returns for learning
	}
	s.shelf.drop(oldest, &s.lost)
	s.inherited.drop(oldest, &s.lost)
}

// Size returns the bytes that HandOver would send.
func (s *Store) Size() int64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.size() + s.inherited.size() + s.late.labels.size()
}

// Status removes what has expired or no longer fits the disk, and reports keys of get_status.
func (s *Store) Status(set func(key, value string)) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.disk.measure()
	s.inherited.disk.measure()
	s.copies.disk.measure()
	s.late.labels.disk.measure()
	s.drop(s.oldest())
	set("predictions_waiting", strconv.Itoa(s.count()+s.inherited.count()))
	set("predictions_expired", strconv.Itoa(s.lost.expired))
	set("predictions_displaced", strconv.Itoa(s.lost.displaced))
	if !s.empty() && s.inOutage(s.now()) {
		set("predictions_paused", "true")
	}
}
