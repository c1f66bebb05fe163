package member

import (
	"context"
	"errors"
	"slices"

	"github.com/jubatus/jubatus-go/coord/records/manifest"
	"github.com/jubatus/jubatus-go/internal/wait"
	"github.com/jubatus/jubatus-go/learner/cluster/membership"
	"github.com/jubatus/jubatus-go/learner/replica/lifecycle"
)

// Leave implements Protocol.
func (c *committer) Leave(ctx context.Context, obstacle error) {
	self := c.Member.Server()
	if !c.Running() || !c.Member.Cached().Has(self.ID) {
		return
	}
	err := obstacle
	if err == nil {
		err = c.leave(ctx, self)
	}
	switch {
	case !self.Disk:
	case err == nil:
		c.log.Info("this server has left the cluster, and its state directory is no longer needed")
	case errors.Is(err, membership.ErrOnlyDisk), obstacle != nil && ctx.Err() == nil:
		c.log.Info("this server stays in the cluster's roster, so keep its state directory: " + err.Error())
	default:
		c.log.Warn("this server could not leave the cluster's roster, so keep its state directory: " + err.Error())
	}
}

// obstacles are the errors after which another attempt to leave would fail, too.
var obstacles = []error{membership.ErrOnlyDisk, membership.ErrRemoved, membership.ErrOwner, membership.ErrLowWaterMark}

// leave tries to leave until that is certain to have succeeded or failed, or ctx ends.
func (c *committer) leave(ctx context.Context, self manifest.Server) error {
	if !c.coordinator.Session().Valid {
		return errors.New("the coordination service cannot be reached")
	}
	waiting, stop := c.Master.Answering(ctx)
	defer stop()
	if c.Life.State().Phase != lifecycle.Leaving { // Drain has not finished the updates, as when it found no other server
		others, err := c.others(waiting)
		if err != nil || len(others) == 0 {
			return errors.Join(err, membership.ErrOnlyDisk)
		}
		c.FinishUpdates(waiting)
	}
	for {
		err := c.tryLeave(waiting, self)
		if err == nil || slices.ContainsFunc(obstacles, func(o error) bool { return errors.Is(err, o) }) {
			return err
		}
		pause := failurePause
		if manifest.Conflict(err) {
			pause = othersPause
		}
		if !wait.Sleep(waiting, pause) {
			return err
		}
	}
}

func (c *committer) tryLeave(ctx context.Context, self manifest.Server) error {
	return c.Master.Try(ctx, ctx, func() bool { return true }, func(ctx context.Context) error {
		r, err := c.Member.Read(ctx)
		if err != nil {
			return err
		}
		if !r.Has(self.ID) {
			return c.left(r.Manifest)
		}
		others, err := c.others(ctx)
		if err != nil {
			return err
		}
		if !slices.ContainsFunc(others, func(s manifest.Server) bool { return s.Disk && r.Has(s.ID) }) {
			return membership.ErrOnlyDisk // a member without a disk is forgotten with its session
		}
		if !c.Status.State().Current {
			if err := c.CatchUp(ctx); err != nil {
				return err
			}
		}
		return c.commit(ctx, true)
	})
}

// left is called when this server is no longer in the roster. It returns nil if the server left in an attempt whose reply was
// lost, and ErrRemoved if it was dropped before its updates were committed.
func (c *committer) left(now manifest.Manifest) error {
	if c.Disk != nil && !c.committed(now) {
		return membership.ErrRemoved
	}
	return nil
}
