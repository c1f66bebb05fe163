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
	"github.com/jubatus/jubatus-go/internal/cluster/manifest"
	"github.com/jubatus/jubatus-go/internal/cluster/versions"
	"github.com/jubatus/jubatus-go/internal/wait"
	"github.com/jubatus/jubatus-go/learner/service"
	"github.com/jubatus/jubatus-go/rpc"
)

// This file loads the sources that a machine has. While the manifest has a hold, no update is
// acknowledged, so a load can be repeated after any failure. Clearing the hold completes it.
//
// A source that replaces a model is staged first, while that answers. The hold covers only the switch, in which the servers
// set the old model aside. That becomes a version afterwards, if it can.

// Transfer moves data between a file and the servers of a cluster.
type Transfer interface {
	// Hold returns the hold under which a server executes no call, or "".
	Hold(ctx context.Context, addr, name string) (string, error)
	// Save and Load fail unless the manifest has the hold.
	Save(ctx context.Context, s manifest.Store, hold, path string) error
	Load(ctx context.Context, s manifest.Store, hold, path string) error
	// Close releases what Load keeps for the next model with the same file.
	Close()
}

// Stager is a Transfer that can prepare the next Load of a cluster without a hold.
type Stager interface {
	Stage(ctx context.Context, s manifest.Store, hold, path string) error
}

// Importer is a History that can make a version of a source.
type Importer interface {
	// Import adds the model file of one of this machine's sources to a history.
	Import(ctx context.Context, c coord.Coordinator, id string, s Source) (versions.Version, error)
}

const (
	sourcePeriod     = 100 * time.Millisecond // between looks at the cached record
	sourceRetryDelay = 5 * time.Second        // after a failed attempt
	holdTimeout      = 15 * time.Second       // for servers to confirm a hold; longer than a session
)

// runSources follows the sources of this machine until ctx is done. Without any, it rests until reread reports a new record.
func (rec *Reconciler) runSources(ctx context.Context, c coord.Coordinator, view *coord.View, reread <-chan struct{}) {
	defer rec.Transfer.Close()
	failed := map[string]time.Time{} // by the id of a model
	waiting := map[string]Model{}    // likewise; the models as they were when they last waited for their servers
	var used []string                // files
	for swept := time.Now(); wait.Sleep(ctx, sourcePeriod); {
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
			if waiting[m.ID].equal(m) && rec.lacksServers(ctx, view, store, m) {
				continue
			}
			delete(waiting, m.ID)

			switch err := rec.advanceSource(ctx, store, m); {
			case errors.Is(err, errUnregistered):
				waiting[m.ID] = m
			case err != nil && ctx.Err() == nil:
				failed[m.ID] = time.Now()
				rec.Log.Warn(fmt.Sprintf("the data of the model %s cannot be transferred yet: %v", name, err))
				_ = changeSource(ctx, c, name, m, func(_ *Record, m *Model) { m.Source.Error = err.Error() }) // the log has it
			}
		}
		if !slices.Equal(files, used) || time.Since(swept) >= abandonedFileAge {
			if len(files) == 0 {
				rec.Transfer.Close()
				clear(failed)
				clear(waiting)
			}
			rec.Files.deleteUnneeded(files, used)
			used, swept = files, time.Now()
		}
		if len(files) == 0 {
			wait.Within(ctx, reread, abandonedFileAge)
		}
	}
}

// errUnregistered means that a source waits for the servers of its model.
var errUnregistered = errors.New("the servers have not registered yet")

// lacksServers reports whether allRegistered is known to be false. While servers are starting, the cached state shows
// that without a request.
func (rec *Reconciler) lacksServers(ctx context.Context, view *coord.View, s manifest.Store, m Model) bool {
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

	complete, err := allRegistered(ctx, s, m)
	return err == nil && !complete
}

// advanceSource takes the next step for the source of a model, if its servers are ready for that.
func (rec *Reconciler) advanceSource(ctx context.Context, s manifest.Store, cached Model) error {
	r, err := Read(ctx, s.Coordinator) // a step that was taken must not be repeated
	m := r.Models[s.Name]
	if err != nil || !m.equal(cached) {
		return err
	}
	if m.Source.Export {
		return rec.exportModel(ctx, s, m)
	}
	if m.Source.Import {
		return rec.importSource(ctx, s, m)
	}
	if m.Source.Broken {
		return restartWithSource(ctx, s, m, versions.Undo{Lacking: "no server can start with it. " + setAsideHint})
	}
	now, err := s.Read(ctx)
	if err != nil {
		return err
	}
	begins := m.Source.Replace && !m.Source.Begun
	if begins || now.Hold == m.Source.File {
		if placed, err := allRegistered(ctx, s, m); !placed {
			return cmp.Or(err, errUnregistered)
		}
	}
	if begins {
		return rec.beginReplacement(ctx, s, m, now.Hold)
	}
	var failed error
	switch {
	case now.Hold == m.Source.File && m.Source.Config != "":
		return restartWithSource(ctx, s, m, rec.keepReplaced(ctx, s, m, versions.Request{Hold: now.Hold}))
	case now.Hold == m.Source.File:
		var pending bool
		if pending, failed = rec.loadSource(ctx, s, m); pending {
			return failed
		}
	case m.Source.Replace && now.Epoch.Number == m.Source.Epoch:
		failed = errors.New("the load was given up; see the log of the machine " + rec.Machine.Name)
	}
	return rec.finishSource(ctx, s, m, failed)
}

