package durable

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync/atomic"
	"time"

	"github.com/jubatus/jubatus-go/coord/records/changes"
	"github.com/jubatus/jubatus-go/internal/files"
	"github.com/jubatus/jubatus-go/internal/wait"
	"github.com/jubatus/jubatus-go/learner/disk/copies"
	"github.com/jubatus/jubatus-go/learner/disk/journal"
	"github.com/jubatus/jubatus-go/learner/disk/replay"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/replica"
	"github.com/jubatus/jubatus-go/learner/replica/declarations"
	"github.com/jubatus/jubatus-go/rpc/mpack"
	"github.com/jubatus/jubatus-go/rpc/service"
)

// journalRecorder writes the journal, and tracks whether replaying it after a checkpoint reproduces the present model.
type journalRecorder struct {
	*Options
	replica      *replica.Replica
	declarations *declarations.State

	// ringDependentEngine is the engine if its changes depend on the ring, and otherwise nil.
	ringDependentEngine engine.RingDependent
	ring                replay.RingTracker
	gate                updateGate

	// lastCallID is the number of the last call. It starts at a random value, so that numbers are unique across
	// restarts.
	lastCallID atomic.Uint64

	// wakeCheckpointer wakes an idle checkpointer.
	wakeCheckpointer chan struct{}

	// journal and the following three fields are set by open.
	journal *journal.Log

	// earlierIncarnations are the earlier lifetimes of the server's process whose records are still in the journal.
	earlierIncarnations []incarnationSpan

	// incarnationID identifies the present incarnation, that is, this lifetime of the server's process. incarnationStart is the
	// number of the incarnation's first record.
	incarnationID    uint64
	incarnationStart uint64

	// headerBuf, clock and epochStart are guarded by Model. headerBuf is a buffer that record reuses.
	headerBuf []byte
	clock     cachedClock

	// epochStart is the number of the first record since the model was last cleared or replaced.
	epochStart uint64

	// afterLastUpdate is the number that follows the journal record of this process's latest update. It changes only
	// while Options.Model is locked.
	afterLastUpdate atomic.Uint64

	// diffSent is set from sending a diff until the result of that MIX is in the model.
	diffSent atomic.Bool

	// receivedMixResult is set once this process has received the result of a MIX.
	receivedMixResult atomic.Bool

	// modelImported is set while the model is one that a standalone server, or one of another cluster, has left in the
	// directory.
	modelImported atomic.Bool
	// unreplayableChanges counts the changes of the model that cannot be replayed from the previous checkpoint. Each
	// makes a new one necessary.
	unreplayableChanges atomic.Uint64
	// modelLacksChanges is set if the replay into an adopted model has not succeeded. The model then lacks acknowledged
	// changes, so no checkpoint is written until another model replaces it.
	modelLacksChanges atomic.Bool

	// unsavedModelErr is the error for changes while the present model is not on disk, or nil; see
	// setChangeRefusalReason.
	unsavedModelErr atomic.Pointer[error]

	// outbox sends the copies of this server's updates, until stopCopying is called. held stores the copies of other servers'
	// updates. Both are nil without Options.Holders.
	outbox        *copies.Outbox
	stopCopying   func()
	serverID      string
	held          *copies.Store
	heldPositions copiedPositions

	// borrowed has the result of Borrowed, or nil.
	borrowed atomic.Pointer[changes.VersionVector]
	// borrowedShared is the value of unreplayableChanges after a MIX has last shared borrowed changes.
	borrowedShared atomic.Uint64
}

// open continues the journal of a restored model with the record next. sent and imported are the initial values of
// r.diffSent and r.modelImported.
func (r *journalRecorder) open(next uint64, sent, imported bool) (err error) {
	r.incarnationStart = next
	r.diffSent.Store(sent)
	r.modelImported.Store(imported)
	r.lastCallID.Store(rand.Uint64())
	if r.earlierIncarnations, err = readIncarnations(r.Dir, next); err != nil {
		return err
	}
	if r.journal, err = journal.Open(r.Dir, next, r.Sync); err != nil {
		return err
	}
	r.incarnationID = r.journal.Incarnation()
	r.Writes.Committed(r.incarnationID, 0)

	if err := r.openHeldCopies(); err != nil {
		return errors.Join(err, r.journal.Close())
	}
	return nil
}

// close stops sending copies, and closes the journal and the store of held copies.
func (r *journalRecorder) close() error {
	if r.Holders == nil {
		return r.journal.Close()
	}
	r.stopCopying()
	return errors.Join(r.journal.Close(), r.held.Close())
}

// Fresh reports whether the state directory had no journal record when it was opened.
func (r *journalRecorder) Fresh() bool { return r.incarnationStart <= 1 }

// Begin is called before a call that may change the model. If it returns nil, End must follow.
func (r *journalRecorder) Begin(call Pauser) error {
	// Check the journal before the gate, so that a full disk refuses calls at once even while the gate is shut.
	if err := r.ignoreErrorIfBestEffort(r.journal.Err()); err != nil {
		return notExecutedError(err)
	}
	err := r.gate.enter(call)
	if err == nil {
		if err = r.ignoreErrorIfBestEffort(r.journalError()); err == nil {
			return nil
		}
		err = notExecutedError(err)
	}
	r.gate.leave()
	return err
}

