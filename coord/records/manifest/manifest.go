// Package manifest defines the record in the coordination service that says which model a
// cluster's servers may use, and on whose disks it is. It keeps one invariant:
//
//	Every acknowledged update of the current epoch is on the disk of a server in the roster,
//	and is either in that server's journal or demanded by the low-water mark.
//
// The record is only changed by compare-and-swap. The methods of Manifest are pure functions.
package manifest

import (
	"maps"
	"slices"
	"time"

	"github.com/jubatus/jubatus-go/coord/records/changes"
)

// Manifest is the record of one cluster. Its methods never change the maps of their receiver.
type Manifest struct {
	// Legacy is set if the record is empty or the low-water mark of release e1f43a6, as in ZooKeeper
	// clusters and during an upgrade. Only the epoch's number and configuration and the low-water mark
	// are stored then, and a model with a higher epoch is admissible, too.
	Legacy bool `json:"-"`

	Cluster  string `json:"cluster"`  // a random id of the cluster
	Revision uint64 `json:"revision"` // incremented by each change of the manifest
	Epoch    Epoch  `json:"epoch"`

	// LowWaterMark is the version vector that every model must contain.
	LowWaterMark changes.VersionVector `json:"floor"`
	// Volatile is set while the changes that the low-water mark demands are only in memory.
	Volatile bool `json:"volatile,omitempty"`
	// Uncommitted is set while the model may have data that are neither in a journal nor demanded by the low-water mark. The
	// master of the next MIX then makes a commit.
	Uncommitted bool `json:"uncommitted,omitempty"`
	// LastCommit has only the marker of the epoch's latest commit. Unlike the low-water mark, it does not rise with checkpoints, so
	// it tells a model that has missed a call for all servers from one that only lacks recent examples.
	LastCommit changes.VersionVector `json:"last_commit,omitempty"`
	// LossAccepted is when an operator last lowered the low-water mark, in Unix microseconds.
	LossAccepted uint64 `json:"loss_accepted,omitempty"`

	// Hold names the file that an agent is loading into the servers, or exporting from them. The servers execute no client calls
	// until that agent clears the field.
	Hold string `json:"hold,omitempty"`
	// Replacing is set during a Hold that replaces the whole model. Proxies then delay calls instead of failing them, and servers
	// that each have the whole model still answer queries.
	Replacing bool `json:"replacing,omitempty"`

	// Roster has the servers that have been admitted and have not left, by their ids.
	Roster map[string]Member `json:"roster"`
	Ring   Ring              `json:"ring,omitzero"`

	// Restored is the revision of the cached manifest from which this one was last rebuilt; see Recover.
	Restored uint64 `json:"restored,omitempty"`
	// Restores counts how often the coordination service has lost recent writes, as by a restore. Only the revision of a cached
	// manifest from before the last such loss can be compared with Restored.
	Restores uint64 `json:"restores,omitempty"`
}

// Epoch is the time between two replacements of a cluster's model.
type Epoch struct {
	// Number is 0 at first. Later epochs are numbered by their start in Unix microseconds, so
	// that no number is used twice, even after the coordination service was restored.
	Number uint64 `json:"number"`
	Cause  string `json:"cause,omitempty"` // why the epoch began
	// Marker is the incarnation of a synthetic change that only the loaded model has; 0 if the epoch began with an empty model.
	Marker uint64 `json:"marker,omitempty"`
	// Parts is set if several servers have loaded files of their own, each with updates that
	// they had not shared yet.
	Parts  bool   `json:"parts,omitempty"`
	Config string `json:"config"` // the model's configuration
}

// Began returns the time of the epoch's start. It can be in the future if a clock was ahead when this or an earlier epoch began.
func (e Epoch) Began() time.Time { return time.UnixMicro(int64(e.Number)) }

// The causes of epochs. The method load uses the cause "load ID".
const (
	Clear         = "clear"
	Backup        = "backup" // a tool or an agent has sent the model
	Configuration = "configuration"
)

// Member is an entry of the roster.
type Member struct {
	Address string `json:"address"` // the member's last known host:port
	Disk    bool   `json:"disk"`    // whether it has a state directory

	// These fields are as in Server. They can be missing until the member runs again.
	Machine string `json:"machine,omitempty"`
	OneCopy bool   `json:"one_copy,omitempty"`
}

// Admits reports whether servers may use a model.
func (m Manifest) Admits(v changes.ModelVersion) bool {
	return (m.Legacy || v.Epoch == m.Epoch.Number) && v.Covers(m.LegacyLowWaterMark())
}

// LegacyLowWaterMark returns the subset of the manifest that a legacy record stores.
func (m Manifest) LegacyLowWaterMark() changes.LowWaterMark {
	return changes.LowWaterMark{Epoch: m.Epoch.Number, Changes: m.LowWaterMark, Config: m.Epoch.Config}
}

// Has reports whether a server is in the roster.
func (m Manifest) Has(id string) bool {
	_, ok := m.Roster[id]
	return ok
}

// OnDisk reports whether any server in the roster has a state directory.
func (m Manifest) OnDisk() bool {
	return slices.ContainsFunc(slices.Collect(maps.Values(m.Roster)), func(x Member) bool { return x.Disk })
}

// Away returns the sorted ids of the members that have a state directory and are not registered.
func (m Manifest) Away(registered Servers) (ids []string) {
	for _, id := range slices.Sorted(maps.Keys(m.Roster)) {
		if m.Roster[id].Disk && !registered.Has(id) {
			ids = append(ids, id)
		}
	}
	return ids
}

