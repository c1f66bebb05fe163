package mix

import (
	"context"
	"errors"
	"time"

	"github.com/jubatus/jubatus-go/internal/wait"
	"github.com/jubatus/jubatus-go/learner/internal/node/membership"
)

// Drain implements Mixer.
func (m *linear) Drain(ctx context.Context) {
	if !m.running.Load() || !m.Coordinator.Session().Valid {
		return
	}
	if !m.awaitInactive(ctx, m.server.Status.Report(membership.Drain).Listed) {
		return
	}
	list, err := m.master.listNodes(ctx)
	if err == nil && len(list) > 1 {
		m.FinishUpdates(ctx)
		err = m.shareBeforeExit(ctx)
	}
	if err != nil {
		m.Log.Warn("error in last mix: " + err.Error())
	}
}

// serviceTimeout is how long a node that shuts down waits for the coordination
// service, which may be stopping, too.
const serviceTimeout = 2 * time.Second

// awaitInactive waits until the node is removed from the list of active nodes. It
// returns false if that fails, because then other nodes cannot be found either.
func (m *mixer) awaitInactive(ctx context.Context, removed <-chan struct{}) bool {
	select {
	case <-removed:
		return true
	case <-ctx.Done():
	case <-time.After(serviceTimeout):
	}
	return false
}

// shareBeforeExit mixes until there is nothing left to share. A round may fail, for example
// because another node is shut down at the same time. If the node has missed a MIX, it
// first has to copy another model and make its changes again, if it keeps them.
func (m *linear) shareBeforeExit(ctx context.Context) error {
	waiting, stop := m.master.Answering(ctx)
	defer stop()
	unshared := func() bool {
		updates, _ := m.counter.state()
		return updates > 0 && (m.isCurrent() || m.State != nil)
	}
	share := func(ctx context.Context) error {
		if m.isCurrent() {
			return m.mix(ctx)
		}
		return m.catchUp(ctx)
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
