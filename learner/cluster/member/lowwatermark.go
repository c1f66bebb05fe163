package member

import (
	"cmp"
	"context"
	"time"

	"github.com/jubatus/jubatus-go/coord/records/changes"
	"github.com/jubatus/jubatus-go/coord/records/manifest"
	"github.com/jubatus/jubatus-go/learner/cluster/membership"
	"github.com/jubatus/jubatus-go/learner/replica"
)

// LowWaterMarkOptions are the settings for a cluster's low-water mark.
type LowWaterMarkOptions struct {
	Period     time.Duration // the shortest time between two raises by this server; 0 means a minute
	AcceptLoss bool          // see mix.Settings
	Config     string        // the configuration to store in a legacy record
}

// LowWaterMark decides for a master which models it may use, and moves the low-water mark.
type LowWaterMark struct {
	n       *base
	options LowWaterMarkOptions

	// Guarded by the master lock.
	raised   time.Time // when this server changed the low-water mark last
	accepted bool      // whether this server has accepted a loss, which it does only once
}

// Reading is one reading of the cluster's record.
type Reading struct {
	membership.Admission
	record manifest.Record
}

// recorded reports whether this server uses the cluster's record. Without a journal, it cannot know which changes a model lacks,
// so it only uses the record for epochs.
func (f *LowWaterMark) recorded() bool { return f.n.Disk != nil || f.n.Member.Epochs }

// Read reads the cluster's record, and chooses the membership.Admission that applies to it.
func (f *LowWaterMark) Read(ctx context.Context) (r Reading, err error) {
	n := f.n
	r.record.Legacy, r.Admission = true, membership.Unmanaged{}
	if !f.recorded() {
		return r, nil
	}
	if !n.Member.BestEffort {
		r.record, err = n.Member.Read(ctx)
	}
	switch now := r.record.Manifest; {
	case err != nil:
	case now.Legacy && n.Disk != nil:
		r.Admission = membership.Unmanaged{Record: now, Disk: true, Config: f.options.Config}
	case now.Legacy:
	case !now.OnDisk() || now.Has(n.Member.Server().ID):
		r.Admission = membership.Managed{Manifest: now}
	default:
		registered, err := n.Member.Store.Registered(ctx)
		r.Admission = membership.Managed{Manifest: now, Dormant: now.Dormant(registered)}
		return r, err
	}
	return r, err
}

// write stores the next manifest, if there is one, unless the record has changed since it was read.
func (f *LowWaterMark) write(ctx context.Context, r Reading, next *manifest.Manifest) error {
	if next == nil || f.n.Member.BestEffort {
		return nil
	}
	return f.n.Member.Replace(ctx, r.record, *next)
}

// Raise raises the low-water mark to the changes that all senders of diffs have in checkpoints, so that servers can delete their
// journal records. The diffs must have been made after the reading r.
func (f *LowWaterMark) Raise(ctx context.Context, r Reading, diffs []changes.Diff) {
	if f.n.Disk == nil || time.Since(f.raised) < cmp.Or(f.options.Period, time.Minute) {
		return
	}
	next := r.Raise(changes.Kept(diffs))
	if next != nil {
		f.raised = time.Now()
	}
	if err := f.write(ctx, r, next); err != nil && !manifest.Conflict(err) { // after a conflict, a later attempt will do
		f.n.log.Warn("servers cannot delete old changes yet: " + err.Error())
	}
}

// Exclude excludes the models of earlier epochs in a cluster without a manifest.
func (f *LowWaterMark) Exclude(ctx context.Context, epoch uint64) error {
	r, err := f.Read(ctx)
	if err != nil {
		return err
	}
	return f.write(ctx, r, r.Raise(changes.LowWaterMark{Epoch: epoch}))
}

// Lower is called when no running server has an admissible model. It lets them use what is left if an
// operator wants that, or if no disk has more.
func (f *LowWaterMark) Lower(ctx context.Context) error {
	n := f.n
	accept := f.options.AcceptLoss && !f.accepted && n.Disk != nil
	if !f.recorded() || !accept && !n.Member.Cached().Volatile {
		return membership.ErrLowWaterMark
	}
	_, err := n.Member.Update(ctx, func(now manifest.Manifest, registered manifest.Servers) (manifest.Manifest, error) {
		if !accept && !now.Volatile {
			return now, membership.ErrLowWaterMark
		}
		return now.AcceptLoss(registered, n.Member.Now()), nil
	})
	if err == nil && accept {
		f.accepted = true
		n.log.Warn("from now on, the servers use the newest model that is left, as demanded with --accept_loss")
	}
	return err
}

// Adopt returns nil if this server may now replace its model by other. It first sets the current model aside if necessary. The
// caller must hold the mixer's Exchange.
func (f *LowWaterMark) Adopt(ctx context.Context, other *changes.ModelVersion) error {
	for {
		r, err := f.Read(ctx)
		if err != nil {
			return err
		}
		a, err := r.Adopt(f.n.Replica.Current(), f.n.Status.State().Joined, other)
		if err != nil {
			return err
		}
		if err = f.write(ctx, r, a.Write); err == nil && a.Aside {
			// setAside logs its error.
			_, _ = f.n.setAside(ctx, retention(a.Forever), true, "the cluster's model lacks changes that this server has received")
		}
		if !manifest.Conflict(err) {
			return err
		}
	}
}

// Start returns nil if this server may use its model although there is no other server.
func (f *LowWaterMark) Start(ctx context.Context) error {
	r, err := f.Read(ctx)
	if err != nil {
		return err
	}
	next, err := r.Start(f.n.Replica.Current())
	if err != nil {
		return err
	}
	return f.write(ctx, r, next)
}

func retention(forever bool) replica.Retention {
	if forever {
		return replica.Unmerged
	}
	return replica.Previous
}

// setAside keeps a copy of the model that is about to be replaced, and logs the reason.
func (n *base) setAside(ctx context.Context, keep replica.Retention, unexpected bool, reason string) (replica.Aside, error) {
	aside, err := replica.SwitcherOf(n.Journal).Retire(ctx, keep)
	switch dir := aside.Dir; {
	case err != nil:
		n.log.Error(reason + ", and the model of this server cannot be kept: " + err.Error())
	case dir == "":
		n.log.Info(reason)
	case keep == replica.Unmerged:
		n.log.Warn(reason + ": the model of this server is set aside in " + dir + " until you delete it")
	case unexpected:
		n.log.Warn(reason + ": the model of this server is set aside in " + dir)
	default:
		n.log.Info(reason + ": the previous model is set aside in " + dir)
	}
	return aside, err
}
