package waiting

import (
	"crypto/rand"
	"errors"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"time"

	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// This file moves entries between stores. An entry keeps its id, which the receiver finds by the secret in it.

// batchSize is the size in bytes after which a batch takes no further entry.
const batchSize = 256 << 10

// HandOver passes all entries except copies to send, in batches for another store's Inherit. It removes each batch for
// which send has succeeded.
//
// A prediction's label is in the same batch, because the next batch may go to another store. All labels follow once
// more at the end, because some discard attempts that have not arrived yet.
func (s *Store) HandOver(send func(batch []byte) error) error {
	for _, from := range [...]*shelf{&s.shelf, &s.inherited, &s.late.labels} {
		for c := (cursor{shelf: from}); !c.done; {
			if err := s.handOverBatch(&c, send); err != nil {
				return err
			}
		}
	}
	return nil
}

// cursor reads a shelf in batches.
type cursor struct {
	shelf    *shelf
	position int64 // position in the log on disk
	done     bool
}

func (s *Store) handOverBatch(c *cursor, send func([]byte) error) error {
	s.moving.Lock()
	defer s.moving.Unlock()
	s.mu.Lock()
	s.postpone(s.now()) // the times in the batch must give the entries' ages
	keys, batch := s.nextBatch(c)
	s.mu.Unlock()
	if len(keys) == 0 {
		c.done = true
		return nil
	}
	if err := send(batch); err != nil {
		return err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, key := range keys {
		c.shelf.advance(key, never, taken)
	}
	s.revision.Add(1)
	return nil
}

// nextBatch returns the next entries at c with their keys. Those in memory must be removed before the next call.
func (s *Store) nextBatch(c *cursor) (keys []Key, batch []byte) {
	add := func(key Key, e Entry) {
		keys = append(keys, key)
		batch = s.appendWithLabel(batch, c.shelf, key, e)
	}

	for key, e := range c.shelf.disk.from(c.position) {
		add(key, e)
		c.position = key.position() + e.recordSize()
		if len(batch) >= batchSize {
			break
		}
	}
	for at := c.shelf.memory.byAge.Front(); at != nil && len(batch) < batchSize; at = at.Next() {
		x := at.Value.(*entry)
		add(x.key, x.Entry)
	}
	return keys, batch
}

// appendWithLabel appends an entry of a shelf to a batch, after its label if it has one.
func (s *Store) appendWithLabel(batch []byte, from *shelf, key Key, e Entry) []byte {
	if from != &s.late.labels {
		if label := s.labelOf(key); label != nil {
			batch = appendEntry(batch, key, labelEntry(key, e, label))
		}
	}
	return appendEntry(batch, key, e)
}

// appendEntry appends [secret, time, settled, datum, answer]. A batch is a sequence of these.
func appendEntry(b []byte, key Key, e Entry) []byte {
	b = mpack.AppendUint(mpack.AppendArrayHeader(b, 5), key.secret())
	b = mpack.AppendBool(mpack.AppendInt(b, e.At), e.Settled)
	return mpack.AppendRaw(mpack.AppendRaw(b, e.Data), e.Answer)
}

// readEntry reads what appendEntry wrote.
func readEntry(r *mpack.Reader) (key Key, e Entry, err error) {
	var secret uint64
	d := mpack.Decode(r)
	d.Tuple(&secret, &e.At, &e.Settled, &e.Data, &e.Answer)
	return recordKey(0, secret), e, d.Err()
}

// ForClock returns a batch of HandOver for a store whose clock is ahead by offset, so that the entries keep their ages.
func ForClock(batch []byte, offset time.Duration) []byte {
	var shifted []byte
	for r := mpack.NewReader(batch); r.Len() > 0; {
		key, e, _ := readEntry(&r) // HandOver has just written it
		e.At += int64(offset)
		shifted = appendEntry(shifted, key, e)
	}
	return shifted
}

// Inherit adds a batch of another store's HandOver. A batch that arrives twice counts once.
func (s *Store) Inherit(batch []byte) error {
	defer s.announceEntries()
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.inherit(batch, 0)
}

// inherit is like Inherit for a batch from a store whose clock is behind by the given nanoseconds.
func (s *Store) inherit(batch []byte, behind int64) error {
	now := s.now().UnixNano()
	for r := mpack.NewReader(batch); r.Len() > 0; {
		key, e, err := readEntry(&r)
		if err != nil {
			return err
		}
		to, latest := &s.inherited, now
		if !s.keeps && isLabel(e) { // the choice of a bandit may lack a datum, too
			to, latest = &s.late.labels, now+int64(discardGrace)
		}
		e.At = min(e.At+behind, latest) // an entry from the future would hold up all later ones
		to.adopt(key, e, now, s.timeout)
		s.feed.add(key, e)
	}
	s.drop(s.oldest())
	s.revision.Add(1)
	return nil
}

// claimedSuffix begins the suffix of a directory that a store has taken from another one, and not inherited yet.
const claimedSuffix = "-claimed-"

// Claim inherits the entries in the directories of stores that no server uses anymore, and removes the directories. It
// also completes the claims of an earlier process. The store is open, and on the same file system.
func (s *Store) Claim(abandoned []string) (err error) {
	s.mu.Lock()
	own, log := s.disk.dir, s.disk.log
	s.mu.Unlock()
	for _, dir := range abandoned {
		for _, from := range []string{dir, dir + inheritedSuffix, dir + labelsSuffix} {
			// Of several servers that start at once, one succeeds.
			if failed := os.Rename(from, own+claimedSuffix+rand.Text()); !errors.Is(failed, fs.ErrNotExist) {
				err = errors.Join(err, failed)
			}
		}
	}
	names, _ := fs.Glob(os.DirFS(filepath.Dir(own)), filepath.Base(own)+claimedSuffix+"*") // the pattern is valid
	for _, name := range names {
		err = errors.Join(err, s.inheritDirectory(filepath.Join(filepath.Dir(own), name), log))
	}
	return err
}

func (s *Store) inheritDirectory(dir string, log *slog.Logger) error {
	other := New("", s.clock, s.timeout, true)
	err := other.disk.open(dir, log)
	if err == nil {
		other.disk.restoreAges(other.now().UnixNano())
		err = other.HandOver(func(batch []byte) error { return errors.Join(s.Inherit(batch), s.Commit()) })
	}
	if err := errors.Join(err, other.Close()); err != nil {
		return err
	}
	return os.RemoveAll(dir)
}
