// Package replica owns a server's copy of its cluster's model: the engine, its lock, and the
// version that says which changes it contains. Only this package assigns the version, always
// together with the change of the engine, for live calls and for replay alike. It has no clock,
// network or files.
package replica

import (
	"context"
	"fmt"
	"sync"

	"github.com/jubatus/jubatus-go/coord/records/changes"
	"github.com/jubatus/jubatus-go/learner/engine"
	"github.com/jubatus/jubatus-go/learner/replica/positioned"
	"github.com/jubatus/jubatus-go/rpc/service"
)

// Replica is a server's copy of the model. Its methods state the lock that the caller must hold.
type Replica struct {
	*sync.RWMutex
	Engine engine.Engine
	Rejoin Rejoin

	version  *changes.Model
	stored   *positioned.Engine
	handlers func() map[string]engine.Handler
}

// Rejoin is how an engine gets back its own data after it has adopted another server's model.
// With the zero value, its journal is replayed.
type Rejoin struct {
	Keeps   bool            // adoption only takes a part of the other model, and leaves own data alone
	Home    engine.Home     // saves and restores the data of which this server is an owner; may be nil
	Compare engine.Returner // repairs owned data from other servers; may be nil
}

// New returns the replica that consists of these parts. Several may share the same ones.
func New(e engine.Engine, lock *sync.RWMutex, version *changes.Model) *Replica {
	stored := positioned.Wrap(e)
	e = stored.Engine
	r := &Replica{RWMutex: lock, Engine: e, stored: stored, version: version, handlers: sync.OnceValue(func() map[string]engine.Handler { return e.Handlers() })}
	_, r.Rejoin.Keeps = e.(engine.Keeper)
	r.Rejoin.Home, _ = e.(engine.Home)
	r.Rejoin.Compare, _ = e.(engine.Returner)
	return r
}

// Version returns the model's version (shared lock).
func (r *Replica) Version() changes.Model { return *r.version }

// Current returns the model's version (no lock).
func (r *Replica) Current() changes.Model {
	r.RLock()
	defer r.RUnlock()
	return *r.version
}

// Replace calls commit, unless it is nil, to replace the model by one with a version (exclusive lock).
func (r *Replica) Replace(commit func(), v changes.Model) {
	if commit != nil {
		commit()
	}
	if e, ok := r.Engine.(interface{ NewEpoch() }); ok && v.Clears != r.version.Clears {
		e.NewEpoch() // after a load, or a clear that the server has missed
	}
	*r.version = v
}

// Adopt calls replace, which locks the model and replaces it by that of another server. It keeps
// what only this server has, unless that is of another epoch (no lock).
func (r *Replica) Adopt(replace func()) {
	home := r.Rejoin.Home
	if home == nil {
		replace()
		return
	}
	r.RLock()
	epoch, restore := r.version.Clears, home.KeepOwn()
	r.RUnlock()
	replace()
	r.Lock()
	defer r.Unlock()
	if r.version.Clears == epoch {
		restore()
	}
}

// Cleared records that the engine's method clear has begun an epoch (exclusive lock). The empty model has the
// declarations of the server's configuration.
func (r *Replica) Cleared(epoch uint64) {
	*r.version = changes.Model{Clears: epoch, Changes: r.version.Changes}
	r.stored.Positions.NoteClear()
	r.stored.Declarations.Use(r.stored.Declarations.Given())
}

// NextEpoch returns the epoch that a clear begins in a cluster without a manifest (shared lock).
func (r *Replica) NextEpoch() uint64 { return r.version.Clears + 1 }

// Clear empties the model and begins an epoch, without calls to other servers (no lock). It
// calls record while the model is still locked.
func (r *Replica) Clear(ctx context.Context, epoch uint64, record func()) error {
	c := engine.Call{Context: ctx}
	c.Begin(r.RWMutex, service.Update)
	c.Repeat(engine.Change{})
	defer c.Unlock()
	if err := r.handlers()["clear"](&c); err != nil {
		return fmt.Errorf("clear the model: %w", err)
	}
	r.Cleared(epoch)
	record()
	return nil
}

// ResetVersions follows a clear that has begun an epoch of the manifest (exclusive lock). Mixables
// keep their versions when they are cleared, and these differ between servers if a MIX was in
// progress. The next one would drop the diffs with the lower versions.
func (r *Replica) ResetVersions() {
	for _, m := range r.Engine.Mixables() {
		if v, ok := m.(interface{ ResetVersion() }); ok {
			v.ResetVersion()
		}
	}
}

// Invalidate records that the model lacks changes which its version claims, so that no other
// server's model is the same or older (exclusive lock). name is one that no other model has, or 0.
func (r *Replica) Invalidate(name uint64) {
	*r.version = changes.Model{Name: name, Clears: r.version.Clears}
}

// Mix calls put to add the result of a MIX, which leads to the next version unless put reports
// that it has changed nothing (exclusive lock).
func (r *Replica) Mix(next changes.Model, put func() (touched bool)) {
	if put() {
		*r.version = next
	}
}

// MixedInPart follows a Mix that has left out a part of the result (exclusive lock). It makes the model older than those
// with the whole result, so that the server copies one of them even after a restart. name is as for Invalidate.
func (r *Replica) MixedInPart(before changes.Model, name uint64) {
	r.version.Name, r.version.Mixes = name, before.Mixes
}
