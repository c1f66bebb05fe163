package coord

import (
	"context"
	"errors"
	"fmt"
	"math"
	"strings"
	"sync"
	"time"
)

// The name of a lock's node begins with one of these prefixes. Both have the same length, so the number that follows is
// always at the same place.
const (
	writePrefix = "wlock_"
	readPrefix  = "rlock_"
)

// NoLimit makes Lock and RLock wait until their context ends.
const NoLimit time.Duration = math.MaxInt64

// lockNodeDeleteTimeout limits the time for deleting the node that a failed attempt to lock has created.
const lockNodeDeleteTimeout = time.Second

// Lock is a distributed lock on a directory of the tree, for one writer or many readers. Each process that wants the
// lock creates one sequential node, and holds the lock when no node with a smaller number excludes it. Until then it
// watches the nearest node that does, so waiting writes nothing, and the lock is granted in the order of arrival. The
// nodes have the names that the original C++ Jubatus uses, so that both implementations exclude each other.
//
// A process must not have two Locks for one directory and coordinator: after a failure, a Lock deletes all nodes of its
// session in the directory. Methods may be called concurrently, but all except Held wait for each other.
type Lock struct {
	// Waiting, if not nil, is called when Lock or RLock begins to wait for
	// other processes. It must be set before the lock is used.
	Waiting func()
	// AwaitSession changes what Lock and RLock do if there is no valid session, or if the session is lost while they
	// wait. Instead of returning ErrNoSession, they then try again until there is a valid session or their context
	// ends. It must be set before the lock is used.
	AwaitSession bool

	c   Coordinator
	dir string

	// sem serializes the calls that send requests. Unlike a mutex, waiting for it can be canceled.
	sem chan struct{}
	mu  sync.Mutex

	// node is the path of the sequential node through which this Lock holds the lock. It is empty if the lock is not
	// held.
	node string

	// session is the ID of the session to which node belongs.
	session string

	// mayHaveOrphans is set if a failed call may have left a node behind. It is guarded by sem.
	mayHaveOrphans bool
}

// NewLock returns the lock on a directory, not held. The directory must exist
// when the lock is tried.
func NewLock(c Coordinator, dir string) *Lock {
	return &Lock{c: c, dir: dir, sem: make(chan struct{}, 1)}
}

// TryLock gets the lock for writing if no other process has it or waits for
// it, and reports whether this Lock now holds it.
func (l *Lock) TryLock(ctx context.Context) (bool, error) {
	return l.acquireWithRetries(ctx, writePrefix, 0)
}

// TryRLock gets the lock for reading if no other process has it for writing or
// waits for that, and reports whether this Lock now holds it.
func (l *Lock) TryRLock(ctx context.Context) (bool, error) {
	return l.acquireWithRetries(ctx, readPrefix, 0)
}

// Lock gets the lock for writing, after all processes that asked for it earlier. It returns false if that takes longer
// than limit, and an error if ctx ends.
func (l *Lock) Lock(ctx context.Context, limit time.Duration) (bool, error) {
	return l.acquireWithRetries(ctx, writePrefix, limit)
}

// RLock is like Lock, but gets the lock for reading.
func (l *Lock) RLock(ctx context.Context, limit time.Duration) (bool, error) {
	return l.acquireWithRetries(ctx, readPrefix, limit)
}

// Held reports whether the lock is certainly held: the session in which this Lock
// got it is still the current one, and valid. It sends no request, and is cheap
// enough to be called before each step of what the lock protects.
func (l *Lock) Held() bool {
	session := l.c.Session()
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.node != "" && session.Valid && session.ID == l.session
}

// Unlock releases the lock, if it is held. If the lock's node cannot be deleted, Unlock returns an error and this Lock
// no longer holds the lock. The node may then still exclude other processes until Clean or the next attempt to lock
// deletes it, or until the session ends. If ctx ends before Unlock has had its turn among the calls of l, Unlock
// returns an error and changes nothing.
func (l *Lock) Unlock(ctx context.Context) error {
	if err := l.beginExclusiveOperation(ctx); err != nil {
		return err
	}
	defer l.endExclusiveOperation()
	l.mu.Lock()
	node, session := l.node, l.session
	l.node = ""
	l.mu.Unlock()
	if node == "" || session != l.c.Session().ID {
		// Either the lock is not held, or its node has vanished with an earlier session, so there is nothing to delete.
		return nil
	}
	if err := l.c.Delete(ctx, node); err != nil {
		l.mayHaveOrphans = true
		return fmt.Errorf("unlocking %s: %w", l.dir, err)
	}
	return nil
}