// importSource makes a version of a source before the servers load it. A full disk must not prevent that load.
func (rec *Reconciler) importSource(ctx context.Context, s manifest.Store, m Model) error {
	var imported versions.Version
	if importer, ok := rec.History.(Importer); ok && m.Versions.Keeps() {
		var err error
		imported, err = importer.Import(ctx, s.Coordinator, m.Versions.ID, *m.Source)
		if err != nil {
			rec.Log.Warn(fmt.Sprintf("the file for the model %s is not kept as a version: %v", Base(s.Name), err))
		}
	}

	return changeSource(ctx, s.Coordinator, s.Name, m, func(_ *Record, m *Model) {
		m.Source.Import = false
		m.Source.Version = imported.Number
	})
}

// beginReplacement stages a source that replaces a model, puts the servers on hold, and continues. hold is the present one.
func (rec *Reconciler) beginReplacement(ctx context.Context, s manifest.Store, m Model, hold string) error {
	file := m.Source.File
	if err := rec.awaitHold(ctx, s, hold); err != nil { // calls must not wait for the session of a server that has failed
		return err
	}
	if stager, ok := rec.Transfer.(Stager); ok && m.Source.Config == "" {
		if failed := stager.Stage(ctx, s, hold, rec.Files.Path(file)); failed != nil {
			return rec.rejectSource(ctx, s, m, failed)
		}
	}
	if err := setHold(ctx, s, "", file, true); err != nil {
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
	err = changeSource(ctx, s.Coordinator, s.Name, m, func(_ *Record, m *Model) {
		m.Source.Begun, m.Source.Epoch = true, now.Epoch.Number
		if table, ok := service.Lookup(m.Type); ok && table.Divided && !now.Dispensable(now.Away(registered)) {
			m.Source.NoUndo = "a server with a part of it is away. " + setAsideHint
		}
		begun = *m
	})
	if err != nil {
		return err
	}
	if begun.Source == nil { // a restore has replaced the record
		return setHold(ctx, s, file, "", false)
	}
	return rec.advanceSource(ctx, s, begun)
}

// rejectSource ends a source that could not be staged, unless that is due to a server which has stopped.
func (rec *Reconciler) rejectSource(ctx context.Context, s manifest.Store, m Model, failed error) error {
	if ctx.Err() != nil || errors.Is(failed, rpc.ErrConnect) || errors.Is(failed, rpc.ErrClosed) {
		return failed
	}
	if _, err := abandonSource(ctx, s, m.Source); err != nil {
		return errors.Join(failed, err)
	}
	return rec.finishSource(ctx, s, m, failed)
}

// loadSource loads a source into servers that are on hold, and clears that. If it fails, pending reports whether the hold remains.
func (rec *Reconciler) loadSource(ctx context.Context, s manifest.Store, m Model) (pending bool, failed error) {
	file := m.Source.File

	// The old model then has every acknowledged update. And no server that cannot be reached becomes an owner of rows,
	// after which it could not withdraw.
	if failed = rec.awaitHold(ctx, s, file); failed == nil {
		failed = rec.Transfer.Load(ctx, s, file, rec.Files.Path(file))
	}
	if failed == nil {
		failed = setHold(ctx, s, file, "", false)
		return failed != nil, failed
	}
	if !m.Source.Replace || ctx.Err() != nil {
		return true, failed
	}
	undone, err := abandonSource(ctx, s, m.Source)
	return !undone, errors.Join(failed, err)
}

// finishSource removes a source whose hold is cleared. failed is why it has not been loaded, or nil.
func (rec *Reconciler) finishSource(ctx context.Context, s manifest.Store, m Model, failed error) error {
	_ = rec.awaitHold(ctx, s, "") // a server that does not answer reads the manifest before it serves
	now, err := s.Read(ctx)
	if err != nil {
		return err
	}
	undo := versions.Undo{Version: versions.Version{Number: m.Source.Undo}, Lacking: m.Source.NoUndo}
	if m.Source.Replace && failed == nil && undo.Lacking == "" {
		undo = rec.keepReplaced(ctx, s, m, versions.Request{Previous: true, Epoch: &m.Source.Epoch})
	}
	return changeSource(ctx, s.Coordinator, s.Name, m, func(_ *Record, m *Model) {
		m.Source.Undo, m.Source.NoUndo = undo.Number, undo.Lacking
		m.Source.Epoch = now.Epoch.Number
		m.endSource(failed)
	})
}

// restartWithSource makes a model begin again with its source, and with the configuration of that.
func restartWithSource(ctx context.Context, s manifest.Store, m Model, undo versions.Undo) error {
	return changeSource(ctx, s.Coordinator, s.Name, m, func(_ *Record, m *Model) {
		m.NextConfig = m.Source.Config
		m.Fallback, m.Rejected = nil, ""
		m.Source = &Source{
			File: m.Source.File, Machine: m.Source.Machine, Version: m.Source.Version, Rollback: m.Source.Rollback,
			Restarted: true, Undo: undo.Number, NoUndo: undo.Lacking,
		}
	})
}

// setAsideHint ends the reason why a replaced model is not a version.
const setAsideHint = "Its servers have set it aside in their state directories; see their logs"

// keepReplaced keeps a version of the model that a source replaces. A failure does not prevent the replacement, which
// may be the repair of a model that cannot be saved.
func (rec *Reconciler) keepReplaced(ctx context.Context, s manifest.Store, m Model, r versions.Request) versions.Undo {
	if rec.History == nil || !m.Versions.Keeps() {
		return versions.Undo{Lacking: "the model keeps none. " + setAsideHint}
	}
	r.Cause, r.Number = versions.Load, m.Source.Version
	if m.Source.rollsBack() {
		r.Cause = versions.Rollback
	}
	var kept versions.Version
	err := rec.awaitHold(ctx, s, r.Hold)
	if err == nil {
		kept, err = rec.History.Keep(ctx, s.Coordinator, Base(s.Name), r)
	}
	if err != nil {
		rec.Log.Warn(fmt.Sprintf("no version has the model of %s from before the %s: %v", Base(s.Name), r.Cause, err))
		return versions.Undo{Lacking: err.Error() + ". " + setAsideHint}
	}
	return versions.Undo{Version: kept}
}

// endSource removes a model's source. failed is why it has not been loaded, or nil.
func (m *Model) endSource(failed error) {
	if s := m.Source; s.Replace || s.Restarted || s.Version != 0 {
		m.Loaded = &Source{File: s.File, Version: s.Version, Rollback: s.Rollback, Epoch: s.Epoch, Undo: s.Undo, NoUndo: s.NoUndo}
		if failed != nil {
			m.Loaded = &Source{File: s.File, Error: failed.Error()}
		}
	}
	m.Source = nil
}

// abandonSource clears the hold of a source, and reports whether it has, if the servers still have their whole model.
func abandonSource(ctx context.Context, s manifest.Store, source *Source) (undone bool, err error) {
	_, err = s.Update(ctx, func(m manifest.Manifest, _ manifest.Servers) (manifest.Manifest, error) {
		undone = source.Export || source.Replace && (!source.Begun || m.Epoch.Number == source.Epoch)
		if undone && m.Hold == source.File {
			m.Hold, m.Replacing = "", false
		}
		return m, nil
	})
	return undone && err == nil, err
}

// allRegistered reports whether a model has the servers that the connected machines are to run, and no others.
// Those that are excused get the new model when they return, like those of an absent machine.
func allRegistered(ctx context.Context, s manifest.Store, m Model) (bool, error) {
	machines, reports, err := readHealth(ctx, s.Coordinator)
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

// exportModel writes a fixed model to its source, and lets its surplus servers stop.
func (rec *Reconciler) exportModel(ctx context.Context, s manifest.Store, m Model) error {
	file := m.Source.File
	err := rec.Files.createDir()
	if err == nil {
		err = setHold(ctx, s, "", file, false)
	}
	if err == nil {
		err = rec.awaitHold(ctx, s, file)
	}
	if err == nil {
		err = rec.Transfer.Save(ctx, s, file, rec.Files.Path(file))
	}
	if err != nil { // the model answers until the next attempt
		return errors.Join(err, setHold(ctx, s, file, "", false))
	}
	return changeSource(ctx, s.Coordinator, s.Name, m, func(r *Record, m *Model) {
		m.Source.Export, m.Source.Error = false, ""
		m.dropSurplus(r.Leaving)
	})
}

// setHold replaces the manifest's hold, if it is the expected one.
func setHold(ctx context.Context, s manifest.Store, from, to string, replacing bool) error {
	_, err := s.Update(ctx, func(m manifest.Manifest, _ manifest.Servers) (manifest.Manifest, error) {
		if m.Hold == from {
			m.Hold, m.Replacing = to, replacing
		}
		return m, nil
	})
	return err
}

// awaitHold returns nil when all registered servers report a hold.
func (rec *Reconciler) awaitHold(ctx context.Context, s manifest.Store, hold string) error {
	ctx, cancel := context.WithTimeout(ctx, holdTimeout)
	defer cancel()
	registered, err := s.Registered(ctx)
	for _, server := range registered {
		addr := server.Identity.Addr()
		for has, failed := rec.Transfer.Hold(ctx, addr, s.Name); failed != nil || has != hold; has, failed = rec.Transfer.Hold(ctx, addr, s.Name) {
			if failed != nil || !wait.Sleep(ctx, sourcePeriod/5) {
				return errors.Join(fmt.Errorf("the server %s has not confirmed the hold", addr), failed)
			}
		}
	}
	return err
}

// changeSource changes a model, unless it no longer has the source that it had.
func changeSource(ctx context.Context, c coord.Coordinator, name string, before Model, change func(*Record, *Model)) error {
	if err := ctx.Err(); err != nil { // the step may have been cut short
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
