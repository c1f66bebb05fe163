// Package durable keeps what a server learns in a state directory, so that it survives the end
// of the process. A recorder appends each change of the model to a journal: the part of a call that
// was applied, and the values that came from elsewhere, such as new ids. A checkpointer writes
// copies of the model. After a restart, a restorer loads the last one and replays the calls after it.
// Each uses only those before it, and a Store combines them.
//
// Locks are taken in this order: the checkpointer's, the recorder's gate, Options.Model. The restorer
// has none: it runs before the store is open, or while the first two are held.
//
// This package is an implementation detail of Jubatus, and is not meant for other programs.
// They should use rpc/client or learner/embedded.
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

	"github.com/jubatus/jubatus-go/internal/cluster/manifest"
	"github.com/jubatus/jubatus-go/internal/cluster/supervised"
	"github.com/jubatus/jubatus-go/internal/wait"
	"github.com/jubatus/jubatus-go/learner/changes"
	"github.com/jubatus/jubatus-go/learner/config"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/internal/base/owning"
	"github.com/jubatus/jubatus-go/learner/internal/node/member"
	"github.com/jubatus/jubatus-go/learner/internal/node/positioned"
	"github.com/jubatus/jubatus-go/learner/internal/node/replica"
	"github.com/jubatus/jubatus-go/learner/internal/node/stall"
	"github.com/jubatus/jubatus-go/learner/journal"
	"github.com/jubatus/jubatus-go/learner/modelfile"
	"github.com/jubatus/jubatus-go/learner/service"
)

// Sync is what changes survive once Commit has returned: the end of the process (Process), also
// a power failure except for the last second (Second), or also that (Always).
type Sync = journal.Sync

// The values of Sync.
const (
	Process = journal.Process
	Second  = journal.Second
	Always  = journal.Always
)

// Options are the settings of a Store and the server that it belongs to.
type Options struct {
	Dir    string // is created if it does not exist
	Sync   Sync
	Period time.Duration // between checkpoints if anything has changed; 0 means 5 minutes

	// Default is set if the user has not chosen Dir. Its folder then has the directories of other
	// servers of the cluster on this machine, too: a new server can take over one of these. A
	// model that does not fit the configuration is replaced by an empty one.
	Default bool
	ID      string // of the cluster, with Default
	// Rank, if it is not nil, decides which default directory the server prefers.
	Rank func(dir string) member.Rank
	// Locked, if it is not nil, is called whenever a directory has been locked, before it is read.
	Locked func() error
	// Writes, if it is not nil, tracks the writes for which calls wait.
	Writes *stall.Tracker

	Service *service.Service
	Engine  engine.Engine
	Model   *sync.RWMutex // guards the engine
	Config  *config.Value // of the engine
	Text    string        // of the configuration
	Now     func() time.Time
	Log     *slog.Logger

	// Cluster is that of the server, "" if it is standalone.
	Cluster string
	// Foreign is as in engine.Env.
	Foreign bool
	// Mixing returns what repeats the work of the linear mixer on an engine.
	Mixing func(engine.Engine) Mixing
	// Ring returns the server's id in the manifest, and the present placement if the manifest has a ring. Ring itself
	// is nil if the server uses no manifest.
	Ring func() (server string, placement *manifest.Placement)
	// Shared describes the model that the servers of the cluster have in common. Model guards it.
	Shared *changes.Model
	// Floor returns what all models of the cluster must contain. If it is nil, the journal only
	// reaches back to the oldest checkpoint.
	Floor func(ctx context.Context) (changes.Floor, error)
	// First describes the empty model with which the server begins in a new directory. It is nil if
	// the model is never replaced by that of another server.
	First func(ctx context.Context) (changes.Model, error)

	// Build returns an engine with another configuration, for a directory that has one. If it
	// is nil, the configuration must not change.
	Build func(*config.Value) (engine.Engine, error)
	// Checkpoint calls Repeat for another Store with the directory dir, in a process of its
	// own. If it is nil, calls wait while large models are copied.
	Checkpoint func(ctx context.Context, dir string) error
	// Arrays is set if copying the model costs much less than replaying the journal. Only Snapshot then uses Checkpoint.
	Arrays bool
}

// Store is the state directory of a server. Its methods may be called concurrently.
type Store struct {
	Options
	recorder
	checkpointer
	restorer  restorer
	directory directory

	restored  atomic.Bool           // whether the server can answer calls
	openError atomic.Pointer[error] // why Open waits; it no longer does once there is a last checkpoint
}

