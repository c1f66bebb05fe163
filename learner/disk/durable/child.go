package durable

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/jubatus/jubatus-go/internal/clock"
	"github.com/jubatus/jubatus-go/learner/disk/checkpoint"
	"github.com/jubatus/jubatus-go/learner/disk/journal"
	"github.com/jubatus/jubatus-go/learner/disk/saves"
)

// Copying a large model takes long, and updates would have to wait for it. So a child process writes such a checkpoint:
// it loads the previous one, and replays the journal into it.

const (
	// smallModelBytes is the size up to which copying a model takes only some milliseconds.
	smallModelBytes = 4 << 20
	// maxChildBacklog is how far the journal may grow since the last checkpoint before the child process counts as too
	// slow. The model is then copied, however large it is.
	maxChildBacklog = 2 << 30
)

// childProcessDir returns the directory in which the child process works. It has hard links to the files that the child
// reads.
func (c *checkpointer) childProcessDir() string { return filepath.Join(c.Dir, "next") }

var errModelReplaced = errors.New("another model was loaded")

// chooseWriterAndCheckpoint writes the next checkpoint. If child is set, a large model's checkpoint is written by a
// child process where possible.
func (c *checkpointer) chooseWriterAndCheckpoint(ctx context.Context, child bool) error {
	last := c.last.Load()

	// Check the disk space first, before calls have to wait or a process is started. If there is too little, also
	// suspend the journal if it is best-effort (see Options.BestEffort), because it would otherwise fill the
	// disk.
	if err := saves.CheckSpace(c.Dir, last.size); err != nil {
		c.rec.suspendIfBestEffort(err)
		return err
	}

	// Let a MIX in progress finish first. The child process stops its replay at the start of an unfinished MIX, so its
	// checkpoint might otherwise be no newer than the last one.
	c.awaitEndOfMix(ctx)

	// The checkpoint of a child process is verified by comparing model versions. A model that came from the original Jubatus has
	// an Unknown version, so this process must copy it.
	replayable := !c.rec.isModelUnjournaled() && !c.hasSharedBorrowedChanges()
	if child && c.Checkpoint != nil && replayable && !c.rec.replica.Current().Unknown {
		if written, m := c.rec.journal.Stats().Bytes, measureMemory(); c.last.Load().shouldUseChildProcess(written, m) {
			err := c.checkpointInChildProcess(ctx, last, m)
			switch {
			// Nothing is left to do if a checkpoint was written, or another model was loaded meanwhile.
			case c.last.Load() != last:
				return nil
			case ctx.Err() != nil:
				return err
			}
			c.Log.Warn("calls wait while the model is copied, because another process could not write a checkpoint: " + err.Error())
			c.awaitEndOfMix(ctx)
		}
	}
	c.writeLock.Lock()
	defer c.writeLock.Unlock()

	// Stop if another checkpoint was written meanwhile. It may be that of a model adopted from another server, which
	// may be too large to copy a second time.
	if c.last.Load() != last {
		return nil
	}
	return c.writeCheckpointIfChanged(ctx)
}

// maxMixWait is how long a checkpoint waits for a MIX to end.
const maxMixWait = 30 * time.Second

// awaitEndOfMix waits until the MIX in progress, if any, has ended, but at most for maxMixWait. A checkpoint does not
// record which diff the server has sent. If it were made during a MIX, the result of that MIX could therefore not be
// replayed on top of it.
func (c *checkpointer) awaitEndOfMix(ctx context.Context) {
	limit := time.Now().Add(maxMixWait)
	for c.rec.diffSent.Load() && time.Now().Before(limit) && ctx.Err() == nil && !c.rec.isModelUnjournaled() {
		time.Sleep(10 * time.Millisecond)
	}
}

// checkpointInChildProcess lets a child process write a checkpoint with all changes until now. last is the previous
// checkpoint.
func (c *checkpointer) checkpointInChildProcess(ctx context.Context, last *checkpointInfo, m memoryUsage) error {
	defer os.RemoveAll(c.childProcessDir()) //nolint:errcheck // the next attempt deletes it
	start := time.Now()
	x, err := c.rotateJournalAndLinkForChild(ctx, last)
	if err == nil {
		err = c.runChildProcess(ctx, last)
	}
	if err != nil {
		return err
	}
	x.heapBytes = m.used
	return c.adoptChildProcessCheckpoint(x, last, start)
}

// adoptChildProcessCheckpoint verifies the checkpoint that the child process has written, and links it into the state
// directory. x is the result of rotateJournalAndLinkForChild, last is the previous checkpoint, and start is when the
// work began.
func (c *checkpointer) adoptChildProcessCheckpoint(x checkpointInfo, last *checkpointInfo, start time.Time) error {
	c.writeLock.Lock()
	defer c.writeLock.Unlock()
	if c.last.Load() != last {
		return errModelReplaced
	}
	dir := c.childProcessDir()
	list, err := checkpoint.List(dir)
	if err != nil {
		return err
	}
	x.nextRecord = list[0]
	origin, err := ReadOrigin(dir, x.nextRecord)
	if err != nil {
		return err
	}
	info, err := checkpoint.Describe(dir, x.nextRecord)
	switch {
	case err != nil:
		return err
	case x.nextRecord == last.nextRecord || origin.Version.Name != x.modelName:
		return errors.New("the journal does not lead to the present model")
	}
	if err = checkpoint.Link(dir, x.nextRecord, c.Dir); err == nil {
		x.at = clock.Anchor(time.Unix(info.Time, 0), c.Now())
		x.took = time.Since(start)
		x.size = info.Size
		x.mixedChanges = origin.Version.Changes
		c.setLastCheckpointAndPrune(x)
	}
	return err
}

// rotateJournalAndLinkForChild starts a new segment of the journal, and hard-links last, the previous checkpoint, and
// the completed segments after it into childProcessDir. It returns the description of the checkpoint to be written.
func (c *checkpointer) rotateJournalAndLinkForChild(ctx context.Context, last *checkpointInfo) (x checkpointInfo, err error) {
	c.writeLock.Lock()
	defer c.writeLock.Unlock()
	if c.last.Load() != last {
		return x, errModelReplaced
	}
	if x, err = c.rotateJournal(ctx); err != nil {
		return x, err
	}
	dir := c.childProcessDir()
	if err := errors.Join(os.RemoveAll(dir), os.Mkdir(dir, 0o700)); err != nil {
		return x, fmt.Errorf("prepare a checkpoint: %w", err)
	}
	if err := checkpoint.Link(c.Dir, last.nextRecord, dir); err != nil {
		return x, err
	}
	return x, journal.Link(c.Dir, last.nextRecord, x.nextRecord, dir)
}

// runChildProcess runs the child process and waits for it. It stops the child if the journal grows too much meanwhile,
// or if the model is replaced.
func (c *checkpointer) runChildProcess(ctx context.Context, last *checkpointInfo) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	result := make(chan error, 1)
	go func() { result <- c.Checkpoint(ctx, c.childProcessDir()) }()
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
			if c.last.Load() != last || c.rec.isModelUnjournaled() {
				cancel(errModelReplaced)
			}
		}
	}
}
