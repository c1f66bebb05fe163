package durable

import (
	"context"
	"errors"
	"fmt"

	"github.com/jubatus/jubatus-go/coord/records/changes"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// This file records that the model was cleared or replaced. An epoch is the period from one such event to the next.

const clearMethod = "clear"

// recordClear journals c as the clear that begins the present epoch, so that earlier changes are never replayed into a
// later model. reset is set if the versions of the mixables were reset, too. The caller must hold the model's lock.
func (r *journalRecorder) recordClear(c engine.Change, reset bool) {
	c.Method, c.Outside = clearMethod, mpack.AppendUint(nil, r.Version.Epoch)
	if reset {
		c.Outside = mpack.AppendBool(c.Outside, true)
	}
	// Record the column declarations, because the server may have another configuration when it replays the records
	// that follow.
	if r.declarations.Variable() {
		// Set the argument count to 0, so that earlier releases ignore the configuration text in Args.
		c.N = 0
		c.Args = []byte(r.declarations.Present().Text)
	}
	r.epochStart = r.journal.Stats().Next
	r.borrowed.Store(nil)
	r.record(c)
}

// replayClear restores the epoch and the column declarations from c, a record that recordClear has written. number is
// its record number. The caller must have cleared the engine already, and must hold the model's lock.
func (r *journalRecorder) replayClear(number uint64, c engine.Change) error {
	// Keep the present column declarations if the record has none, as is the case with those of earlier releases.
	learned := r.declarations.Present()
	if c.N == 0 && len(c.Args) > 0 {
		var err error
		if learned, err = r.declarations.Exactly(string(c.Args)); err != nil {
			return fmt.Errorf("the declarations after a clear: %w", err)
		}
	}

	outside := mpack.NewReader(c.Outside)
	epoch, err := outside.Uint64()
	r.replica.Cleared(epoch)
	if outside.Len() > 0 {
		r.replica.ResetVersions()
	}
	r.declarations.Use(learned)
	r.epochStart = number
	return err
}

// installModelAndVersion installs a model by calling commit, unless that is nil, and sets the model's version. since is
// the number of the journal record with which that model's epoch began. The caller must hold the model's lock.
func (r *journalRecorder) installModelAndVersion(commit func(), version changes.ModelVersion, since uint64) {
	r.replica.Replace(commit, version)
	r.epochStart = since
}

func (r *journalRecorder) resetImportAndMixFlags() {
	r.modelImported.Store(false)
	r.diffSent.Store(false)
	r.modelLacksChanges.Store(false)
	r.borrowed.Store(nil)
}

// clear empties the model for the given epoch, and journals that. The caller has blocked all updates.
func (r *journalRecorder) clear(ctx context.Context, epoch uint64) error {
	err := r.replica.Clear(ctx, epoch, func() {
		r.replica.ResetVersions()
		r.recordClear(engine.Change{}, true)
	})
	if err == nil {
		r.resetImportAndMixFlags()
		r.journal.Commit() //nolint:errcheck // Status reports a failure, and after a restart the manifest demands the clear again
	}
	return err
}

// replaceModelAndRefuseChanges calls commit, which replaces the model, and refuses changes until the new model is
// saved. The caller has blocked all updates.
func (r *journalRecorder) replaceModelAndRefuseChanges(commit func()) {
	r.setChangeRefusalReason(errors.New("it is being written")) //nolint:errcheck // Begin returns this error to callers
	r.Model.Lock()
	defer r.Model.Unlock()
	commit()
	r.resetImportAndMixFlags()
	r.epochStart = r.journal.Stats().Next
}

// adoptPeerModel calls replace, which installs another server's model. If that model may lack changes in this server's
// journal, it then calls replay, and returns the number of replayed changes. The caller has blocked all updates.
func (r *journalRecorder) adoptPeerModel(ctx context.Context, replace func(), replay func(context.Context) (int, error)) (replayed int, err error) {
	// Flush first, because the replay reads the journal from its files and would miss buffered records.
	if err := r.ignoreErrorIfBestEffort(r.journal.Flush()); err != nil {
		return 0, err
	}
	epoch := r.Version.Epoch

	// Until the replay has succeeded, a checkpoint would store a model that lacks acknowledged changes.
	r.modelLacksChanges.Store(true)
	r.unreplayableChanges.Add(1)
	r.modelImported.Store(false)
	r.replica.Adopt(replace)
	r.borrowed.Store(nil)
	r.diffSent.Store(false)
	switch rejoin := r.replica.Rejoin; {
	case rejoin.Keeps && rejoin.Rejoiner != nil:
		// Nothing needs to be replayed or cleared. This engine keeps its own data when it adopts a model. If it has
		// missed a clear, it finds that out when it compares its data with those of other servers.
	case rejoin.Keeps && r.BestEffort && r.receivedMixResult.Load():
		// Nothing is replayed or cleared here: this server has been running all along, so it cannot have missed a
		// clear. A different epoch only means that another server has loaded a file with its own part of the model.
	case r.Version.Epoch != epoch:
		err = r.discardChangesBeforeClear(ctx)
	case !rejoin.Keeps:
		replayed, err = replay(ctx)
	}
	if err != nil {
		return replayed, fmt.Errorf("replay what the model lacks: %w", err)
	}
	r.modelLacksChanges.Store(false)
	return replayed, nil
}

// discardChangesBeforeClear journals that the cluster's model was cleared while this server was away, so that the
// server's earlier changes are never replayed. If the engine keeps its own data when it adopts another server's model,
// those data are cleared, too. The caller must have blocked all updates.
func (r *journalRecorder) discardChangesBeforeClear(ctx context.Context) error {
	if !r.replica.Rejoin.Keeps {
		r.Model.Lock()
		r.recordClear(engine.Change{}, false)
		r.Model.Unlock()
		return r.ignoreErrorIfBestEffort(r.journal.Commit())
	}
	version, adopted := r.replica.Current(), r.declarations.Present()
	err := r.replica.Clear(ctx, version.Epoch, func() {
		r.replica.Replace(nil, version)
		r.declarations.Use(adopted)
		r.recordClear(engine.Change{}, false)
	})
	if err != nil {
		return err
	}
	return r.ignoreErrorIfBestEffort(r.journal.Commit())
}

// Updated reports whether this server may have executed a client's update since the model was last cleared or loaded.
func (r *journalRecorder) Updated() bool {
	r.Model.RLock()
	defer r.Model.RUnlock()
	return r.afterLastUpdate.Load() > r.epochStart || r.incarnationStart > r.epochStart
}

// Imported reports whether the model is still the one that a standalone server, or one of another
// cluster, has left in the directory. No journal of the cluster has its changes.
func (r *journalRecorder) Imported() bool { return r.modelImported.Load() }
