package membership

import (
	"fmt"
	"slices"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/records/changes"
	"github.com/jubatus/jubatus-go/coord/records/manifest"
)

// Belongs reports whether a server is from the cluster whose manifest is now. The server has cached its manifest from the
// coordination service with the id origin, and service is the current id. A manifest that has replaced a legacy record, as after
// a restore, has the service's id until a member rebuilds it with the earlier id.
func Belongs(cached manifest.Manifest, origin string, now manifest.Manifest, service string) bool {
	if now.Legacy || now.Cluster == service || now.Restored > 0 && cached.Cluster == service {
		return origin == service || !now.Legacy && cached.Cluster == now.Cluster
	}
	return cached.Cluster == now.Cluster
}

// Reconcile compares the stored manifest now with a server's cached one. If the coordination service has lost writes, behind is
// set, and the caller must store next.
func Reconcile(now, cached manifest.Manifest, service string) (next manifest.Manifest, behind bool, err error) {
	if !cached.Legacy && !now.Legacy && !Belongs(cached, service, now, service) {
		return now, false, ErrForeign
	}
	next, behind = now.Recover(cached)
	return next, behind, nil
}

// Candidate is a server with a current model that asks for admission.
type Candidate struct {
	manifest.Server
	Own       changes.ModelVersion
	Imported  bool // its state directory is that of a standalone server
	Inherited bool // see State.Inherited
}

// Enroll adds a server to the roster.
func Enroll(now manifest.Manifest, registered manifest.Servers, c Candidate) (manifest.Manifest, error) {
	if !now.Admits(c.Own) {
		return now, ErrEpoch
	}
	if slices.ContainsFunc(registered, func(s manifest.Server) bool { return s.ID == c.ID && s.Member() == now.Roster[s.ID] }) {
		return now, nil // if that entry is an earlier process at another address, its session will end
	}
	now.Uncommitted = now.Uncommitted || c.Imported && !now.Has(c.ID)
	return now.Admit(c.Server, registered), nil
}

// Upgrade returns the first manifest of a cluster whose processes all support one, or the legacy record
// if the server's model is not good enough for that.
func Upgrade(legacy manifest.Manifest, registered manifest.Servers, actives []coord.Identity, c Candidate, cluster, config string) manifest.Manifest {
	next := legacy.Raise(c.Own.Epoch, nil).Admit(c.Server, registered)
	lacksRequiredChanges := c.Disk && !legacy.Admits(c.Own)
	earlierEpoch := c.Own.Epoch < legacy.Epoch.Number
	if lacksRequiredChanges || earlierEpoch || !next.Admits(c.Own) {
		return legacy
	}
	for _, s := range registered {
		if slices.Contains(actives, s.Identity) {
			next = next.Admit(s, registered)
		}
	}
	next.Legacy, next.Cluster, next.Epoch.Config = false, cluster, config
	next.Uncommitted = next.OnDisk() && (c.Inherited || c.Imported)
	return next
}

// Configure records the configuration of a starting server. A configuration that does not fit the model begins a new epoch.
func Configure(now manifest.Manifest, config string, fits func(other string) bool, at time.Time) manifest.Manifest {
	switch {
	case now.Legacy || now.Epoch.Config == config:
	case fits(now.Epoch.Config):
		now.Epoch.Config = config
	default:
		now = now.Begin(manifest.Epoch{Cause: manifest.Configuration, Config: config}, false, nil, at)
	}
	return now
}

// AdvanceEpoch moves a manifest to the epoch of the model own. That is needed if the server that created the manifest had missed
// a clear or a load from before there was a manifest.
func AdvanceEpoch(now manifest.Manifest, registered manifest.Servers, own changes.ModelVersion, config string, at time.Time) manifest.Manifest {
	if now.Epoch.Number < own.Epoch {
		now = now.Begin(manifest.Epoch{Cause: "upgrade", Config: config}, true, registered, at)
		now.Epoch.Number, now.LowWaterMark, now.Uncommitted = own.Epoch, own.Changes, true
	}
	return now
}

// Replacement is a clear or a load.
type Replacement struct {
	Epoch  manifest.Epoch
	Before uint64 // the epoch in which the call arrived
	Disk   bool   // whether the calling server has staged the model on a disk
	Fits   func(config string) bool
	// Staged returns an error unless the registered servers have staged the whole model. The epoch drops the others from
	// the roster, so nothing would wait for their parts. It may be nil.
	Staged func(registered manifest.Servers) error
	At     time.Time
}

