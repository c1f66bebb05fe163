package mix

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/jubatus/jubatus-go/internal/cluster/manifest"
	"github.com/jubatus/jubatus-go/learner/changes"
	"github.com/jubatus/jubatus-go/learner/internal/lifecycle"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// A commit is a MIX that cannot be undone. Its result has a marker, every registered member
// confirms that it has the result on disk, and then the floor demands it.

// commitPause is the time between attempts to make a commit that no call waits for.
const commitPause = 5 * time.Second

var errOnlyDisk = errors.New("no other server with a state directory is running")

// commit makes a commit. With leave, it also removes this node from the roster. This node is the master.
func (m *linear) commit(ctx context.Context, leave bool) error {
	m.markers++
	r, err := m.mixWith(ctx, changes.Set{m.markerRun: m.markers})
	if err != nil {
		return err
	}
	if r.Legacy || r.result == nil {
		return errors.New("the cluster has no manifest")
	}
	registered, err := m.member.Store.Registered(ctx)
	if err != nil {
		return err
	}
	members := slices.DeleteFunc(registered, func(s manifest.Server) bool { return !r.Has(s.ID) })
	for _, s := range members {
		if !slices.Contains(r.from, s.Identity) {
			return fmt.Errorf("the server %s has not taken part in the MIX", s.Identity.Addr())
		}
	}
	if err := m.receipts(ctx, members, r.result.Model); err != nil {
		return err
	}
	self := m.member.Server()
	onDisk := slices.ContainsFunc(members, func(s manifest.Server) bool { return s.Disk && (!leave || s.ID != self.ID) })
	next := r.Manifest
	if onDisk && (!leave || r.Uncommitted || r.carries || !m.committed(next)) {
		next = next.Raise(next.Epoch.Number, r.result.Changes)
		next.Volatile = false
	}
	next.Uncommitted = next.Uncommitted && !onDisk && next.OnDisk()
	if leave {
		if self.Disk && !onDisk {
			return errOnlyDisk
		}
		if self.Disk && r.Owner(self.ID) {
			return errOwner
		}
		if err := m.member.SetLeaving(true); err != nil {
			return err
		}
		next = next.Forget(self.ID)
	}
	if err := m.replace(ctx, r.admission, next); err != nil {
		return err
	}
	m.broadcasts.committed(r.result.Name)
	return nil
}

// committed reports whether the floor demands all updates of this node already. Leaving then need
// not make the disks of servers useless that have left earlier.
func (m *linear) committed(now manifest.Manifest) (yes bool) {
	if m.State == nil {
		return false
	}
	m.read(func() { yes = now.Demands(m.State.Updates()) })
	return yes
}

// receipts returns nil when all members have confirmed that they would restore a model.
func (m *linear) receipts(ctx context.Context, members manifest.Servers, want changes.Model) error {
	pool := m.newPool()
	defer pool.Close()
	errs := make([]error, len(members))
	var calls sync.WaitGroup
	for i, s := range members {
		calls.Go(func() {
			if _, err := m.transfers.call(ctx, pool, s.Identity.Addr(), "sync_model", want.Append(nil), nil); err != nil {
				errs[i] = fmt.Errorf("the server %s has not confirmed the MIX: %w", s.Identity.Addr(), err)
			}
		})
	}
	calls.Wait()
	return errors.Join(errs...)
}

// syncModel handles the method sync_model, which is the receipt for a commit. put_diff also
// succeeds if it has refused a result.
func (m *linear) syncModel(argument []byte, working func()) (payload, error) {
	var want changes.Model
	r := mpack.NewReader(argument)
	d := mpack.Decode(&r)
	if want.Read(d); d.Err() != nil {
		return payload{}, d.Err()
	}
	if err := m.ready(); err != nil {
		return payload{}, err
	}
	m.exchange.Lock()
	defer m.exchange.Unlock()
	if own := m.replica.Current(); !m.current() || own.Name != want.Name || own.Clears != want.Clears {
		return payload{}, errors.New("it has another model")
	}
	working()
	return payload{}, m.journal.Flush(m.ctx)
}

// commitDue reports whether the manifest asks for a commit that this node should try now. The
// caller holds mu.
func (m *linear) commitDue() bool {
	return m.standing.listed() && m.member.Cached().Uncommitted && !time.Now().Before(m.nextCommit)
}

// commitLater handles the error of a commit that no call waits for.
func (m *linear) commitLater(err error) {
	if err == nil {
		return
	}
	pause := period
	if !manifest.Conflict(err) {
		pause = commitPause
		m.Log.Info("the commit will be tried again: " + err.Error())
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	m.nextCommit = time.Now().Add(pause)
}

// Leave implements member.Mixer.
func (m *linear) Leave(ctx context.Context, obstacle error) {
	self := m.member.Server()
	if !m.running.Load() || !m.member.Cached().Has(self.ID) {
		return
	}
	err := obstacle
	if err == nil {
		err = m.leave(ctx, self)
	}
	switch {
	case !self.Disk:
	case err == nil:
		m.Log.Info("this server has left the cluster, and its state directory is no longer needed")
	case errors.Is(err, errOnlyDisk), obstacle != nil && ctx.Err() == nil:
		m.Log.Info("this server stays in the cluster's roster, so keep its state directory: " + err.Error())
	default:
		m.Log.Warn("this server could not leave the cluster's roster, so keep its state directory: " + err.Error())
	}
}

var (
	errOwner   = errors.New("it has been given keys again")
	errRemoved = errors.New("it was removed before it could share everything")
)

// leave tries to leave until that is certain to have succeeded or failed, or ctx ends.
func (m *linear) leave(ctx context.Context, self manifest.Server) error {
	if !m.Coordinator.Session().Valid {
		return errors.New("the coordination service cannot be reached")
	}
	waiting, stop := m.answering(ctx)
	defer stop()
	if m.server.Life.State().Phase != lifecycle.Leaving { // Drain may have found no other server
		others, err := m.others(waiting)
		if err != nil || len(others) == 0 {
			return errors.Join(err, errOnlyDisk)
		}
		m.FinishUpdates(waiting)
	}
	for {
		err := m.tryLeave(waiting, self)
		if err == nil || errors.Is(err, errOnlyDisk) || errors.Is(err, errRemoved) || errors.Is(err, errOwner) || errors.Is(err, errFloor) {
			return err
		}
		pause := period
		if manifest.Conflict(err) {
			pause = othersPause
		}
		select {
		case <-time.After(pause):
		case <-waiting.Done():
			return err
		}
	}
}

func (m *linear) tryLeave(ctx context.Context, self manifest.Server) error {
	return m.asMaster(ctx, ctx, func() bool { return true }, func(ctx context.Context) error {
		r, err := m.member.Read(ctx)
		if err != nil {
			return err
		}
		if !r.Has(self.ID) {
			return m.left(r.Manifest)
		}
		others, err := m.others(ctx)
		if err != nil {
			return err
		}
		if !slices.ContainsFunc(others, func(s manifest.Server) bool { return s.Disk && r.Has(s.ID) }) {
			return errOnlyDisk // a member without a disk is forgotten with its session
		}
		if !m.current() {
			if err := m.catchUp(ctx); err != nil {
				return err
			}
		}
		return m.commit(ctx, true)
	})
}

// left returns nil if this node, which is not in the roster, has left it in an attempt whose answer
// was lost. It may also have been forgotten.
func (m *linear) left(now manifest.Manifest) error {
	if m.State != nil && !m.committed(now) {
		return errRemoved
	}
	return nil
}
