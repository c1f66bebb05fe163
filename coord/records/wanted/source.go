package wanted

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/records/manifest"
	"github.com/jubatus/jubatus-go/coord/records/versions"
	"github.com/jubatus/jubatus-go/internal/activity"
	"github.com/jubatus/jubatus-go/internal/wait"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/service"
)

// This file loads the model files and backups on this machine into servers. During a load, the field Hold of the
// model's manifest has the file's name. While Hold is set, servers acknowledge no update, so a load can be repeated
// after any failure. Clearing Hold commits the load.
//
// A file that replaces a running model is sent to the servers first, while the old model still answers. Hold is then
// set only for the switch, in which the servers set the old model aside. Afterwards, the old model is archived as a
// version if possible.

// Transfer moves data between a file and the servers of a cluster.
type Transfer interface {
	// Hold asks the server at addr whether it has suspended client calls to the cluster called name, in order to load
	// or save a file. It returns the name of that file, or "" if calls are not suspended.
	Hold(ctx context.Context, addr, name string) (string, error)
	// Save writes the cluster's model to the file at path, and Load replaces the model by that file. Both fail unless
	// hold equals the manifest's Hold, the file for which the servers have suspended client calls.
	Save(ctx context.Context, s manifest.Store, hold, path string) error
	Load(ctx context.Context, s manifest.Store, hold, path string) error
	// Stage sends a file to the servers before they suspend client calls, which shortens Load.
	Stage(ctx context.Context, s manifest.Store, hold, path string) error
	// Close releases the file that Load keeps open in case the next model is in the same backup.
	Close()
}

const (
	// sourcePollPeriod is how often runFileLoads checks the cached Record while this machine has a file to load into a
	// model.
	sourcePollPeriod = 100 * time.Millisecond

	// sourceRetryDelay is how long runFileLoads waits after a failed attempt to load a file into a model.
	sourceRetryDelay = 5 * time.Second

	// holdConfirmTimeout is how long servers have to confirm that they have suspended or resumed client calls. It is
	// longer than a session's timeout.
	holdConfirmTimeout = 15 * time.Second
)

// runFileLoads loads the model files and backups on this machine into their models' servers, until ctx is done. While
// there are none, it sleeps until reread signals that the Record has been read again.
func (rec *Reconciler) runFileLoads(ctx context.Context, c coord.Coordinator, view *coord.View, reread <-chan struct{}) {
	defer rec.Transfer.Close()

	// failed has the time of each model's last failed load. waiting has an entry for each model whose load waits for
	// servers to register: the Model as it was at the last attempt. Both maps are keyed by Model.ID.
	failed := map[string]time.Time{}
	waiting := map[string]Model{}

	// used lists the files that this machine had to load in the previous iteration.
	var used []string
	for swept := time.Now(); wait.Sleep(ctx, sourcePollPeriod); {
		r := rec.record.Load()
		if r == nil || !c.Session().Valid {
			continue
		}
		var files []string
		for _, name := range slices.Sorted(maps.Keys(r.Models)) {
			m := r.Models[name]
			if m.Source == nil || m.Source.Machine != rec.Machine.Name {
				continue
			}
			files = append(files, m.Source.File)
			if m.Paused() || time.Since(failed[m.ID]) < sourceRetryDelay {
				continue
			}

			store := manifest.Store{Coordinator: c, Type: m.Type, Name: name}
			if waiting[m.ID].equal(m) && rec.mustFileLoadAwaitServers(ctx, view, store, m) {
				continue
			}
			delete(waiting, m.ID)

			switch err := rec.advanceFileLoad(ctx, store, m); {
			case errors.Is(err, errUnregistered):
				waiting[m.ID] = m
			case err != nil && ctx.Err() == nil:
				failed[m.ID] = time.Now()
				rec.Log.Warn(fmt.Sprintf("the data of the model %s cannot be transferred yet: %v", name, err))

				// Store the error for the user's command. If that fails too, the log still has it.
				_ = updateModelIfSourceUnchanged(ctx, c, name, m, func(_ *Record, m *Model) { m.Source.Error = err.Error() })
			}
		}
		if !slices.Equal(files, used) || time.Since(swept) >= abandonedFileAge {
			if len(files) == 0 {
				rec.Transfer.Close()
				clear(failed)
				clear(waiting)
			}
			rec.Files.deleteUnneededFiles(files, used)
			used, swept = files, time.Now()
		}
		if len(files) == 0 {
			wait.Within(ctx, reread, abandonedFileAge)
		}
	}
}

