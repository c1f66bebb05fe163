package durable

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"sync/atomic"
	"time"

	"github.com/jubatus/jubatus-go/coord/records/changes"
	"github.com/jubatus/jubatus-go/learner/disk/checkpoint"
	"github.com/jubatus/jubatus-go/learner/disk/copies"
	"github.com/jubatus/jubatus-go/learner/disk/journal"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/rpc/service"
)

// restorer rebuilds the model from a checkpoint and the journal.
type restorer struct {
	*Options
	rec         *journalRecorder
	checkpoints *checkpointer
	handlers    map[string]engine.Handler
	mixing      Mixing

	purpose restorePurpose

	call engine.Call

	// originCluster is the cluster that has written the loaded checkpoint.
	originCluster string

	// diffSent and imported are the initial values of journalRecorder.diffSent and journalRecorder.modelImported.
	diffSent, imported bool

	// progress is how far the replay has read the journal. It is nil until a record has been read, so its Total is
	// never 0.
	progress atomic.Pointer[journal.Progress]

	// lostCalls counts the calls that had succeeded, but have failed in the replay.
	lostCalls atomic.Int64
}

// restorePurpose is why a store restores its model.
type restorePurpose uint8

const (
	restoreToServe      restorePurpose = iota // Store.Open restores the model to answer calls
	restoreToRead                             // Store.Restore only reads the model
	restoreToCheckpoint                       // Store.Replay writes a checkpoint of the model
)

const progressLogPeriod = 5 * time.Second

// restore loads the last intact checkpoint, replays the journal after it, and returns the number of the next record. In
// a new directory, it writes the first checkpoint.
func (r *restorer) restore(ctx context.Context, why restorePurpose) (next uint64, err error) {
	r.purpose = why
	start := time.Now()

	// Refuse a journal in a format that is too new for this release, before anything in the directory is changed.
	v, err := journal.Look(r.Dir)
	if err != nil {
		return 0, err
	}
	v.Close()
	list, err := checkpoint.List(r.Dir)
	if err != nil {
		return 0, err
	}
	if len(list) == 0 {
		return r.writeFirstCheckpoint(ctx)
	}
	damaged, err := r.loadNewestIntactCheckpoint(list)
	if other := (*configMismatchError)(nil); errors.As(err, &other) {
		return r.restoreAcrossConfigChange(ctx, other)
	}
	if err != nil {
		return 0, err
	}
	next, calls, replayed := list[len(damaged)], newJournalPrescan(), r.checkpoints.trackReplayStats()
	// This first read also removes incomplete records at the end of the journal.
	surveyed, err := journal.Read(r.Dir, next, calls.add)
	if err != nil {
		return 0, err
	}
	if err := r.checkpoints.removeIncompleteCheckpoints(); err != nil {
		return 0, err
	}

	defer r.overrideOwnedKeys(nil)
	reported, read := start, int64(0)
	end, err := journal.Read(r.Dir, next, func(number uint64, content []byte, p journal.Progress) error {
		if r.purpose == restoreToCheckpoint && number == calls.unfinishedMix {
			return errUnfinishedMix
		}
		r.progress.Store(&p)
		read = p.Done
		if now := time.Now(); now.Sub(reported) >= progressLogPeriod {
			reported = now
			r.Log.Info(r.replayInProgressError().Error())
		}
		if err := ctx.Err(); err != nil {
			return err
		}
		if err := r.replayRecord(ctx, number, content, calls); err != nil {
			return fmt.Errorf("replay record %d of the journal: %w", number, err)
		}
		return nil
	})
	if err != nil && !errors.Is(err, errUnfinishedMix) {
		return 0, err
	}
	if err := r.reportFailedReplays(calls.audit.Losses(), end.Next); err != nil {
		return 0, err
	}

	// Move damaged checkpoints away only now, so that a failed start leaves them where they were.
	for _, from := range damaged {
		if err := checkpoint.SetAside(r.Dir, from); err != nil {
			return 0, err
		}
	}
	replayed(read)
	if removed := surveyed.Incomplete; removed > 0 {
		r.Log.Info(fmt.Sprintf("removed %d bytes at the end of the journal, which were being written when the server or the machine stopped", removed))
	}
	r.Log.Info(fmt.Sprintf("restored the model from %s: a checkpoint and %d later changes, in %.1f s",
		r.Dir, end.Next-next, time.Since(start).Seconds()))
	return end.Next, nil
}

