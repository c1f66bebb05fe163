package durable

import (
	"context"
	"errors"
	"maps"
	"sync"
	"sync/atomic"
	"time"

	"github.com/jubatus/jubatus-go/coord/records/changes"
	"github.com/jubatus/jubatus-go/internal/wait"
	"github.com/jubatus/jubatus-go/learner/disk/checkpoint"
)

// checkpointer decides when to write a checkpoint, writes it, and deletes what is no longer needed.
type checkpointer struct {
	*Options
	rec *journalRecorder

	// writeLock is held while a checkpoint is written, so that there is only one at a time.
	writeLock wait.Mutex
	last      atomic.Pointer[checkpointInfo]

	// copyBytes is the memory that the copy of the model occupies while it is written.
	copyBytes atomic.Int64

	// cancel stops the goroutine in worker.
	cancel context.CancelFunc
	worker sync.WaitGroup

	// requests asks the worker for a checkpoint now. Each request receives the result.
	requests chan chan<- error
}

// checkpointInfo describes a checkpoint that has been written, or is about to be.
type checkpointInfo struct {
	// nextRecord is the number of the first record that the checkpoint does not contain.
	nextRecord uint64

	// journalBytes is journal.Stats.Bytes at the time of the checkpoint.
	journalBytes int64

	// updatePause is how long updates waited while the model was copied.
	updatePause time.Duration
	at          time.Time

	// took is how long it took to copy and write the model.
	took time.Duration
	size int64

	// heapBytes is the live heap of the process with this model, or 0 if that was not measured.
	heapBytes int64

	// growthPerJournalByte is the ratio of the checkpoint's growth to the journal's growth since the previous
	// checkpoint.
	growthPerJournalByte float64

	// mixedChanges is the version vector of the checkpoint's model: the changes of all servers that MIX has added to
	// it.
	mixedChanges changes.VersionVector

	// inAllCheckpoints is the set of changes received through MIX that both this checkpoint and the previous one
	// contain, or nil if that is not known.
	inAllCheckpoints changes.VersionVector

	// modelName identifies the version of the checkpoint's model; see changes.ModelVersion.Name.
	modelName uint64

	// unreplayableChanges is the value that the counter journalRecorder.unreplayableChanges had at this checkpoint. If
	// the counter is higher now, the journal alone cannot restore the model.
	unreplayableChanges uint64
}

const (
	// checkpointPeriod is the default of Options.Period. It also bounds the time of a restart, because replaying the
	// calls since a checkpoint takes at most as long as executing them originally did.
	checkpointPeriod = 5 * time.Minute
	// checkpointBytes and checkpointRecords make a checkpoint due before its period has passed, once the journal has
	// grown by this number of bytes or records. They only apply once the journal has also grown by at least the size of
	// the last checkpoint.
	checkpointBytes   = 256 << 20
	checkpointRecords = 1_000_000
	// pauseTimeDivisor limits the time for which updates wait for checkpoints to 1/pauseTimeDivisor of all time.
	pauseTimeDivisor = 40
	// idlePollFactor multiplies the worker's polling interval while the last checkpoint has the present model. The next
	// journal record restores the normal interval.
	idlePollFactor = 30
	// retryPeriod is the time until the next attempt after an error.
	retryPeriod = 10 * time.Second
	// memoryRetryPeriod takes the place of retryPeriod if there was too little memory for a copy of the model. It is
	// longer, because each check of the memory costs a garbage collection.
	memoryRetryPeriod = time.Minute
)

// isNextCheckpointDue reports whether it is time for the checkpoint after c. next is the number of the journal's next
// record, and written is the total number of bytes written to the journal. changed is set if MIX has changed the model
// since c.
func (c *checkpointInfo) isNextCheckpointDue(now time.Time, period time.Duration, next uint64, written int64, changed bool) bool {
	age, grown := now.Sub(c.at), written-c.journalBytes
	long := (grown >= checkpointBytes || next >= c.nextRecord+checkpointRecords) && grown >= c.size
	outdated := next > c.nextRecord || changed
	// The last checkpoint has blocked updates for c.updatePause. Wait until that is only a small fraction of the time
	// that has passed since.
	pauseAmortized := age >= pauseTimeDivisor*c.updatePause
	return outdated && (age >= period || long) && pauseAmortized
}

func (c *checkpointer) start(ctx context.Context) {
	ctx, c.cancel = context.WithCancel(ctx)
	c.worker.Go(func() { c.runWorker(ctx) })
}