// Begin begins the epoch. Proxies send clear and load to all servers, so it changes nothing if another call has already begun an
// equivalent epoch.
func (r Replacement) Begin(now manifest.Manifest, registered manifest.Servers) (manifest.Manifest, error) {
	switch {
	case now.Epoch.Marker == r.Epoch.Marker && (r.Epoch.Marker != 0 || now.Epoch.Number != r.Before):
		return now, nil
	case !r.Fits(now.Epoch.Config):
		return now, ErrOtherConfig
	}

	if r.Staged != nil {
		if err := r.Staged(registered); err != nil {
			return now, err
		}
	}
	return now.Begin(r.Epoch, r.Disk, registered, r.At), nil
}

// IsLateLoad reports whether a call of load that a proxy has sent to all servers needs no epoch, because another server has begun
// one just before it arrived. A second epoch would displace the replaced model before it is archived as a version.
//
// handled is the epoch in which this server has last handled such a call. The server that has begun the current epoch has handled
// one in it, so a client that retries the call gets another load from that server.
func IsLateLoad(present manifest.Epoch, cause string, handled uint64, now time.Time) bool {
	const longestDelay = 2 * time.Second
	recent := now.Sub(present.Began()).Abs() < longestDelay
	return recent && present.Cause == cause && present.Number != handled
}

// Fenced returns why a server that has withdrawn must refuse a query or an update under a manifest, or nil.
func Fenced(now manifest.Manifest, self manifest.Server, own changes.ModelVersion, update bool) error {
	switch {
	case now.Epoch.Number > own.Epoch:
		return ErrReplaced
	case own.Lacks(now.LastCommit) > 0:
		return ErrMissedCommit
	case update && self.Disk && !now.Has(self.ID): // the cluster no longer waits for what its disk has
		return ErrForgotten
	}
	return nil
}

// Awaited returns the servers in waiting that have neither entered the epoch nor lost their sessions. A clear or a load waits for
// them before it answers.
func Awaited(waiting, entered, registered manifest.Servers) manifest.Servers {
	return slices.DeleteFunc(slices.Clone(waiting), func(s manifest.Server) bool {
		return slices.Contains(entered, s) || !slices.Contains(registered, s)
	})
}

// Commit is a MIX that cannot be undone. Its result has a marker, every registered member confirms that
// it has the result on disk, and then the low-water mark demands it.
type Commit struct {
	Manifest manifest.Manifest // as read before the MIX
	Master   manifest.Server
	From     []coord.Identity // the servers whose diffs are in the result
	Result   changes.VersionVector
	Marker   changes.VersionVector // the change that the commit adds to the result
	Leave    bool                  // the master removes itself from the roster
	// Redundant is set if the result carries no calls, and the low-water mark already demands all updates of the master. Leaving
	// then need not raise the mark, which would make the disks of servers that left earlier useless.
	Redundant bool
}

// Members returns the servers that must confirm the result.
func (c Commit) Members(registered manifest.Servers) (members manifest.Servers, err error) {
	for _, s := range registered {
		if !c.Manifest.Has(s.ID) {
			continue
		}
		if !slices.Contains(c.From, s.Identity) {
			return nil, fmt.Errorf("the server %s has not taken part in the MIX", s.Identity.Addr())
		}
		members = append(members, s)
	}
	return members, nil
}

// Confirmed returns the manifest after the members have confirmed the result.
func (c Commit) Confirmed(members manifest.Servers) (manifest.Manifest, error) {
	next, self := c.Manifest, c.Master
	next.LastCommit = c.Marker
	onDisk := slices.ContainsFunc(members, func(s manifest.Server) bool { return s.Disk && (!c.Leave || s.ID != self.ID) })
	if onDisk && (!c.Leave || next.Uncommitted || !c.Redundant) {
		next = next.Raise(next.Epoch.Number, c.Result)
		next.Volatile = false
	}
	next.Uncommitted = next.Uncommitted && !onDisk && next.OnDisk()
	switch {
	case !c.Leave:
		return next, nil
	case self.Disk && !onDisk:
		return next, ErrOnlyDisk
	case self.Disk && c.Manifest.Owner(self.ID):
		return next, ErrOwner
	}
	return next.Forget(self.ID), nil
}
