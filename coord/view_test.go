package coord_test

import (
	"context"
	"errors"
	"fmt"
	"runtime"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/integration/testkit/coordtest"
	"github.com/jubatus/jubatus-go/integration/testkit/poll"
)

var peers = []coord.Identity{
	{Host: "10.0.0.1", Port: 9199}, {Host: "10.0.0.2", Port: 9199}, {Host: "10.0.0.3", Port: 9199},
}

// register adds the active node and the ring entries of one server.
func register(t *testing.T, c coord.Coordinator, id coord.Identity) {
	t.Helper()
	p := presenceOf(t, c)
	for _, hash := range coord.VirtualNodes(id) {
		if err := p.Add(t.Context(), coord.RingPath("classifier", "c")+"/"+hash, []byte(id.String())); err != nil {
			t.Fatal(err)
		}
	}
	add(t, p, coord.ActivePath("classifier", "c", id))
}

func TestViewFollows(t *testing.T) {
	f, c := cluster(t)
	actives, ring := coord.ActivesPath("classifier", "c"), coord.RingPath("classifier", "c")
	view := coord.NewView(open(t, f), quiet)
	defer view.Close()

	members := func() []coord.Identity {
		got, err := view.Nodes(t.Context(), actives)
		if err != nil {
			t.Fatal(err)
		}
		return got
	}
	entries := func() int {
		got, err := view.Ring(t.Context(), ring)
		if err != nil {
			t.Fatal(err)
		}
		return got.Len()
	}
	if got := members(); len(got) != 0 {
		t.Errorf("a missing directory has members %v", got)
	}
	if got := entries(); got != 0 {
		t.Errorf("a missing ring has %d entries", got)
	}
	for i, id := range peers {
		register(t, c, id)
		poll.Until(t, "the new server seen", func() bool {
			return cmp.Equal(members(), peers[:i+1]) && entries() == 8*(i+1)
		})
	}
	calls := f.Calls()
	for range 100 {
		members()
		entries()
	}
	if asked := f.Calls() - calls; asked > 10 {
		t.Errorf("200 calls sent %d requests", asked)
	}
}

func TestRingIsReadWithOneRequest(t *testing.T) {
	f, c := cluster(t)
	path := coord.RingPath("classifier", "c")
	if err := coord.CreateDirs(t.Context(), c, path); err != nil {
		t.Fatal(err)
	}
	for _, id := range peers {
		for _, hash := range coord.VirtualNodes(id) {
			if _, err := c.Create(t.Context(), path+"/"+hash, []byte(id.String()), coord.Ephemeral); err != nil {
				t.Fatal(err)
			}
		}
	}
	view := coord.NewView(c, quiet)
	defer view.Close()
	calls := f.Calls()
	ring, err := view.Ring(t.Context(), path)
	if err != nil || ring.Len() != 8*len(peers) {
		t.Errorf("ring of %d, %v", ring.Len(), err)
	}
	if asked := f.Calls() - calls; asked > 2 { // the second is for the watch
		t.Errorf("%d requests", asked)
	}
}

// TestViewOfMissingCluster: clusters that do not exist cause few requests, and
// a new cluster is seen.
func TestViewOfMissingCluster(t *testing.T) {
	f, c := cluster(t)
	view := coord.NewView(open(t, f), quiet)
	defer view.Close()
	ask := func(name string) (members, entries int) {
		ids, err := view.Nodes(t.Context(), coord.ActivesPath("classifier", name))
		if err != nil {
			t.Fatal(err)
		}
		ring, err := view.Ring(t.Context(), coord.RingPath("classifier", name))
		if err != nil {
			t.Fatal(err)
		}
		return len(ids), ring.Len()
	}
	calls := f.Calls()
	for range 3000 {
		if members, entries := ask("d"); members != 0 || entries != 0 {
			t.Fatalf("a missing cluster has %d members and %d entries", members, entries)
		}
	}
	if asked := f.Calls() - calls; asked > 10 {
		t.Errorf("%d requests", asked)
	}
	goroutines := runtime.NumGoroutine()
	for i := range 3000 {
		ask(fmt.Sprint("made up ", i))
	}
	if more := runtime.NumGoroutine() - goroutines; more > 10 {
		t.Errorf("%d more goroutines after asking for names that do not exist", more)
	}
	if err := coord.Prepare(t.Context(), c, "classifier", "d"); err != nil {
		t.Fatal(err)
	}
	path := coord.ActivePath("classifier", "d", peers[0])
	ask("d")
	if err := coord.CreateDirs(t.Context(), c, coord.ActivesPath("classifier", "d")); err != nil {
		t.Fatal(err)
	}
	if _, err := c.Create(t.Context(), path, nil, coord.Ephemeral); err != nil {
		t.Fatal(err)
	}
	poll.Until(t, "the first server of a new cluster seen", func() bool {
		members, _ := ask("d")
		return members == 1
	})
}

func TestViewWithoutService(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f, _ := cluster(t)
		actives, ring := coord.ActivesPath("classifier", "c"), coord.RingPath("classifier", "c")
		view := coord.NewView(open(t, f), quiet)
		defer view.Close()
		var servers []*coordtest.FakeClient
		for _, id := range peers {
			c := open(t, f)
			register(t, c, id)
			servers = append(servers, c)
		}
		check := func(when string, want []coord.Identity) {
			t.Helper()
			ctx, cancel := context.WithTimeout(t.Context(), time.Second)
			defer cancel()
			got, err := view.Nodes(ctx, actives)
			if err != nil || !cmp.Equal(got, want) {
				t.Errorf("%s: %v, %v; want %v", when, got, err, want)
			}
			hashes, err := view.Ring(ctx, ring)
			if err != nil || hashes.Len() != 8*len(want) {
				t.Errorf("%s: ring of %d, %v; want %d", when, hashes.Len(), err, 8*len(want))
			}
		}
		check("at the start", peers)
		f.Stop()
		synctest.Wait()
		time.Sleep(time.Minute)
		check("without a service", peers)
		for _, s := range servers[1:] {
			s.Expire()
		}
		f.Start()
		synctest.Wait()
		check("before others register again", peers)
		time.Sleep(time.Minute)
		check("after others have registered again", peers)
	})
}