// stop ends the worker and writes a last checkpoint. If the write fails, stop returns an error only if the journal
// cannot restore the model either.
func (c *checkpointer) stop() error {
	c.cancel()
	c.worker.Wait()
	c.writeLock.Lock()
	defer c.writeLock.Unlock()
	err := c.writeCheckpointIfChanged(context.Background())
	if err != nil && !c.rec.isModelUnjournaled() {
		c.Log.Warn("no checkpoint was written before the end: " + err.Error())
		return nil
	}
	return err
}

// runWorker writes checkpoints when they are due or requested, until ctx is done.
func (c *checkpointer) runWorker(ctx context.Context) {
	period := min(time.Second, c.Period)
	tick := time.NewTicker(period)
	defer tick.Stop()
	var changed <-chan struct{} // receives after a journal record; nil unless the worker is idle
	for retry := (time.Time{}); ; {
		select {
		case <-ctx.Done():
			return
		case result := <-c.requests:
			result <- c.ensureCurrentCheckpoint(ctx)
		case <-changed:
			changed = nil
			tick.Reset(period)
		case now := <-tick.C:
			if c.isLastCheckpointCurrent() {
				changed = c.rec.wakeCheckpointer
				tick.Reset(idlePollFactor * period)
				continue
			}
			if now.Before(retry) || !c.shouldWriteCheckpoint(now) {
				continue
			}
			if err := c.chooseWriterAndCheckpoint(ctx, !c.Arrays); err != nil && ctx.Err() == nil {
				c.Log.Error("no checkpoint was written: " + err.Error())
				retry = now.Add(retryPeriod)
				if errors.Is(err, errNoMemoryForCopy) {
					retry = now.Add(memoryRetryPeriod)
				}
			}
		}
	}
}

// Snapshot returns the path of a checkpoint's model file that has all changes made before Snapshot was called. The file
// exists until two later checkpoints are written. For a large model, a child process writes the checkpoint, so that
// calls hardly wait. The store must be open.
func (c *checkpointer) Snapshot(ctx context.Context) (path string, err error) {
	result := make(chan error, 1)
	select {
	case c.requests <- result:
	case <-ctx.Done():
	}
	select {
	case err = <-result:
		return checkpoint.ModelPath(c.Dir, c.last.Load().nextRecord), err
	case <-ctx.Done():
		return "", ctx.Err()
	}
}

// ensureCurrentCheckpoint makes sure that the last checkpoint has the present model, so that Snapshot can return its
// path.
func (c *checkpointer) ensureCurrentCheckpoint(ctx context.Context) error {
	if !c.isLastCheckpointCurrent() {
		if err := c.chooseWriterAndCheckpoint(ctx, true); err != nil {
			return err
		}
	}
	if c.rec.isModelUnfitForCheckpoint() {
		return errIncomplete
	}
	return nil
}

var errIncomplete = errors.New("the model lacks changes of this server, or has unshared ones of another")

func (c *checkpointer) isLastCheckpointCurrent() bool {
	return !c.rec.isModelUnjournaled() && c.rec.journal.Stats().Next == c.last.Load().nextRecord && !c.hasMixedSinceCheckpoint() && !c.hasUnreplayableChanges()
}

func (c *checkpointer) shouldWriteCheckpoint(now time.Time) bool {
	last, stats := c.last.Load(), c.rec.journal.Stats()
	urgent := c.rec.isModelUnjournaled() || c.hasSharedBorrowedChanges()
	if urgent || last.isNextCheckpointDue(now, c.Period, stats.Next, stats.Bytes, c.hasMixedSinceCheckpoint()) {
		return true
	}
	return last.isNextCheckpointDue(now, 0, stats.Next, stats.Bytes, false) &&
		last.isNextCheckpointNearMemoryLimit(stats.Bytes, memoryAtLastGC()) && last.isNextCheckpointNearMemoryLimit(stats.Bytes, measureMemory())
}

func (c *checkpointer) hasMixedSinceCheckpoint() bool {
	return c.Cluster != "" && !maps.Equal(c.rec.replica.Current().Changes, c.last.Load().mixedChanges)
}

// hasSharedBorrowedChanges reports whether a MIX has shared borrowed changes since the last checkpoint. Until the next
// checkpoint, a restart would lose the results of that MIX and of all later ones.
func (c *checkpointer) hasSharedBorrowedChanges() bool {
	return c.last.Load().unreplayableChanges < c.rec.borrowedShared.Load()
}

