package durable

import (
	"context"
	"errors"
	"maps"
	"sync"
	"sync/atomic"
	"time"

	"github.com/jubatus/jubatus-go/internal/waitlock"
	"github.com/jubatus/jubatus-go/learner/changes"
	"github.com/jubatus/jubatus-go/learner/checkpoint"
)

// checkpointer decides when to write a checkpoint, writes it, and deletes what is no longer needed.
type checkpointer struct {
	*Options
	rec *recorder

	writing   waitlock.Mutex // one checkpoint at a time
	last      atomic.Pointer[checkpointInfo]
	copyBytes atomic.Int64 // memory of the copy of the model that is being written

	cancel   context.CancelFunc // ends the worker
	worker   sync.WaitGroup
	requests chan chan<- error // for a checkpoint now; each receives the result
}

// checkpointInfo describes the last checkpoint.
type checkpointInfo struct {
	next             uint64        // the first record that it does not contain
	journalBytes     int64         // bytes of the journal at that time, as in journal.Stats
	paused           time.Duration // for which changes waited while the model was copied
	at               time.Time
	took             time.Duration // to pack and write it
	size             int64
	heapBytes        int64       // memory of the process with this model; 0 if it was not measured
	growth           float64     // of the size for each byte of the journal
	mixed            changes.Set // that it has of all servers
	inAllCheckpoints changes.Set // that this one and those before have; nil if that is not known
	modelName        uint64      // of the model that the servers of the cluster have in common
	detours          uint64      // see recorder.detours
}

const (
	// checkpointPeriod is the default of Options.Period. Repeating the calls after a
	// checkpoint takes at most as long as they took.
	checkpointPeriod = 5 * time.Minute
	// checkpointBytes is the size of the journal after which one is written earlier, unless the
	// model is larger than that.
	checkpointBytes = 256 << 20
	// checkpointRecords is the number of records after which one is written earlier, unless the
	// model is larger than these.
	checkpointRecords = 1_000_000
	// pauseShare limits the time for which changes wait to 1/pauseShare.
	pauseShare = 40
	// idleSlowdown is how much rarer the checks are while the last checkpoint is current. The next record ends that.
	idleSlowdown = 30
	// retryPeriod is the time until the next attempt after an error.
	retryPeriod = 10 * time.Second
	// memoryRetryPeriod replaces it if there was no memory, which takes a garbage collection to find out.
	memoryRetryPeriod = time.Minute
)

// isDue reports whether it is time for a checkpoint, after records of this size in total. changed
// is set if MIX has changed the model since the last one.
func (c *checkpointInfo) isDue(now time.Time, period time.Duration, next uint64, written int64, changed bool) bool {
	age, grown := now.Sub(c.at), written-c.journalBytes
	long := (grown >= checkpointBytes || next >= c.next+checkpointRecords) && grown >= c.size
	return (next > c.next || changed) && (age >= period || long) && age >= pauseShare*c.paused
}

// start writes checkpoints until stop is called.
func (c *checkpointer) start(ctx context.Context) {
	ctx, c.cancel = context.WithCancel(ctx)
	c.worker.Go(func() { c.runWorker(ctx) })
}

// stop writes a last checkpoint. It only fails if the journal cannot replace that.
func (c *checkpointer) stop() error {
	c.cancel()
	c.worker.Wait()
	c.writing.Lock()
	defer c.writing.Unlock()
	err := c.checkpoint(context.Background())
	if err != nil && !c.rec.mustSave() {
		c.Log.Warn("no checkpoint was written before the end: " + err.Error())
		return nil
	}
	return err
}

// runWorker writes checkpoints until ctx ends.
func (c *checkpointer) runWorker(ctx context.Context) {
	period := min(time.Second, c.Period)
	tick := time.NewTicker(period)
	defer tick.Stop()
	var changed <-chan struct{} // nil unless the checkpointer rests
	for retry := (time.Time{}); ; {
		select {
		case <-ctx.Done():
			return
		case result := <-c.requests:
			result <- c.writeRequested(ctx)
		case <-changed:
			changed = nil
			tick.Reset(period)
		case now := <-tick.C:
			if c.isCurrent() {
				changed = c.rec.changed
				tick.Reset(idleSlowdown * period)
				continue
			}
			if now.Before(retry) || !c.isWanted(now) {
				continue
			}
			if err := c.writeNext(ctx, !c.Arrays); err != nil && ctx.Err() == nil {
				c.Log.Error("no checkpoint was written: " + err.Error())
				retry = now.Add(retryPeriod)
				if errors.Is(err, errMemory) {
					retry = now.Add(memoryRetryPeriod)
				}
			}
		}
	}
}

// Snapshot returns the path of a checkpoint's model file that has all changes before the call. The file exists until
// two later checkpoints are written. Another process writes that of a large model, so calls hardly wait.
// The store is open.
func (c *checkpointer) Snapshot(ctx context.Context) (path string, err error) {
	result := make(chan error, 1)
	select {
	case c.requests <- result:
	case <-ctx.Done():
	}
	select {
	case err = <-result:
		return checkpoint.ModelPath(c.Dir, c.last.Load().next), err
	case <-ctx.Done():
		return "", ctx.Err()
	}
}

