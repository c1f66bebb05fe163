package durable

import (
	"context"
	"errors"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/jubatus/jubatus-go/internal/files"
	"github.com/jubatus/jubatus-go/learner/disk/checkpoint"
	"github.com/jubatus/jubatus-go/learner/disk/journal"
	"github.com/jubatus/jubatus-go/learner/replica"
)

// unmergedPrefix begins the names of the set-aside directories that are never deleted automatically.
//
// A model that is about to be replaced is set aside in a subdirectory, which is a state directory itself. Its files are
// hard links, so that nothing is copied.
const unmergedPrefix = "unmerged-"

// asideKinds gives, for each retention policy, the prefix of the names of the set-aside directories, and how many of
// the newest such directories are kept.
var asideKinds = map[replica.Retention]struct {
	prefix string
	kept   int
}{
	replica.Previous: {"previous-", 2},
	replica.Brief:    {"brief-", 1},
	replica.Unmerged: {unmergedPrefix, math.MaxInt},
}

func formatDirTime(t time.Time) string { return t.UTC().Format("20060102T150405.000000") }

// SetAside preserves the present model before it is replaced, and returns the directory that contains it. dir is empty
// if the model has not changed since it was cleared. Unless forever is set, the directory is deleted once two newer
// models have been set aside in the same way.
func (c *checkpointer) SetAside(ctx context.Context, forever bool) (dir string, err error) {
	keep := replica.Previous
	if forever {
		keep = replica.Unmerged
	}
	aside, err := c.Retire(ctx, keep)
	return aside.Dir, err
}

// Retire preserves the present model in a subdirectory before it is replaced, as SetAside does. The parameter keep
// decides how long that directory is retained.
func (c *checkpointer) Retire(ctx context.Context, keep replica.Retention) (aside replica.Aside, err error) {
	if c.isUnchangedSinceClear() {
		return aside, nil
	}
	c.flushBeforeSettingAside(ctx)
	c.writeLock.Lock()
	defer c.writeLock.Unlock()
	return c.setAsideAtJournalCut(keep, func() (checkpointInfo, error) { return c.rotateJournal(ctx) })
}

// isUnchangedSinceClear reports whether the model has not changed since it was cleared, so that there is nothing to
// preserve.
func (c *checkpointer) isUnchangedSinceClear() bool {
	c.Model.RLock()
	defer c.Model.RUnlock()
	return c.Version.Name == 0 && c.rec.journal.Stats().Next <= c.rec.epochStart+1
}

// flushBeforeSettingAside brings the checkpoint and the journal on disk up to date, so that hard links to their files
// preserve the whole present model.
func (c *checkpointer) flushBeforeSettingAside(ctx context.Context) {
	if err := c.Flush(ctx); err != nil {
		c.Log.Warn("the model that is set aside may lack its latest changes: " + err.Error())
	}
}

// setAsideAtJournalCut hard-links the last checkpoint and the journal into a new subdirectory. It first calls cut,
// which must end the journal's present segment. If cut fails, that segment is linked anyway although it still grows,
// and aside.Shared is set. The caller must hold c.writeLock.
func (c *checkpointer) setAsideAtJournalCut(keep replica.Retention, cut func() (checkpointInfo, error)) (aside replica.Aside, err error) {
	x, err := cut()
	if err != nil {
		aside.Shared = true
		x.nextRecord = c.rec.journal.Stats().Next
	}
	kind := asideKinds[keep]
	if aside.Dir, err = c.hardLinkStateFiles(kind.prefix+formatDirTime(c.Now()), x.nextRecord); err != nil {
		return replica.Aside{}, fmt.Errorf("set the model aside: %w", err)
	}
	return aside, c.deleteOldSetAsideDirs(kind.prefix, kind.kept, filepath.Base(aside.Dir))
}

// deleteOldSetAsideDirs deletes the oldest directories whose names begin with prefix, until only kept of them are left.
// newest is the name of the directory that was just made.
func (c *checkpointer) deleteOldSetAsideDirs(prefix string, kept int, newest string) error {
	entries, err := os.ReadDir(c.Dir)
	entries = slices.DeleteFunc(entries, func(e os.DirEntry) bool { return !strings.HasPrefix(e.Name(), prefix) })

	// The names contain the time, so those that sort after newest were made while the clock was ahead. Treat them as
	// the oldest. Otherwise they would be kept, and the models that are set aside later would be deleted instead.
	future := slices.IndexFunc(entries, func(e os.DirEntry) bool { return e.Name() > newest })
	if future >= 0 {
		entries = slices.Concat(entries[future:], entries[:future])
	}

	for _, e := range entries[:max(len(entries)-kept, 0)] {
		err = errors.Join(err, os.RemoveAll(filepath.Join(c.Dir, e.Name())))
	}
	return err
}

// hardLinkStateFiles hard-links the last checkpoint, and the journal up to but not including record number next, into
// the subdirectory with the given name. It returns the subdirectory's path, and replaces any existing one.
func (c *checkpointer) hardLinkStateFiles(name string, next uint64) (string, error) {
	// Build it under a temporary name, so that a crash leaves no incomplete directory that looks valid.
	dir, temporary := filepath.Join(c.Dir, name), filepath.Join(c.Dir, "aside.tmp")
	if err := errors.Join(os.RemoveAll(temporary), os.Mkdir(temporary, 0o700)); err != nil {
		return "", err
	}
	if err := errors.Join(journal.Link(c.Dir, 0, next, temporary), checkpoint.Link(c.Dir, c.last.Load().nextRecord, temporary)); err != nil {
		return "", err
	}
	return dir, errors.Join(os.RemoveAll(dir), os.Rename(temporary, dir), files.SyncDir(c.Dir))
}
