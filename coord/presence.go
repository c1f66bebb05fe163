package coord

import (
	"context"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/jubatus/jubatus-go/internal/wait"
)

const (
	// attemptTimeout bounds one attempt to read or update nodes in the coordination service.
	attemptTimeout = 5 * time.Second
	// retryPause is the time between a failed request to the coordination service and its next attempt.
	retryPause = 200 * time.Millisecond
	// defaultSessionTimeout is the timeout that is assumed for a session that reports none.
	defaultSessionTimeout = 10 * time.Second
	// deletedChanCapacity is how many paths of deleted nodes the channel of Presence.Deleted buffers.
	deletedChanCapacity = 64
)

// Presence registers a process with its cluster. It maintains the process's read locks, and the ephemeral nodes in the
// coordination service by which other processes find it. After the loss of a session, it creates the nodes again in the
// new session, in the order in which they were added, and then gets the locks again. It also restores nodes that
// another process deletes or replaces; see Deleted. Its methods may be called concurrently.
type Presence struct {
	c            Coordinator
	log          *slog.Logger
	deletedPaths chan string
	wake         chan struct{}

	ctx  context.Context
	stop context.CancelFunc
	wg   sync.WaitGroup

	mu    sync.Mutex
	nodes []*managedNode // in the order added
	locks []*Lock

	// restorers are the functions of BeforeRejoining.
	restorers []func(context.Context) error

	// restoredSession is the first session, or the latest one for which the restorers have succeeded. Only runUpdater
	// uses it.
	restoredSession string

	// allSessionIDs lists all sessions that this process has had. Only runUpdater uses it.
	allSessionIDs []string

	// lastFailure is the failure that was last logged. Only runUpdater uses it.
	lastFailure string
}

// managedNode is a node that a Presence keeps in the tree or still has to delete.
type managedNode struct {
	path string

	// data is the content with which the node is created. Presence.mu guards it and the next three fields.
	data []byte

	// shouldExist is true if the node should exist, and false if it should be deleted.
	shouldExist bool

	// settled is closed when the node has been created or deleted as shouldExist requires, or when shouldExist changes.
	settled chan struct{}

	// createErrors, if not nil, receives a failure to create the node, which is then not logged.
	createErrors chan error

	// createdInSession is the session in which the node was last created, or is empty. Only the goroutine of
	// Presence.runUpdater uses it and the next three fields.
	createdInSession string

	// createAttemptSession is the session in which a request to create the node was last sent, or is empty if there is
	// no such session. The node may exist in that session even if the request returned an error.
	createAttemptSession string

	// occupiedSince is when another process's node was first found at the path.
	occupiedSince time.Time
	unwatch       context.CancelFunc

	// mayHaveChanged is set if the node may have changed since it was last read.
	mayHaveChanged atomic.Bool
}

// NewPresence returns a Presence that has no nodes yet. The caller must close it.
func NewPresence(c Coordinator, logger *slog.Logger) *Presence {
	ctx, stop := context.WithCancel(context.Background())
	p := &Presence{
		c: c, log: logger,
		deletedPaths: make(chan string, deletedChanCapacity),
		wake:         make(chan struct{}, 1),
		ctx:          ctx, stop: stop,
	}
	p.wg.Go(p.runUpdater)
	return p
}

// Keep creates an ephemeral node and keeps it in the tree until Drop is called. It does not wait: the returned channel
// is closed when the node exists, or when Drop is called.
//
// Missing parents are created. If there already is a node at path, it is taken to belong to an earlier process with the
// same identity, and is replaced once enough time has passed for that process's session to expire. If p already keeps
// path, the new data is used from the next session on.
func (p *Presence) Keep(path string, data []byte) <-chan struct{} {
	return p.addManagedNode(path, data, nil)
}

// Drop deletes a node that Keep or Add has created, and stops restoring it. It does not wait: the channel is closed
// when the node is deleted, or when Keep is called.
func (p *Presence) Drop(path string) <-chan struct{} {
	p.mu.Lock()
	defer p.mu.Unlock()
	n := p.findManagedNode(path)
	if n == nil {
		gone := make(chan struct{})
		close(gone)
		return gone
	}
	return p.setShouldExist(n, false)
}

// Has reports whether the node at path was passed to Keep or Add, has not been dropped, and has been created. After the
// loss of a session it may be missing in the tree for a moment.
func (p *Presence) Has(path string) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	n := p.findManagedNode(path)
	return n != nil && n.shouldExist && wait.Closed(n.settled)
}

