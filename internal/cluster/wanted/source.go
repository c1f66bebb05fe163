package wanted

import (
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
)

// This file loads the sources that a machine has. While the manifest has a hold, no update is
// acknowledged, so a load can be repeated after any failure. Clearing the hold completes it.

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

const (
	sourcePeriod = 100 * time.Millisecond // between looks at the cached record
	sourcePause  = 5 * time.Second        // after a failed attempt
	holdLimit    = 15 * time.Second       // for servers to confirm a hold; longer than a session
)

// runSources follows the sources of this machine until ctx is done.
func (k *Keeper) runSources(ctx context.Context, c coord.Coordinator) {
	defer k.Transfer.Close()
	failed := map[string]time.Time{} // by the id of a model
	var used []string                // files
	for swept := time.Now(); wait.Sleep(ctx, sourcePeriod); {
		r := k.record.Load()
		if r == nil || !c.Session().Valid {
			continue
		}
		var files []string
		for _, name := range slices.Sorted(maps.Keys(r.Models)) {
			m := r.Models[name]
			if m.Source == nil || m.Source.Machine != k.Machine.Name {
				continue
			}
			if files = append(files, m.Source.File); m.Paused() || time.Since(failed[m.ID]) < sourcePause {
				continue
			}
			if err := k.follow(ctx, manifest.Store{Coordinator: c, Type: m.Type, Name: name}, m); err != nil && ctx.Err() == nil {
				failed[m.ID] = time.Now()
				k.Log.Warn(fmt.Sprintf("the data of the model %s cannot be transferred yet: %v", name, err))
				_ = changeSource(ctx, c, name, m, func(_ *Record, m *Model) { m.Source.Error = err.Error() }) // the log has it
			}
		}
		if !slices.Equal(files, used) || time.Since(swept) >= abandoned {
			if len(files) == 0 {
				k.Transfer.Close()
				clear(failed)
			}
			k.Files.sweep(files, used)
			used, swept = files, time.Now()
		}
	}
}

// follow takes the next step for the source of a model, if its servers are ready for that.
func (k *Keeper) follow(ctx context.Context, s manifest.Store, cached Model) error {
	r, err := Read(ctx, s.Coordinator) // a step that was taken must not be repeated
	m := r.Models[s.Name]
	if err != nil || !m.equal(cached) {
		return err
	}
	if m.Source.Export {
		return k.export(ctx, s, m)
	}
	file := m.Source.File
	now, err := s.Read(ctx)
	if err != nil {
		return err
	}
	begins := m.Source.Replace && !m.Source.Begun
	if begins || now.Hold == file {
		if placed, err := allRegistered(ctx, s, m); !placed {
			return err
		}
	}
	if begins {
		if err := k.awaitHold(ctx, s, now.Hold); err != nil { // calls must not wait for the session of a server that has failed
			return err
		}
		if err := setHold(ctx, s, "", file, true); err != nil {
			return err
		}
		return changeSource(ctx, s.Coordinator, s.Name, m, func(_ *Record, m *Model) { m.Source.Begun, m.Source.Epoch = true, now.Epoch.Number })
	}
	var failed error
	undo := m.Source.Undo
	if now.Hold == file {
		if m.Source.Replace && now.Epoch.Number == m.Source.Epoch {
			undo, failed = k.keepReplaced(ctx, s, m)
		}
		if failed == nil && m.Source.Config != "" { // the model begins again, with the version's configuration
			return changeSource(ctx, s.Coordinator, s.Name, m, func(_ *Record, m *Model) {
				m.NextConfig, m.Fallback, m.Rejected = m.Source.Config, nil, ""
				m.Source = &Source{File: file, Machine: m.Source.Machine, Version: m.Source.Version, Undo: undo}
			})
		}
		if failed == nil {
			failed = k.Transfer.Load(ctx, s, file, k.Files.Path(file))
		}
		if failed == nil {
			err = setHold(ctx, s, file, "", false)
		} else if !m.Source.Replace || ctx.Err() != nil {
			return failed
		} else if undone, err := abandon(ctx, s, m.Source); !undone {
			return errors.Join(failed, err)
		}
	} else if m.Source.Replace && now.Epoch.Number == m.Source.Epoch {
		failed = errors.New("the load was given up; see the log of the machine " + k.Machine.Name)
	}
	if err != nil {
		return err
	}
	_ = k.awaitHold(ctx, s, "") // a server that does not answer reads the manifest before it serves
	return changeSource(ctx, s.Coordinator, s.Name, m, func(_ *Record, m *Model) { m.Source.Undo = undo; m.end(failed) })
}