// New returns a store, to be opened.
func New(o Options) *Store {
	o.Period, o.Shared = cmp.Or(o.Period, checkpointPeriod), cmp.Or(o.Shared, new(changes.Model))
	if o.Locked == nil {
		o.Locked = func() error { return nil }
	}
	stored := positioned.Configured(o.Engine, o.Text, o.Config)
	o.Engine = stored
	s := &Store{Options: o}
	s.directory = directory{Options: &s.Options}
	s.recorder = recorder{Options: &s.Options, replica: replica.New(o.Engine, o.Model, o.Shared), changed: make(chan struct{}, 1)}
	s.recorder.declarations = stored.Declarations
	s.recorder.dependent, _ = stored.Engine.(owning.Dependent)
	s.checkpointer = checkpointer{Options: &s.Options, rec: &s.recorder, requests: make(chan chan<- error)}
	s.restorer = restorer{Options: &s.Options, rec: &s.recorder, checkpoints: &s.checkpointer, handlers: o.Engine.Handlers()}
	if o.Mixing != nil {
		s.restorer.mixing = o.Mixing(o.Engine)
	}
	return s
}

// Records reports whether calls of a method are recorded: those that may change the model.
func Records(m *service.Method) bool { return m.Role != service.Read }

// Open restores the model, and then records all changes. If the directory is new, it begins
// with the present model. Until Open returns, Ready returns an error. It waits while a default
// directory cannot be used.
func (s *Store) Open(ctx context.Context) error {
	s.bestEffort = supervised.FromContext(ctx) != nil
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

// tryOpen is one attempt of Open.
func (s *Store) tryOpen(ctx context.Context) error {
	if err := s.directory.acquire(ctx); err != nil {
		return err
	}
	var next uint64
	err := s.Locked()
	if err == nil {
		next, err = s.restorer.restore(ctx, toServe)
	}
	if other := (*configError)(nil); s.Default && errors.As(err, &other) {
		if err = s.directory.replaceWithEmpty(other); err == nil {
			next, err = s.restorer.writeFirstCheckpoint(ctx)
		}
	}
	if err == nil {
		err = s.restorer.importForeignModel(ctx, next)
	}
	if err == nil {
		err = s.restorer.redeclare(next)
	}
	if err == nil {
		err = s.recorder.open(next, s.restorer.sent, s.restorer.imported)
	}
	if err != nil {
		return errors.Join(err, s.directory.lock.Close())
	}
	s.checkpointer.start(context.WithoutCancel(ctx))
	s.restored.Store(true)
	return nil
}

// Restore only restores the model from the directory. The store cannot be opened afterwards.
// Text then has the model's declarations.
func (s *Store) Restore(ctx context.Context) error {
	err := s.restoreOffline(ctx, toRead)
	s.Text = s.recorder.declarations.Present().Text
	return err
}

// Repeat restores the model from the directory and writes a checkpoint of it. The store cannot
// be opened afterwards. If a MIX has not ended, the checkpoint has the model before it: models do
// not say what was sent. Repeat fails if a call does that succeeded when it was made.
func (s *Store) Repeat(ctx context.Context) error { return s.restoreOffline(ctx, toCheckpoint) }

// restoreOffline restores the model without opening the store.
func (s *Store) restoreOffline(ctx context.Context, p purpose) error {
	if err := s.directory.acquire(ctx); err != nil {
		return err
	}
	next, err := s.restorer.restore(ctx, p)
	if err == nil && p == toCheckpoint {
		err = s.checkpointer.writeAt(next)
	}
	return errors.Join(err, s.directory.lock.Close())
}

// Close writes a last checkpoint, without which the next start takes longer. No call may change
// the model anymore.
func (s *Store) Close() error {
	if !s.restored.Load() {
		return nil
	}
	return errors.Join(s.checkpointer.stop(), s.recorder.journal.Close(), s.directory.lock.Close())
}

// Clear empties the model for an epoch that the cluster has begun. On a full disk, the record of
// that is written later.
func (s *Store) Clear(ctx context.Context, epoch uint64) error {
	return s.checkpointer.runExclusively(ctx, func() error { return s.recorder.clear(ctx, epoch) })
}

// ClearOutdated clears the model if that of the cluster was cleared or replaced while this server was
// away, as far as the floor shows that. Only an engine.Keeper needs that.
func (s *Store) ClearOutdated(ctx context.Context) error {
	if !s.replica.Rejoin.Keeps || s.Floor == nil {
		return nil
	}
	if floor, err := s.Floor(ctx); err != nil || s.replica.Current().Clears >= floor.Clears {
		return err
	}
	return s.checkpointer.runExclusively(ctx, func() error { return s.recorder.dropEarlierEpoch(ctx) })
}

// Take calls replace, which replaces the model and Options.Shared by those of another server. Then it
// repeats the changes of this server that the new model lacks, and returns their number.
func (s *Store) Take(ctx context.Context, replace func()) (repeated int, err error) {
	err = s.checkpointer.adoptAndCheckpoint(ctx, func() (err error) {
		repeated, err = s.recorder.adopt(context.WithoutCancel(ctx), replace, s.restorer.replayMissing)
		return err
	})
	return repeated, err
}
