package coord_test

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/integration/testkit/coordtest"
)

// The nodes of a server.
var (
	self   = coord.Identity{Host: "10.0.0.1", Port: 9199}
	node   = coord.NodePath("classifier", "c", self)
	active = coord.ActivePath("classifier", "c", self)
)

// newPresence returns a presence without nodes in the cluster classifier/c, its
// client, and another client.
func newPresence(t *testing.T) (p *coord.Presence, c, other *coordtest.FakeClient) {
	f, other := cluster(t)
	c = open(t, f)
	return presenceOf(t, c), c, other
}

// presenceOf returns a presence that is closed when the test ends.
func presenceOf(t *testing.T, c coord.Coordinator) *coord.Presence {
	p := coord.NewPresence(c, quiet)
	t.Cleanup(func() { p.Close(t.Context()) })
	return p
}

// add adds nodes.
func add(t *testing.T, p *coord.Presence, paths ...string) {
	t.Helper()
	for _, path := range paths {
		if err := p.Add(t.Context(), path, nil); err != nil {
			t.Fatal(err)
		}
	}
}

func TestPresenceSurvivesLossOfSession(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p, c, other := newPresence(t)
		add(t, p, node, active)
		lock := coord.NewLock(c, coord.ConfigLockPath("classifier", "c"))
		if ok, err := lock.TryRLock(t.Context()); !ok || err != nil {
			t.Fatal(ok, err)
		}
		p.KeepReadLock(lock)
		first := c.Session().ID

		c.Cut()
		c.Expire()
		if _, ok := exists(t, other, node); ok {
			t.Fatal("the node outlived its session")
		}
		if lock.Held() {
			t.Error("a lock is held without a valid session")
		}
		time.Sleep(time.Minute)
		c.Heal()
		synctest.Wait()
		time.Sleep(time.Second)
		for _, path := range []string{node, active} {
			owner, ok := exists(t, other, path)
			if !ok || owner != c.Session().ID || owner == first {
				t.Errorf("%s: exists %v, owner %q; want it in session %q", path, ok, owner, c.Session().ID)
			}
		}
		if !lock.Held() {
			t.Error("the read lock is not held again")
		}
		select {
		case path := <-p.Deleted():
			t.Errorf("%s is reported as deleted, but the session was lost", path)
		default:
		}
	})
}

func TestPresenceReportsDeletion(t *testing.T) {
	p, _, other := newPresence(t)
	add(t, p, node)
	if err := other.Delete(t.Context(), node); err != nil {
		t.Fatal(err)
	}
	select {
	case path := <-p.Deleted():
		if path != node {
			t.Errorf("%s is reported as deleted", path)
		}
	case <-time.After(limit):
		t.Fatal("the deletion is not reported")
	}
	add(t, p, node)
	if err := p.Remove(t.Context(), node); err != nil {
		t.Fatal(err)
	}
	if _, ok := exists(t, other, node); ok {
		t.Error("Remove left the node")
	}
	select {
	case path := <-p.Deleted():
		t.Errorf("%s is reported as deleted by another process", path)
	default:
	}
}

func TestPresenceRestoresOtherNodes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p, c, other := newPresence(t)
		add(t, p, active)
		for i := range 100 { // more than the channel of Deleted holds
			if err := other.Delete(t.Context(), active); err != nil {
				t.Fatal(err)
			}
			synctest.Wait()
			if owner, _ := exists(t, other, active); owner != c.Session().ID {
				t.Fatalf("after deletion %d, the node has the owner %q", i, owner)
			}
		}
	})
}

func TestPresenceTakesOverStaleNode(t *testing.T) {
	tests := []struct {
		name   string
		before func(old *coordtest.FakeClient)
		min    time.Duration
		max    time.Duration
	}{
		{"whose session expires", func(old *coordtest.FakeClient) {
			time.AfterFunc(3*time.Second, old.Expire)
		}, 3 * time.Second, 4 * time.Second},
		{"whose session never expires", func(*coordtest.FakeClient) {}, coordtest.FakeTimeout, coordtest.FakeTimeout + time.Second},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				f, _ := cluster(t)
				old, c := open(t, f), open(t, f)
				if err := coord.CreateDirs(t.Context(), old, coord.NodesPath("classifier", "c")); err != nil {
					t.Fatal(err)
				}
				if _, err := old.Create(t.Context(), node, nil, coord.Ephemeral); err != nil {
					t.Fatal(err)
				}
				old.Cut()
				test.before(old)
				p := presenceOf(t, c)
				began := time.Now()
				add(t, p, node)
				if took := time.Since(began); took < test.min || took > test.max {
					t.Errorf("took the node over after %v, want %v to %v", took, test.min, test.max)
				}
				if owner, _ := exists(t, c, node); owner != c.Session().ID {
					t.Errorf("the node belongs to %q", owner)
				}
			})
		})
	}
}

func TestPresenceRemovesLater(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p, c, other := newPresence(t)
		add(t, p, active)
		c.Cut()
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if err := p.Remove(ctx, active); err == nil {
			t.Error("removed a node without a connection")
		}
		c.Heal()
		time.Sleep(time.Second)
		if _, ok := exists(t, other, active); ok {
			t.Error("the node is still there")
		}
	})
}

func TestPresenceCloses(t *testing.T) {
	f, other := cluster(t)
	c := open(t, f)
	p := coord.NewPresence(c, quiet)
	add(t, p, node)
	p.Close(t.Context())
	if _, ok := exists(t, other, node); ok {
		t.Error("Close left the node")
	}
	if err := p.Add(t.Context(), node, nil); err == nil {
		t.Error("added a node after Close")
	}
}

