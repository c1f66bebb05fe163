package coordtest

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/integration/testkit/poll"
)

// contender is a process that waits for a lock.
type contender struct {
	*coord.Lock
	client coord.Coordinator
	leave  context.CancelFunc
	result chan error // nil when it has the lock
}

var errLimit = errors.New("the limit is over")

// contend starts to wait for the lock on a directory, for at most patience. It returns when the
// contender has entered the queue, which it may have left already.
func (e *env) contend(dir string, write bool, patience time.Duration) *contender {
	e.t.Helper()
	n := &contender{client: e.client(), result: make(chan error, 1)}
	n.Lock = coord.NewLock(n.client, dir)
	waiting := make(chan struct{})
	n.Waiting = func() { close(waiting) }
	get := n.RLock
	if write {
		get = n.Lock.Lock
	}
	ctx, cancel := context.WithCancel(e.ctx())
	n.leave = cancel
	go func() {
		got, err := get(ctx, patience)
		if !got && err == nil {
			err = errLimit
		}
		n.result <- err
	}()
	select {
	case <-waiting:
	case <-time.After(limit):
		e.waits(n, "a contender")
		e.t.Fatal("a contender is not in the queue")
	}
	return n
}

// ends waits for the result of a contender, which must be this error.
func (e *env) ends(n *contender, want error, what string) {
	e.t.Helper()
	select {
	case err := <-n.result:
		if !errors.Is(err, want) || (err == nil) != n.Held() {
			e.t.Errorf("%s: %v, held %v; want %v", what, err, n.Held(), want)
		}
	case <-time.After(limit):
		e.t.Fatalf("%s still waits", what)
	}
}

// waits makes sure that a contender does not have the lock.
func (e *env) waits(n *contender, what string) {
	e.t.Helper()
	select {
	case err := <-n.result:
		e.t.Errorf("%s waits no more: %v", what, err)
	default:
	}
}

// testLockQueue: contenders get a lock in the order in which they came, and
// each makes one node.
func testLockQueue(t *testing.T, e *env) {
	const contenders = 6
	c := e.client()
	dir := e.path("lock")
	e.mkdir(c, dir)
	holder, other := coord.NewLock(c, dir), coord.NewLock(e.client(), dir)
	e.try(holder.TryLock, true, "a free lock")
	var line []*contender
	want := []string{"wlock_0000000000"}
	for i := range contenders {
		line = append(line, e.contend(dir, true, coord.NoLimit))
		want = append(want, fmt.Sprintf("wlock_%010d", i+1))
		e.try(other.TryLock, false, "a lock that others wait for")
	}
	if got := e.children(c, dir); !slices.Equal(got, want) {
		t.Errorf("nodes of the lock: %q, want %q", got, want)
	}
	e.check(holder.Unlock(e.ctx()))
	for i, n := range line {
		e.ends(n, nil, fmt.Sprint("contender ", i))
		for k, later := range line[i+1:] {
			e.waits(later, fmt.Sprintf("contender %d after %d", i+1+k, i))
		}
		e.try(other.TryLock, false, "another's lock")
		e.check(n.Unlock(e.ctx()))
	}
	next := e.create(c, dir+"/wlock_", "", coord.Sequential)
	if want := fmt.Sprintf("%s/wlock_%010d", dir, contenders+1); next != want {
		t.Errorf("the next node is %s, want %s", next, want)
	}
}

// testLockQueueReaders: readers wait for the writers before them only, and
// share the lock.
func testLockQueueReaders(t *testing.T, e *env) {
	c := e.client()
	dir := e.path("lock")
	e.mkdir(c, dir)
	reader, other := coord.NewLock(c, dir), coord.NewLock(e.client(), dir)
	e.try(reader.TryRLock, true, "a free lock")
	writer := e.contend(dir, true, coord.NoLimit)
	e.try(other.TryRLock, false, "reading while a writer waits")
	readers := []*contender{e.contend(dir, false, coord.NoLimit), e.contend(dir, false, coord.NoLimit)}
	last := e.contend(dir, true, coord.NoLimit)
	e.check(reader.Unlock(e.ctx()))
	e.ends(writer, nil, "the writer")
	e.waits(readers[0], "a reader after a writer")
	e.check(writer.Unlock(e.ctx()))
	for _, r := range readers {
		e.ends(r, nil, "a reader")
	}
	for _, r := range readers {
		e.waits(last, "a writer after readers")
		e.check(r.Unlock(e.ctx()))
	}
	e.ends(last, nil, "the last writer")
}

// testLockQueueGaps: contenders anywhere in the queue give up or reach their
// limit, and the others keep their order.
func testLockQueueGaps(t *testing.T, e *env) {
	c := e.client()
	dir := e.path("lock")
	e.mkdir(c, dir)
	holder := coord.NewLock(c, dir)
	e.try(holder.TryLock, true, "a free lock")
	second, third := e.contend(dir, true, coord.NoLimit), e.contend(dir, true, coord.NoLimit)
	fourth, fifth := e.contend(dir, true, 200*time.Millisecond), e.contend(dir, true, coord.NoLimit)
	e.ends(fourth, errLimit, "one with a limit")
	third.leave()
	e.ends(third, context.Canceled, "one that gives up")
	e.try(third.TryLock, false, "the lock after giving up")
	e.check(fourth.Clean(e.ctx())) // on a slow disk, it has returned before its node was deleted
	if got, want := e.children(c, dir), []string{"wlock_0000000000", "wlock_0000000001", "wlock_0000000004"}; !slices.Equal(got, want) {
		t.Errorf("nodes of the lock: %q, want %q", got, want)
	}
	e.waits(fifth, "one whose predecessors have given up")
	e.check(holder.Unlock(e.ctx()))
	e.ends(second, nil, "the second")
	e.waits(fifth, "the last")
	e.check(second.Unlock(e.ctx()))
	e.ends(fifth, nil, "the last")
}

// testLockQueueExpiry: a contender that loses its session leaves the queue.
func testLockQueueExpiry(t *testing.T, e *env) {
	c := e.client()
	dir := e.path("lock")
	e.mkdir(c, dir)
	holder := coord.NewLock(c, dir)
	e.try(holder.TryLock, true, "a free lock")
	second, third := e.contend(dir, true, coord.NoLimit), e.contend(dir, true, coord.NoLimit)
	e.Expire(t, second.client)
	e.ends(second, coord.ErrNoSession, "one without a session")
	e.waits(third, "the last")
	e.Expire(t, c)
	e.ends(third, nil, "the last")
	poll.Until(e.t, "the loss noticed", func() bool { return !holder.Held() })
}

// testLockAtCutOffMember: only the leader extends sessions, so another member's answers do not
// prove that a lock is still held.
func testLockAtCutOffMember(t *testing.T, e *env) {
	c, cutOff := e.OpenAtFollower(t, e.sessionTimeout)
	defer c.Close()
	e.mkdir(c, e.root)
	lock := coord.NewLock(c, e.root)
	e.try(lock.TryLock, true, "a free lock")
	cutOff()
	poll.Until(t, "the lock is no longer trusted", func() bool { return !lock.Held() })
}
