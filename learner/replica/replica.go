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

	version  *changes.ModelVersion
	stored   *positioned.Engine
	handlers func() map[string]engine.Handler
}

// Rejoin is how an engine gets back its own data after it has adopted another server's model.
// With the zero value, its journal is replayed.
type Rejoin struct {
	Keeps    bool            // adoption takes only a part of the other model, and keeps the engine's own data
	Owner    engine.Owner    // saves and restores the data of which this server is an owner; may be nil
	Rejoiner engine.Rejoiner // repairs owned data from other servers; may be nil
}

// New returns a replica of the engine e. Several replicas may share the same engine, lock and version.
func New(e engine.Engine, lock *sync.RWMutex, version *changes.ModelVersion) *Replica {
	stored := positioned.Wrap(e)
	e = stored.Engine
	r := &Replica{RWMutex: lock, Engine: e, stored: stored, version: version, handlers: sync.OnceValue(func() map[string]engine.Handler { return e.Handlers() })}
	_, r.Rejoin.Keeps = e.(engine.Keeper)
	r.Rejoin.Owner, _ = e.(engine.Owner)
	r.Rejoin.Rejoiner, _ = e.(engine.Rejoiner)
	return r
}

// Version returns the model's version (shared lock).
func (r *Replica) Version() changes.ModelVersion { return *r.version }

// Current returns the model's version. It takes the lock itself.
func (r *Replica) Current() changes.ModelVersion {
	r.RLock()
	defer r.RUnlock()
	return *r.version
}

// Replace calls commit, unless it is nil, to replace the model, and sets the model's version to v (exclusive lock).
func (r *Replica) Replace(commit func(), v changes.ModelVersion) {
	if commit != nil {
		commit()
	}
	if e, ok := r.Engine.(engine.EpochAware); ok && v.Epoch != r.version.Epoch {
		e.NewEpoch() // after a load, or a clear that the server has missed
	}
	*r.version = v
}

// Adopt calls replace, which locks the model and replaces it by that of another server. It keeps the data that this server owns,
// unless the new model is of another epoch. The caller must not hold the lock.
func (r *Replica) Adopt(replace func()) {
	owner := r.Rejoin.Owner
	if owner == nil {
		replace()
		return
	}
	r.RLock()
	epoch, restore := r.version.Epoch, owner.KeepOwn()
	r.RUnlock()
	replace()
	r.Lock()
	defer r.Unlock()
	if r.version.Epoch == epoch {
		restore()
	}
}

// Cleared records that the engine's method clear has begun an epoch (exclusive lock). The empty model has the
// declarations of the server's configuration.
func (r *Replica) Cleared(epoch uint64) {
	*r.version = changes.ModelVersion{Epoch: epoch, Changes: r.version.Changes}
	r.stored.Positions.NoteClear()
	r.stored.Declarations.Use(r.stored.Declarations.Given())
}

// NextEpoch returns the epoch that a clear begins in a cluster without a manifest (shared lock).
func (r *Replica) NextEpoch() uint64 { return r.version.Epoch + 1 }

// Clear empties the model and begins an epoch, without calls to other servers (no lock). It
// calls record while the model is still locked.
func (r *Replica) Clear(ctx context.Context, epoch uint64, record func()) error {
	c := engine.Call{Context: ctx}
	c.Begin(r.RWMutex, service.Update)
	c.Replay(engine.Change{})
	defer c.Unlock()
	if err := r.handlers()["clear"](&c); err != nil {
		return fmt.Errorf("clear the model: %w", err)
	}
	r.Cleared(epoch)
	record()
	return nil
}

// ResetVersions resets the mixables' versions after a clear that has begun an epoch of the manifest (exclusive lock). Mixables
// keep their versions when they are cleared, and these differ between servers if a MIX was in progress. The next MIX would then
// drop the diffs with the lower versions.
func (r *Replica) ResetVersions() {
	for _, m := range r.Engine.Mixables() {
		if v, ok := m.(engine.VersionResetter); ok {
			v.ResetVersion()
		}
	}
}

// Invalidate records that the model lacks changes which its version claims, so that no other server's model is the same or older
// (exclusive lock). name must be a name that no other model has, or 0.
func (r *Replica) Invalidate(name uint64) {
	*r.version = changes.ModelVersion{Name: name, Epoch: r.version.Epoch}
}

// Mix calls put to add the result of a MIX, and sets the version to next if put has changed the model (exclusive lock).
func (r *Replica) Mix(next changes.ModelVersion, put func() (touched bool)) {
	if put() {
		*r.version = next
	}
}

// MixedInPart records that Mix has left out a part of the result (exclusive lock). It makes the model older than those with the
// whole result, so that the server copies one of them even after a restart. name is as for Invalidate.
func (r *Replica) MixedInPart(before changes.ModelVersion, name uint64) {
	r.version.Name, r.version.Mixes = name, before.Mixes
}
