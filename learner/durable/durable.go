// Package durable keeps what a server learns in a state directory, so that it survives the end
// of the process. Each change of the model is recorded in a journal: the part of a call that
// was applied, and the values that came from elsewhere, such as new ids. After a restart, the
// last checkpoint is loaded, and the calls after it are made again.
package durable

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"github.com/jubatus/jubatus-go/internal/waitlock"
	"github.com/jubatus/jubatus-go/learner/changes"
	"github.com/jubatus/jubatus-go/learner/config"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/internal/member"
	"github.com/jubatus/jubatus-go/learner/internal/replica"
	"github.com/jubatus/jubatus-go/learner/journal"
	"github.com/jubatus/jubatus-go/learner/modelfile"
	"github.com/jubatus/jubatus-go/learner/service"
	"github.com/jubatus/jubatus-go/rpc/mpack"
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
	// Shared describes the model that the servers of the cluster have in common. Model guards it.
	Shared *changes.Model
	// Floor returns what all models of the cluster must contain. It is nil if the model is never
	// replaced by that of another server.
	Floor func(ctx context.Context) (changes.Floor, error)
	// First describes the empty model with which the server begins in a new directory. It is nil if
	// Floor is.
	First func(ctx context.Context) (changes.Model, error)

	// Build returns an engine with another configuration, for a directory that has one. If it
	// is nil, the configuration must not change.
	Build func(*config.Value) (engine.Engine, error)
	// Checkpoint calls Repeat for another Store with the directory dir, in a process of its
	// own. If it is nil, calls wait while large models are copied.
	Checkpoint func(ctx context.Context, dir string) error
}

// Store is the state directory of a server. Its methods may be called concurrently.
type Store struct {
	Options
	replica *replica.Replica
	methods map[string]method
	mixing  Mixing
	call    engine.Call // memory of repeat
	lock    *os.File

	restored atomic.Bool           // whether the server can answer calls
	blocked  atomic.Pointer[error] // why Open waits; it no longer does once there is a last checkpoint
	progress atomic.Pointer[journal.Progress]

	gate    gate
	calls   atomic.Uint64 // the number of the last one; the first is random, so that each is unique
	journal *journal.Log
	head    []byte // memory of Changed; guarded by the model's lock, as what follows
	clock   clock

	since  uint64 // the first change after the model was cleared last; guarded by Model
	runs   []run  // the earlier ones
	begin  uint64 // the first change of this run
	origin string // the cluster to which the last checkpoint belongs

	updated  uint64      // the record after the last call of this run; guarded by Model
	imported atomic.Bool // see Imported
	// detours counts the changes of the model to which the journal does not lead from the checkpoint before.
	detours atomic.Uint64

	sent    atomic.Bool // whether a diff was sent for a MIX whose result is not in the model
	purpose purpose
	lost    atomic.Int64 // calls that have failed only when they were replayed

	copied atomic.Int64 // memory of the copy of the model that is being written

	writing waitlock.Mutex // one checkpoint at a time; guards what follows
	packed  changes.Set    // that the last copy has of all servers

	// incomplete is set if Take has failed: the model is not what the journal leads to, so there are
	// no checkpoints until another model replaces it.
	incomplete bool
	unsaved    atomic.Pointer[error]
	last       atomic.Pointer[checkpointed]

	stop    context.CancelFunc
	stopped chan struct{}
}

// New returns a store, to be opened.
func New(o Options) *Store {
	if o.Period == 0 {
		o.Period = checkpointPeriod
	}
	if o.Locked == nil {
		o.Locked = func() error { return nil }
	}
	if o.Shared == nil {
		o.Shared = new(changes.Model)
	}
	s := &Store{Options: o, methods: make(map[string]method), stopped: make(chan struct{})}
	s.replica = replica.New(o.Engine, o.Model, o.Shared)
	if o.Mixing != nil {
		s.mixing = o.Mixing(o.Engine)
	}
	handlers := o.Engine.Handlers()
	for i := range o.Service.Methods {
		m := &o.Service.Methods[i]
		if Records(m) {
			s.methods[m.Name] = method{m.Lock, m.Routing == service.Broadcast, handlers[m.Name]}
		}
	}
	return s
}

// Records reports whether calls of a method are recorded: those that may change the model.
func Records(m *service.Method) bool { return m.Role != service.Read }

// Open restores the model, and then records all changes. If the directory is new, it begins
// with the present model. Until Open returns, Ready returns an error. It waits while a default
// directory cannot be used.
func (s *Store) Open(ctx context.Context) error {
	for {
		err := s.open(ctx)
		if !s.Default || !unusable(err) || s.last.Load() != nil {
			return err
		}
		err = fmt.Errorf("%s: it cannot write its state directory: %w", service.NotReady, modelfile.Detailed(err))
		if s.blocked.Swap(&err) == nil {
			s.Log.Error(err.Error() + ". It continues when it can. --state chooses another directory, or none")
		}
		select {
		case <-time.After(time.Second):
		case <-ctx.Done():
			return err
		}
	}
}

