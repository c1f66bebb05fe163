package durable

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/jubatus/jubatus-go/internal/files"
	"github.com/jubatus/jubatus-go/learner/checkpoint"
	"github.com/jubatus/jubatus-go/learner/journal"
)

// A model that is about to be replaced is set aside in a subdirectory, which is a state directory
// itself. Its files are hard links, so that nothing is copied.
const (
	previousPrefix = "previous-" // of which the latest are kept
	unmergedPrefix = "unmerged-" // which the server never deletes
	keptPrevious   = 2
)

func stamp(t time.Time) string { return t.UTC().Format("20060102T150405.000000") }

func asideName(now time.Time, forever bool) string {
	if forever {
		return unmergedPrefix + stamp(now)
	}
	return previousPrefix + stamp(now)
}

// SetAside keeps the present model, before it is replaced, and returns the path of a directory with
// it. That is empty if nothing has happened since the model was cleared. Unless forever is set,
// later calls delete the directory.
func (s *Store) SetAside(ctx context.Context, forever bool) (dir string, err error) {
	s.Model.RLock()
	untouched := s.Shared.Name == 0 && s.journal.Stats().Next <= s.since+1
	s.Model.RUnlock()
	if untouched {
		return "", nil
	}
	if err := s.Flush(ctx); err != nil { // the files have what the server would restore
		s.Log.Warn("the model that is set aside may lack its latest changes: " + err.Error())
	}
	s.writing.Lock()
	defer s.writing.Unlock()
	c, err := s.cut(ctx)
	if err == nil {
		s.gate.open()
	} else { // the last segment is shared then, and may also get what follows
		c.next = s.journal.Stats().Next
	}
	if dir, err = s.link(asideName(s.Now(), forever), c.next); err != nil {
		return "", fmt.Errorf("set the model aside: %w", err)
	}
	return dir, s.prune()
}

// prune deletes all but the latest directories with previous models.
func (s *Store) prune() error {
	entries, err := os.ReadDir(s.Dir)
	for i, found := len(entries)-1, 0; i >= 0; i-- {
		if name := entries[i].Name(); strings.HasPrefix(name, previousPrefix) {
			if found++; found > keptPrevious {
				err = errors.Join(err, os.RemoveAll(filepath.Join(s.Dir, name)))
			}
		}
	}
	return err
}

// link links the last checkpoint and the journal before next into a subdirectory, which replaces
// any with the same name, and returns its path.
func (s *Store) link(name string, next uint64) (string, error) {
	dir, temporary := filepath.Join(s.Dir, name), filepath.Join(s.Dir, "aside.tmp")
	if err := errors.Join(os.RemoveAll(temporary), os.Mkdir(temporary, 0o700)); err != nil {
		return "", err
	}
	if err := errors.Join(journal.Link(s.Dir, 0, next, temporary), checkpoint.Link(s.Dir, s.last.Load().next, temporary)); err != nil {
		return "", err
	}
	return dir, errors.Join(os.RemoveAll(dir), os.Rename(temporary, dir), files.SyncDir(s.Dir))
}
