package durable

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/jubatus/jubatus-go/internal/wallclock"
	"github.com/jubatus/jubatus-go/learner/checkpoint"
	"github.com/jubatus/jubatus-go/learner/journal"
	"github.com/jubatus/jubatus-go/learner/saves"
)

// Copying a large model takes long, and calls that would change it wait. So another process
// writes the checkpoint: it loads the last one and repeats the journal.

const (
	// smallModelBytes is the size of a model up to which copying it takes only some milliseconds.
	smallModelBytes = 4 << 20
	// maxChildBacklog is the size of the journal since the last checkpoint above which the other
	// process is too slow. Then the model is copied, however large it is.
	maxChildBacklog = 2 << 30
)

// childDir is the directory in which the other process works. It has links to the files that are needed.
func (c *checkpointer) childDir() string { return filepath.Join(c.Dir, "next") }

var errModelReplaced = errors.New("another model was loaded")

// writeNext writes a checkpoint. With child, another process does that if the model is large.
func (c *checkpointer) writeNext(ctx context.Context, child bool) error {
	last := c.last.Load()
	if err := saves.CheckSpace(c.Dir, last.size); err != nil {
		c.rec.suspend(err) // or the journal would fill the disk
		return err         // before calls wait, or another process starts
	}
	c.awaitMix(ctx)                                                                            // or the other process may find nothing to replay before that MIX
	if child && c.Checkpoint != nil && !c.rec.mustSave() && !c.rec.replica.Current().Foreign { // the original's models have no names
		if written, m := c.rec.journal.Stats().Bytes, measureMemory(); c.last.Load().suitsChild(written, m) {
			err := c.checkpointInChild(ctx, last, m)
			switch {
			case c.last.Load() != last: // also if another model was loaded meanwhile
				return nil
			case ctx.Err() != nil:
				return err
			}
			c.Log.Warn("calls wait while the model is copied, because another process could not write a checkpoint: " + err.Error())
			c.awaitMix(ctx)
		}
	}
	c.writing.Lock()
	defer c.writing.Unlock()
	if c.last.Load() != last { // such as of an adopted model, which may be too large to copy again
		return nil
	}
	return c.checkpoint(ctx)
}

// maxMixWait is how long a checkpoint waits for a MIX to end.
const maxMixWait = 30 * time.Second

// awaitMix waits for a MIX to end, if there is one: the journal does not lead from a model in the middle of it
// to the one after it.
func (c *checkpointer) awaitMix(ctx context.Context) {
	limit := time.Now().Add(maxMixWait)
	for c.rec.diffSent.Load() && time.Now().Before(limit) && ctx.Err() == nil && !c.rec.mustSave() {
		time.Sleep(10 * time.Millisecond)
	}
}

// checkpointInChild lets another process write a checkpoint with all changes until now.
func (c *checkpointer) checkpointInChild(ctx context.Context, last *checkpointInfo, m memoryUsage) error {
	defer os.RemoveAll(c.childDir()) //nolint:errcheck // the next attempt deletes it
	start := time.Now()
	x, err := c.prepareChildDir(ctx, last)
	if err == nil {
		err = c.runChild(ctx, last)
	}
	if err != nil {
		return err
	}
	x.heapBytes = m.used
	return c.adoptChildCheckpoint(x, last, start)
}

// adoptChildCheckpoint takes over the checkpoint that the other process has written since start.
func (c *checkpointer) adoptChildCheckpoint(x checkpointInfo, last *checkpointInfo, start time.Time) error {
	c.writing.Lock()
	defer c.writing.Unlock()
	if c.last.Load() != last {
		return errModelReplaced
	}
	dir := c.childDir()
	list, err := checkpoint.List(dir)
	if err != nil {
		return err
	}
	x.next = list[0]
	origin, err := ReadOrigin(dir, x.next)
	if err != nil {
		return err
	}
	info, err := checkpoint.Describe(dir, x.next)
	switch {
	case err != nil:
		return err
	case x.next == last.next || origin.Shared.Name != x.modelName:
		return errors.New("the journal does not lead to the present model")
	}
	if err = checkpoint.Link(dir, x.next, c.Dir); err == nil {
		x.at = wallclock.Anchor(time.Unix(info.Time, 0), c.Now())
		x.took = time.Since(start)
		x.size = info.Size
		x.mixed = origin.Shared.Changes
		c.recordCheckpoint(x)
	}
	return err
}

// prepareChildDir ends a segment of the journal and prepares the other process's directory.
func (c *checkpointer) prepareChildDir(ctx context.Context, last *checkpointInfo) (x checkpointInfo, err error) {
	c.writing.Lock()
	defer c.writing.Unlock()
	if c.last.Load() != last {
		return x, errModelReplaced
	}
	if x, err = c.cut(ctx); err != nil {
		return x, err
	}
	dir := c.childDir()
	if err := errors.Join(os.RemoveAll(dir), os.Mkdir(dir, 0o700)); err != nil {
		return x, fmt.Errorf("prepare a checkpoint: %w", err)
	}
	if err := checkpoint.Link(c.Dir, last.next, dir); err != nil {
		return x, err
	}
	return x, journal.Link(c.Dir, last.next, x.next, dir)
}

// runChild waits for the other process. It stops it if its checkpoint is no longer wanted.
func (c *checkpointer) runChild(ctx context.Context, last *checkpointInfo) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	result := make(chan error, 1)
	go func() { result <- c.Checkpoint(ctx, c.childDir()) }()
	tick := time.NewTicker(time.Second)
	defer tick.Stop()
	for {
		select {
		case err := <-result:
			return cmp.Or(context.Cause(ctx), err)
		case <-tick.C:
			if c.rec.journal.Stats().Bytes-last.journalBytes > max(maxChildBacklog, 2*last.size) {
				cancel(errors.New("it is too slow"))
			}
			if c.last.Load() != last || c.rec.mustSave() {
				cancel(errModelReplaced)
			}
		}
	}
}