// hasUnreplayableChanges reports whether the model has changed since the last checkpoint in a way that replaying the
// journal may not reproduce.
func (c *checkpointer) hasUnreplayableChanges() bool {
	return c.last.Load().unreplayableChanges != c.rec.unreplayableChanges.Load()
}

// writeCheckpointIfChanged writes a checkpoint if anything has changed since the last one. The caller holds
// c.writeLock.
func (c *checkpointer) writeCheckpointIfChanged(ctx context.Context) error {
	switch {
	case c.rec.isModelUnfitForCheckpoint():
		return nil
	case c.rec.isModelUnjournaled():
		return c.rec.gate.runWhileShut(ctx, c.checkpointUnjournaledModel)
	case c.isLastCheckpointCurrent():
		return nil
	}
	m, err := c.ensureMemoryForCopy()
	if err != nil {
		return err
	}
	var s snapshot
	if err := c.flushAndRunWithoutUpdates(ctx, func() (err error) { s, err = c.rotateJournalAndCopyModel(m); return err }); err != nil {
		return err
	}
	return c.writeSnapshot(s)
}

// flushAndRunWithoutUpdates waits for the updates in progress, and calls do while further ones are blocked. It flushes
// the journal beforehand, which shortens the time for which they are blocked.
func (c *checkpointer) flushAndRunWithoutUpdates(ctx context.Context, do func() error) error {
	if err := c.rec.journal.Flush(); err != nil {
		return err
	}
	return c.rec.gate.runWhileShut(ctx, do)
}

// rotateJournal begins a new segment of the journal, and returns the description of a checkpoint that would have all
// changes before that segment. It does not write that checkpoint.
func (c *checkpointer) rotateJournal(ctx context.Context) (x checkpointInfo, err error) {
	err = c.flushAndRunWithoutUpdates(ctx, func() (err error) { x, err = c.rec.rotateJournalForCheckpoint(c.last.Load().nextRecord); return err })
	return x, err
}

// runExclusively calls do while no checkpoint is being written, and no call changes the model.
func (c *checkpointer) runExclusively(ctx context.Context, do func() error) error {
	c.writeLock.Lock()
	defer c.writeLock.Unlock()
	return c.rec.gate.runWhileShut(ctx, do)
}

// adoptModelAndCheckpoint calls adopt, which installs another server's model, while no checkpoint is being written and
// no call changes the model. The journal cannot reproduce the new model, so it is copied at once, and written as a
// checkpoint in the background.
func (c *checkpointer) adoptModelAndCheckpoint(ctx context.Context, adopt func() error) error {
	c.writeLock.Lock()
	var s snapshot
	var failed error
	defer func() {
		// This goroutine takes over the lock c.writeLock, so c.stop waits until it has finished.
		go func() {
			defer c.writeLock.Unlock()
			if s.model != nil {
				failed = c.writeSnapshot(s)
			}
			if failed != nil {
				c.Log.Warn("no checkpoint of another server's model was written: " + failed.Error())
			}
		}()
	}()
	return c.rec.gate.runWhileShut(ctx, func() error {
		if err := adopt(); err != nil {
			return err
		}
		var m memoryUsage
		if m, failed = c.ensureMemoryForCopy(); failed == nil {
			// Copying the model delays no client now, because no client calls this server yet.
			s, failed = c.rotateJournalAndCopyModel(m)
		}
		return nil
	})
}

// Flush makes the present model durable. Once it has returned nil, the server would restore that model even after a
// power failure.
func (c *checkpointer) Flush(ctx context.Context) error {
	needed := c.hasUnreplayableChanges() || c.rec.isModelUnjournaled()
	c.writeLock.Lock()
	defer c.writeLock.Unlock()
	if c.rec.isModelUnfitForCheckpoint() {
		return errIncomplete
	}
	if needed {
		if err := c.writeCheckpointIfChanged(ctx); err != nil {
			return err
		}
	}
	if err := c.rec.journal.Flush(); err != nil {
		return err
	}
	return c.rec.journalError()
}

// Kept returns the changes, as a version vector, that the present model and all checkpoints on disk contain. The server
// thus has them after any restart. The caller must hold the model's lock.
func (c *checkpointer) Kept() changes.VersionVector {
	return c.Version.Changes.Intersection(c.last.Load().inAllCheckpoints)
}

// Copies returns how many bytes of memory the copy of the model for a checkpoint occupies now.
func (c *checkpointer) Copies() int { return int(c.copyBytes.Load()) }
