// Package history keeps the versions of wanted models on the machines of "jubatus up".
//
// Every machine with a server of a model has all its versions, so they survive whatever the model does. The first of
// these machines that is connected adds versions (keep.go), and the others copy them (replicate.go). client.go has
// the calls that commands, servers and other agents make.
package history

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"log/slog"
	"reflect"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/jubatus/jubatus-go/cmd/internal/machine/fleet"
	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/records/versions"
	"github.com/jubatus/jubatus-go/coord/records/wanted"
	"github.com/jubatus/jubatus-go/internal/activity"
	"github.com/jubatus/jubatus-go/internal/clock"
	"github.com/jubatus/jubatus-go/internal/wait"
	"github.com/jubatus/jubatus-go/rpc"
)

// Agent is the part of a machine that has versions. It implements wanted.History.
type Agent struct {
	Machine string // the machine's name
	Store   versions.Store
	Sources wanted.Files
	Network fleet.Network
	Probes  wanted.DiskProbes // the probes of the machine's wanted.Reconciler, or nil
	Log     *slog.Logger

	coordinator atomic.Pointer[coord.Coordinator] // set while Run runs
	histories   sync.Map                          // maps ids to *history
	turns       turns
}

// history is the state of one history on this machine.
type history struct {
	versions.Archiver
	replicating wait.Mutex    // held while versions are copied to this machine, handed over or erased
	spreading   atomic.Uint64 // the number of the version that is being added and copied, or 0
	undone      atomic.Int64  // when a replaced model was last kept, in nanoseconds since 1970

	last kept // guarded by the archiver's turn
}

// spreadsLast reports whether the last of some entries is being copied. A version gets its number before
// it is listed, and until then the last entry is an earlier one, which must stay visible.
func (h *history) spreadsLast(entries []versions.Entry) bool {
	return len(entries) > 0 && entries[len(entries)-1].Number == h.spreading.Load()
}

// kept is the result of the last request for a version.
type kept struct {
	activity.Version
	cause string
	epoch uint64
	ended time.Time
}

func (a *Agent) history(id string) *history {
	h, _ := a.histories.LoadOrStore(id, &history{Archiver: versions.Archiver{Store: a.Store, ID: id}})
	return h.(*history)
}

// Run implements wanted.History.
func (a *Agent) Run(ctx context.Context, c coord.Coordinator, cached func() (*wanted.Record, []wanted.Machine)) {
	a.Store.Sweep()
	a.coordinator.Store(&c)
	defer a.coordinator.Store(nil)
	var running sync.WaitGroup
	defer running.Wait()
	running.Go(func() { a.Store.Guard(ctx, a.Log) })
	workers := map[string]*worker{} // one worker for each version history
	var last *wanted.Record
	var models map[string]Model // the models of the last record
	var orphans map[string]time.Time
	for swept := (time.Time{}); wait.Sleep(ctx, versions.Tick); {
		record, machines := cached()
		if record == nil || !c.Session().Valid {
			continue
		}
		if record != last {
			last, models = record, modelsWithVersions(*record, machines)
		}
		for id, m := range models {
			if workers[id] == nil {
				workers[id] = new(worker)
			}
			w := workers[id]
			w.watch(ctx, c, m)
			if w.begin(record, m) { // in a goroutine, so that a slow model delays no other
				running.Go(func() {
					defer w.busy.Store(false)
					a.work(ctx, c, w, m)
					w.rest = a.restUntil(w, m)
				})
			}
		}
		for id, w := range workers {
			if _, exists := models[id]; !exists {
				w.unwatch()
				delete(workers, id)
			}
		}
		if time.Since(swept) >= time.Hour {
			swept = time.Now()
			orphans = a.eraseOrphans(models, orphans)
		}
	}
}

// worker does the regular work for one history, one step at a time.
type worker struct {
	// Only Run uses these.
	watched string // the cluster whose manifest is watched
	changes <-chan struct{}
	unwatch context.CancelFunc
	record  *wanted.Record // the record in which the model was last compared; nil after a change of the manifest
	model   Model          // the model with which the last step began

	untraced atomic.Bool // the manifest may have an epoch that the lineage lacks

	busy atomic.Bool // guards the following fields

	seen   string    // the model's versions and machines when they were last replicated
	next   time.Time // when to replicate them in any case
	logged string    // the last error
	rest   time.Time // until then, a step has nothing to do, unless the model or its manifest changes
}

// begin marks the worker as busy if a step may have something to do, and reports whether it did.
func (w *worker) begin(record *wanted.Record, m Model) bool {
	if w.busy.Load() {
		return false
	}

	// Most changes of the record concern other models.
	unchanged := record == w.record || w.record != nil && reflect.DeepEqual(m, w.model)
	w.record, w.model = record, m
	if unchanged && time.Now().Before(w.rest) {
		return false
	}
	w.busy.Store(true)
	return true
}

