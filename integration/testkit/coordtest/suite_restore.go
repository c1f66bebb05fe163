package coordtest

import (
	"context"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/integration/testkit/poll"
)

// The snapshot has the client's session, with a lock that it has released since.
func testRestored(t *testing.T, e *env) {
	c := e.client()
	lock := coord.NewLock(c, e.root)
	e.try(lock.TryLock, true, "the lock")
	restore := e.Snapshot(t)
	poll.Until(t, "the lock is released", func() bool { return c.Session().Valid && lock.Unlock(e.ctx()) == nil })
	e.survives(c, restore)
	other := coord.NewLock(e.client(), e.root)
	poll.Until(t, "the lock is free", func() bool {
		got, err := other.TryLock(e.ctx())
		return got && err == nil
	})
}

// The snapshot has nothing of the client, as if the service had lost its data.
func testEmptied(t *testing.T, e *env) {
	restore := e.Snapshot(t)
	e.survives(e.client(), restore)
}

// survives checks that a client registers again after a restore, and that its watches work.
func (e *env) survives(c coord.Coordinator, restore func()) {
	presence := coord.NewPresence(c, quiet)
	defer presence.Close(e.ctx())
	own, dir := e.path("nodes/10.0.0.1_9199"), e.path("watched")
	e.check(presence.Add(e.ctx(), own, nil))
	e.mkdir(c, dir)
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	watch := c.Watch(ctx, dir)
	for range 200 { // more changes than the rest of the test makes
		_, err := c.Set(e.ctx(), dir, []byte("x"))
		e.check(err)
	}

	restore()
	other := e.client()
	poll.Until(e.t, "the node in the current session", func() bool {
		n, err := other.Get(e.ctx(), own)
		return err == nil && n.Owner == c.Session().ID
	})
	select {
	case path := <-presence.Deleted():
		e.t.Errorf("%s is reported as deleted", path)
	default:
	}
	e.mkdir(other, dir)
	for _, child := range []string{"a", "b", "c"} { // the restore itself causes some notifications
		time.Sleep(100 * time.Millisecond)
		select {
		case <-watch:
		default:
		}
		e.create(other, dir+"/"+child, "x", coord.Persistent)
		e.notified(watch, "a child after the restore", func() bool { return e.exists(c, dir+"/"+child) })
	}
}
