package mix

import (
	"context"
	"errors"
	"sync/atomic"
	"time"

	"github.com/jubatus/jubatus-go/internal/wait"
	"github.com/jubatus/jubatus-go/learner/cluster/membership"
)

// Drain implements Mixer.
func (m *linearMixer) Drain(ctx context.Context) {
	if !m.running.Load() || !m.Coordinator.Session().Valid {
		return
	}
	if !m.awaitInactive(ctx, m.server.Status.Report(membership.Drain).Listed) {
		return
	}
	list, err := m.master.listServers(ctx)
	if err == nil && len(list) > 1 {
		m.FinishUpdates(ctx)
		err = m.shareBeforeExit(ctx)
	}
	if err != nil {
		m.Log.Warn("error in last mix: " + err.Error())
	}
}

// coordinationTimeout is how long a server that shuts down waits for the coordination
// service, which may be stopping, too.
const coordinationTimeout = 2 * time.Second

// awaitInactive waits until removed is closed, which means that the server is no longer listed as active. It returns
// false after a timeout: the coordination service is then down, and other servers cannot be found either.
func (m *mixer) awaitInactive(ctx context.Context, removed <-chan struct{}) bool {
	select {
	case <-removed:
		return true
	case <-ctx.Done():
	case <-time.After(coordinationTimeout):
	}
	return false
}

// shareBeforeExit mixes until this server has nothing left to share. A round may fail, for example because another server
// stops at the same time. A server that has missed a MIX first copies another model, and replays its journal into that.
func (m *linearMixer) shareBeforeExit(ctx context.Context) error {
	waiting, stop := m.master.Answering(ctx)
	defer stop()

	// Stop after one successful round for held copies: those that cannot be replayed stay owed, and new ones can keep arriving.
	var triedCopies atomic.Bool
	owesCopies := func() bool { return !triedCopies.Load() && len(m.owed()) > 0 }
	unshared := func() bool {
		updates, _ := m.scheduler.unsharedUpdates()
		return updates > 0 && (m.isModelCurrent() || m.State != nil) || owesCopies()
	}
	share := func(ctx context.Context) error {
		if !m.isModelCurrent() {
			return m.catchUp(ctx)
		}
		err := m.mix(ctx)
		triedCopies.Store(err == nil)
		return err
	}
	for unshared() {
		err := m.master.Try(waiting, ctx, unshared, share)
		if !unshared() || waiting.Err() != nil {
			return err
		}
		if !wait.Sleep(waiting, peerRetryDelay) {
			return errors.Join(err, waiting.Err())
		}
	}
	return nil
}