// restUntil returns when time alone makes the next step of a worker necessary.
func (a *Agent) restUntil(w *worker, m Model) time.Time {
	if !a.addsVersions(m) || !m.Versions.Keeps() {
		return w.next
	}
	h := a.history(m.Versions.ID)
	if w.untraced.Load() || !h.settled(m.Lineage.Latest()) {
		return time.Time{}
	}
	return slices.MinFunc([]time.Time{w.next, h.Next(m.Lineage.Latest())}, time.Time.Compare)
}

// addsVersions reports whether this machine adds the versions of a model now.
func (a *Agent) addsVersions(m Model) bool {
	owner, ok := m.owner()
	return ok && owner.Name == a.Machine && !m.Paused() && m.Source == nil
}

// watch notes whether the manifest of a model has changed.
func (w *worker) watch(ctx context.Context, c coord.Coordinator, m Model) {
	if w.watched != m.Cluster {
		if w.unwatch != nil {
			w.unwatch()
		}
		w.watched = m.Cluster
		ctx, w.unwatch = context.WithCancel(ctx)
		w.changes = c.Watch(ctx, m.store(c).Path())
		w.untraced.Store(true)
	}
	select {
	case <-w.changes:
		w.untraced.Store(true)
		w.record = nil
	default:
	}
}

const (
	replicatePeriod = 10 * time.Minute // replicating also deletes expired versions
	failurePause    = 5 * time.Second
)

// work replicates the versions of a model, and adds one, as far as that is due.
func (a *Agent) work(ctx context.Context, c coord.Coordinator, w *worker, m Model) {
	var err error
	h, worked := a.history(m.Versions.ID), false
	if now := fmt.Sprint(m.Versions, m.Lineage.Latest(), m.Machines, m.holders()); now != w.seen || !time.Now().Before(w.next) {
		w.seen, w.next, worked = now, time.Now().Add(min(m.Versions.Every, replicatePeriod)), true
		if err = a.replicate(ctx, c, m); err != nil {
			w.next = time.Now().Add(failurePause)
			err = fmt.Errorf("the versions of %s are not on all of its machines yet: %w", m.Name, err)
		}
	}
	owns := a.addsVersions(m)
	if owns && m.Versions.Keeps() && a.misdated(m) {
		_ = a.turns.take(ctx, func() error { return redate(ctx, c, m) }) // the next step tries again
	} else if owns && m.Versions.Keeps() && w.untraced.Swap(false) {
		if failed := a.turns.take(ctx, func() error { return trace(ctx, c, m) }); failed != nil {
			w.untraced.Store(true)
		}
	} else if owns && !m.changing() && h.settled(m.Lineage.Latest()) && h.Due(m.Versions.Policy, m.Lineage.Latest(), time.Now()) {
		worked = true
		failed := a.turns.take(ctx, func() error { return a.keepScheduled(ctx, c, m) })
		if failed != nil && !errors.Is(failed, versions.ErrInterrupted) && !errors.Is(failed, errNone) {
			err = fmt.Errorf("no version of %s was kept: %w", m.Name, failed)
		}
	}
	if worked && err == nil {
		w.logged = ""
	} else if err != nil && ctx.Err() == nil && err.Error() != w.logged {
		w.logged = err.Error()
		a.Log.Warn(w.logged)
	}
}

// trace adds the present epoch of a model to its lineage.
func trace(ctx context.Context, c coord.Coordinator, cached Model) error {
	// Most changes of a manifest begin no epoch. Reading the record of all models for each would cost too much.
	present, err := cached.store(c).Read(ctx)
	if err != nil {
		return err
	}
	if last := cached.Lineage.Latest(); last.Model == cached.ID && last.Epoch == present.Epoch.Number {
		return nil
	}

	return wanted.Update(ctx, c, func(r *wanted.Record) error {
		m := r.Models[cached.Cluster]
		if m.Versions.ID != cached.Versions.ID || m.Paused() || m.Source != nil {
			return errChanged
		}
		now, err := cached.store(c).Read(ctx)
		m.Lineage = m.Traced(now.Epoch, time.Now())
		r.Models[cached.Cluster] = m
		return err
	})
}

// misdated reports whether the promotion of a model has its time from a clock that was ahead.
func (a *Agent) misdated(m Model) bool {
	// The first test avoids reading the versions.
	now := time.Now()
	return m.Lineage.Misdated(nil, now) && m.Lineage.Misdated(a.Store.List(m.Versions.ID), now)
}

