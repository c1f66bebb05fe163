package waiting

import (
	"encoding/binary"
	"errors"
	"time"

	"github.com/jubatus/jubatus-go/internal/wait"
)

// This file collects the changes of a store for its Mirror on another machine.

// Changes describes what has happened to a store during an interval.
type Changes struct {
	Time  int64  // when they were collected, by the clock of their entries, which stands still during an outage
	Added []byte // a batch of predictions and labels, as for Inherit
	Ended []byte // the secrets of the predictions that the mirror must drop, in 8 bytes each
}

func (c *Changes) size() int { return len(c.Added) + len(c.Ended) }

// maxFeed is how many bytes of changes can wait for a mirror.
const maxFeed = 32 << 20

// ErrFeedEnded means that a mirror can no longer follow its store.
var ErrFeedEnded = errors.New("the predictions were cleared, or have changed faster than they could be copied")

// feed buffers the changes that a mirror has not received yet.
type feed struct {
	open    bool
	pending Changes
	backlog []cursor // cursors over the entries that predate the feed
	lag     int64    // by how much the times of the store's entries have moved; times in Changes do not move

	changed chan struct{} // receives a value after each change, even if the feed is not open
}

// accepts notes a change, and reports whether the feed needs it.
func (f *feed) accepts() bool {
	wait.Wake(f.changed)
	if f.pending.size() > maxFeed {
		f.close()
	}
	return f.open
}

func (f *feed) add(key Key, e Entry) {
	if f.accepts() {
		e.At -= f.lag
		f.pending.Added = appendEntry(f.pending.Added, key, e)
	}
}

func (f *feed) end(key Key) {
	if f.accepts() {
		f.pending.Ended = binary.BigEndian.AppendUint64(f.pending.Ended, key.secret())
	}
}

func (f *feed) close() {
	f.open = false
	f.pending = Changes{}
	f.backlog = nil
}

// BeginFeed makes NextChanges return all entries on disk except copies, and all further changes.
func (s *Store) BeginFeed() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.feed.close()
	s.feed.open = true
	s.feed.backlog = []cursor{{shelf: &s.shelf}, {shelf: &s.inherited}, {shelf: &s.late.labels}}
}

// EndFeed drops the changes that wait for NextChanges, and collects no others.
func (s *Store) EndFeed() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.feed.close()
}

// Changed returns a channel that receives a value when there may be changes for a mirror.
func (s *Store) Changed() <-chan struct{} { return s.feed.changed }

// NextChanges returns the changes since its last call. more is set if it has left out entries from before BeginFeed.
func (s *Store) NextChanges() (c Changes, more bool, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.feed.open {
		return c, false, ErrFeedEnded
	}

	c, s.feed.pending = s.feed.pending, Changes{}
	c.Time = s.oldest() + int64(s.timeout)
	c.Time -= s.feed.lag
	var earlier []byte
	for len(s.feed.backlog) > 0 && len(earlier) < batchSize {
		next := &s.feed.backlog[0]
		if earlier = s.appendBacklog(earlier, next); next.done {
			s.feed.backlog = s.feed.backlog[1:]
		}
	}
	c.Added = append(ForClock(earlier, -time.Duration(s.feed.lag)), c.Added...)
	return c, len(s.feed.backlog) > 0, nil
}

// appendBacklog fills a batch with the entries on disk at c, except those that are being learned.
func (s *Store) appendBacklog(batch []byte, c *cursor) []byte {
	for key, e := range c.shelf.disk.from(c.position) {
		if len(batch) >= batchSize {
			return batch
		}
		c.position = key.position() + e.recordSize()
		if _, learning := s.late.learning[key.secret()]; !learning {
			batch = s.appendWithLabel(batch, c.shelf, key, e)
		}
	}
	c.done = true
	return batch
}

// Count removes what has expired, and returns how many predictions wait.
func (s *Store) Count() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.drop(s.oldest())
	return s.count() + s.inherited.count()
}

// Abandon removes all predictions for good, because another store has taken them over from a mirror.
func (s *Store) Abandon() error {
	s.mu.Lock()
	s.clear()
	s.inherited.clear()
	s.late.labels.clear()
	s.feed.close()
	s.mu.Unlock()
	return s.Sync()
}
