package durable

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/jubatus/jubatus-go/coord/records/changes"
	"github.com/jubatus/jubatus-go/coord/records/manifest"
	"github.com/jubatus/jubatus-go/internal/wait"
	"github.com/jubatus/jubatus-go/learner/disk/copies"
	"github.com/jubatus/jubatus-go/learner/disk/journal"
	"github.com/jubatus/jubatus-go/learner/disk/modelfile"
	"github.com/jubatus/jubatus-go/learner/disk/stall"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/engine/config"
	"github.com/jubatus/jubatus-go/learner/replica"
	"github.com/jubatus/jubatus-go/learner/replica/positioned"
	"github.com/jubatus/jubatus-go/rpc/service"
)

// Sync says which failures a change survives once Commit has returned. With Process, it survives a crash of the
// process. With Second, it also survives a power failure, unless it was made in the last second. With Always, it
// survives both.
type Sync = journal.Sync

// The values of Sync.
const (
	Process = journal.Process
	Second  = journal.Second
	Always  = journal.Always
)

// Options configure a Store, and connect it to its server.
type Options struct {
	// Dir is the path of the state directory, which is created if necessary.
	Dir  string
	Sync Sync

	// Period is the time between checkpoints of a model that changes. Zero means five minutes.
	Period time.Duration

	// Default is set if the user has not chosen Dir. The parent of Dir then also contains the directories of the
	// cluster's other servers on this machine, and a new server may take over an unused one. A stored model that does
	// not fit the configuration is then replaced by an empty one.
	Default bool

	// ID is the cluster's id. It is only used with Default.
	ID string
	// Rank, if it is not nil, rates how well an existing default directory suits this server. The server takes over the
	// one with the best rank.
	Rank func(dir string) Rank
	// Locked, if it is not nil, is called whenever a directory has been locked, before it is read.
	Locked func() error
	// Writes, if it is not nil, tracks the disk writes for which calls wait, so that a stalled disk can be detected.
	Writes *stall.Tracker

	Service *service.Service
	Engine  engine.Engine

	// Model guards Engine and Version.
	Model *sync.RWMutex

	// Config is the engine's configuration, and Text its JSON text.
	Config *config.Value
	Text   string
	Now    func() time.Time
	Log    *slog.Logger

	// Cluster is the name of the server's cluster, or empty if it is standalone.
	Cluster string
	// BestEffort is set if the state directory was provided by the agent that supervises the server, and not requested
	// by the user. The server then keeps accepting updates after a disk error. It does not journal them, and a later
	// checkpoint stores them.
	BestEffort bool

	// CompatibilityMode is set if some servers of the cluster may run the original C++ Jubatus, as in engine.Env. It is recorded
	// in each checkpoint.
	CompatibilityMode bool
	// Mixing returns the functions that replay a recorded MIX on the given engine.
	Mixing func(engine.Engine) Mixing
	// Ring returns this server's id in the cluster's manifest, and the present assignment of keys to servers, if the
	// manifest has a hash ring. The field is nil if the server uses no manifest.
	Ring func() (server string, placement *manifest.Placement)
	// Version points to the version of the model, which says which changes it has in common with the other servers'
	// models. Model guards it.
	Version *changes.ModelVersion
	// LowWaterMark returns the cluster's low-water mark: the changes that all its models must contain. The journal keeps the
	// records of all later changes. If LowWaterMark is nil, the journal only reaches back to the oldest checkpoint.
	LowWaterMark func(ctx context.Context) (changes.LowWaterMark, error)
	// First returns the version of the empty model with which the server begins in a new directory. The field is nil
	// for a server whose model is never replaced by that of another server.
	First func(ctx context.Context) (changes.ModelVersion, error)

	// Holders, if it is not nil, are the servers on other machines that store copies of this server's updates. This server then
	// also stores theirs. It needs Ring and LowWaterMark.
	Holders copies.Holders

	// Build returns an engine for an earlier configuration, so that a journal that was written with that configuration
	// can be replayed. If Build is nil, the configuration must not change.
	Build func(*config.Value) (engine.Engine, error)
	// Checkpoint runs a child process that calls Replay on a Store with the directory dir. If it is nil, calls wait while large
	// models are copied.
	Checkpoint func(ctx context.Context, dir string) error
	// Arrays is set if the model consists of flat arrays, so that copying it costs much less than replaying the
	// journal. The child process of Options.Checkpoint is then only used for Store.Snapshot.
	Arrays bool
}

// Store is the state directory of a server. Its methods may be called concurrently.
type Store struct {
	Options
	journalRecorder
	checkpointer
	restorer  restorer
	directory stateDirectory

	// restored is set once Open has succeeded, and the server can answer calls.
	restored atomic.Bool

	// openError is the disk error because of which Open is waiting. It is never reset, and must be ignored once the
	// store has a checkpoint.
	openError atomic.Pointer[error]
}

// New returns a store with the options o. It does not touch the directory until Open, Restore or Replay.
func New(o Options) *Store {
	o.Period, o.Version = cmp.Or(o.Period, checkpointPeriod), cmp.Or(o.Version, new(changes.ModelVersion))
	if o.Locked == nil {
		o.Locked = func() error { return nil }
	}
	stored := positioned.Configured(o.Engine, o.Text, o.Config)
	o.Engine = stored
	s := &Store{Options: o}
	s.directory = stateDirectory{Options: &s.Options}
	s.journalRecorder = journalRecorder{Options: &s.Options, replica: replica.New(o.Engine, o.Model, o.Version), wakeCheckpointer: make(chan struct{}, 1)}
	s.journalRecorder.declarations = stored.Declarations
	s.journalRecorder.ringDependentEngine, _ = stored.Engine.(engine.RingDependent)
	s.checkpointer = checkpointer{Options: &s.Options, rec: &s.journalRecorder, requests: make(chan chan<- error)}
	s.restorer = restorer{Options: &s.Options, rec: &s.journalRecorder, checkpoints: &s.checkpointer, handlers: o.Engine.Handlers()}
	if o.Mixing != nil {
		s.restorer.mixing = o.Mixing(o.Engine)
	}
	return s
}