// errUnregistered means that a file cannot be loaded into a model yet, because some of its servers have not registered.
var errUnregistered = errors.New("the servers have not registered yet")

// mustFileLoadAwaitServers reports whether the file m.Source certainly cannot be loaded yet, because servers have not
// registered. It uses the cached view, so that waiting for servers to start costs no requests.
func (rec *Reconciler) mustFileLoadAwaitServers(ctx context.Context, view *coord.View, s manifest.Store, m Model) bool {
	_, machines := rec.cachedState()
	expected := 0
	for _, machine := range machines {
		if !machine.Degraded {
			expected += m.Machines[machine.Name]
		}
	}
	if registered, err := view.Nodes(ctx, coord.NodesPath(s.Type, s.Name)); err == nil && len(registered) < max(expected, 1) {
		return true
	}

	complete, err := areAllServersRegistered(ctx, s, m)
	return err == nil && !complete
}

// advanceFileLoad takes the next step to load the file Model.Source into a model's servers, if they are ready. cached
// is the model's entry in the cached Record.
func (rec *Reconciler) advanceFileLoad(ctx context.Context, s manifest.Store, cached Model) error {
	// The cache can lag behind this goroutine's own last write, and a step must not be taken twice.
	r, err := Read(ctx, s.Coordinator)
	m := r.Models[s.Name]
	if err != nil || !m.equal(cached) {
		return err
	}
	if m.Source.Export {
		return rec.exportModel(ctx, s, m)
	}
	if m.Source.Import {
		return rec.archiveFileToLoad(ctx, s, m)
	}
	if m.Source.Broken {
		return requestRestartWithSourceFile(ctx, s, m, versions.Undo{Lacking: "no server can start with it. " + setAsideHint})
	}
	now, err := s.Read(ctx)
	if err != nil {
		return err
	}
	begins := m.Source.Replace && !m.Source.Begun
	if begins || now.Hold == m.Source.File {
		if placed, err := areAllServersRegistered(ctx, s, m); !placed {
			return cmp.Or(err, errUnregistered)
		}
	}
	if begins {
		return rec.beginModelReplacement(ctx, s, m, now.Hold)
	}
	var failed error
	switch {
	case now.Hold == m.Source.File && m.Source.Config != "":
		return requestRestartWithSourceFile(ctx, s, m, rec.archiveReplacedModel(ctx, s, m, versions.Request{Hold: now.Hold}))
	case now.Hold == m.Source.File:
		var pending bool
		if pending, failed = rec.loadSourceFile(ctx, s, m); pending {
			return failed
		}
	case m.Source.Replace && now.Epoch.Number == m.Source.Epoch:
		failed = errors.New("the load was given up; see the log of the machine " + rec.Machine.Name)
	}
	return rec.finishFileLoad(ctx, s, m, failed)
}

// archiveFileToLoad archives the file m.Source as a version before the servers load it. It only logs a failure, because
// a full disk must not prevent the load.
func (rec *Reconciler) archiveFileToLoad(ctx context.Context, s manifest.Store, m Model) error {
	var imported activity.Version
	if rec.History != nil && m.Versions.Keeps() {
		var err error
		imported, err = rec.History.Import(ctx, s.Coordinator, m.Versions.ID, *m.Source)
		if err != nil {
			rec.Log.Warn(fmt.Sprintf("the file for the model %s is not kept as a version: %v", Base(s.Name), err))
		}
	}

	return updateModelIfSourceUnchanged(ctx, s.Coordinator, s.Name, m, func(_ *Record, m *Model) {
		m.Source.Import = false
		m.Source.Version = imported.Number
	})
}

