package zookeeper_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"strings"
	"sync"
	"testing"
	"time"

	"go.uber.org/goleak"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/zookeeper"
	"github.com/jubatus/jubatus-go/integration/testkit/coordtest"
	"github.com/jubatus/jubatus-go/integration/testkit/goal"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/integration/testkit/poll"
	"github.com/jubatus/jubatus-go/integration/testkit/zktest"
)

func TestMain(m *testing.M) {
	need.Waiting()
	goleak.VerifyTestMain(m)
}

var quiet = slog.New(slog.NewTextHandler(io.Discard, nil))

// open returns a client that is closed when the test ends.
func open(t testing.TB, hosts string, timeout time.Duration, log *slog.Logger) *zookeeper.Client {
	t.Helper()
	c, err := zookeeper.Open(t.Context(), zookeeper.Config{Hosts: hosts, SessionTimeout: timeout, Logger: log})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { c.Close() })
	return c
}

// backend is a ZooKeeper server with a link for each client.
type backend struct {
	server *zktest.Server
	mu     sync.Mutex
	links  map[coord.Coordinator]*zktest.Link
}

func (b *backend) Open(t testing.TB, sessionTimeout time.Duration) coord.Coordinator {
	t.Helper()
	link := zktest.NewLink(t, b.server.Addr())
	c, err := zookeeper.Open(context.Background(), zookeeper.Config{
		Hosts: link.Addr(), SessionTimeout: sessionTimeout, Logger: quiet,
	})
	if err != nil {
		t.Fatal(err)
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	b.links[c] = link
	return c
}

// OpenAtFollower imitates a follower: without its leader, that answers reads, but no sync request.
func (b *backend) OpenAtFollower(t testing.TB, sessionTimeout time.Duration) (coord.Coordinator, func()) {
	c := b.Open(t, sessionTimeout)
	b.mu.Lock()
	defer b.mu.Unlock()
	return c, b.links[c].DropSyncs
}

func (b *backend) Expire(t testing.TB, c coord.Coordinator) {
	t.Helper()
	b.mu.Lock()
	link := b.links[c]
	b.mu.Unlock()
	link.Expire(t)
}

func (b *backend) Interrupt(t testing.TB) { b.server.Kill(t) }
func (b *backend) Resume(t testing.TB)    { b.server.Restart(t) }

func (b *backend) Snapshot(t testing.TB) func() { return b.server.Snapshot(t) }

func TestConformance(t *testing.T) {
	t.Parallel()
	b := &backend{server: zktest.Start(t), links: map[coord.Coordinator]*zktest.Link{}}
	coordtest.Run(t, func(*testing.T) coordtest.Backend { return b })
}

// TestPause: when a server continues after a pause that is longer than the
// session timeout, processes register again, and do not report their nodes as
// deleted.
func TestPause(t *testing.T) {
	need.CI(t)
	t.Parallel()
	server := zktest.Start(t)
	c := open(t, server.Addr(), time.Second, quiet)
	r := coord.NewPresence(c, quiet)
	defer r.Close(t.Context())
	path := "/nodes/10.0.0.1_9199"
	if err := r.Add(t.Context(), path, nil); err != nil {
		t.Fatal(err)
	}
	if err := coord.CreateDirs(t.Context(), c, "/lock"); err != nil {
		t.Fatal(err)
	}
	lock := coord.NewLock(c, "/lock")
	if ok, err := lock.TryLock(t.Context()); !ok || err != nil {
		t.Fatal(ok, err)
	}
	before := c.Session().ID
	server.Pause(t)
	poll.Until(t, "no valid session", func() bool { return !c.Session().Valid })
	if lock.Held() {
		t.Error("the lock is held without a valid session")
	}
	timer := time.NewTimer(2 * time.Second) // sessions expire
	<-timer.C
	server.Continue(t)
	poll.Until(t, "a session", func() bool { return c.Session().Valid })
	poll.Until(t, "the node in it", func() bool {
		n, err := c.Get(t.Context(), path)
		return err == nil && n.Owner == c.Session().ID
	})
	if c.Session().ID != before && lock.Held() {
		t.Error("the lock is held although its session is lost")
	}
	select {
	case path := <-r.Deleted():
		t.Errorf("%s reported as deleted", path)
	default:
	}
}

// A follower that is cut off from its leader answers reads, but does not extend sessions.
func TestFollowerWithoutLeader(t *testing.T) {
	need.CI(t)
	t.Parallel()
	link := zktest.NewLink(t, zktest.Start(t).Addr())
	c := open(t, link.Addr(), 3*time.Second, quiet)
	link.DropSyncs()
	poll.Until(t, "no valid session", func() bool {
		_, err := c.Get(t.Context(), "/")
		return err == nil && !c.Session().Valid
	})
	link.Heal()
	poll.Until(t, "a valid session", func() bool { return c.Session().Valid })
}

func TestErrorsNameTheirCause(t *testing.T) {
	need.CI(t)
	t.Parallel()
	server := zktest.Start(t)
	if _, err := zookeeper.Open(t.Context(), zookeeper.Config{Hosts: server.Addr() + "/missing", Logger: quiet}); err == nil ||
		!strings.Contains(err.Error(), "no node /missing") {
		t.Errorf("below a path that does not exist: %v", err)
	}
	c := open(t, server.Addr(), 10*time.Second, quiet)
	for _, size := range []int{1_200_000, 5_000_000} {
		_, err := c.Create(t.Context(), "/large", make([]byte, size), coord.Persistent)
		if err == nil || !strings.Contains(err.Error(), fmt.Sprint(size, " bytes")) {
			t.Errorf("%d bytes: %v", size, err)
		}
	}
}

// TestBytes: the nodes have exactly the bytes that other programs expect.
func TestBytes(t *testing.T) {
	t.Parallel()
	server := zktest.Start(t)
	c := open(t, server.Addr(), 10*time.Second, quiet)
	if err := coord.Prepare(t.Context(), c, "graph", "c"); err != nil {
		t.Fatal(err)
	}
	if err := coord.CreateIDGenerator(t.Context(), c, "graph", "c"); err != nil {
		t.Fatal(err)
	}
	if _, err := coord.NextID(t.Context(), c, "graph", "c"); err != nil {
		t.Fatal(err)
	}
	lock := coord.NewLock(c, coord.ConfigLockPath("graph", "c"))
	if ok, err := lock.TryRLock(t.Context()); !ok || err != nil {
		t.Fatal(ok, err)
	}
	raw := rawClient(t, server.Addr())
	for _, path := range []string{
		"/jubatus", "/jubatus/supervisors", "/jubatus/jubaproxies", "/jubatus/actors", "/jubatus/config",
		"/jubatus/actors/graph", "/jubatus/config/graph", "/jubatus/actors/graph/c",
		"/jubatus/actors/graph/c/config_lock", "/jubatus/actors/graph/c/config_lock/rlock_0000000000",
		"/jubatus/actors/graph/c/id_generator",
	} {
		data, stat, err := raw.Get(path)
		if err != nil {
			t.Errorf("%s: %v", path, err)
			continue
		}
		want := ""
		if strings.HasSuffix(path, "id_generator") {
			want = "dummy\x00"
		}
		if data == nil || string(data) != want || int(stat.DataLength) != len(want) {
			t.Errorf("%s: data %q (nil: %v), want %q", path, data, data == nil, want)
		}
		if ephemeral := strings.Contains(path, "rlock"); (stat.EphemeralOwner != 0) != ephemeral {
			t.Errorf("%s: ephemeral owner %x", path, stat.EphemeralOwner)
		}
		acl, _, err := raw.GetACL(path)
		if err != nil || len(acl) != 1 || acl[0].Scheme != "world" || acl[0].ID != "anyone" || acl[0].Perms != 31 {
			t.Errorf("%s: ACL %v, %v", path, acl, err)
		}
	}
}

func TestChroot(t *testing.T) {
	need.CI(t)
	t.Parallel()
	server := zktest.Start(t)
	outside := open(t, server.Addr(), 10*time.Second, quiet)
	if err := coord.CreateDirs(t.Context(), outside, "/app"); err != nil {
		t.Fatal(err)
	}
	c := open(t, server.Addr()+"/app", 10*time.Second, quiet)
	watch := c.Watch(t.Context(), "/jubatus")
	if err := coord.Prepare(t.Context(), c, "stat", "c"); err != nil {
		t.Fatal(err)
	}
	made, err := c.Create(t.Context(), "/jubatus/x_", nil, coord.Sequential)
	if err != nil || !strings.HasPrefix(made, "/jubatus/x_") {
		t.Errorf("made %s, %v", made, err)
	}
	if _, err := outside.Get(t.Context(), "/app"+made); err != nil {
		t.Error(err)
	}
	poll.Until(t, "a notification", func() bool {
		<-watch
		names, err := c.Children(t.Context(), "/jubatus")
		return err == nil && len(names) == 5
	})
	if names, err := c.Children(t.Context(), "/"); err != nil || len(names) != 1 {
		t.Errorf("children of the root: %q, %v", names, err)
	}
}

func TestOpenFails(t *testing.T) {
	need.Long(t)
	t.Parallel()
	openFails(t)
}

func BenchmarkGoalOpenFails(b *testing.B) { openFails(b) }

func openFails(t testing.TB) {
	began := time.Now()
	_, err := zookeeper.Open(t.Context(), zookeeper.Config{
		Hosts: "127.0.0.1:1", SessionTimeout: time.Second, Logger: quiet,
	})
	if want := "cannot connect zk in 1 sec: 127.0.0.1:1"; err == nil || !strings.HasPrefix(err.Error(), want) {
		t.Errorf("error %v, want %s", err, want)
	}
	goal.Time(t, "giving up on ZooKeeper with a timeout of 1 s", time.Since(began), 8*time.Second)
	for _, hosts := range []string{"", "a,,b", "a, b", ",", "/app"} {
		if _, err := zookeeper.Open(t.Context(), zookeeper.Config{Hosts: hosts}); err == nil {
			t.Errorf("%q is taken for a list of hosts", hosts)
		}
	}
}

// TestLogLines: the log has the lines that scripts look for.
func TestLogLines(t *testing.T) {
	need.CI(t)
	t.Parallel()
	server := zktest.Start(t)
	link := zktest.NewLink(t, server.Addr())
	log := &recorder{}
	c := open(t, link.Addr(), 2*time.Second, slog.New(slog.NewTextHandler(log, nil)))
	log.await(t, "level=INFO", "ZooKeeper session established: connected to "+link.Addr()+", negotiated timeout 2000 ms")
	link.Cut()
	log.await(t, "level=WARN", "ZooKeeper session lost")
	link.Heal()
	log.await(t, "level=INFO", "ZooKeeper session recovered before timeout")
	link.Cut()
	link.Expire(t)
	log.await(t, "level=ERROR", "ZooKeeper session recovery timed out")
	link.Heal()
	log.await(t, "level=ERROR", "ZooKeeper session expired")
	poll.Until(t, "a session", func() bool { return c.Session().Valid })
	if c.Endpoint() != link.Addr() {
		t.Errorf("endpoint %s", c.Endpoint())
	}
}

// recorder keeps a log.
type recorder struct {
	mu   sync.Mutex
	text strings.Builder
}

func (r *recorder) Write(b []byte) (int, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.text.Write(b)
}

// await waits for a line that contains all texts.
func (r *recorder) await(t *testing.T, texts ...string) {
	t.Helper()
	poll.Until(t, strings.Join(texts, " ")+" in the log", func() bool {
		r.mu.Lock()
		defer r.mu.Unlock()
		for line := range strings.Lines(r.text.String()) {
			found := true
			for _, text := range texts {
				found = found && strings.Contains(line, text)
			}
			if found {
				return true
			}
		}
		return false
	})
}

// TestReplaceAnswerLost: when the service has replaced a node's data, but the
// answer is lost, the call does not report it as another client's.
func TestReplaceAnswerLost(t *testing.T) {
	need.CI(t)
	t.Parallel()
	server := zktest.Start(t)
	link := zktest.NewLink(t, server.Addr())
	c, other := open(t, link.Addr(), 10*time.Second, quiet), open(t, server.Addr(), 10*time.Second, quiet)
	for _, deleted := range []bool{false, true} {
		if _, err := other.Create(t.Context(), "/n", []byte("old"), coord.Persistent); err != nil {
			t.Fatal(err)
		}
		link.Mute()
		result := make(chan error, 1)
		go func() {
			_, err := c.Replace(t.Context(), "/n", []byte("new"), 0)
			result <- err
		}()
		poll.Until(t, "the new data", func() bool {
			n, err := other.Get(t.Context(), "/n")
			return err == nil && string(n.Data) == "new"
		})
		if deleted {
			if err := other.Delete(t.Context(), "/n"); err != nil {
				t.Fatal(err)
			}
		}
		link.Cut()
		link.Heal()
		if err := <-result; !errors.Is(err, coord.ErrUncertain) {
			t.Errorf("deleted: %v, error %v", deleted, err)
		}
		if err := other.Delete(t.Context(), "/n"); err != nil {
			t.Fatal(err)
		}
	}
}

func TestLockAnswerLost(t *testing.T) {
	need.CI(t)
	t.Parallel()
	server := zktest.Start(t)
	link := zktest.NewLink(t, server.Addr())
	c, other := open(t, link.Addr(), 10*time.Second, quiet), open(t, server.Addr(), 10*time.Second, quiet)
	if err := coord.CreateDirs(t.Context(), other, "/lock"); err != nil {
		t.Fatal(err)
	}
	nodes := func() int {
		names, _ := other.Children(t.Context(), "/lock")
		return len(names)
	}

	link.MuteAtCreate()
	result := make(chan error, 1)
	go func() {
		_, err := coord.NewLock(c, "/lock").RLock(t.Context(), coord.NoLimit)
		result <- err
	}()
	poll.Until(t, "the lock's node", func() bool { return nodes() == 1 })
	link.Cut()
	link.Heal()
	if err := <-result; err != nil || nodes() != 1 {
		t.Errorf("%d nodes, error %v", nodes(), err)
	}
}

// TestBadServersInList: a client skips a server that refuses connections and
// one that does not answer.
func TestBadServersInList(t *testing.T) {
	need.CI(t)
	t.Parallel()
	badServersInList(t)
}

func BenchmarkGoalBadServersInList(b *testing.B) { badServersInList(b) }

func badServersInList(t testing.TB) {
	server := zktest.Start(t)
	silent, err := net.Listen("tcp", "127.0.0.1:0") // its backlog accepts
	if err != nil {
		t.Fatal(err)
	}
	defer silent.Close()
	hosts := "127.0.0.1:1," + silent.Addr().String() + "," + server.Addr()
	began := time.Now()
	c := open(t, hosts, 6*time.Second, quiet)
	if c.Endpoint() != server.Addr() {
		t.Errorf("connected to %s", c.Endpoint())
	}
	goal.Time(t, "connecting to ZooKeeper past two bad servers", time.Since(began), 5*time.Second)
}

// TestCloseWithoutService: Close returns soon even if the service does not
// answer.
func TestCloseWithoutService(t *testing.T) {
	need.CI(t)
	t.Parallel()
	closeWithoutService(t)
}

func BenchmarkGoalCloseWithoutService(b *testing.B) { closeWithoutService(b) }

func closeWithoutService(t testing.TB) {
	server := zktest.Start(t)
	gone := open(t, server.Addr(), 5*time.Second, quiet)
	hanging := open(t, server.Addr(), 5*time.Second, quiet)
	waiting := make(chan error, 1)
	server.Pause(t)
	go func() {
		_, err := hanging.Children(context.Background(), "/")
		waiting <- err
	}()
	began := time.Now()
	hanging.Close()
	if err := <-waiting; !errors.Is(err, coord.ErrClosed) {
		t.Errorf("a call that waited: %v", err)
	}
	server.Kill(t)
	gone.Close()
	goal.Time(t, "closing two clients of a ZooKeeper that does not answer", time.Since(began), 8*time.Second)
}

// TestAbandonedWatches: watches without subscribers do not accumulate.
func TestAbandonedWatches(t *testing.T) {
	need.CI(t)
	server := zktest.Start(t)
	c := open(t, server.Addr(), 10*time.Second, quiet)
	for range 50 {
		ctx, cancel := context.WithCancel(t.Context())
		<-c.Watch(ctx, "/some")
		cancel()
	}
	// After a new connection there is none.
	poll.Until(t, "at most one watch at the server", func() bool {
		answer, err := server.Ask("wchs")
		return err == nil && (strings.Contains(answer, "Total watches:1\n") || strings.Contains(answer, "Total watches:0\n"))
	})
}

// TestLockWatches: waiting for a lock leaves no watches on the server, although
// each attempt watches another node.
func TestLockWatches(t *testing.T) {
	need.CI(t)
	server := zktest.Start(t)
	first, second := open(t, server.Addr(), 10*time.Second, quiet), open(t, server.Addr(), 10*time.Second, quiet)
	if err := coord.CreateDirs(t.Context(), first, "/lock"); err != nil {
		t.Fatal(err)
	}
	holder, next := coord.NewLock(first, "/lock"), coord.NewLock(second, "/lock")
	waiting := make(chan struct{}, 1)
	next.Waiting = func() { waiting <- struct{}{} }
	for range 20 {
		if ok, err := holder.TryLock(t.Context()); !ok || err != nil {
			t.Fatal(ok, err)
		}
		got := make(chan error, 1)
		go func() {
			_, err := next.Lock(t.Context(), coord.NoLimit)
			got <- err
		}()
		<-waiting
		if err := holder.Unlock(t.Context()); err != nil {
			t.Fatal(err)
		}
		if err := <-got; err != nil {
			t.Fatal(err)
		}
		if err := next.Unlock(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
	poll.Until(t, "no watch at the server", func() bool {
		answer, err := server.Ask("wchs")
		return err == nil && strings.Contains(answer, "Total watches:0\n")
	})
}

// An attempt on a lock that is canceled at any moment leaves no node, which would exclude all others for good.
func TestCanceledLockLeavesNoNode(t *testing.T) {
	need.CI(t)
	c := open(t, zktest.Start(t).Addr(), 10*time.Second, quiet)
	if err := coord.CreateDirs(t.Context(), c, "/lock"); err != nil {
		t.Fatal(err)
	}
	lock := coord.NewLock(c, "/lock")
	for i := range 100 {
		ctx, cancel := context.WithTimeout(t.Context(), time.Duration(i)*20*time.Microsecond)
		_, _ = lock.Lock(ctx, coord.NoLimit) // either result will do
		cancel()
		if err := errors.Join(lock.Unlock(t.Context()), lock.Clean(t.Context())); err != nil {
			t.Fatal(err)
		}
		// This needs as many requests as the canceled creation, so that is done afterwards.
		if _, err := c.Create(t.Context(), fmt.Sprint("/after", i), nil, coord.Ephemeral); err != nil {
			t.Fatal(err)
		}
		poll.Until(t, "the lock has no node", func() bool {
			names, err := c.Children(t.Context(), "/lock")
			return err == nil && len(names) == 0
		})
	}
}
