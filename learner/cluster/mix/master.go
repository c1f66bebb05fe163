package mix

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/internal/wait"
	"github.com/jubatus/jubatus-go/learner/cluster/membership"
)

// master acquires and releases the cluster's master lock for this server. It implements member.Master.
type master struct {
	*mixer
	lock *coord.Lock

	// contenders counts the goroutines of this process that wait for roundLock.
	contenders atomic.Int32

	mu sync.Mutex

	// loggedMissing is set once this server has logged that it is waiting for other servers to register again.
	loggedMissing bool

	// cancelWaitIfUnneeded is set while this server waits for the lock. It ends the wait if the lock is no longer needed.
	cancelWaitIfUnneeded func()
}

// Try implements member.Master.
func (m *master) Try(waiting, working context.Context, needed func() bool, do func(ctx context.Context) error) error {
	// The mixer's goroutine may be keeping the master lock between rounds. Raise m.contenders and wake that goroutine,
	// so that it sees that another one is waiting, and releases the lock.
	m.contenders.Add(1)
	m.scheduler.wake()
	err := m.roundLock.LockContext(waiting)
	m.contenders.Add(-1)
	if err != nil {
		return err
	}
	defer m.roundLock.Unlock()

	return m.tryWithLock(waiting, working, masterTask{needed: needed, do: do})
}

// masterTask is work for which a server needs the master lock. needed reports whether it still has to be done.
type masterTask struct {
	needed func() bool
	do     func(ctx context.Context) error
	// anyMasterSuffices is set if a round that another master leads would do as well.
	anyMasterSuffices bool
}

// tryWithLock acquires the master lock and runs t, unless t is no longer needed. The context waiting limits the wait
// for the lock, and working limits the task. The lock is released even if the task panics. The caller holds roundLock.
func (m *master) tryWithLock(waiting, working context.Context, t masterTask) (err error) {
	defer recoverAsError(&err)
	if m.Prompt && t.needed() {
		m.askLockHolder(waiting, t.anyMasterSuffices)
	}
	if !t.needed() {
		return m.lock.Clean(waiting)
	}
	if !m.Coordinator.Session().Valid {
		return coord.ErrNoSession
	}
	// A round would fail while servers are missing. Check for that first, because taking the master lock costs writes to
	// the coordination service.
	if _, err := m.listServers(waiting); err != nil {
		return err
	}
	if got, err := m.waitForLock(waiting, t.needed); !got {
		return err
	}
	return m.runWithLock(working, func(ctx context.Context) error {
		if !t.needed() {
			return nil
		}
		return t.do(ctx)
	})
}

// Lead implements member.Master. It waits for the lock until ctx is done or the mixer stops.
func (m *master) Lead(ctx context.Context, do func(context.Context) error) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(m.ctx, cancel)()
	always := func() bool { return true }
	for {
		err := m.Try(ctx, m.ctx, always, do)
		if !errors.Is(err, errServersMissing) {
			return err
		}
		if !wait.Sleep(ctx, peerRetryDelay) {
			return ctx.Err()
		}
	}
}

// runWithLock runs do, and then releases the master lock, which the caller must have acquired. The context of do is
// canceled when parent is, or as soon as the lock may be lost.
func (m *master) runWithLock(parent context.Context, do func(ctx context.Context) error) error {
	ctx, cancel := context.WithCancelCause(parent)
	stop := wait.Go(ctx, func(ctx context.Context) {
		wait.Each(ctx, m.Coordinator.SessionChanges(ctx), func() {
			if !m.lock.Held() {
				cancel(errLockLost)
			}
		})
	})
	defer func() {
		cancel(nil)
		stop()
		free, cancel := context.WithTimeout(context.WithoutCancel(m.ctx), time.Second)
		defer cancel()
		if err := m.lock.Unlock(free); err != nil {
			m.Log.Warn("error in mix thread: " + err.Error())
			// Wake the mixer, which then tries again to release the lock.
			m.scheduler.wake()
		}
	}()
	return do(ctx)
}