// beginModelReplacement starts to replace the running model m by the file m.Source: it sends the file to the servers in
// advance if it can, makes them suspend client calls, and continues with the load. hold is the current value of the
// manifest's Hold, the file for which they have suspended calls, if any.
func (rec *Reconciler) beginModelReplacement(ctx context.Context, s manifest.Store, m Model, hold string) error {
	file := m.Source.File

	// Check first that all servers answer. Otherwise, client calls would be suspended until a failed server's session
	// expires.
	if err := rec.awaitCallSuspension(ctx, s, hold); err != nil {
		return err
	}
	if m.Source.Config == "" {
		if failed := rec.Transfer.Stage(ctx, s, hold, rec.Files.Path(file)); failed != nil {
			return rec.handleStagingFailure(ctx, s, m, failed)
		}
	}
	if err := compareAndSwapHold(ctx, s, "", file, true); err != nil {
		return err
	}
	now, err := s.Read(ctx)
	if err != nil {
		return err
	}
	registered, err := s.Registered(ctx)
	if err != nil {
		return err
	}
	var begun Model
	err = updateModelIfSourceUnchanged(ctx, s.Coordinator, s.Name, m, func(_ *Record, m *Model) {
		m.Source.Begun, m.Source.Epoch = true, now.Epoch.Number
		if table, ok := service.Lookup(m.Type); ok && table.Divided && !now.Dispensable(now.Away(registered)) {
			m.Source.NoUndo = "a server with a part of it is away. " + setAsideHint
		}
		begun = *m
	})
	if err != nil {
		return err
	}

	// The update has changed nothing, because the restore of a backup has replaced the model's entry meanwhile. So the
	// file is no longer to be loaded. Clear the manifest's Hold here, or client calls would stay suspended.
	if begun.Source == nil {
		return compareAndSwapHold(ctx, s, file, "", false)
	}
	return rec.advanceFileLoad(ctx, s, begun)
}

// handleStagingFailure cancels the load of the file m.Source, because sending it to the servers in advance has failed
// with stageErr. If the cause is a server that has stopped, it leaves the load for another attempt.
func (rec *Reconciler) handleStagingFailure(ctx context.Context, s manifest.Store, m Model, stageErr error) error {
	if ctx.Err() != nil || errors.Is(stageErr, rpc.ErrConnect) || errors.Is(stageErr, rpc.ErrClosed) {
		return stageErr
	}
	if _, err := cancelFileLoad(ctx, s, m.Source); err != nil {
		return errors.Join(stageErr, err)
	}
	return rec.finishFileLoad(ctx, s, m, stageErr)
}

// loadSourceFile loads the file m.Source into the model's servers, which have suspended client calls, and then lets
// them resume by clearing the manifest's Hold. After a failure, pending reports whether they are still suspended.
func (rec *Reconciler) loadSourceFile(ctx context.Context, s manifest.Store, m Model) (pending bool, failed error) {
	file := m.Source.File

	// Wait until all servers have suspended client calls, so that the old model contains every acknowledged update. The
	// wait also detects an unreachable server before the load assigns rows to it. That matters because a faulty server
	// can unregister itself only as long as no rows are assigned to it.
	if failed = rec.awaitCallSuspension(ctx, s, file); failed == nil {
		failed = rec.Transfer.Load(ctx, s, file, rec.Files.Path(file))
	}
	if failed == nil {
		failed = compareAndSwapHold(ctx, s, file, "", false)
		return failed != nil, failed
	}
	if !m.Source.Replace || ctx.Err() != nil {
		return true, failed
	}
	undone, err := cancelFileLoad(ctx, s, m.Source)
	return !undone, errors.Join(failed, err)
}