func TestViewForgetsServersThatDoNotReturn(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f, _ := cluster(t)
		actives := coord.ActivesPath("classifier", "c")
		view := coord.NewView(open(t, f), quiet)
		defer view.Close()
		var last *coordtest.FakeClient
		for _, id := range peers {
			c := open(t, f)
			register(t, c, id)
			last = c
		}
		if _, err := view.Nodes(t.Context(), actives); err != nil {
			t.Fatal(err)
		}
		f.Stop()
		synctest.Wait()
		last.Cut()
		last.Expire()
		f.Start()
		time.Sleep(time.Second)
		if got, _ := view.Nodes(t.Context(), actives); !cmp.Equal(got, peers) {
			t.Errorf("after the outage: %v", got)
		}
		time.Sleep(time.Minute)
		if got, _ := view.Nodes(t.Context(), actives); !cmp.Equal(got, peers[:2]) {
			t.Errorf("a minute later: %v", got)
		}
	})
}

// steady is a client whose session survives while the test says that it is not valid, as with ZooKeeper.
type steady struct {
	coord.Coordinator
	valid   atomic.Bool
	changes chan struct{}
}

func (s *steady) Session() coord.Session {
	return coord.Session{ID: "1", Valid: s.valid.Load(), Timeout: 10 * time.Second}
}

func (s *steady) SessionChanges(context.Context) <-chan struct{} { return s.changes }

// However long an outage was, the others get the time of a session after it to register again.
func TestViewWaitsAfterItsSessionHasRecovered(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f, _ := cluster(t)
		actives, other := coord.ActivesPath("classifier", "c"), open(t, f)
		register(t, other, peers[0])
		c := &steady{Coordinator: open(t, f), changes: make(chan struct{})}
		c.valid.Store(true)
		view := coord.NewView(c, quiet)
		defer view.Close()
		if _, err := view.Nodes(t.Context(), actives); err != nil {
			t.Fatal(err)
		}
		for _, valid := range []bool{false, true} {
			time.Sleep(time.Minute)
			c.valid.Store(valid)
			c.changes <- struct{}{}
		}
		other.Cut()
		other.Expire()
		for _, want := range []int{1, 0} {
			time.Sleep(9 * time.Second)
			if got, _ := view.Nodes(t.Context(), actives); len(got) != want {
				t.Errorf("the servers are %v, want %d", got, want)
			}
		}
	})
}

func BenchmarkMembers(b *testing.B) {
	f := coordtest.NewFake()
	c := f.Open()
	defer c.Close()
	path := coord.ActivesPath("classifier", "c")
	r := coord.NewPresence(c, quiet)
	defer r.Close(b.Context())
	for _, id := range peers {
		if err := r.Add(b.Context(), coord.ActivePath("classifier", "c", id), nil); err != nil {
			b.Fatal(err)
		}
	}
	view := coord.NewView(c, quiet)
	defer view.Close()
	b.ReportAllocs()
	for b.Loop() {
		if got, err := view.Nodes(b.Context(), path); err != nil || len(got) != len(peers) {
			b.Fatal(got, err)
		}
	}
}

// watchCounter counts the watches that have not ended.
type watchCounter struct {
	coord.Coordinator
	open atomic.Int32
}

func (c *watchCounter) Watch(ctx context.Context, path string) <-chan struct{} {
	c.open.Add(1)
	context.AfterFunc(ctx, func() { c.open.Add(-1) })
	return c.Coordinator.Watch(ctx, path)
}

func TestViewDropsDeletedClusters(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, c := cluster(t)
		watches := &watchCounter{Coordinator: c}
		view := coord.NewView(watches, quiet)
		defer view.Close()
		actives := coord.ActivesPath("classifier", "c")
		if _, err := view.Nodes(t.Context(), actives); err != nil {
			t.Fatal(err)
		}

		time.Sleep(time.Minute)
		if n := watches.open.Load(); n != 1 {
			t.Errorf("a cluster without servers has %d watches", n)
		}

		for _, path := range []string{coord.ConfigLockPath("classifier", "c"), coord.ClusterPath("classifier", "c")} {
			if err := c.Delete(t.Context(), path); err != nil {
				t.Fatal(err)
			}
		}
		time.Sleep(time.Minute)
		if n := watches.open.Load(); n != 0 {
			t.Errorf("a deleted cluster has %d watches", n)
		}

		register(t, c, peers[0])
		if got, err := view.Nodes(t.Context(), actives); !cmp.Equal(got, peers[:1]) {
			t.Errorf("the next cluster with the name has %v, %v", got, err)
		}
	})
}

// A closed view has no watch that could keep a new directory current.
func TestClosedViewCachesNothing(t *testing.T) {
	f, c := cluster(t)
	register(t, c, peers[0])
	view := coord.NewView(open(t, f), quiet)
	view.Close()

	for range 2 {
		if nodes, err := view.Nodes(t.Context(), coord.ActivesPath("classifier", "c")); !errors.Is(err, coord.ErrClosed) {
			t.Errorf("got %v, %v, want %v", nodes, err, coord.ErrClosed)
		}
	}
}
