package coordtest

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/integration/testkit/poll"
)

// settle receives the notification at the start of a watch.
func (e *env) settle(watch <-chan struct{}) {
	e.t.Helper()
	e.notified(watch, "at the start", func() bool { return true })
}

func testWatchNode(t *testing.T, e *env) {
	c, other := e.client(), e.client()
	path := e.path("node")
	watch := c.Watch(e.ctx(), path)
	e.settle(watch)
	for round := range 2 {
		e.create(other, path, "1", coord.Persistent)
		e.notified(watch, "the node made", func() bool { return e.exists(c, path) })
		for i := range 3 {
			_, err := other.Set(e.ctx(), path, fmt.Append(nil, i))
			e.check(err)
			e.notified(watch, "the data set", func() bool {
				n, err := c.Get(e.ctx(), path)
				return err == nil && n.Version == int64(i+1)
			})
		}
		e.check(other.Delete(e.ctx(), path))
		e.notified(watch, fmt.Sprint("the node deleted, round ", round), func() bool { return !e.exists(c, path) })
	}
}

func testWatchChildren(t *testing.T, e *env) {
	c, other := e.client(), e.client()
	dir := e.path("nodes")
	watch := c.Watch(e.ctx(), dir) // before the directory exists
	e.settle(watch)
	e.mkdir(other, dir)
	for i := range 3 {
		e.create(other, fmt.Sprint(dir, "/", i), "", coord.Ephemeral)
		e.notified(watch, "a child made", func() bool { return len(e.children(c, dir)) == i+1 })
	}
	e.check(other.Delete(e.ctx(), dir+"/0"))
	e.notified(watch, "a child deleted", func() bool { return len(e.children(c, dir)) == 2 })
	e.Expire(t, other)
	e.notified(watch, "children deleted with their session", func() bool { return len(e.children(c, dir)) == 0 })
}

func testWatchMany(t *testing.T, e *env) {
	c, other := e.client(), e.client()
	dir := e.path("dir")
	e.mkdir(c, dir)
	watches := []<-chan struct{}{c.Watch(e.ctx(), dir), c.Watch(e.ctx(), dir), other.Watch(e.ctx(), dir)}
	for i := range 50 {
		e.create(other, fmt.Sprint(dir, "/", i), "", coord.Ephemeral) // without receiving the notifications
	}
	for _, watch := range watches {
		e.notified(watch, "fifty children", func() bool { return len(e.children(c, dir)) == 50 })
	}
	e.create(c, dir+"/last", "", coord.Ephemeral)
	for _, watch := range watches {
		e.notified(watch, "one more", func() bool { return len(e.children(c, dir)) == 51 })
	}
}

func testWatchEnds(t *testing.T, e *env) {
	c := e.client()
	path := e.path("node")
	for range 20 {
		ctx, cancel := context.WithCancel(context.Background())
		e.settle(c.Watch(ctx, path))
		e.settle(c.SessionChanges(ctx))
		cancel()
	}
	watch := c.Watch(e.ctx(), path)
	e.settle(watch)
	e.create(c, path, "", coord.Ephemeral)
	e.notified(watch, "the node made", func() bool { return e.exists(c, path) })
	closing := e.Open(t, e.sessionTimeout)
	closing.Watch(context.Background(), path)
	closing.SessionChanges(context.Background())
	e.check(closing.Close())
}

func testExpiry(t *testing.T, e *env) {
	c, other := e.client(), e.client()
	path := e.path("node")
	e.create(c, path, "", coord.Ephemeral)
	e.check(c.CheckSession(e.ctx()))
	changes := c.SessionChanges(e.ctx())
	watch := c.Watch(e.ctx(), path)
	e.settle(watch)
	before := c.Session().ID
	e.Expire(t, c)
	if e.exists(other, path) {
		t.Error("the node outlived its session")
	}
	e.notified(changes, "a new session", func() bool {
		s := c.Session()
		return s.Valid && s.ID != "" && s.ID != before
	})
	e.notified(watch, "the node deleted", func() bool { return !e.exists(c, path) })
	poll.Until(e.t, "the new session confirmed", func() bool { return c.CheckSession(e.ctx()) == nil })
	e.create(c, path, "", coord.Ephemeral)
	n, err := other.Get(e.ctx(), path)
	e.check(err)
	if n.Owner != c.Session().ID {
		t.Errorf("owner %q, session %q", n.Owner, c.Session().ID)
	}
	if other.Session().ID == before {
		t.Error("another client has the lost session")
	}
}

func testInterruption(t *testing.T, e *env) {

	c, other := e.client(), e.client()
	dir := e.path("actives")
	mine, theirs := dir+"/10.0.0.1_9199", dir+"/10.0.0.2_9199"
	regs := map[string]*coord.Presence{}
	for path, c := range map[string]coord.Coordinator{mine: c, theirs: other} {
		r := coord.NewPresence(c, quiet)
		defer r.Close(e.ctx())
		e.check(r.Add(e.ctx(), path, nil))
		regs[path] = r
	}
	view := coord.NewView(c, quiet)
	defer view.Close()
	seen := func() int {
		members, err := view.Nodes(e.ctx(), dir)
		if err != nil {
			t.Error(err)
		}
		return len(members)
	}
	poll.Until(e.t, "both seen", func() bool { return seen() == 2 })
	watch := c.Watch(e.ctx(), dir)
	e.settle(watch)

	e.Interrupt(t)
	ctx, cancel := context.WithTimeout(context.Background(), 200*time.Millisecond)
	began := time.Now()
	_, err := c.Children(ctx, dir)
	cancel()
	if err == nil {
		t.Error("an answer without a service")
	}
	if took := time.Since(began); took > limit {
		t.Errorf("a call of 200 ms took %v", took)
	}
	poll.Until(e.t, "no valid session", func() bool { return !c.Session().Valid && !other.Session().Valid })
	if seen() != 2 {
		t.Error("the view forgot its members without a service")
	}
	e.Resume(t)

	e.notified(watch, "the connection back", func() bool {
		ctx, cancel := context.WithTimeout(context.Background(), time.Second)
		defer cancel()
		_, err := c.Children(ctx, dir)
		return err == nil
	})
	poll.Until(e.t, "both sessions valid", func() bool {
		if seen() != 2 {
			t.Error("the view forgot its members when the service was resumed")
		}
		return c.Session().Valid && other.Session().Valid
	})
	for path, c := range map[string]coord.Coordinator{mine: c, theirs: other} {
		poll.Until(e.t, "the node in the current session", func() bool {
			n, err := c.Get(e.ctx(), path)
			return err == nil && n.Owner == c.Session().ID
		})
		select {
		case path := <-regs[path].Deleted():
			t.Errorf("%s is reported as deleted", path)
		default:
		}
	}
}