// ignoreErrorIfBestEffort returns the disk error err, or nil if the journal is only best-effort, so that the server
// continues in spite of disk errors.
func (r *journalRecorder) ignoreErrorIfBestEffort(err error) error {
	if r.BestEffort {
		return nil
	}
	return err
}

// suspendIfBestEffort stops journaling until the next checkpoint, and reports whether journaling is stopped. reason is
// the error that makes this necessary. It does nothing, and returns false, if reason is nil or r.BestEffort is not set.
func (r *journalRecorder) suspendIfBestEffort(reason error) bool {
	if !r.BestEffort || reason == nil {
		return false
	}
	if r.unsavedModelErr.Load() == nil {
		r.Log.Warn("a crash would lose updates, because " + r.setChangeRefusalReason(reason).Error())
	}
	return true
}

func wrapAsUpdatesRefused(err error) error { return fmt.Errorf("%s: %w", service.NotLearning, err) }

func notExecutedError(err error) error {
	return fmt.Errorf("%w%s", wrapAsUpdatesRefused(err), service.NotExecuted)
}

// journalError returns why changes cannot be recorded, or nil.
func (r *journalRecorder) journalError() error {
	if p := r.unsavedModelErr.Load(); p != nil {
		return *p
	}
	return r.journal.Err()
}

// setChangeRefusalReason makes the recorder refuse changes, because the present model is neither in a checkpoint nor in
// the journal. It returns the error with which they are refused. If reason is nil, changes are accepted again.
func (r *journalRecorder) setChangeRefusalReason(reason error) error {
	if reason == nil {
		r.unsavedModelErr.Store(nil)
		return nil
	}
	err := fmt.Errorf("the present model is not in the state directory yet: %w", reason)
	r.unsavedModelErr.Store(&err)
	wait.Wake(r.wakeCheckpointer)
	return err
}

// isModelUnjournaled reports whether a checkpoint is needed because replaying the journal would not reproduce the
// present model: another model was loaded, or records may have been lost.
func (r *journalRecorder) isModelUnjournaled() bool {
	return r.unsavedModelErr.Load() != nil || r.journal.Broken()
}

// isModelUnfitForCheckpoint reports whether the model must not be stored: it lacks changes that the journal has, or has borrowed
// changes that a restart would mistake for this server's own.
func (r *journalRecorder) isModelUnfitForCheckpoint() bool {
	return r.modelLacksChanges.Load() || r.borrowed.Load() != nil
}

// NextCall returns a number that identifies a call.
func (r *journalRecorder) NextCall() uint64 { return max(r.lastCallID.Add(1), 1) }

// End must follow each successful Begin. The call's reply must not be sent before Commit has returned, or a crash could
// lose an acknowledged update.
func (r *journalRecorder) End() { r.gate.leave() }

// Changed implements engine.Recorder.
func (r *journalRecorder) Changed(c engine.Change) {
	if c.Method == clearMethod {
		r.replica.Cleared(r.replica.NextEpoch())
		r.recordClear(c, false)
	} else {
		r.record(c)
	}
	// Skip changes without a method, such as the end marker of a call that was recorded in several parts. They are
	// recorded without the model's lock, which guards afterLastUpdate.
	if c.Method != "" {
		r.afterLastUpdate.Store(r.journal.Stats().Next)
	}
}

// record appends c to the journal. If a replay of c needs the hash ring and would not know it yet, the ring is recorded
// first.
func (r *journalRecorder) record(c engine.Change) {
	if r.suspendIfBestEffort(r.journalError()) {
		return
	}

	wait.Wake(r.wakeCheckpointer)
	// A change without a method, such as the end marker of a call that was recorded in several parts, is recorded
	// without the model's lock. It must therefore not use r.headerBuf and r.clock, which that lock guards.
	if c.Method == "" {
		c.Time = r.Now().UnixNano()
		r.journal.Append(appendRecordHeader(nil, &c), c.Args)
		return
	}
	if c.Time == 0 {
		c.Time = r.clock.approximateUnixNano(r.Now, r.journal.Committed())
	}
	r.journalHashRingIfNeeded(c.Time)
	r.headerBuf = appendRecordHeader(r.headerBuf[:0], &c)
	number := r.journal.Append(r.headerBuf, c.Args, c.Outside)
	r.copyIfNeeded(c.Method, number, r.headerBuf, c.Args, c.Outside)
}

// journalHashRingIfNeeded journals the hash ring if the next change depends on it, and a replay would not know the ring
// yet.
func (r *journalRecorder) journalHashRingIfNeeded(now int64) {
	if r.ringDependentEngine == nil || r.Ring == nil {
		return
	}
	if content := r.ring.Next(r.Ring()); content != nil {
		r.journal.Append(appendRecordHeader(nil, &engine.Change{Time: now}), content)
	}
}