// Clean deletes any nodes that a failed call of l has left behind, because they would exclude other processes until the
// session ends. If no call has failed, it sends no request. The methods that get the lock begin with the same cleanup,
// so only a process that no longer needs the lock has to call Clean.
func (l *Lock) Clean(ctx context.Context) error {
	if err := l.beginExclusiveOperation(ctx); err != nil {
		return err
	}
	defer l.endExclusiveOperation()
	if l.Held() {
		return nil
	}
	if err := l.deleteLeftoverLockNodes(ctx, l.c.Session().ID); err != nil {
		return fmt.Errorf("cleaning the lock %s: %w", l.dir, err)
	}
	return nil
}

// beginExclusiveOperation waits until no other method of l is in progress. After success, the caller must call
// endExclusiveOperation.
func (l *Lock) beginExclusiveOperation(ctx context.Context) error {
	select {
	case l.sem <- struct{}{}:
		return nil
	case <-ctx.Done():
		return fmt.Errorf("locking %s: %w", l.dir, ctx.Err())
	}
}

func (l *Lock) endExclusiveOperation() { <-l.sem }

// acquireWithRetries gets the lock with a node whose name begins with prefix, and waits for at most limit.
func (l *Lock) acquireWithRetries(ctx context.Context, prefix string, limit time.Duration) (bool, error) {
	if err := l.beginExclusiveOperation(ctx); err != nil {
		return false, err
	}
	defer l.endExclusiveOperation()
	for {
		got, err := l.acquireInCurrentSession(ctx, prefix, limit)
		if err == nil {
			return got, nil
		}
		// After a lost answer, the next attempt deletes the node that this one may have created.
		awaitsSession := l.AwaitSession && errors.Is(err, ErrNoSession)
		if limit > 0 && (awaitsSession || errors.Is(err, ErrUncertain)) {
			select {
			case <-time.After(retryPause):
				continue
			case <-ctx.Done():
				err = fmt.Errorf("%w: %w", err, ctx.Err())
			}
		}
		return false, fmt.Errorf("locking %s: %w", l.dir, err)
	}
}