// writeRequested writes the checkpoint for Snapshot.
func (c *checkpointer) writeRequested(ctx context.Context) error {
	if !c.isCurrent() {
		if err := c.writeNext(ctx, true); err != nil {
			return err
		}
	}
	if c.rec.incomplete.Load() {
		return errIncomplete
	}
	return nil
}

var errIncomplete = errors.New("the model lacks changes of this server")

// isCurrent reports whether the last checkpoint has the present model.
func (c *checkpointer) isCurrent() bool {
	return !c.rec.mustSave() && c.rec.journal.Stats().Next == c.last.Load().next && !c.hasMixed() && !c.hasDetoured()
}

// isWanted reports whether a checkpoint should be written now.
func (c *checkpointer) isWanted(now time.Time) bool {
	last, stats := c.last.Load(), c.rec.journal.Stats()
	if c.rec.mustSave() || last.isDue(now, c.Period, stats.Next, stats.Bytes, c.hasMixed()) {
		return true
	}
	return last.isDue(now, 0, stats.Next, stats.Bytes, false) &&
		last.isMemoryTight(stats.Bytes, lastMemory()) && last.isMemoryTight(stats.Bytes, measureMemory())
}

// hasMixed reports whether MIX has changed the model since the last checkpoint.
func (c *checkpointer) hasMixed() bool {
	return c.Cluster != "" && !maps.Equal(c.rec.replica.Current().Changes, c.last.Load().mixed)
}

// hasDetoured reports whether the journal may not lead from the last checkpoint to the present model.
func (c *checkpointer) hasDetoured() bool { return c.last.Load().detours != c.rec.detours.Load() }

// checkpoint writes a checkpoint if anything has changed since the last one. The caller holds writing.
func (c *checkpointer) checkpoint(ctx context.Context) error {
	switch {
	case c.rec.incomplete.Load():
		return nil
	case c.rec.mustSave():
		return c.rec.gate.exclude(ctx, c.saveWithoutJournal)
	case c.isCurrent():
		return nil
	}
	m, err := c.checkMemory()
	if err != nil {
		return err
	}
	var s snapshot
	if err := c.quiesce(ctx, func() (err error) { s, err = c.cutAndCopy(m); return err }); err != nil {
		return err
	}
	return c.writeSnapshot(s)
}

// quiesce calls do while the gate is shut. It flushes the journal first, so that little is left while calls wait.
func (c *checkpointer) quiesce(ctx context.Context, do func() error) error {
	if err := c.rec.journal.Flush(); err != nil {
		return err
	}
	return c.rec.gate.exclude(ctx, do)
}

// cut begins a segment of the journal, for a checkpoint with all changes before it.
func (c *checkpointer) cut(ctx context.Context) (x checkpointInfo, err error) {
	err = c.quiesce(ctx, func() (err error) { x, err = c.rec.cut(c.last.Load().next); return err })
	return x, err
}

// runExclusively calls do while no checkpoint is being written, and no call changes the model.
func (c *checkpointer) runExclusively(ctx context.Context, do func() error) error {
	c.writing.Lock()
	defer c.writing.Unlock()
	return c.rec.gate.exclude(ctx, do)
}

// adoptAndCheckpoint is like exclude for a function that adopts another server's model. The journal does not lead to
// that, so take copies it, and writes a checkpoint in the background.
func (c *checkpointer) adoptAndCheckpoint(ctx context.Context, adopt func() error) error {
	c.writing.Lock()
	var s snapshot
	var failed error
	defer func() {
		go func() { // for which stop waits
			defer c.writing.Unlock()
			if s.model != nil {
				failed = c.writeSnapshot(s)
			}
			if failed != nil {
				c.Log.Warn("no checkpoint of another server's model was written: " + failed.Error())
			}
		}()
	}()
	return c.rec.gate.exclude(ctx, func() error {
		if err := adopt(); err != nil {
			return err
		}
		var m memoryUsage
		if m, failed = c.checkMemory(); failed == nil {
			s, failed = c.cutAndCopy(m) // now, because no clients call this server yet
		}
		return nil
	})
}

// Flush returns nil when the server would restore the present model even after a power failure.
func (c *checkpointer) Flush(ctx context.Context) error {
	needed := c.hasDetoured() || c.rec.mustSave()
	c.writing.Lock()
	defer c.writing.Unlock()
	if c.rec.incomplete.Load() {
		return errIncomplete
	}
	if needed {
		if err := c.checkpoint(ctx); err != nil {
			return err
		}
	}
	if err := c.rec.journal.Flush(); err != nil {
		return err
	}
	return c.rec.failure()
}

// Kept returns the changes that all checkpoints and the present model have. The model is locked.
func (c *checkpointer) Kept() changes.Set {
	return c.Shared.Changes.Intersection(c.last.Load().inAllCheckpoints)
}

// Copies returns the size of the copies of the model that are being written.
func (c *checkpointer) Copies() int { return int(c.copyBytes.Load()) }