// keepReplaced keeps a version of a model that is on hold, so that it has every acknowledged update. Only a rollback
// fails without one: a load may be the repair of a model that cannot be saved.
func (k *Keeper) keepReplaced(ctx context.Context, s manifest.Store, m Model) (version uint64, err error) {
	if k.History == nil || !m.Versions.Keeps() {
		return 0, nil
	}
	r := versions.Request{Cause: versions.Load, Hold: m.Source.File}
	if m.Source.Version != 0 {
		r.Cause = versions.Rollback
	}
	var kept versions.Version
	if err = k.awaitHold(ctx, s, r.Hold); err == nil {
		kept, err = k.History.Keep(ctx, s.Coordinator, Base(s.Name), r)
	}
	if err != nil && (r.Cause == versions.Rollback || ctx.Err() != nil) {
		return 0, fmt.Errorf("nothing was changed, because the present model cannot be kept: %w", err)
	} else if err != nil {
		k.Log.Warn(fmt.Sprintf("no version of %s was kept before the load: %v", Base(s.Name), err))
	}
	return kept.Number, nil
}

// end removes a model's source. failed is why it has not been loaded, or nil.
func (m *Model) end(failed error) {
	if m.Source.Replace || m.Source.Version != 0 {
		if m.Loaded = (&Source{File: m.Source.File, Version: m.Source.Version, Undo: m.Source.Undo}); failed != nil {
			m.Loaded.Error = failed.Error()
		}
	}
	m.Source = nil
}

// abandon clears the hold of a source, and reports whether it has, if the servers still have their whole model.
func abandon(ctx context.Context, s manifest.Store, source *Source) (undone bool, err error) {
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
func allRegistered(ctx context.Context, s manifest.Store, m Model) (bool, error) {
	machines, err := Machines(ctx, s.Coordinator)
	if err != nil {
		return false, err
	}
	placed := 0
	for _, machine := range machines {
		placed += m.Machines[machine.Name]
	}
	registered, err := s.Registered(ctx)
	return err == nil && placed > 0 && len(registered) == placed, err
}

// export writes a fixed model to its source, and lets its surplus servers stop.
func (k *Keeper) export(ctx context.Context, s manifest.Store, m Model) error {
	file := m.Source.File
	err := k.Files.create()
	if err == nil {
		err = setHold(ctx, s, "", file, false)
	}
	if err == nil {
		err = k.awaitHold(ctx, s, file)
	}
	if err == nil {
		err = k.Transfer.Save(ctx, s, file, k.Files.Path(file))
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
func (k *Keeper) awaitHold(ctx context.Context, s manifest.Store, hold string) error {
	ctx, cancel := context.WithTimeout(ctx, holdLimit)
	defer cancel()
	registered, err := s.Registered(ctx)
	for _, server := range registered {
		addr := server.Identity.Addr()
		for has, failed := k.Transfer.Hold(ctx, addr, s.Name); failed != nil || has != hold; has, failed = k.Transfer.Hold(ctx, addr, s.Name) {
			if failed != nil || !wait.Sleep(ctx, sourcePeriod/5) {
				return errors.Join(fmt.Errorf("the server %s has not confirmed the hold", addr), failed)
			}
		}
	}
	return err
}

// changeSource changes a model, unless it no longer has the source that it had.
func changeSource(ctx context.Context, c coord.Coordinator, name string, before Model, change func(*Record, *Model)) error {
	return Update(ctx, c, func(r *Record) error {
		if m := r.Models[name]; m.ID == before.ID && m.Source != nil && m.Source.File == before.Source.File {
			change(r, &m)
			r.Models[name] = m
		}
		return nil
	})
}
