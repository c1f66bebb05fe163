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
	// attemptTimeout bounds one attempt to read or update the tree.
	attemptTimeout = 5 * time.Second
	// retryPause is the time between a failed attempt and the next.
	retryPause = 200 * time.Millisecond
	// defaultSessionTimeout is assumed where a session has no timeout.
	defaultSessionTimeout = 10 * time.Second
	// deletedCapacity is the capacity of the channel that Deleted returns.
	deletedCapacity = 64
)

// Presence is how a process registers with its cluster: it keeps the ephemeral
// nodes by which others find the process in the tree, and the read locks that it
// holds. After the loss of a session it creates all of them again in the new one,
// in the order in which they were added. It also restores nodes that another process
// deletes or replaces; see Deleted. Its methods may be called concurrently.
type Presence struct {
	c       Coordinator
	log     *slog.Logger
	deleted chan string
	wake    chan struct{}

	ctx  context.Context
	stop context.CancelFunc
	wg   sync.WaitGroup

	mu    sync.Mutex
	nodes []*ownNode // in the order added
	locks []*Lock

	sessions    []string // all that this process has had; used by run only
	lastFailure string   // the last one logged; used by run only
}

// ownNode is a node that a Presence keeps in the tree or still has to delete.
type ownNode struct {
	path string

	// Guarded by Presence.mu.
	data    []byte
	wanted  bool
	settled chan struct{} // closed when the node exists as wanted, or is deleted
	failed  chan error    // receives a failure that is not logged; may be nil

	// Used by run only.
	createdIn     string    // the session in which it was last created, or empty
	triedIn       string    // the session in which it may have been created, or empty
	occupiedSince time.Time // when another process's node was found at the path
	unwatch       context.CancelFunc

	changed atomic.Bool // since it was last read
}

// NewPresence returns a presence without nodes, which must be closed.
func NewPresence(c Coordinator, logger *slog.Logger) *Presence {
	ctx, stop := context.WithCancel(context.Background())
	p := &Presence{
		c: c, log: logger,
		deleted: make(chan string, deletedCapacity),
		wake:    make(chan struct{}, 1),
		ctx:     ctx, stop: stop,
	}
	p.wg.Go(p.run)
	return p
}

// Keep creates an ephemeral node and keeps it in the tree until Drop is called.
// It does not wait: the channel is closed when the node exists, or when Drop is
// called.
//
// Missing parents are created. If the node exists, it belongs to an earlier
// process with the same identity, and is replaced when that process's session
// must have expired. If the path is kept already, the new data is used from the
// next session on.
func (p *Presence) Keep(path string, data []byte) <-chan struct{} {
	return p.startKeeping(path, data, nil)
}

// Drop deletes a node that is kept. It does not wait: the channel is closed when
// the node is deleted, or when Keep is called.
func (p *Presence) Drop(path string) <-chan struct{} {
	p.mu.Lock()
	defer p.mu.Unlock()
	n := p.find(path)
	if n == nil {
		gone := make(chan struct{})
		close(gone)
		return gone
	}
	return p.setWanted(n, false)
}

// Has reports whether a node is kept and was created. After the loss of a session
// it may be missing in the tree for a moment.
func (p *Presence) Has(path string) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	n := p.find(path)
	return n != nil && n.wanted && wait.Closed(n.settled)
}

// Add is like Keep, but waits until the node exists. If that fails, the node is
// not kept.
func (p *Presence) Add(ctx context.Context, path string, data []byte) error {
	failed := make(chan error, 1)
	err := p.awaitSettled(ctx, p.startKeeping(path, data, failed), failed)
	if err != nil {
		p.Drop(path)
		return fmt.Errorf("registering %s: %w", path, err)
	}
	return nil
}

// Remove is like Drop, but waits until the node is deleted. If it fails, the node
// will be deleted as soon as the service answers.
func (p *Presence) Remove(ctx context.Context, path string) error {
	if err := p.awaitSettled(ctx, p.Drop(path), nil); err != nil {
		return fmt.Errorf("removing %s: %w", path, err)
	}
	return nil
}

// KeepReadLock keeps a lock that the caller holds for reading: after the loss
// of a session, it locks it again. The caller unlocks it after Close.
func (p *Presence) KeepReadLock(l *Lock) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.locks = append(p.locks, l)
}

// Deleted returns a channel that receives the path of each node that another
// process deletes. A server's NodePath is no longer kept then, because deleting
// it stops the server. All others are created again. The channel need not be read.
func (p *Presence) Deleted() <-chan string { return p.deleted }

// Close deletes all nodes, in reverse order, until the context ends. The end of
// the session deletes the others. To delete all nodes at the same moment, call
// it with a context that has ended, and then close the coordinator.
func (p *Presence) Close(ctx context.Context) {
	p.stop()
	p.wg.Wait()
	p.mu.Lock()
	nodes := p.nodes
	p.nodes, p.locks = nil, nil
	p.mu.Unlock()
	for _, n := range slices.Backward(nodes) {
		if ctx.Err() != nil || n.triedIn == "" || n.triedIn != p.c.Session().ID {
			continue
		}
		if err := p.c.Delete(ctx, n.path); err != nil {
			p.log.Debug("a node was not deleted; it ends with the session", "path", n.path, "error", err)
		}
	}
}

// startKeeping starts to keep a node. failed, if not nil, receives the first failure.
func (p *Presence) startKeeping(path string, data []byte, failed chan error) <-chan struct{} {
	p.mu.Lock()
	defer p.mu.Unlock()
	n := p.find(path)
	if n == nil {
		n = &ownNode{path: path, settled: make(chan struct{})}
	}
	n.data, n.failed = data, failed
	return p.setWanted(n, true)
}

// setWanted changes whether a node is wanted. The caller holds the lock.
func (p *Presence) setWanted(n *ownNode, wanted bool) <-chan struct{} {
	if n.wanted == wanted {
		return n.settled
	}
	closeOnce(n.settled)
	n.wanted, n.settled = wanted, make(chan struct{})
	p.nodes = slices.DeleteFunc(p.nodes, func(other *ownNode) bool { return other == n })
	if wanted {
		p.nodes = append(p.nodes, n)
	} else { // first, so that a node that cannot be created does not delay it
		p.nodes = slices.Insert(p.nodes, 0, n)
	}
	p.notify()
	return n.settled
}

// closeOnce closes a channel that may be closed already.
func closeOnce(c chan struct{}) {
	if !wait.Closed(c) {
		close(c)
	}
}

func (p *Presence) find(path string) *ownNode {
	i := slices.IndexFunc(p.nodes, func(n *ownNode) bool { return n.path == path })
	if i < 0 {
		return nil
	}
	return p.nodes[i]
}

// awaitSettled waits until a node is settled.
func (p *Presence) awaitSettled(ctx context.Context, settled <-chan struct{}, failed <-chan error) error {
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

// notify makes run update the tree.
func (p *Presence) notify() { wait.Wake(p.wake) }