// finishFileLoad clears m.Source in the stored Record once the servers may resume client calls, and stores the load's
// result for the user's command. failed is why the load did not happen, or nil.
func (rec *Reconciler) finishFileLoad(ctx context.Context, s manifest.Store, m Model, failed error) error {
	// Wait until the servers have resumed client calls. A failure is harmless: a server that does not answer now reads
	// the manifest before it serves again.
	_ = rec.awaitCallSuspension(ctx, s, "")
	now, err := s.Read(ctx)
	if err != nil {
		return err
	}
	undo := versions.Undo{Version: activity.Version{Number: m.Source.Undo}, Lacking: m.Source.NoUndo}
	if m.Source.Replace && failed == nil && undo.Lacking == "" {
		undo = rec.archiveReplacedModel(ctx, s, m, versions.Request{Previous: true, Epoch: &m.Source.Epoch})
	}
	return updateModelIfSourceUnchanged(ctx, s.Coordinator, s.Name, m, func(_ *Record, m *Model) {
		m.Source.Undo, m.Source.NoUndo = undo.Number, undo.Lacking
		m.Source.Epoch = now.Epoch.Number
		m.recordLoadResult(failed)
	})
}

// requestRestartWithSourceFile changes the stored Record so that the servers of m restart without data, with the
// configuration in m.Source, and then load its file. undo is the archived version that contains the replaced model.
func requestRestartWithSourceFile(ctx context.Context, s manifest.Store, m Model, undo versions.Undo) error {
	return updateModelIfSourceUnchanged(ctx, s.Coordinator, s.Name, m, func(_ *Record, m *Model) {
		m.NextConfig = m.Source.Config
		m.Fallback, m.Rejected = nil, ""
		m.Source = &Source{
			File: m.Source.File, Machine: m.Source.Machine, Version: m.Source.Version, Rollback: m.Source.Rollback,
			Restarted: true, Undo: undo.Number, NoUndo: undo.Lacking,
		}
	})
}

// setAsideHint completes a message that says why a replaced model was not archived as a version.
const setAsideHint = "Its servers have set it aside in their state directories; see their logs"

// archiveReplacedModel archives a version of the model that the file m.Source replaces. A failure does not prevent the
// replacement, which may be the repair of a model that cannot be saved.
func (rec *Reconciler) archiveReplacedModel(ctx context.Context, s manifest.Store, m Model, r versions.Request) versions.Undo {
	if rec.History == nil || !m.Versions.Keeps() {
		return versions.Undo{Lacking: "the model keeps none. " + setAsideHint}
	}
	r.Cause, r.Number = versions.Load, m.Source.Version
	if m.Source.isRollback() {
		r.Cause = versions.Rollback
	}
	var kept activity.Version
	err := rec.awaitCallSuspension(ctx, s, r.Hold)
	if err == nil {
		kept, err = rec.History.Keep(ctx, s.Coordinator, Base(s.Name), r)
	}
	if err != nil {
		rec.Log.Warn(fmt.Sprintf("no version has the model of %s from before the %s: %v", Base(s.Name), r.Cause, err))
		return versions.Undo{Lacking: err.Error() + ". " + setAsideHint}
	}
	return versions.Undo{Version: kept}
}

// recordLoadResult clears m.Source, and records its result in m.Loaded. failed is why the load did not happen, or nil.
func (m *Model) recordLoadResult(failed error) {
	if s := m.Source; s.Replace || s.Restarted || s.Version != 0 {
		m.Loaded = &Source{File: s.File, Version: s.Version, Rollback: s.Rollback, Epoch: s.Epoch, Undo: s.Undo, NoUndo: s.NoUndo}
		if failed != nil {
			m.Loaded = &Source{File: s.File, Error: failed.Error()}
		}
	}
	m.Source = nil
}

// cancelFileLoad cancels the load or export of source if the servers still have their whole old model, and reports
// whether it did. To cancel, it clears the manifest's Hold, so that the servers resume client calls. Once a load has
// advanced the manifest's Epoch, it cannot be canceled, only completed.
func cancelFileLoad(ctx context.Context, s manifest.Store, source *Source) (undone bool, err error) {
	_, err = s.Update(ctx, func(m manifest.Manifest, _ manifest.Servers) (manifest.Manifest, error) {
		undone = source.Export || source.Replace && (!source.Begun || m.Epoch.Number == source.Epoch)
		if undone && m.Hold == source.File {
			m.Hold, m.Replacing = "", false
		}
		return m, nil
	})
	return undone && err == nil, err
}

