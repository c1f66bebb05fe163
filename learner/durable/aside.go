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

// SetAside keeps the present model, before it is replaced, and returns the path of a directory with
// it. That is empty if nothing has happened since the model was cleared. Unless forever is set,
// later calls delete the directory.
func (c *checkpointer) SetAside(ctx context.Context, forever bool) (dir string, err error) {
	c.Model.RLock()
	untouched := c.Shared.Name == 0 && c.rec.journal.Stats().Next <= c.rec.since+1
	c.Model.RUnlock()
	if untouched {
		return "", nil
	}
	if err := c.Flush(ctx); err != nil { // the files have what the server would restore
		c.Log.Warn("the model that is set aside may lack its latest changes: " + err.Error())
	}
	c.writing.Lock()
	defer c.writing.Unlock()
	x, err := c.cut(ctx)
	if err != nil { // the last segment is shared then, and may also get what follows
		x.next = c.rec.journal.Stats().Next
	}
	prefix := previousPrefix
	if forever {
		prefix = unmergedPrefix
	}
	if dir, err = c.link(prefix+stamp(c.Now()), x.next); err != nil {
		return "", fmt.Errorf("set the model aside: %w", err)
	}
	return dir, c.prune()
}

// prune deletes all but the latest directories with previous models.
func (c *checkpointer) prune() error {
	entries, err := os.ReadDir(c.Dir)
	for i, found := len(entries)-1, 0; i >= 0; i-- {
		if name := entries[i].Name(); strings.HasPrefix(name, previousPrefix) {
			if found++; found > keptPrevious {
				err = errors.Join(err, os.RemoveAll(filepath.Join(c.Dir, name)))
			}
		}
	}
	return err
}

// link links the last checkpoint and the journal before next into a subdirectory, which replaces
// any with the same name, and returns its path.
func (c *checkpointer) link(name string, next uint64) (string, error) {
	dir, temporary := filepath.Join(c.Dir, name), filepath.Join(c.Dir, "aside.tmp")
	if err := errors.Join(os.RemoveAll(temporary), os.Mkdir(temporary, 0o700)); err != nil {
		return "", err
	}
	if err := errors.Join(journal.Link(c.Dir, 0, next, temporary), checkpoint.Link(c.Dir, c.last.Load().next, temporary)); err != nil {
		return "", err
	}
	return dir, errors.Join(os.RemoveAll(dir), os.Rename(temporary, dir), files.SyncDir(c.Dir))
}
