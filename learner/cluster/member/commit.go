package member

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/jubatus/jubatus-go/coord/records/changes"
	"github.com/jubatus/jubatus-go/coord/records/manifest"
	"github.com/jubatus/jubatus-go/learner/cluster/membership"
	"github.com/jubatus/jubatus-go/learner/engine"
)

// committer makes commits; see membership.Commit.
type committer struct {
	*base
	incarnation uint64 // identifies the markers, the synthetic changes that commits add
	markers     uint64 // the number of the last marker; guarded by the master lock
	broadcasts  broadcasts
	next        atomic.Pointer[time.Time] // the earliest time at which to retry a failed commit
}

// commitPause is the time between attempts to make a commit that no call waits for.
const commitPause = 5 * time.Second

// commit leads a MIX, and makes its result durable on all members. With leave, it also removes this server from the roster. The
// caller must hold the master lock.
func (c *committer) commit(ctx context.Context, leave bool) error {
	c.markers++
	marker := changes.VersionVector{c.incarnation: c.markers}
	var calls []engine.Change
	r, err := c.Mix(ctx, func(r Round) []engine.Change {
		r.Result.Changes, calls = r.Result.Changes.Union(marker), c.passengers(r)
		return calls
	})
	if err != nil {
		return err
	}
	if r.record.Legacy || r.Result == nil {
		return errors.New("the cluster has no manifest")
	}
	registered, err := c.Member.Store.Registered(ctx)
	if err != nil {
		return err
	}
	commit := membership.Commit{
		Manifest: r.record.Manifest, Master: c.Member.Server(), From: r.From, Result: r.Result.Changes, Marker: marker, Leave: leave,
	}
	members, err := commit.Members(registered)
	if err == nil && len(calls) > 0 {
		err = c.checkSecondMachine(commit.Manifest, members)
	}
	if err == nil {
		err = c.receipts(ctx, members, r.Result.ModelVersion)
	}
	if err != nil {
		return err
	}
	commit.Redundant = leave && len(calls) == 0 && c.committed(commit.Manifest)
	next, err := commit.Confirmed(members)
	if err == nil && leave {
		err = c.Member.SetLeaving(true)
	}
	if err == nil {
		err = c.Member.Replace(ctx, r.record, next)
	}
	if err == nil {
		c.broadcasts.committed(r.Result.Name)
	}
	return err
}

// committed reports whether the low-water mark demands all updates of this server already.
func (c *committer) committed(now manifest.Manifest) bool {
	if c.Disk == nil {
		return false
	}
	c.Replica.RLock()
	defer c.Replica.RUnlock()
	return now.Demands(c.Disk.Updates())
}

// receipts returns nil when all members have confirmed that they would restore the model want after a crash.
func (c *committer) receipts(ctx context.Context, members manifest.Servers, want changes.ModelVersion) error {
	call, hangUp := c.Dial()
	defer hangUp()
	errs := make([]error, len(members))
	var calls sync.WaitGroup
	for i, s := range members {
		calls.Go(func() {
			if _, err := call(ctx, s.Identity.Addr(), "sync_model", want.Append(nil)); err != nil {
				errs[i] = fmt.Errorf("the server %s has not confirmed the MIX: %w", s.Identity.Addr(), err)
			}
		})
	}
	calls.Wait()
	return errors.Join(errs...)
}

// CommitDue implements Protocol.
func (c *committer) CommitDue() bool {
	next := c.next.Load()
	return c.Status.State().Listed() && c.Member.Cached().Uncommitted && (next == nil || !time.Now().Before(*next))
}

// Commit implements Protocol.
func (c *committer) Commit(ctx context.Context) {
	err := c.commit(ctx, false)
	if err == nil {
		return
	}
	next := time.Now().Add(failurePause)
	if !manifest.Conflict(err) {
		next = time.Now().Add(commitPause)
		c.log.Info("the commit will be tried again: " + err.Error())
	}
	c.next.Store(&next)
}