// Dormant reports whether the model exists only on the disks of offline members. A server without a model must wait for one of
// them, even if the low-water mark demands nothing yet.
func (m Manifest) Dormant(registered Servers) bool {
	return m.OnDisk() && !slices.ContainsFunc(registered, func(s Server) bool { return m.Has(s.ID) })
}

// Admit adds a server to the roster. It drops members without a disk whose session has ended.
func (m Manifest) Admit(s Server, registered Servers) Manifest {
	m = m.keep(func(id string, x Member) bool { return x.Disk || registered.Has(id) })
	if len(m.Roster) == 0 { // no server is left whose model has the marker
		m.LastCommit = nil
	}
	m.Roster[s.ID] = s.Member()
	m.Volatile = m.Volatile && !s.Disk
	return m.withMachine(s)
}

// Forget removes a server from the roster. The low-water mark stays.
func (m Manifest) Forget(id string) Manifest {
	return m.keep(func(other string, _ Member) bool { return other != id })
}

// AcceptLoss drops all offline members and resets the low-water mark, so that the newest remaining model becomes usable.
func (m Manifest) AcceptLoss(registered Servers, now time.Time) Manifest {
	if m.Legacy {
		return Manifest{Legacy: true, Epoch: Epoch{Config: m.Epoch.Config}}
	}
	m = m.running(registered)
	m.LowWaterMark, m.Volatile, m.Uncommitted, m.LossAccepted = nil, false, true, later(m.LossAccepted, now)
	m.LastCommit = nil
	return m
}

// Begin starts the epoch e, and assigns its number. Offline members have no data of the new epoch, and are dropped. onDisk
// reports whether a disk has the model with the epoch's marker. If there is a ring, all members become owners, and so does every
// other server that loads a part of a model.
func (m Manifest) Begin(e Epoch, onDisk bool, registered Servers, now time.Time) Manifest {
	m = m.running(registered)
	e.Number = later(m.Epoch.Number, now)
	m.Epoch, m.LowWaterMark, m.Volatile, m.Uncommitted = e, nil, false, e.Parts
	m.LastCommit = nil
	if e.Marker != 0 {
		m.LowWaterMark, m.Volatile = changes.VersionVector{e.Marker: 1}, !onDisk && !m.OnDisk()
	}
	if m.Ring.Copies == 0 {
		return m
	}
	for _, s := range registered {
		if e.Marker != 0 && s.ID != "" && !m.Has(s.ID) {
			m = m.Admit(s, registered)
		}
	}
	return m.restartRing(e.Marker == 0)
}

// Raise adds the changes in more, which belong to the given epoch, to the low-water mark.
func (m Manifest) Raise(epoch uint64, more changes.VersionVector) Manifest {
	if epoch != m.Epoch.Number { // only with Legacy
		m.Epoch.Number, m.LowWaterMark = epoch, nil
	}
	m.LowWaterMark = m.LowWaterMark.Union(more)
	return m
}

// Demands reports whether the low-water mark contains all of the given changes.
func (m Manifest) Demands(some changes.VersionVector) bool {
	return changes.ModelVersion{Changes: m.LowWaterMark}.Covers(changes.LowWaterMark{Changes: some})
}

// Recover repairs m after the coordination service has lost writes, as by a restore. cached is a server's copy of the same
// cluster's manifest. Epochs and accepted losses only move forward, and so does the low-water mark between them. Roster and ring
// are taken from the latest copy, even if a server with an older copy has changed the manifest since. changed is false if cached
// adds nothing.
func (m Manifest) Recover(cached Manifest) (next Manifest, changed bool) {
	order := slices.Compare([]uint64{cached.Epoch.Number, cached.LossAccepted}, []uint64{m.Epoch.Number, m.LossAccepted})
	switch {
	case cached.Legacy, order < 0:
		return m, false
	case m.Legacy, order > 0:
		return m.rebuilt(cached), true
	case cached.Revision > m.Revision, cached.Restores < m.Restores && cached.Revision > m.Restored:
		next = m.rebuilt(cached)
		if cached.Volatile {
			next.LowWaterMark, next.Volatile = m.LowWaterMark, m.Volatile
		} else if !m.Volatile {
			next = next.Raise(m.Epoch.Number, m.LowWaterMark)
		}
		return next, true
	case cached.Volatile, m.Demands(cached.LowWaterMark):
		return m, false
	}
	return m.Raise(m.Epoch.Number, cached.LowWaterMark), true
}

// rebuilt returns a cached manifest as the successor of m.
func (m Manifest) rebuilt(cached Manifest) Manifest {
	cached.Restored, cached.Revision = max(cached.Revision, m.Restored), max(cached.Revision, m.Revision)
	cached.Restores = max(cached.Restores+1, m.Restores)
	if cached.Ring.Copies > 0 {
		cached.Ring.Version = max(cached.Ring.Version, m.Ring.Version) + 1
	}
	return cached
}

// running drops the members that are not registered.
func (m Manifest) running(registered Servers) Manifest {
	return m.keep(func(id string, _ Member) bool { return registered.Has(id) })
}

// keep returns m with a new roster map that has only the members for which wanted is true.
func (m Manifest) keep(wanted func(id string, x Member) bool) Manifest {
	roster := make(map[string]Member, len(m.Roster)+1)
	var former []string
	for id, x := range m.Roster {
		if wanted(id, x) {
			roster[id] = x
		} else {
			former = append(former, id)
		}
	}
	m.Roster = roster
	slices.Sort(former)
	return m.without(former)
}

// later returns now in Unix microseconds, but at least before+1, so that results grow even if clocks differ.
func later(before uint64, now time.Time) uint64 {
	return max(before+1, uint64(max(now.UnixMicro(), 0)))
}