// Records reports whether calls of m are journaled, which is so if they may change the model.
func Records(m *service.Method) bool { return m.Role != service.Read }

// Open restores the model, and then records all changes. If the directory is new, it begins
// with the present model. Until Open returns, Ready returns an error. It waits while a default
// directory cannot be used.
func (s *Store) Open(ctx context.Context) error {
	for {
		err := s.tryOpen(ctx)
		if !s.Default || !isDiskError(err) || s.last.Load() != nil {
			return err
		}
		err = fmt.Errorf("%s: it cannot write its state directory: %w", service.NotReady, modelfile.Detailed(err))
		if s.openError.Swap(&err) == nil {
			s.Log.Error(err.Error() + ". It continues when it can. --state chooses another directory, or none")
		}
		if !wait.Sleep(ctx, time.Second) {
			return err
		}
	}
}

// tryOpen tries once to open the state directory. Open may retry it after a disk error.
func (s *Store) tryOpen(ctx context.Context) error {
	if err := s.directory.acquire(ctx); err != nil {
		return err
	}
	var next uint64
	err := s.Locked()
	if err == nil {
		next, err = s.restorer.restore(ctx, restoreToServe)
	}
	if other := (*configMismatchError)(nil); s.Default && errors.As(err, &other) {
		if err = s.directory.replaceWithEmpty(other); err == nil {
			next, err = s.restorer.writeFirstCheckpoint(ctx)
		}
	}
	if err == nil {
		err = s.restorer.importUnversionedModel(ctx, next)
	}
	if err == nil {
		err = s.restorer.updateColumnsAndCheckpoint(next)
	}
	if err == nil {
		err = s.journalRecorder.open(next, s.restorer.diffSent, s.restorer.imported)
	}
	if err != nil {
		return errors.Join(err, s.directory.lock.Close())
	}
	s.checkpointer.start(context.WithoutCancel(ctx))
	s.journalRecorder.startCopying(context.WithoutCancel(ctx))
	s.restored.Store(true)
	return nil
}

// Restore restores the model from the directory, without starting to record changes. The store cannot be opened
// afterwards. Restore sets s.Text to the configuration with the column declarations with which the model was learned.
func (s *Store) Restore(ctx context.Context) error {
	err := s.restoreOffline(ctx, restoreToRead)
	s.Text = s.journalRecorder.declarations.Present().Text
	return err
}

// Replay restores the model from the directory, and writes a checkpoint of it. The store cannot be opened afterwards.
//
// If the journal ends during a MIX, the checkpoint has the model from before that MIX, because a checkpoint cannot
// record which diff was sent. Replay returns an error if a call that originally succeeded fails in the replay.
func (s *Store) Replay(ctx context.Context) error { return s.restoreOffline(ctx, restoreToCheckpoint) }

// restoreOffline restores the model without opening the store.
func (s *Store) restoreOffline(ctx context.Context, p restorePurpose) error {
	if err := s.directory.acquire(ctx); err != nil {
		return err
	}
	next, err := s.restorer.restore(ctx, p)
	if err == nil && p == restoreToCheckpoint {
		err = s.checkpointer.writeCheckpointAt(next)
	}
	return errors.Join(err, s.directory.lock.Close())
}

// Close writes a last checkpoint, which shortens the next start, and unlocks the directory. No call may change the
// model anymore.
func (s *Store) Close() error {
	if !s.restored.Load() {
		return nil
	}
	return errors.Join(s.checkpointer.stop(), s.journalRecorder.close(), s.directory.lock.Close())
}

// Clear empties the model, because the cluster has begun the given epoch. If the disk is full, the model is still
// emptied, and the clear is journaled later.
func (s *Store) Clear(ctx context.Context, epoch uint64) error {
	return s.checkpointer.runExclusively(ctx, func() error { return s.journalRecorder.clear(ctx, epoch) })
}

// ClearOutdated clears the model if the low-water mark shows that the cluster's model was cleared or replaced while this server
// was away. It does nothing unless the engine is an engine.Keeper, which keeps its own data when it adopts another server's
// model. Other engines lose their outdated data in the adoption anyway.
func (s *Store) ClearOutdated(ctx context.Context) error {
	if !s.replica.Rejoin.Keeps || s.LowWaterMark == nil {
		return nil
	}
	if mark, err := s.LowWaterMark(ctx); err != nil || s.replica.Current().Epoch >= mark.Epoch {
		return err
	}
	return s.checkpointer.runExclusively(ctx, func() error { return s.journalRecorder.discardChangesBeforeClear(ctx) })
}

// Take calls replace, which installs another server's model and its version in Options.Version. It then replays this
// server's changes that the new model lacks, and returns their number.
func (s *Store) Take(ctx context.Context, replace func()) (replayed int, err error) {
	err = s.checkpointer.adoptModelAndCheckpoint(ctx, func() (err error) {
		replayed, err = s.journalRecorder.adoptPeerModel(context.WithoutCancel(ctx), replace, s.restorer.replayMissingChanges)
		return err
	})
	return replayed, err
}
