package member

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/jubatus/jubatus-go/coord/records/manifest"
	"github.com/jubatus/jubatus-go/internal/clock"
	"github.com/jubatus/jubatus-go/internal/wait"
	"github.com/jubatus/jubatus-go/learner/cluster/membership"
	"github.com/jubatus/jubatus-go/learner/replica"
)

// follower executes the passes that keep a server's model in the manifest's epoch, and the server in
// the roster.
type follower struct {
	*base

	lock   wait.Mutex // held during a pass; taken before the mixer's Exchange
	staged *staged    // guarded by lock; nil if there is none in memory
}

// Run implements Protocol.
func (f *follower) Run() {
	// The server must refuse calls as soon as it has a new session, in which proxies find it again,
	// even if a pass is waiting for something else.
	defer wait.Go(f.Context, func(ctx context.Context) {
		wait.Each(ctx, f.coordinator.SessionChanges(ctx), func() { f.Status.Report(membership.SessionChanged) })
	})()
	changed := f.coordinator.Watch(f.Context, f.Member.Store.Path())
	nodes := f.watchNodes(f.Context)
	sweep := time.NewTicker(stagedExpiry)
	defer sweep.Stop()
	var retry <-chan time.Time
	for failure, sweeping := "", false; ; {
		select {
		case <-f.Context.Done():
			return
		case <-sweep.C:
			sweeping = true
		case <-changed:
		case <-nodes:
		case <-f.Status.follow:
		case <-retry:
		}
		retry = nil
		if !f.coordinator.Session().Valid {
			continue
		}
		err := f.pass(f.Context, membership.Follow)
		switch {
		case err == nil:
			failure = ""
			if sweeping {
				sweeping = false
				f.sweep()
			}
		case errors.Is(err, membership.ErrUnregistered), errors.Is(err, membership.ErrEpoch):
			retry = time.After(othersPause)
		default:
			retry = time.After(failurePause)
			if err.Error() != failure && f.Context.Err() == nil {
				failure = err.Error()
				f.log.Warn("the cluster's manifest cannot be followed: " + failure)
			}
		}
	}
}

// pass takes the lock and runs one pass over the manifest. begin is membership.Follow or membership.Enter.
func (f *follower) pass(ctx context.Context, begin membership.Kind) error {
	if err := f.lock.LockContext(ctx); err != nil {
		return err
	}
	defer f.lock.Unlock()
	return f.execute(ctx, begin)
}

// execute executes the machine's actions until a pass has ended. The caller holds the lock.
func (f *follower) execute(ctx context.Context, begin membership.Kind) (err error) {
	var read manifest.Record
	var first *staged
	next := f.step(membership.Event{Kind: begin})
	for next.Do != membership.Done {
		var e membership.Event
		switch next.Do {
		case membership.ReadRegistry:
			e.Kind = membership.RegistryRead
			e.Registered, err = f.registered(ctx)
		case membership.ReadManifest, membership.Advance:
			read, err = f.read(ctx, next.Do == membership.Advance)
			e = membership.Event{Kind: membership.ManifestRead, Manifest: read.Manifest, Trusted: f.Member.Trusted()}
			e.Fits = err == nil && !read.Legacy && (read.Epoch.Config == f.Config || f.Fits(read.Epoch.Config))
			if errors.Is(err, membership.ErrForeign) {
				e.Kind, err = membership.Foreign, nil
			}
		case membership.Search:
			first = f.stagedFor(read.Epoch.Marker)
			e = membership.Event{Kind: membership.Searched, Staged: first != nil}
		case membership.Switch:
			if next, err = f.switchTo(ctx, read.Epoch, first, next); err != nil {
				return fmt.Errorf("enter epoch %d: %w", read.Epoch.Number, err)
			}
			continue
		case membership.Admit:
			read, err = f.admit(ctx)
			e = membership.Event{Kind: membership.Admitted, Manifest: read.Manifest}
		}
		if err != nil {
			return err
		}
		next = f.step(e)
	}
	return next.Err
}

func (f *follower) step(e membership.Event) membership.Ready {
	e.Self, e.Own = f.Member.Server(), f.Replica.Current()
	r := f.Status.Step(e).Ready
	if r.Entered {
		f.Member.Distrust()
	}
	return r
}

// read reads the manifest. With advance, it also moves the manifest to the epoch of this server's model.
func (f *follower) read(ctx context.Context, advance bool) (manifest.Record, error) {
	ctx, cancel := context.WithTimeout(ctx, requestLimit)
	defer cancel()
	if !advance {
		return f.Member.Read(ctx)
	}
	own := f.Replica.Current()
	if err := f.Journal.Flush(ctx); err != nil {
		return manifest.Record{}, err
	}
	return f.Member.Update(ctx, func(now manifest.Manifest, registered manifest.Servers) (manifest.Manifest, error) {
		return membership.AdvanceEpoch(now, registered, own, f.Config, f.Member.Now()), nil
	})
}

// switchTo replaces the model by the initial model of epoch: first, or an empty one if first is nil. It applies the event
// Switched before another MIX result can be applied.
func (f *follower) switchTo(ctx context.Context, epoch manifest.Epoch, first *staged, r membership.Ready) (membership.Ready, error) {
	if f.Quiesce != nil {
		f.Quiesce(ctx)
	}
	f.Exchange.Lock()
	defer f.Exchange.Unlock()
	if r.NewEpoch {
		f.retire(ctx, epoch, r.Away)
	}
	loaded := first != nil && f.load(ctx, first, epoch)
	if !loaded && r.NewEpoch {
		if err := f.empty(ctx, epoch); err != nil {
			return r, err
		}
	}
	f.Reset()
	return f.step(membership.Event{Kind: membership.Switched, Staged: loaded, Resumed: loaded && first.resumed}), nil
}

// retire sets the model aside before the server enters an epoch. away is as in membership.Ready.
func (f *follower) retire(ctx context.Context, next manifest.Epoch, away bool) {
	keep := retention(away)
	if !away && f.transient(f.Replica.Current().Epoch, next.Number) {
		keep = replica.Brief
	}
	aside, err := f.setAside(ctx, keep, away, fmt.Sprintf("the cluster has begun epoch %d (%s)", next.Number, next.Cause))
	if err == nil && f.Retired != nil {
		f.Retired(aside, clock.Limit(next.Began(), time.Now()))
	}
}

// empty empties the model for an epoch. Only the method clear ends the predictions that wait for labels.
func (f *follower) empty(ctx context.Context, epoch manifest.Epoch) error {
	empty := func() error { return f.Journal.Clear(ctx, epoch.Number) }
	if epoch.Cause == manifest.Clear || f.Preserve == nil {
		return empty()
	}
	return f.Preserve(empty)
}

// briefEpoch is the longest duration of an epoch that may be just one of several that a single command begins.
const briefEpoch = 10 * time.Minute

// transient reports whether the ending epoch was brief, and has no update of this server. jubactl calls load on one server after
// the other, and the model from before the first load must stay set aside.
func (f *follower) transient(ending, next uint64) bool {
	return f.Disk != nil && next-ending < uint64(briefEpoch.Microseconds()) && !f.Disk.Updated()
}

// ifLegacy calls do if the cluster has no manifest, and reports whether it did. No pass runs meanwhile.
func (f *follower) ifLegacy(do func() error) (done bool, err error) {
	if !f.Member.Cached().Legacy {
		return false, nil
	}
	f.lock.Lock()
	defer f.lock.Unlock()
	if !f.Member.Cached().Legacy {
		return false, nil
	}
	return true, do()
}
