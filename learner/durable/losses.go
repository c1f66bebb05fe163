package durable

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/jubatus/jubatus-go/internal/files"
	"github.com/jubatus/jubatus-go/learner/checkpoint"
	"github.com/jubatus/jubatus-go/learner/internal/replay"
	"github.com/jubatus/jubatus-go/learner/journal"
)

// purpose is why a store restores its model.
type purpose uint8

const (
	toServe      purpose = iota // see Open
	toRead                      // see Restore
	toCheckpoint                // see Repeat
)

// reportLosses counts and logs the calls that have failed only when they were replayed, in a journal
// whose next record is next. The model lacks them, so their records are protected from deletion.
func (s *Store) reportLosses(losses []replay.Loss, next uint64) error {
	if len(losses) == 0 {
		return nil
	}
	if s.purpose == toCheckpoint { // the server's model has them, and is copied instead
		return errors.New(losses[0].String())
	}
	for _, l := range losses {
		s.lost.Add(int64(l.Calls))
		s.Log.Warn("the model lacks " + l.String())
	}
	if s.purpose == toRead {
		return nil
	}
	dir, err := s.preserve(next)
	if err != nil {
		return fmt.Errorf("keep the calls that cannot be replayed: %w", err)
	}
	s.Log.Warn("the journal with these calls is kept in " + dir + " until you delete it")
	return nil
}

// preserve links the last checkpoint and the journal into a directory that the server never deletes,
// and returns its path. It replaces one for the same checkpoint, of which the journal still has all.
func (s *Store) preserve(next uint64) (string, error) {
	from := s.last.Load().next
	dir, temporary := filepath.Join(s.Dir, fmt.Sprintf("unreplayed-%016d", from)), filepath.Join(s.Dir, "unreplayed.tmp")
	if err := errors.Join(os.RemoveAll(temporary), os.Mkdir(temporary, 0o700)); err != nil {
		return "", err
	}
	if err := errors.Join(journal.Link(s.Dir, 0, next, temporary), checkpoint.Link(s.Dir, from, temporary)); err != nil {
		return "", err
	}
	return dir, errors.Join(os.RemoveAll(dir), os.Rename(temporary, dir), files.SyncDir(s.Dir))
}
