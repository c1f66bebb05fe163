package coord

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/jubatus/jubatus-go/internal/wait"
)

// runUpdater creates and deletes nodes in the coordination service so that they match p.nodes. It does so whenever the
// session, one of the nodes or p.nodes changes, and retries after a failure.
func (p *Presence) runUpdater() {
	sessions := p.c.SessionChanges(p.ctx)
	var retry <-chan time.Time
	for {
		select {
		case <-p.ctx.Done():
			return
		case <-sessions:
		case <-p.wake:
		case <-retry:
		}
		retry = nil
		if !p.reconcileNodesAndLocks() {
			retry = time.After(retryPause)
		}
	}
}

// reconcileNodesAndLocks deletes and creates nodes in order, and then gets lost locks again. It stops at the first
// failure, so that no node appears before an earlier one. It reports false if it must be retried.
func (p *Presence) reconcileNodesAndLocks() bool {
	session := p.c.Session()
	if session.ID == "" || !session.Valid {
		// Nothing can be done without a valid session. No retry is needed, because runUpdater wakes when the session
		// changes.
		return true
	}
	if !slices.Contains(p.allSessionIDs, session.ID) {
		p.allSessionIDs = append(p.allSessionIDs, session.ID)
	}
	if !p.restore(session.ID) {
		return false
	}
	p.mu.Lock()
	nodes, locks := slices.Clone(p.nodes), slices.Clone(p.locks)
	p.mu.Unlock()
	for _, n := range nodes {
		if err := p.updateNode(n, session); err != nil {
			p.reportFailure(n, err)
			return false
		}
	}
	p.lastFailure = ""
	for _, l := range locks {
		if err := p.reacquireReadLock(l); err != nil {
			p.log.Debug("a read lock is not held again yet", "error", err)
			return false
		}
	}
	return true
}

// restore calls the functions of BeforeRejoining if the session is new. It reports false if it must be retried.
func (p *Presence) restore(session string) bool {
	p.restoredSession = cmp.Or(p.restoredSession, session)
	if p.restoredSession == session {
		return true
	}
	p.mu.Lock()
	restorers := slices.Clone(p.restorers)
	p.mu.Unlock()

	ctx, cancel := context.WithTimeout(p.ctx, attemptTimeout)
	defer cancel()
	for _, restore := range restorers {
		err := restore(ctx)
		if err == nil {
			continue
		}
		if ctx.Err() == nil && err.Error() != p.lastFailure {
			p.lastFailure = err.Error()
			p.log.Error("this process cannot register again yet", "error", err)
		}
		return false
	}
	p.restoredSession = session
	return true
}

// updateNode makes one attempt to create, delete or check a node.
func (p *Presence) updateNode(n *managedNode, session Session) error {
	ctx, cancel := context.WithTimeout(p.ctx, attemptTimeout)
	defer cancel()
	p.mu.Lock()
	wanted, data := n.shouldExist, n.data
	p.mu.Unlock()
	switch {
	case !wanted:
		return p.deleteNode(ctx, n, session.ID)
	case n.createdInSession != session.ID:
		return p.createNode(ctx, n, data, session)
	case n.mayHaveChanged.Swap(false):
		restore, err := p.handlePossibleNodeChange(ctx, n)
		if err != nil {
			n.mayHaveChanged.Store(true)
			return err
		}
		if restore {
			p.log.Warn("restoring a node that another process has deleted or replaced", "path", n.path)
			n.createdInSession = ""
			return p.createNode(ctx, n, data, session)
		}
	}
	p.recordNodeExists(n, true)
	return nil
}

// recordNodeExists records whether n now exists, and wakes the callers that wait for that.
func (p *Presence) recordNodeExists(n *managedNode, exists bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if n.shouldExist != exists {
		// Keep or Drop was called during the attempt, and has already requested another attempt.
		return
	}
	n.createErrors = nil
	closeIfOpen(n.settled)
	if !exists {
		p.forgetNode(n)
	}
}

// forgetNode removes n from p.nodes and stops watching it. The caller must hold p.mu.
func (p *Presence) forgetNode(n *managedNode) {
	closeIfOpen(n.settled)
	if n.unwatch != nil {
		n.unwatch()
	}
	p.nodes = slices.DeleteFunc(p.nodes, func(other *managedNode) bool { return other == n })
}

// deleteNode deletes a node, unless it was deleted with its session.
func (p *Presence) deleteNode(ctx context.Context, n *managedNode, session string) error {
	if n.createAttemptSession == session {
		if err := p.c.Delete(ctx, n.path); err != nil {
			return err
		}
	}
	if title := nodeKindForLog(n.path); n.createdInSession != "" && title != "" {
		p.log.Info(title + " removed: " + n.path)
	}
	n.createdInSession, n.createAttemptSession = "", ""
	p.recordNodeExists(n, false)
	return nil
}

// createNode creates a node in the current session.
func (p *Presence) createNode(ctx context.Context, n *managedNode, data []byte, session Session) error {
	// Record the attempt first: the node may be created even if the answer is lost, and must then be deleted.
	n.createAttemptSession = session.ID
	for created := false; !created; {
		_, err := p.c.Create(ctx, n.path, data, Ephemeral)
		switch {
		case err == nil:
			if p.c.Session().ID != session.ID {
				// The session has changed during the call, so the node may belong to the old session or the new one.
				// The next attempt finds out which.
				return ErrNoSession
			}
			created = true
		case errors.Is(err, ErrNoNode):
			err = CreateDirs(ctx, p.c, ancestorDirsFromRoot(n.path)...)
		case errors.Is(err, ErrExists):
			created, err = p.adoptOrDeleteExistingNode(ctx, n, session)
		}
		if err != nil {
			return err
		}
	}
	if title := nodeKindForLog(n.path); n.createdInSession != "" {
		p.log.Info("registered again in a new session", "path", n.path, "session", session.ID)
	} else if title != "" {
		p.log.Info(title + " created: " + n.path)
	}
	n.createdInSession, n.occupiedSince = session.ID, time.Time{}
	p.watchNode(n)
	p.recordNodeExists(n, true)
	return nil
}

