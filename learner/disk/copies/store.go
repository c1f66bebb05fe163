package copies

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"sync"

	"github.com/jubatus/jubatus-go/coord/records/changes"
	"github.com/jubatus/jubatus-go/internal/files"
	"github.com/jubatus/jubatus-go/internal/wait"
	"github.com/jubatus/jubatus-go/learner/disk/journal"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// Folder is the subdirectory of a state directory in which a Store keeps its log, a journal of batches.
const Folder = "copies"

// maxSegment is the size at which the log begins another segment, so that reading recent copies takes little time.
const maxSegment = 32 << 20

// Store has the copies of other servers' updates. Its methods may be called concurrently.
type Store struct {
	dir     string
	mode    journal.Sync
	observe func(from Origin, record []byte)
	arrived chan struct{}

	mu    sync.Mutex
	log   *journal.Log // nil until there are copies
	index spans

	// segment is the number of the first record of the log's last segment. written is how many bytes the log had
	// written when that began.
	segment uint64
	written int64
}

// NewStore returns the store of a state directory. The caller must call Open. The store calls observe for each update that it
// finds or receives, one at a time.
func NewStore(state string, mode journal.Sync, observe func(from Origin, record []byte)) *Store {
	return &Store{dir: filepath.Join(state, Folder), mode: mode, observe: observe, arrived: make(chan struct{}, 1)}
}

// Open indexes the copies that are on disk.
func (s *Store) Open() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if _, err := os.Stat(s.dir); errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return s.load()
}

// load builds the index, and opens the log. It creates the folder if necessary.
func (s *Store) load() error {
	if err := os.MkdirAll(s.dir, 0o700); err != nil {
		return err
	}
	if err := files.SyncDir(filepath.Dir(s.dir)); err != nil {
		return err
	}
	v, err := journal.Look(s.dir)
	if err != nil {
		return err
	}
	defer v.Close()

	earlier := s.index
	s.index = nil
	end, err := journal.Read(s.dir, max(v.First(), 1), func(number uint64, content []byte, _ journal.Progress) error {
		if v.Begins(number) {
			s.segment = number
		}
		b, err := ReadBatch(new(mpack.NewReader(content)))
		if err == nil {
			s.note(b, number)
		}
		return err
	})
	if err != nil {
		s.index = earlier // the acknowledged copies can still be borrowed
		return err
	}

	s.segment, s.written = end.Next, 0
	s.log, err = journal.Open(s.dir, end.Next, s.mode)
	return err
}

// note adds b, which is the given record of the log, to the index.
func (s *Store) note(b Batch, number uint64) {
	s.index = s.index.with(b, number, s.segment)
	_ = b.each(func(_ uint64, record []byte) error { // ReadBatch has found no error
		s.observe(b.Origin, record)
		return nil
	})
	wait.Wake(s.arrived)
}

// Arrived returns a channel that receives after the store has found or received copies.
func (s *Store) Arrived() <-chan struct{} { return s.arrived }

// Hold stores a batch, unless the holder lacks earlier updates. It returns the number up to which the holder then has the updates
// of that incarnation and epoch. The batch is as durable as the store's sync mode demands.
//
// model returns the version of the holder's model. It is only called if the batch continues no stored copy.
func (s *Store) Hold(b Batch, model func() (changes.ModelVersion, error)) (has uint64, err error) {
	continued, err := s.continuedBy(b)
	if err != nil {
		return 0, fmt.Errorf("store the copies of updates: %w", err)
	}
	if !continued {
		own, err := model()
		if err != nil {
			return 0, err
		}
		if own.Epoch != b.Epoch {
			own = changes.ModelVersion{Epoch: b.Epoch}
		}
		if has = s.Reach(own)[b.Incarnation]; has < b.After {
			return has, nil
		}
	}

	files.Await(s.dir)
	log, err := s.append(b)
	if err == nil {
		err = log.Commit()
	}
	if err != nil {
		return 0, fmt.Errorf("store the copies of updates: %w", err)
	}
	return b.Last, nil
}

// continuedBy reports whether a batch is the first of its incarnation, or continues a stored copy.
func (s *Store) continuedBy(b Batch) (bool, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if err := s.openLog(); err != nil {
		return false, err
	}
	return b.After == 0 || s.index.continuedBy(b), nil
}

// openLog opens the log if there is none yet, or if a sync has failed. The index may then have batches that are not on disk.
// Loading stores those that can still be read, and forgets the others.
func (s *Store) openLog() error {
	if s.log != nil && s.log.Err() != nil && s.log.Broken() {
		s.log.Close() //nolint:errcheck // it repeats the error of the sync
		s.log = nil
	}
	if s.log == nil {
		return s.load()
	}
	return nil
}

// append adds a batch to the log, which it returns.
func (s *Store) append(b Batch) (*journal.Log, error) {
	s.mu.Lock()
	defer s.mu.Unlock()

	if err := s.openLog(); err != nil {
		return nil, err
	}
	if err := s.log.Err(); err != nil {
		return nil, err
	}

	if s.log.Stats().Bytes-s.written >= maxSegment {
		if err := s.cut(); err != nil {
			return nil, err
		}
	}
	if b.Last > b.After {
		s.note(b, s.log.Append(b.Encode()))
	}
	return s.log, nil
}

// cut begins another segment, unless the last one is empty.
func (s *Store) cut() error {
	next, err := s.log.Cut()
	if err == nil {
		s.segment, s.written = next, s.log.Stats().Bytes
	}
	return err
}

// Reach returns the changes that a model would have after borrowing all copies that it can use.
func (s *Store) Reach(model changes.ModelVersion) changes.VersionVector {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.index.reach(model)
}

// Read calls do for the updates of an incarnation that a model lacks and can use, in order.
func (s *Store) Read(model changes.ModelVersion, incarnation uint64, do func(from Origin, number uint64, record []byte) error) error {
	has := model.Changes[incarnation]
	s.mu.Lock()
	i := slices.IndexFunc(s.index, func(x span) bool { return x.Incarnation == incarnation && x.Epoch == model.Epoch && x.last > has })
	if i < 0 {
		s.mu.Unlock()
		return nil
	}
	first := s.index[i].first
	v, err := journal.Look(s.dir)
	s.mu.Unlock()
	if err != nil {
		return err
	}
	defer v.Close()

	_, err = v.Read(first, func(_ uint64, content []byte, _ journal.Progress) error {
		b, err := ReadBatch(new(mpack.NewReader(content)))
		usable := b.Incarnation == incarnation && b.Epoch == model.Epoch && b.After <= has
		if err != nil || !usable {
			return err
		}
		return b.each(func(number uint64, record []byte) error {
			if number <= has {
				return nil
			}
			has = number
			return do(b.Origin, number, record)
		})
	})
	return err
}

// Prune deletes the copies that no model of the cluster needs. model is the holder's model version.
func (s *Store) Prune(mark changes.LowWaterMark, model changes.ModelVersion) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.log == nil {
		return nil
	}
	if err := s.cut(); err != nil {
		return err
	}

	s.index = s.index.needed(mark, model)
	oldest := s.segment
	if len(s.index) > 0 {
		oldest = s.index[0].first
	}
	return journal.RemoveBefore(s.dir, oldest)
}

// Close closes the log.
func (s *Store) Close() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.log == nil {
		return nil
	}
	return s.log.Close()
}