// Sent records that the server has sent its diff for a MIX. The caller must hold the model's lock for reading.
func (r *journalRecorder) Sent() {
	r.diffSent.Store(true)
	if r.journalError() != nil {
		r.unreplayableChanges.Add(1)
		return
	}
	r.journal.Append(appendRecordHeader(nil, &engine.Change{Method: getDiff, Time: r.Now().UnixNano()}))
}

// Mixed journals that result, a mixed diff, was added to the model. includesOwnDiff is set if result contains the diff
// that this server has sent last. before is the version that the model had until then. The caller must hold the model's
// lock.
func (r *journalRecorder) Mixed(result []byte, includesOwnDiff bool, before changes.ModelVersion) {
	r.Committed(result, includesOwnDiff, before, nil)
}

// Committed journals a mixed diff as Mixed does, together with calls, the broadcast updates that were distributed with
// it. They go into the same record, because the model's new version counts them as applied.
func (r *journalRecorder) Committed(result []byte, includesOwnDiff bool, before changes.ModelVersion, calls []engine.Change) {
	r.diffSent.Store(false)
	r.receivedMixResult.Store(true)

	// A replay would add this result to a model without the borrowed changes, so only a checkpoint can store it.
	if includesOwnDiff && r.borrowed.Swap(nil) != nil {
		r.borrowedShared.Store(r.unreplayableChanges.Add(1))
		wait.Wake(r.wakeCheckpointer)
		return
	}

	// While the journal cannot be written, drop the record: buffered results of MIX would fill the memory.
	if r.journalError() != nil {
		r.unreplayableChanges.Add(1)
		return
	}
	b := mpack.AppendBool(mpack.AppendArrayHeader(nil, 3), includesOwnDiff)
	b = r.Version.Append(before.Append(b))
	if len(calls) > 0 {
		b = replica.AppendCalls(b, calls)
	}
	r.record(engine.Change{Method: putDiff, Args: result, Outside: b})
}

// Between implements engine.Recorder.
func (r *journalRecorder) Between() { r.gate.pauseBetweenUpdateParts() }

// cachedClock provides the times of records. Records that are committed together share one time, because reading the
// system's clock takes as long as the rest of Changed for a short call.
type cachedClock struct {
	time int64

	// reusesLeft is how many more records may reuse the cached time before the system's clock is read again.
	reusesLeft int
}

func (c *cachedClock) approximateUnixNano(now func() time.Time, committed bool) int64 {
	if committed || c.reusesLeft == 0 {
		c.time, c.reusesLeft = now().UnixNano(), 32
	}
	c.reusesLeft--
	return c.time
}

// Commit returns when all changes are as safe as Options.Sync demands.
func (r *journalRecorder) Commit() error {
	defer r.Writes.End(r.Writes.Begin())
	updated := r.afterLastUpdate.Load()
	files.Await(r.Dir)

	if err := r.ignoreErrorIfBestEffort(r.journal.Commit()); err != nil {
		return wrapAsUpdatesRefused(err)
	}
	r.Writes.Committed(r.incarnationID, max(updated, r.incarnationStart)-r.incarnationStart)
	return nil
}

// pauseTimeout is how long Pause waits for calls to end.
const pauseTimeout = 500 * time.Millisecond

// Pause waits until no call is changing the model, and keeps others from starting until resume is called. The model
// then has exactly the changes that Own returns. Without the pause, a diff could include the feature counts of data
// that a call has converted but not learned yet. If a call takes too long, Pause returns anyway.
func (r *journalRecorder) Pause(ctx context.Context) (resume func()) {
	ctx, cancel := context.WithTimeout(ctx, pauseTimeout)
	defer cancel()
	if err := r.gate.shut(ctx, true); err != nil {
		return func() {}
	}
	return r.gate.open
}

// rotateJournalForCheckpoint starts a new segment of the journal, and returns the description of a checkpoint at that
// point. last is the record number of the previous checkpoint. The caller has blocked all updates.
func (r *journalRecorder) rotateJournalForCheckpoint(last uint64) (x checkpointInfo, err error) {
	start := time.Now()
	if r.journal.Stats().Next == last {
		// Append an empty record, because checkpoints are named by record number and the new one needs its own.
		r.record(engine.Change{})
	}
	r.Model.RLock()
	write := r.Writes.Begin()
	x.nextRecord, err = r.journal.Cut()
	r.Writes.End(write)
	x.modelName, x.unreplayableChanges = r.Version.Name, r.startNextCheckpointInterval()
	r.Model.RUnlock()
	x.journalBytes, x.updatePause = r.journal.Stats().Bytes, time.Since(start)
	return x, err
}

// startNextCheckpointInterval is called at the point in the journal at which a checkpoint is made. It returns the value
// of r.unreplayableChanges that the checkpoint covers.
//
// If a MIX is in progress, it raises the counter above the returned value, so that another checkpoint follows. That is
// necessary because a checkpoint does not record that a diff was sent, so the result of the MIX cannot be replayed on
// top of this one.
func (r *journalRecorder) startNextCheckpointInterval() uint64 {
	r.ring.Reset()
	if r.diffSent.Load() {
		return r.unreplayableChanges.Add(1) - 1
	}
	return r.unreplayableChanges.Load()
}