// redate gives the latest replacement of a model the present time.
func redate(ctx context.Context, c coord.Coordinator, cached Model) error {
	return wanted.Update(ctx, c, func(r *wanted.Record) error {
		m := r.Models[cached.Cluster]
		if m.Versions.ID != cached.Versions.ID || !m.Lineage.Misdated(nil, time.Now()) {
			return errChanged
		}
		m.Lineage = m.Lineage.Redated(time.Now())
		r.Models[cached.Cluster] = m
		return nil
	})
}

var errChanged = errors.New("the model has been replaced meanwhile")

// undoDelay is how long servers may take to request the version that preserves a model before the method load replaces it.
const undoDelay = 2 * time.Second

// settled reports whether a version of the replaced model is no longer expected. That version must precede the
// versions of the new model.
func (h *history) settled(r activity.Replacement) bool {
	undone := time.Unix(0, h.undone.Load())
	isKept := undone.After(r.Time) && !clock.InFuture(undone, time.Now())
	return r.Cause != versions.Load || time.Since(r.Time).Abs() > undoDelay || isKept
}

// eraseOrphans deletes the histories that have belonged to no model for the default retention time. The machine
// was absent when the model was deleted, or a restore has removed the model and may be undone. It returns since
// when each history has been an orphan, and before is the result of the last call.
func (a *Agent) eraseOrphans(models map[string]Model, before map[string]time.Time) map[string]time.Time {
	since := map[string]time.Time{}
	for _, id := range a.Store.Histories() {
		if _, used := models[id]; used {
			continue
		}
		if since[id] = cmp.Or(before[id], time.Now()); time.Since(since[id]) >= versions.Default.For {
			_ = a.Erase(id) // the next attempt is in an hour
		}
	}
	return since
}

// Keep implements wanted.History.
func (a *Agent) Keep(ctx context.Context, c coord.Coordinator, name string, r versions.Request) (activity.Version, error) {
	return Client{c, a.Network}.Keep(ctx, name, r)
}

// Holds implements wanted.History.
func (a *Agent) Holds(id string) bool { return len(a.Store.List(id)) > 0 }

// Erase implements wanted.History. It first stops all work that could add a version.
func (a *Agent) Erase(id string) error {
	h := a.history(id)
	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	_, end, err := h.Begin(ctx, "delete")
	if err == nil {
		defer end()
		err = h.replicating.LockContext(ctx)
	}
	if err != nil {
		return errors.New("a version is still being written")
	}
	defer h.replicating.Unlock()
	defer a.histories.Delete(id)
	return a.Store.Erase(id)
}

// The methods of agents besides those of package versions. Their argument is a versions.Request, too.
const (
	methodReplicate = "copy_versions" // returns when the machine has all versions that fit on its disk
	methodStage     = "stage_version" // returns the name of a source file with the version
)

// Handle adds the methods to the agent's server.
func (a *Agent) Handle(s *rpc.Server) {
	versions.Handle(s, versions.MethodList, func(_ context.Context, r versions.Request) (l versions.Listing, _ error) {
		if r.ID == "" { // the caller takes the agent for a standalone server
			return l, rpc.ErrMethodNotFound
		}
		h := a.history(r.ID)
		l = h.Listing()
		l.Spreading = h.spreadsLast(l.Entries)
		return l, nil
	})
	versions.HandleRead(s, func(r versions.Request, part []byte) (int, error) { return a.Store.Read(r.ID, r, part) })
	versions.Handle(s, versions.MethodKeep, writing(a, a.keep))
	versions.Handle(s, methodReplicate, writing(a, a.receive))
	versions.Handle(s, methodStage, a.stage)
}

// writing returns a handler that writes versions, for which it needs the coordination service.
func writing[T any](a *Agent, do func(context.Context, coord.Coordinator, versions.Request) (T, error)) func(context.Context, versions.Request) (T, error) {
	return func(ctx context.Context, r versions.Request) (none T, _ error) {
		c := a.coordinator.Load()
		if c == nil {
			return none, errors.New("the machine " + a.Machine + " is starting or stopping")
		}

		// The caller waits until the machine is known to be degraded, and idle servers do not notice a disk that hangs.
		a.Probes.Begin()
		return do(ctx, fleet.Bounded{Coordinator: *c}, r)
	}
}

// stage adds a version to the sources, so that a rollback does not depend on its retention.
func (a *Agent) stage(_ context.Context, r versions.Request) (file string, err error) {
	if _, ok := versions.Find(a.Store.List(r.ID), r.Number); !ok {
		return "", versions.Missing(r.Number)
	}
	path := a.Store.Path(r.ID, r.Number)
	if err := verify(path); err != nil {
		return "", err
	}
	file = rand.Text()
	return file, a.Sources.Link(file, path)
}
