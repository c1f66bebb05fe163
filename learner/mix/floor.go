package mix

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/internal/cluster/manifest"
	"github.com/jubatus/jubatus-go/learner/changes"
)

// floorPeriod is the default of Settings.FloorPeriod.
const floorPeriod = time.Minute

var errFloor = errors.New("this cluster has learned more than the running servers have, so they do not answer calls yet: " +
	"start its other servers, too, which have it on their disks. If these are lost, run jubatus cluster forget --accept_loss, " +
	"or start one server with --accept_loss: the cluster then continues with what is left, which can be nothing")

// ReadFloor returns what all models of a cluster must contain, and the version of the node that
// says so, which it creates if necessary.
func ReadFloor(ctx context.Context, c coord.Coordinator, typ, name string) (f changes.Floor, version int64, err error) {
	path := coord.FloorPath(typ, name)
	node, err := c.Get(ctx, path)
	if errors.Is(err, coord.ErrNoNode) {
		if err = coord.CreateDirs(ctx, c, path); err == nil {
			node, err = c.Get(ctx, path)
		}
	}
	if err != nil {
		return f, 0, fmt.Errorf("find out which changes models must have: %w", err)
	}
	m, err := manifest.Parse(node.Data)
	return m.LegacyFloor(), node.Version, err
}

// First describes the empty model with which a server begins. If the cluster's earlier models do not
// fit its present configuration, it is newer than these, so that no server uses them again. fits
// reports whether models with another configuration fit.
func First(ctx context.Context, c coord.Coordinator, typ, name, config string, fits func(other string) bool) (changes.Model, error) {
	r, err := manifest.Store{Coordinator: c, Type: typ, Name: name}.Update(ctx, func(m manifest.Manifest, _ manifest.Servers) (manifest.Manifest, error) {
		if !m.Legacy || m.Epoch.Config == "" || fits(m.Epoch.Config) { // Enter changes a manifest
			return m, nil
		}
		actives, err := coord.FetchNodes(ctx, c, coord.ActivesPath(typ, name))
		m.Floor, m.Epoch.Config = nil, config
		if len(actives) == 0 { // otherwise, others have a new model already
			m.Epoch.Number = max(m.Epoch.Number+1, NewGeneration(time.Now()).Clears)
		}
		return m, err
	})
	if err != nil {
		return changes.Model{}, fmt.Errorf("begin with an empty model: %w", err)
	}
	return changes.Model{Clears: r.Epoch.Number}, nil
}

// admission decides which models a master may use, as of one reading of the manifest.
type admission struct {
	manifest.Record
	dormant bool // see manifest.Manifest.Dormant
}

// admits reports whether servers may use a model. One without a name has never been in a MIX.
func (a admission) admits(v changes.Model) bool { return a.Admits(v) && (v.Name != 0 || !a.dormant) }

// recorded reports whether this node uses the cluster's record. One that keeps no changes cannot
// know which are missing, unless there are epochs.
func (m *linear) recorded() bool { return m.State != nil || m.member.Epochs }

func (m *linear) readAdmission(ctx context.Context) (a admission, err error) {
	if m.recorded() {
		a.Record, err = m.member.Read(ctx)
	}
	if !m.recorded() || a.Legacy && m.State == nil {
		a.Manifest = manifest.Manifest{Legacy: true}
	}
	if err != nil || a.Legacy || !a.OnDisk() || a.Has(m.member.Server().ID) {
		return a, err
	}
	registered, err := m.member.Store.Registered(ctx)
	a.dormant = a.Dormant(registered)
	return a, err
}

// replace stores the next manifest unless the record has changed since it was read.
func (m *linear) replace(ctx context.Context, a admission, next manifest.Manifest) error {
	if next.Legacy {
		if m.State == nil {
			return nil
		}
		next.Epoch.Config = m.State.Text
	}
	return m.member.Replace(ctx, a.Record, next)
}

// raise lets servers delete the records of changes that all have on disk. The manifest was read
// before they sent these diffs.
func (m *linear) raise(ctx context.Context, a admission, diffs []changes.Diff) {
	if m.State == nil || time.Since(m.raised) < cmp.Or(m.FloorPeriod, floorPeriod) {
		return
	}
	kept := changes.Kept(diffs)
	if (changes.Model{Clears: a.Epoch.Number, Changes: a.Floor}).Covers(kept) || !a.Legacy && kept.Clears != a.Epoch.Number {
		return
	}
	m.raised = time.Now()
	err := m.replace(ctx, a, a.Raise(kept.Clears, kept.Changes))
	if err != nil && !manifest.Conflict(err) { // the next attempt is as good
		m.Log.Warn("servers cannot delete old changes yet: " + err.Error())
	}
}

// raiseTo excludes models that were cleared less often, also those of servers that are away. It is
// only needed without a manifest.
func (m *linear) raiseTo(ctx context.Context, clears uint64) error {
	a, err := m.readAdmission(ctx)
	if err != nil || !a.Legacy || a.Epoch.Number >= clears {
		return err
	}
	return m.replace(ctx, a, a.Raise(clears, nil))
}

// lowerFloor is called when no running server has an admissible model. It lets them use what is
// left if an operator wants that, or if no disk has more.
func (m *linear) lowerFloor(ctx context.Context) error {
	accept := m.AcceptLoss && !m.accepted && m.State != nil
	if !m.recorded() || !accept && !m.member.Cached().Volatile {
		return errFloor
	}
	_, err := m.member.Update(ctx, func(now manifest.Manifest, registered manifest.Servers) (manifest.Manifest, error) {
		if !accept && !now.Volatile {
			return now, errFloor
		}
		return now.AcceptLoss(registered, time.Now()), nil
	})
	if err != nil {
		return err
	}
	if m.accepted = m.accepted || accept; accept {
		m.Log.Warn("from now on, the servers use the newest model that is left, as demanded with --accept_loss")
	}
	return nil
}

// errEpoch is the error for a model of an epoch that one of two servers has not entered yet.
var errEpoch = errors.New("the cluster has begun another epoch")

// mayTake returns nil if this node may replace its model by another one. Until it has done so,
// no master can raise the floor above that one.
func (m *linear) mayTake(ctx context.Context, other *changes.Model) (a admission, err error) {
	for {
		if a, err = m.readAdmission(ctx); err != nil || a.Legacy && (m.State == nil || other == nil) {
			return a, err
		}
		own := m.replica.Current()
		usable := other != nil && a.admits(*other)
		switch {
		case !a.Legacy && own.Clears != a.Epoch.Number:
			return a, errEpoch
		case m.hasModel() && a.admits(own) && (!usable || !other.Newer(own) && !other.Rivals(own)):
			return a, errNotNewer
		case other != nil && !a.Legacy && other.Clears != own.Clears:
			return a, errEpoch
		case !usable:
			return a, errFloor
		}
		if err := m.replace(ctx, a, a.Manifest); !manifest.Conflict(err) {
			return a, err
		}
	}
}

// mayStart returns nil if this node may use its model although there is no other node.
func (m *linear) mayStart(ctx context.Context) error {
	a, err := m.readAdmission(ctx)
	own := m.replica.Current()
	switch {
	case err != nil:
		return err
	case !a.Legacy && own.Clears != a.Epoch.Number:
		return errEpoch
	case !a.admits(own):
		return errFloor
	case !a.Legacy || m.State == nil || a.Epoch.Config == m.State.Text:
		return nil
	}
	return m.replace(ctx, a, a.Manifest)
}
