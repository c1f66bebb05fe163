package mix

import (
	"context"
	"slices"
	"sync/atomic"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/internal/wait"
	"github.com/jubatus/jubatus-go/learner/cluster/membership"
)

// lockTenure is a period in which this server holds the master lock across several rounds. Such a server is called the
// keeper. The mixer's goroutine leads all these rounds, within one call of master.tryWithLock.
//
// The keeper stores its address in the lock's coordination node. Other servers then ask it for a round, instead of
// queuing for the lock; see tenure_request.go.
type lockTenure struct {
	// lockNodeName is the name of the coordination node by which this server has the lock.
	lockNodeName string
	began        time.Time

	// requests carries other servers' requests for a round. Each request is a channel, which this server closes after
	// the next round.
	requests chan chan<- struct{}

	// ended is closed when the tenure is over: this server will release the master lock without leading another round.
	ended chan struct{}

	// contested is set once another process has queued for the lock, or the lock cannot be read.
	contested atomic.Bool
}

// holdLockAcrossRounds keeps the master lock after a round that began at the time lastRound, and leads further rounds
// for as long as that pays off. The caller must hold the lock, and must release it afterwards without using it for
// anything else.
func (m *linearMixer) holdLockAcrossRounds(ctx context.Context, lastRound time.Time) error {
	t := &lockTenure{began: time.Now(), requests: make(chan chan<- struct{}), ended: make(chan struct{})}
	if !m.lockTenureState(t, lastRound).mayKeepLock() {
		return nil
	}
	if t.lockNodeName = m.master.uncontendedLockNode(ctx); t.lockNodeName == "" {
		return nil
	}

	// Store t in m.tenure before writing this server's address into the lock's coordination node. Other servers call
	// that address, and delete the node if this server denies that it holds the lock.
	m.tenure.Store(t)
	defer close(t.ended)
	// Wake the mixer afterwards, because the tenure may have ended to make way for other work, such as a commit (see
	// membership.Commit).
	defer m.scheduler.wake()
	if _, err := m.Coordinator.Set(ctx, m.master.lockPath()+"/"+t.lockNodeName, []byte(m.Self.Addr())); err != nil {
		return err
	}

	ctx, lost := context.WithCancelCause(ctx)
	defer lost(nil)
	defer wait.Go(ctx, func(ctx context.Context) { m.watchLock(ctx, t, lost) })()
	return m.leadRoundsWhileHoldingLock(ctx, t, lastRound)
}

// leadRoundsWhileHoldingLock keeps the master lock for the tenure t, and leads a round whenever one is due, or another
// server requests one.
func (m *linearMixer) leadRoundsWhileHoldingLock(ctx context.Context, t *lockTenure, lastRound time.Time) error {
	for {
		facts := m.lockTenureState(t, lastRound)
		if !facts.mayKeepLock() {
			return nil
		}

		var requested []chan<- struct{}
		if pause := m.scheduler.timeUntilCheck(); pause > 0 {
			select {
			case served := <-t.requests:
				requested = append(requested, served)
			case <-time.After(min(pause, facts.timeUntilLockRelease())):
				continue
			case <-m.scheduler.wakeups:
				continue
			case <-m.sessionChanged:
				m.server.Status.Report(membership.SessionChanged)
				return nil
			case <-ctx.Done():
				return nil
			}
		}

		lastRound = time.Now()
		if err := m.mix(ctx); err != nil {
			return err
		}
		// Also answer the requests that arrived during the round, because the servers that sent them took part in it.
		// They ask again if they have later updates.
		for _, served := range append(requested, t.drainRoundRequests()...) {
			close(served)
		}
	}
}

// drainRoundRequests returns, without blocking, the requests for a round that other servers have sent and that have not
// been received yet.
func (t *lockTenure) drainRoundRequests() (pending []chan<- struct{}) {
	for {
		select {
		case served := <-t.requests:
			pending = append(pending, served)
		default:
			return pending
		}
	}
}

func (m *linearMixer) lockTenureState(t *lockTenure, lastRound time.Time) lockTenureState {
	return lockTenureState{
		needsLockOnlyToShareUpdates: m.needsLockOnlyToShareUpdates(),
		allDiffsCurrent:             m.lastRoundComplete,
		contested:                   t.contested.Load() || m.master.contenders.Load() > 0,
		idle:                        time.Since(lastRound),
		age:                         time.Since(t.began),
	}
}

// needsLockOnlyToShareUpdates reports whether this server needs the master lock only to share its updates. For that, it
// does not matter which server leads the round. The result is false while the server must catch up, make a commit (see
// membership.Commit) or shut down, and always if Settings.Prompt is not set.
func (m *linearMixer) needsLockOnlyToShareUpdates() bool {
	s := m.server.Status.State()
	ordinary := s.Current && !s.Missed && !s.Draining && s.Barred == nil
	return m.Prompt && ordinary && !m.server.Protocol.CommitDue()
}

// watchLock marks t as contested when another process queues for the master lock, until ctx is done. If the
// coordination node by which this server holds the lock is deleted, watchLock calls lost, which also abandons a round
// in progress.
func (m *linearMixer) watchLock(ctx context.Context, t *lockTenure, lost context.CancelCauseFunc) {
	dir := m.master.lockPath()
	wait.Each(ctx, m.Coordinator.Watch(ctx, dir), func() {
		names, err := m.Coordinator.Children(ctx, dir)
		if err == nil && !slices.Contains(names, t.lockNodeName) {
			lost(errLockLost)
		}
		if err != nil || len(names) > 1 {
			t.contested.Store(true)
			m.scheduler.wake()
		}
	})
}

// uncontendedLockNode returns the name of the coordination node by which this server has the lock. It returns "" if
// others are queuing.
func (m *master) uncontendedLockNode(ctx context.Context) string {
	nodes, err := m.Coordinator.List(ctx, m.lockPath(), nil)
	if err != nil || len(nodes) != 1 || nodes[0].Owner != m.Coordinator.Session().ID {
		return ""
	}
	return nodes[0].Name
}

func (m *master) lockPath() string { return coord.MasterLockPath(m.Type, m.Name) }