// waitForLock waits for the master lock, and reports whether it got it. It gives up without an error once needed
// returns false.
func (m *master) waitForLock(ctx context.Context, needed func() bool) (bool, error) {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	m.setLockWaitCanceler(func() {
		if !needed() {
			cancel(errNotNeeded)
		}
	})
	defer m.setLockWaitCanceler(nil)
	got, err := m.lock.Lock(ctx, coord.NoLimit)
	if err != nil && context.Cause(ctx) == errNotNeeded {
		err = nil
	}
	if !got {
		// Wake the mixer, which then deletes the entry that this attempt may have left in the lock's queue.
		m.scheduler.wake()
	}
	return got, err
}

// errNotNeeded ends the wait for the master lock if another server has meanwhile done the work for which this one needed
// it.
var errNotNeeded = errors.New("the lock is no longer needed")

func (m *master) setLockWaitCanceler(f func()) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.cancelWaitIfUnneeded = f
}

// stopWaitingIfUnneeded ends the wait for the lock if that is no longer needed.
func (m *master) stopWaitingIfUnneeded() {
	m.mu.Lock()
	recheck := m.cancelWaitIfUnneeded
	m.mu.Unlock()
	if recheck != nil {
		recheck()
	}
}

// errLockLost stops a master that may have lost its lock, so that two masters never distribute results at once.
var errLockLost = errors.New("the lock for MIX is lost")

// checkStillMaster returns an error unless this server is certain to still be the master.
func (m *master) checkStillMaster(ctx context.Context) error {
	switch {
	case ctx.Err() != nil:
		return context.Cause(ctx)
	case !m.lock.Held():
		return errLockLost
	}
	return nil
}

var errServersMissing = errors.New("servers are not registered again yet")

// listServers returns the cluster's servers, sorted by name.
//
// It returns an error if some are known to be missing, because a server that is left out of a MIX falls behind and must
// copy a whole model. The list must therefore contain this server. After an outage of the coordination service, it must
// also contain all servers from before the outage, so listServers fails while they are still registering again.
func (m *master) listServers(ctx context.Context) ([]coord.Identity, error) {
	draining := m.server.Status.State().Draining
	if draining {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, coordinationTimeout)
		defer cancel()
	}
	path := coord.NodesPath(m.Type, m.Name)
	list, err := coord.FetchNodes(ctx, m.Coordinator, path)
	if err != nil {
		return nil, err
	}
	known, err := m.View.Nodes(ctx, path)
	if err != nil {
		return nil, err
	}
	if draining {
		// A draining server cannot wait for missing servers, and its own entry may have been deleted, so use all known
		// servers.
		return unionOfServers(list, append(slices.Clone(known), m.Self)), nil
	}
	if !slices.Contains(list, m.Self) {
		return nil, membership.ErrUnregistered
	}
	missing := slices.DeleteFunc(slices.Clone(known), func(id coord.Identity) bool { return slices.Contains(list, id) })
	m.mu.Lock()
	begins := len(missing) > 0 && !m.loggedMissing
	m.loggedMissing = len(missing) > 0
	m.mu.Unlock()
	if begins {
		m.Log.Info("waiting for servers to be registered again", "servers", missing)
	}
	if len(missing) > 0 {
		return nil, errServersMissing
	}
	return list, nil
}

func unionOfServers(a, b []coord.Identity) []coord.Identity {
	all := slices.Concat(a, b)
	slices.SortFunc(all, func(x, y coord.Identity) int { return strings.Compare(x.String(), y.String()) })
	return slices.Compact(all)
}

// Answering implements member.Master. It returns a context that is canceled as soon as the coordination service fails
// to confirm this server's session in time. stop ends these checks.
func (m *master) Answering(ctx context.Context) (answering context.Context, stop func()) {
	answering, cancel := context.WithCancel(ctx)
	return answering, wait.Go(answering, func(ctx context.Context) {
		defer cancel()
		for {
			limited, cancel := context.WithTimeout(ctx, coordinationTimeout)
			err := m.Coordinator.CheckSession(limited)
			cancel()
			if err != nil || !wait.Sleep(ctx, coordinationTimeout) {
				return
			}
		}
	})
}