// TestPresenceOrder: nodes are created in the order in which they were added,
// also after the loss of a session.
func TestPresenceOrder(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f, _ := cluster(t)
		client := open(t, f)
		c := &created{Coordinator: client}
		p := presenceOf(t, c)
		var want []string
		for _, hash := range coord.VirtualNodes(self) {
			want = append(want, coord.RingPath("classifier", "c")+"/"+hash)
		}
		want = append(want, node, active)
		for _, path := range want {
			if err := p.Add(t.Context(), path, []byte(self.String())); err != nil {
				t.Fatal(err)
			}
		}
		add(t, p, want[0]) // again
		synctest.Wait()
		c.paths = nil
		client.Expire()
		synctest.Wait()
		if diff := cmp.Diff(want, c.paths); diff != "" {
			t.Error(diff)
		}
		n, err := c.Get(t.Context(), want[1])
		if err != nil || string(n.Data) != self.String() {
			t.Errorf("data %q, %v", n.Data, err)
		}
	})
}

// TestPresenceDuringOutage: nodes are added and removed while the service is
// unavailable and loses the session.
func TestPresenceDuringOutage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p, c, other := newPresence(t)
		add(t, p, active)
		c.Cut()
		c.Expire()
		added := make(chan error, 1)
		go func() { added <- p.Add(t.Context(), node, nil) }()
		time.Sleep(time.Minute)
		c.Heal()
		if err := <-added; err != nil {
			t.Fatal(err)
		}
		synctest.Wait() // until the other node exists again, too
		c.Cut()
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if err := p.Remove(ctx, active); err == nil {
			t.Error("removed without a service")
		}
		c.Expire()
		c.Heal()
		time.Sleep(time.Second)
		if owner, ok := exists(t, other, node); !ok || owner != c.Session().ID {
			t.Errorf("added node: exists %v, owner %q", ok, owner)
		}
		if _, ok := exists(t, other, active); ok {
			t.Error("the removed node was created again in the new session")
		}
	})
}

// TestPresenceInEmptyTree: missing directories are created.
func TestPresenceInEmptyTree(t *testing.T) {
	f := coordtest.NewFake()
	c := open(t, f)
	p := presenceOf(t, c)
	add(t, p, node)
	if owner, _ := exists(t, c, node); owner != c.Session().ID {
		t.Errorf("owner %q", owner)
	}
}

// refusing is a coordinator that does not create or delete nodes while err is
// set.
type refusing struct {
	coord.Coordinator
	err atomic.Pointer[error]
}

func (c *refusing) refuse(err error) {
	if err == nil {
		c.err.Store(nil)
	} else {
		c.err.Store(&err)
	}
}

func (c *refusing) Create(ctx context.Context, path string, data []byte, kind coord.Kind) (string, error) {
	if err := c.err.Load(); err != nil {
		return "", *err
	}
	return c.Coordinator.Create(ctx, path, data, kind)
}

func (c *refusing) Delete(ctx context.Context, path string) error {
	if err := c.err.Load(); err != nil {
		return *err
	}
	return c.Coordinator.Delete(ctx, path)
}

func settled(c <-chan struct{}) bool {
	select {
	case <-c:
		return true
	default:
		return false
	}
}

func TestPresenceRetries(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f, other := cluster(t)
		c := &refusing{Coordinator: open(t, f)}
		p := presenceOf(t, c)
		if !settled(p.Drop(active)) {
			t.Error("Drop waits for a node that was never kept")
		}
		full := errors.New("full")
		for _, want := range []bool{true, false} {
			change := func() <-chan struct{} { return p.Drop(active) }
			if want {
				change = func() <-chan struct{} { return p.Keep(active, nil) }
			}
			c.refuse(full)
			done := change()
			time.Sleep(time.Minute)
			if _, ok := exists(t, other, active); ok == want || settled(done) || p.Has(active) {
				t.Errorf("wanted %v: exists %v, settled %v although the service refuses", want, ok, settled(done))
			}
			c.refuse(nil)
			time.Sleep(time.Second)
			if _, ok := exists(t, other, active); ok != want || p.Has(active) != want || !settled(done) || !settled(change()) {
				t.Errorf("wanted %v: exists %v, settled %v", want, ok, settled(done))
			}
		}
		c.refuse(full)
		if err := p.Add(t.Context(), active, nil); !errors.Is(err, full) {
			t.Errorf("Add = %v", err)
		}
		c.refuse(nil)
		time.Sleep(time.Minute)
		if _, ok := exists(t, other, active); ok {
			t.Error("a node whose Add failed was created")
		}
	})
}

// TestPresenceDropsOccupiedNode: Drop ends the wait for a node that another
// process has, and does not delete that.
func TestPresenceDropsOccupiedNode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f, other := cluster(t)
		p := presenceOf(t, open(t, f))
		if err := coord.CreateDirs(t.Context(), other, coord.ActivesPath("classifier", "c")); err != nil {
			t.Fatal(err)
		}
		if _, err := other.Create(t.Context(), active, nil, coord.Ephemeral); err != nil {
			t.Fatal(err)
		}
		kept := p.Keep(active, nil)
		time.Sleep(time.Second)
		if settled(kept) {
			t.Error("the node of another session was replaced at once")
		}
		dropped := p.Drop(active)
		synctest.Wait()
		if !settled(kept) || !settled(dropped) {
			t.Error("still waiting for a node that is not wanted")
		}
		if owner, _ := exists(t, other, active); owner != other.Session().ID {
			t.Errorf("the other process's node belongs to %q", owner)
		}
	})
}