// errOccupied means that a node cannot be created yet, because an earlier process has left a node at the same path, and
// that process's session may not have expired.
var errOccupied = errors.New("there is a node of an earlier process")

// adoptOrDeleteExistingNode reports whether the node that already exists at n's path belongs to session. If it does
// not, the node is deleted, unless it belongs to another process whose session may not have expired yet. In that case,
// the error is errOccupied.
func (p *Presence) adoptOrDeleteExistingNode(ctx context.Context, n *managedNode, session Session) (ours bool, err error) {
	node, err := p.c.Get(ctx, n.path)
	switch {
	case errors.Is(err, ErrNoNode):
		return false, nil
	case err != nil:
		return false, err
	case node.Owner == session.ID:
		return true, nil
	case node.Owner == "":
		// The node belongs to no session, as when it was written by hand. It would never expire, so delete it now.
		return false, p.c.Delete(ctx, n.path)
	}
	if n.occupiedSince.IsZero() {
		n.occupiedSince = time.Now()
		p.log.Info("waiting for the node of an earlier process with this identity", "path", n.path)
	}
	timeout := cmp.Or(session.Timeout, defaultSessionTimeout)
	if time.Since(n.occupiedSince) < timeout && !slices.Contains(p.allSessionIDs, node.Owner) {
		n.createAttemptSession = ""
		return false, errOccupied
	}
	// The node is either from an earlier session of this process, or from an earlier process with the same address.
	// Such a process must have ended, because this process now listens on its port. So the node is safe to delete.
	return false, p.c.Delete(ctx, n.path)
}

// handlePossibleNodeChange reports whether n must be created again, because another process has deleted or replaced it.
// It also sends the path of a deleted node to the channel of Deleted.
func (p *Presence) handlePossibleNodeChange(ctx context.Context, n *managedNode) (restore bool, err error) {
	node, err := p.c.Get(ctx, n.path)
	switch {
	case err == nil && node.Owner == n.createdInSession:
		return false, nil
	case err == nil && node.Owner == "":
		// The node was overwritten and belongs to no session now, as after etcdctl put.
		return true, nil
	case err != nil && !errors.Is(err, ErrNoNode):
		return false, err
	}
	// Either another process has deleted the node, or its session has expired. Only a deletion by another process
	// should stop a server, so the service must confirm that the session still exists.
	if err := p.c.CheckSession(ctx); err != nil {
		return false, err
	}
	if p.c.Session().ID != n.createdInSession {
		// The node has vanished with its session, and will be created again in the next one.
		return false, ErrNoSession
	}
	restore = !isServerNode(n.path)
	if !restore {
		p.mu.Lock()
		p.forgetNode(n)
		p.mu.Unlock()
	}
	select {
	case p.deletedPaths <- n.path:
	default:
		// The channel is full, because it is not being read. Drop the path rather than block.
	}
	return restore, nil
}

// watchNode starts a watch that sets n.mayHaveChanged whenever the node may have changed. It does nothing if n has one.
func (p *Presence) watchNode(n *managedNode) {
	if n.unwatch != nil {
		return
	}
	var ctx context.Context
	ctx, n.unwatch = context.WithCancel(p.ctx)
	changes := p.c.Watch(ctx, n.path)
	p.wg.Go(func() {
		wait.Each(ctx, changes, func() {
			n.mayHaveChanged.Store(true)
			p.wakeUpdater()
		})
	})
}

// reportFailure reports that an attempt to update n has failed. It sends err to the call of Add that waits for n, or
// logs err if there is no such call. A temporary failure is never sent, but only logged at debug level.
func (p *Presence) reportFailure(n *managedNode, err error) {
	if p.ctx.Err() != nil {
		return
	}
	p.mu.Lock()
	wanted, failed := n.shouldExist, n.createErrors
	p.mu.Unlock()
	temporary := errors.Is(err, errOccupied) || errors.Is(err, ErrNoSession) || errors.Is(err, context.DeadlineExceeded)
	switch {
	case temporary:
		p.log.Debug("trying again to update a node of this process", "path", n.path, "error", err)
	case wanted && failed != nil:
		select {
		case failed <- err:
		default:
		}
	case err.Error() != p.lastFailure:
		p.lastFailure = err.Error()
		action := "register_"
		if !wanted {
			action = "unregister_"
		}
		p.log.Error("Failed to "+action+cmp.Or(nodeKindForLog(n.path), "node"), "path", n.path, "error", err)
	}
}

// reacquireReadLock gets a read lock again if it was lost with its session.
func (p *Presence) reacquireReadLock(l *Lock) error {
	ctx, cancel := context.WithTimeout(p.ctx, attemptTimeout)
	defer cancel()
	ok, err := l.TryRLock(ctx)
	if err == nil && !ok {
		err = fmt.Errorf("what the lock on %s protects is being changed", l.dir)
	}
	return err
}