// replayInProgressError returns the error with which calls are refused during the replay. It includes the progress.
func (r *restorer) replayInProgressError() error {
	if p := r.progress.Load(); p != nil {
		return fmt.Errorf("%s: %d %% of the journal", service.Restoring, 100*p.Done/p.Total)
	}
	return errors.New(service.Restoring)
}

// loadNewestIntactCheckpoint loads the first checkpoint in list that is intact, and returns the damaged ones before it.
// list is sorted from the newest to the oldest, and is not empty.
func (r *restorer) loadNewestIntactCheckpoint(list []uint64) (damaged []uint64, err error) {
	for i := 0; ; i++ {
		r.originCluster, err = r.checkpoints.loadCheckpoint(list[i], r.Text)
		switch {
		case err == nil || errors.As(err, new(*configMismatchError)):
			return list[:i], err
		case i == len(list)-1:
			return nil, fmt.Errorf("%w: there is no earlier one, so replace the directory by a backup, or start with another one", err)
		}
		r.Log.Warn(err.Error() + ": trying the one before")
	}
}

// writeFirstCheckpoint initializes a new directory. Even an empty model needs a checkpoint, because a replay must start
// with the same random generators, whose seeds may depend on the time.
func (r *restorer) writeFirstCheckpoint(ctx context.Context) (next uint64, err error) {
	end, err := journal.Read(r.Dir, 1, func(uint64, []byte, journal.Progress) error { return nil })
	if err != nil || end.Next > 1 {
		return 0, errors.Join(err, fmt.Errorf("the state directory %s has a journal, but no checkpoint to begin with", r.Dir))
	}
	if err := r.checkpoints.removeIncompleteCheckpoints(); err != nil {
		return 0, err
	}
	r.originCluster = r.Cluster
	if r.First != nil {
		if err := r.resetModelVersion(ctx, 0); err != nil {
			return 0, err
		}
	}
	return 1, r.checkpoints.writeCheckpointAt(1)
}

// resetModelVersion gives the model the version of an empty model, without changing its contents. since is the number
// of the journal record with which the model's epoch begins.
func (r *restorer) resetModelVersion(ctx context.Context, since uint64) (err error) {
	var version changes.ModelVersion
	if r.First != nil {
		if version, err = r.First(ctx); err != nil {
			return err
		}
	}
	r.Model.Lock()
	defer r.Model.Unlock()
	r.rec.installModelAndVersion(nil, version, since)
	return nil
}

// importUnversionedModel takes over a model that was written in another cluster, or by a standalone server. It resets the
// model's version, so that the whole model counts as this server's own and not as shared with other servers. It then
// writes a checkpoint that covers all records before number next. It does nothing if the model is from this cluster.
func (r *restorer) importUnversionedModel(ctx context.Context, next uint64) error {
	if r.originCluster == r.Cluster {
		return nil
	}
	place := "a standalone server"
	if r.originCluster != "" {
		place = "a server of the cluster " + strconv.Quote(r.originCluster)
	}
	if r.checkpoints.last.Load().nextRecord != next {
		return fmt.Errorf("the state directory %s belongs to %s, which did not stop properly: start it there again and stop it first", r.Dir, place)
	}
	r.Log.Info("the model is that of " + place)
	// Preserve the files of the imported model, because the cluster's model may replace it.
	if r.First != nil {
		dir, err := r.checkpoints.hardLinkStateFiles(unmergedPrefix+formatDirTime(r.Now()), next)
		if err != nil {
			return fmt.Errorf("keep the model of %s: %w", place, err)
		}
		r.Log.Warn("if the cluster has a model, it replaces this one, which is kept in " + dir + " until you delete it")
	}
	// Another cluster's epochs can have the same numbers, so its copies must not stay where they could be borrowed.
	if err := os.RemoveAll(filepath.Join(r.Dir, copies.Folder)); err != nil {
		return fmt.Errorf("delete the copies of another cluster's updates: %w", err)
	}
	r.imported = true
	if err := r.resetModelVersion(ctx, next); err != nil {
		return err
	}
	return r.checkpoints.writeCheckpointAt(next)
}