// open is one attempt of Open.
func (s *Store) open(ctx context.Context) error {
	if err := s.acquire(ctx); err != nil {
		return err
	}
	var next uint64
	err := s.Locked()
	if err == nil {
		next, err = s.restore(ctx)
	}
	if other := (*configError)(nil); s.Default && errors.As(err, &other) {
		next, err = s.renew(ctx, other)
	}
	if err == nil {
		err = s.move(ctx, next)
	}
	if err == nil {
		s.begin = next
		s.runs, err = runsBefore(s.Dir, next)
	}
	if err == nil {
		s.journal, err = journal.Open(s.Dir, next, s.Sync)
	}
	if err != nil {
		return errors.Join(err, s.lock.Close())
	}
	s.calls.Store(rand.Uint64())
	ctx, s.stop = context.WithCancel(context.WithoutCancel(ctx))
	go s.work(ctx)
	s.restored.Store(true)
	return nil
}

// Restore only restores the model from the directory. The store cannot be opened afterwards.
func (s *Store) Restore(ctx context.Context) error {
	if err := s.acquire(ctx); err != nil {
		return err
	}
	s.purpose = toRead
	_, err := s.restore(ctx)
	return errors.Join(err, s.lock.Close())
}

// Repeat restores the model from the directory and writes a checkpoint of it. The store cannot
// be opened afterwards. If a MIX has not ended, the checkpoint has the model before it: models do
// not say what was sent. Repeat fails if a call does that succeeded when it was made.
func (s *Store) Repeat(ctx context.Context) error {
	if err := s.acquire(ctx); err != nil {
		return err
	}
	s.purpose = toCheckpoint
	next, err := s.restore(ctx)
	if err == nil {
		err = s.packTo(next)
	}
	return errors.Join(err, s.lock.Close())
}

// Close writes a last checkpoint, without which the next start takes longer. No call may change
// the model anymore.
func (s *Store) Close() error {
	if !s.restored.Load() {
		return nil
	}
	s.stop()
	<-s.stopped
	err := s.checkpoint(context.Background())
	if err != nil && !s.mustSave() {
		s.Log.Warn("no checkpoint was written before the end: " + err.Error())
		err = nil
	}
	return errors.Join(err, s.journal.Close(), s.lock.Close())
}

// Begin is called before a call that may change the model. If it returns nil, End must follow.
func (s *Store) Begin(call Pauser) error {
	if err := s.journal.Err(); err != nil { // also if the gate is shut
		return notExecuted(err)
	}
	err := s.gate.enter(call)
	if err == nil {
		if err = s.failure(); err == nil {
			return nil
		}
		err = notExecuted(err)
	}
	s.gate.leave()
	return err
}

func refuse(err error) error { return fmt.Errorf("%s: %w", service.NotLearning, err) }

func notExecuted(err error) error { return fmt.Errorf("%w%s", refuse(err), service.NotExecuted) }

// failure returns why changes cannot be recorded, or nil.
func (s *Store) failure() error {
	if p := s.unsaved.Load(); p != nil {
		return *p
	}
	return s.journal.Err()
}

// NextCall returns a number that identifies a call.
func (s *Store) NextCall() uint64 { return max(s.calls.Add(1), 1) }

// End is called after a call for which Begin was called. Its reply must not be sent before
// Commit has been called.
func (s *Store) End() { s.gate.leave() }

// Changed implements engine.Recorder.
func (s *Store) Changed(c engine.Change) {
	if c.Method == clearing {
		s.replica.Cleared(s.replica.NextEpoch())
		s.recordClear(c, false)
	} else {
		s.record(c)
	}
	if c.Method != "" { // so the model is locked
		s.updated = s.journal.Stats().Next
	}
}

// recordClear records the beginning of the present epoch, so that earlier changes are never
// replayed. reset reports whether the versions of the mixables were reset, too. The model is locked.
func (s *Store) recordClear(c engine.Change, reset bool) {
	if c.Method, c.Outside = clearing, mpack.AppendUint(nil, s.Shared.Clears); reset {
		c.Outside = mpack.AppendBool(c.Outside, true)
	}
	s.since = s.journal.Stats().Next
	s.record(c)
}

// record appends a change to the journal.
func (s *Store) record(c engine.Change) {
	if c.Method == "" { // the model is not locked
		c.Time = s.Now().UnixNano()
		s.journal.Append(appendHead(nil, &c), c.Args)
		return
	}
	if c.Time == 0 {
		c.Time = s.clock.read(s.Now, s.journal.Committed())
	}
	s.head = appendHead(s.head[:0], &c)
	s.journal.Append(s.head, c.Args, c.Outside)
}

// Between implements engine.Recorder.
func (s *Store) Between() { s.gate.between() }

// clock returns the times of changes. Those that are committed together share one, because
// reading the system's clock takes as long as the rest of Changed for a short call.
type clock struct {
	time  int64
	reads int // that are left for time
}

func (c *clock) read(now func() time.Time, committed bool) int64 {
	if committed || c.reads == 0 {
		c.time, c.reads = now().UnixNano(), 32
	}
	c.reads--
	return c.time
}

// Commit returns when all changes are as safe as Options.Sync demands.
func (s *Store) Commit() error {
	if err := s.journal.Commit(); err != nil {
		return refuse(err)
	}
	return nil
}