// Add is like Keep, but waits until the node exists. If it returns an error, the node is dropped.
func (p *Presence) Add(ctx context.Context, path string, data []byte) error {
	failed := make(chan error, 1)
	err := p.awaitCreatedOrDeleted(ctx, p.addManagedNode(path, data, failed), failed)
	if err != nil {
		p.Drop(path)
		return fmt.Errorf("registering %s: %w", path, err)
	}
	return nil
}

// Remove is like Drop, but waits until the node is deleted. If it fails, the node
// will be deleted as soon as the service answers.
func (p *Presence) Remove(ctx context.Context, path string) error {
	if err := p.awaitCreatedOrDeleted(ctx, p.Drop(path), nil); err != nil {
		return fmt.Errorf("removing %s: %w", path, err)
	}
	return nil
}

// KeepReadLock makes p acquire the read lock l again whenever it is lost with a session. The caller must already hold
// l, and must unlock it after closing p.
func (p *Presence) KeepReadLock(l *Lock) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.locks = append(p.locks, l)
}

// BeforeRejoining makes p call restore in each new session, until it succeeds. The calls are in the order in which the
// functions were added, and precede the creation of p's nodes.
func (p *Presence) BeforeRejoining(restore func(context.Context) error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.restorers = append(p.restorers, restore)
}

// Deleted returns a channel that receives the path of each of p's nodes that another process deletes. If that node is a
// server's NodePath, p does not create it again, because deleting it is the way to stop the server. All other nodes are
// created again. The channel need not be read.
func (p *Presence) Deleted() <-chan string { return p.deletedPaths }

// Close deletes all nodes, in reverse order, until ctx ends. Any nodes that remain vanish with the session. To delete
// all nodes at the same moment, call Close with a context that has ended, and then close the coordinator.
func (p *Presence) Close(ctx context.Context) {
	p.stop()
	p.wg.Wait()
	p.mu.Lock()
	nodes := p.nodes
	p.nodes, p.locks = nil, nil
	p.mu.Unlock()
	for _, n := range slices.Backward(nodes) {
		if ctx.Err() != nil || n.createAttemptSession == "" || n.createAttemptSession != p.c.Session().ID {
			continue
		}
		if err := p.c.Delete(ctx, n.path); err != nil {
			p.log.Debug("a node was not deleted; it ends with the session", "path", n.path, "error", err)
		}
	}
}

// addManagedNode adds the node at path to those that should exist, and returns a channel as Keep does. The channel
// failed, if not nil, receives the first failure.
func (p *Presence) addManagedNode(path string, data []byte, failed chan error) <-chan struct{} {
	p.mu.Lock()
	defer p.mu.Unlock()
	n := p.findManagedNode(path)
	if n == nil {
		n = &managedNode{path: path, settled: make(chan struct{})}
	}
	n.data, n.createErrors = data, failed
	return p.setShouldExist(n, true)
}

// setShouldExist changes whether n should exist, and returns the channel that is closed once n has been created or
// deleted accordingly. The caller holds p.mu.
func (p *Presence) setShouldExist(n *managedNode, wanted bool) <-chan struct{} {
	if n.shouldExist == wanted {
		return n.settled
	}
	closeIfOpen(n.settled)
	n.shouldExist, n.settled = wanted, make(chan struct{})
	p.nodes = slices.DeleteFunc(p.nodes, func(other *managedNode) bool { return other == n })
	if wanted {
		p.nodes = append(p.nodes, n)
	} else {
		// Deletions go first, so that a node that cannot be created does not delay them.
		p.nodes = slices.Insert(p.nodes, 0, n)
	}
	p.wakeUpdater()
	return n.settled
}

// closeIfOpen closes a channel that may be closed already.
func closeIfOpen(c chan struct{}) {
	if !wait.Closed(c) {
		close(c)
	}
}

func (p *Presence) findManagedNode(path string) *managedNode {
	i := slices.IndexFunc(p.nodes, func(n *managedNode) bool { return n.path == path })
	if i < 0 {
		return nil
	}
	return p.nodes[i]
}

// awaitCreatedOrDeleted waits until settled is closed. It returns an error if failed receives one, or if ctx or the
// presence ends first.
func (p *Presence) awaitCreatedOrDeleted(ctx context.Context, settled <-chan struct{}, failed <-chan error) error {
	select {
	case <-settled:
		return nil
	case err := <-failed:
		return err
	case <-ctx.Done():
		return ctx.Err()
	case <-p.ctx.Done():
		return ErrClosed
	}
}

// wakeUpdater wakes the goroutine that creates and deletes the nodes of p.
func (p *Presence) wakeUpdater() { wait.Wake(p.wake) }