// areAllServersRegistered reports whether as many servers of m have registered as m places on the connected machines,
// no more and no fewer. Servers that cannot register because of a fault are not expected. They get the new model when
// they rejoin, like the servers of an absent machine.
func areAllServersRegistered(ctx context.Context, s manifest.Store, m Model) (bool, error) {
	machines, reports, err := readMachinesAndReports(ctx, s.Coordinator)
	if err != nil {
		return false, err
	}
	registered, err := s.Registered(ctx)
	if err != nil {
		return false, err
	}

	placed := 0
	for _, machine := range machines {
		placed += m.Machines[machine.Name]
	}
	placed -= totalServers(m.Excused(machines, registered, reports.Of(s.Type, s.Name)))
	return placed > 0 && len(registered) == placed, nil
}

// exportModel saves the model m to the file m.Source, and then removes the surplus servers from m.Machines. It is used
// for models whose servers cannot hand over their data to other servers.
func (rec *Reconciler) exportModel(ctx context.Context, s manifest.Store, m Model) error {
	file := m.Source.File
	err := rec.Files.createDir()
	if err == nil {
		err = compareAndSwapHold(ctx, s, "", file, false)
	}
	if err == nil {
		err = rec.awaitCallSuspension(ctx, s, file)
	}
	if err == nil {
		err = rec.Transfer.Save(ctx, s, file, rec.Files.Path(file))
	}

	// Clear the manifest's Hold, so that the model answers until the next attempt.
	if err != nil {
		return errors.Join(err, compareAndSwapHold(ctx, s, file, "", false))
	}
	return updateModelIfSourceUnchanged(ctx, s.Coordinator, s.Name, m, func(r *Record, m *Model) {
		m.Source.Export, m.Source.Error = false, ""
		m.removeSurplusServers(r.Leaving)
	})
}

// compareAndSwapHold changes the manifest's Hold from oldHold to newHold, and sets its Replacing to replacing. It does
// nothing if Hold does not equal oldHold. Hold names the file for whose load or save the servers suspend client calls.
func compareAndSwapHold(ctx context.Context, s manifest.Store, oldHold, newHold string, replacing bool) error {
	_, err := s.Update(ctx, func(m manifest.Manifest, _ manifest.Servers) (manifest.Manifest, error) {
		if m.Hold == oldHold {
			m.Hold, m.Replacing = newHold, replacing
		}
		return m, nil
	})
	return err
}

// awaitCallSuspension waits, for at most holdConfirmTimeout, until every registered server has suspended client
// calls for the load or save of the file named hold. If hold is empty, it waits until they have all resumed.
func (rec *Reconciler) awaitCallSuspension(ctx context.Context, s manifest.Store, hold string) error {
	ctx, cancel := context.WithTimeout(ctx, holdConfirmTimeout)
	defer cancel()
	registered, err := s.Registered(ctx)
	for _, server := range registered {
		addr := server.Identity.Addr()
		for has, failed := rec.Transfer.Hold(ctx, addr, s.Name); failed != nil || has != hold; has, failed = rec.Transfer.Hold(ctx, addr, s.Name) {
			if failed != nil || !wait.Sleep(ctx, sourcePollPeriod/5) {
				return errors.Join(fmt.Errorf("the server %s has not confirmed the hold", addr), failed)
			}
		}
	}
	return err
}

// updateModelIfSourceUnchanged applies change to the model called name in the stored record. It changes nothing if that
// model's ID or source differs from those in before, the entry that the caller has worked from.
func updateModelIfSourceUnchanged(ctx context.Context, c coord.Coordinator, name string, before Model, change func(*Record, *Model)) error {
	// If ctx has ended, the caller's load or export may be incomplete, so its result must not be recorded.
	if err := ctx.Err(); err != nil {
		return err
	}
	return Update(ctx, c, func(r *Record) error {
		if m := r.Models[name]; m.ID == before.ID && m.Source != nil && m.Source.File == before.Source.File {
			change(r, &m)
			r.Models[name] = m
		}
		return nil
	})
}