func (l *Lock) acquireInCurrentSession(ctx context.Context, prefix string, limit time.Duration) (bool, error) {
	session := l.c.Session()
	l.mu.Lock()
	if l.node != "" && l.session != session.ID {
		// The lock was taken in an earlier session. Its node has vanished with that session, so it must be taken again.
		l.node = ""
	}
	held := l.node != ""
	l.mu.Unlock()
	if !session.Valid {
		return false, ErrNoSession
	}
	if held {
		return true, nil
	}
	if err := l.deleteLeftoverLockNodes(ctx, session.ID); err != nil {
		return false, err
	}

	// If the caller will not wait, first check whether the lock is free, so that a failed attempt writes nothing. The
	// suffix "~" sorts after every sequence number, so it stands for a node that would be created now.
	if limit <= 0 {
		names, err := l.c.Children(ctx, l.dir)
		if before, _ := blockingPredecessor(prefix+"~", names); err != nil || before != "" {
			return false, err
		}
	}
	node, err := l.c.Create(ctx, l.dir+"/"+prefix, nil, Sequential)
	if err != nil {
		// The node may have been created although the answer was lost.
		l.mayHaveOrphans = !errors.Is(err, ErrNoNode)
		return false, err
	}
	got, err := l.awaitTurn(ctx, node[len(l.dir)+1:], session.ID, limit)
	if !got {
		l.abandonNode(ctx, node, session.ID)
		return false, err
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.node, l.session = node, session.ID
	return true, nil
}

// errLockNodeDeleted ends an attempt to get a lock, because another process has deleted the attempt's node.
var errLockNodeDeleted = errors.New("the node of this attempt was deleted")

// awaitTurn waits until no other node excludes the node named ourNode, which was created in session. It returns false
// if that takes longer than limit.
func (l *Lock) awaitTurn(ctx context.Context, ourNode, session string, limit time.Duration) (bool, error) {
	timeout, waiting := time.After(limit), false
	for {
		names, err := l.c.Children(ctx, l.dir)
		if err != nil {
			return false, err
		}
		before, present := blockingPredecessor(ourNode, names)
		switch {
		case l.c.Session().ID != session:
			return false, ErrNoSession
		case !present:
			return false, errLockNodeDeleted
		case before == "":
			return true, nil
		case limit <= 0:
			return false, nil
		case !waiting && l.Waiting != nil:
			l.Waiting()
		}
		waiting = true
		if gone, err := l.waitDeleted(ctx, l.dir+"/"+before, session, timeout); !gone {
			return false, err
		}
	}
}

// waitDeleted waits until the node of another process is deleted. It returns
// false without an error at the timeout.
func (l *Lock) waitDeleted(ctx context.Context, path, session string, timeout <-chan time.Time) (bool, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	changes, sessions := l.c.Watch(ctx, path), l.c.SessionChanges(ctx)
	for {
		select {
		case <-changes:
			_, err := l.c.Get(ctx, path)
			if errors.Is(err, ErrNoNode) {
				return true, nil
			}
			if err != nil {
				return false, err
			}
		case <-sessions:
			if s := l.c.Session(); s.ID != session || !s.Valid {
				return false, ErrNoSession
			}
		case <-timeout:
			return false, nil
		case <-ctx.Done():
			return false, ctx.Err()
		}
	}
}

// abandonNode deletes the node of a failed attempt to lock, even if ctx has ended. A node that was left behind would
// exclude other processes until its session ends.
func (l *Lock) abandonNode(ctx context.Context, node, session string) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), lockNodeDeleteTimeout)
	defer cancel()
	switch now := l.c.Session(); {
	case !now.Valid:
		l.mayHaveOrphans = true
	case now.ID == session:
		l.mayHaveOrphans = l.c.Delete(ctx, node) != nil
	default:
		// The session has changed. If that happened before the node was created, the node belongs to the new session
		// and still exists, so look for it among that session's nodes.
		l.mayHaveOrphans = true
		l.deleteLeftoverLockNodes(ctx, now.ID) //nolint:errcheck // the next call tries again
	}
}

// deleteLeftoverLockNodes deletes the nodes that failed calls may have left in this
// session.
func (l *Lock) deleteLeftoverLockNodes(ctx context.Context, session string) error {
	if !l.mayHaveOrphans {
		return nil
	}
	nodes, err := l.c.List(ctx, l.dir, nil)
	if err != nil {
		return err
	}
	for _, n := range nodes {
		if _, ok := sequenceNumber(n.Name); !ok || n.Owner != session {
			continue
		}
		if err := l.c.Delete(ctx, l.dir+"/"+n.Name); err != nil {
			return err
		}
	}
	l.mayHaveOrphans = false
	return nil
}

// blockingPredecessor returns the node in names that this process's node, ourNode, has to wait for, or "" if there is
// none. That is the nearest node with a smaller number that excludes ourNode. A writer is excluded by all nodes, and a
// reader only by writers. present reports whether ourNode is in names.
func blockingPredecessor(ourNode string, names []string) (before string, present bool) {
	number, _ := sequenceNumber(ourNode)
	nearest := ""
	for _, name := range names {
		present = present || name == ourNode
		other, ok := sequenceNumber(name)
		if ok && nearest < other && other < number &&
			(strings.HasPrefix(ourNode, writePrefix) || strings.HasPrefix(name, writePrefix)) {
			before, nearest = name, other
		}
	}
	return before, present
}

// sequenceNumber returns the sequence number in the name of a lock's node, or false if name is not such a name. The
// number is returned as text. All numbers have the same length, so they can be compared as strings.
func sequenceNumber(name string) (string, bool) {
	if strings.HasPrefix(name, writePrefix) || strings.HasPrefix(name, readPrefix) {
		return name[len(writePrefix):], true
	}
	return "", false
}
