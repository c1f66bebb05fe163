package integration

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/etcd"
	"github.com/jubatus/jubatus-go/coord/zookeeper"
	"github.com/jubatus/jubatus-go/internal/testkit/goal"
	"github.com/jubatus/jubatus-go/internal/testkit/need"
	"github.com/jubatus/jubatus-go/internal/testkit/poll"
	"github.com/jubatus/jubatus-go/internal/testkit/porttest"
	"github.com/jubatus/jubatus-go/internal/testkit/zktest"
	"github.com/jubatus/jubatus-go/rpc"
)

// sessionTimeout is for scenarios in which many sessions expire. A busy machine can exceed it, so
// other tests keep the default, and wait until a killed server's nodes are deleted.
const sessionTimeout = 2 * time.Second

// expiring are the options of such a process.
var expiring = []string{"-Z", seconds(sessionTimeout)}

// service is a coordination service that a test can stop.
type service struct {
	location []string // the options of processes that only use it
	open     func(ctx context.Context) (coord.Coordinator, error)
	stop     func() // kills it
	start    func() // starts it again with its data
}

// services starts a service of either kind.
var services = map[string]func(testing.TB) *service{
	"cluster":   embedded,
	"zookeeper": external,
}

// embedded starts an ensemble of one slot, hosted by a process that is not part
// of the test otherwise.
func embedded(t testing.TB) *service { return embeddedAfter(t, func([]string) {}) }

// embeddedAfter is like embedded, but first calls prepare with the options of a process that hosts
// the slot.
func embeddedAfter(t testing.TB, prepare func(location []string)) *service {
	t.Helper()
	ensemble := fmt.Sprint("127.0.0.1:", porttest.Reserve(t, 2))
	location := []string{"--cluster", ensemble, "--coord_dir", filepath.Join(t.TempDir(), "coord")}
	prepare(location)
	keeper := porttest.Addr(t)
	var host *process
	s := &service{location: []string{"--cluster", ensemble, "--coord_slot", "none"}}
	s.start = func() {
		t.Helper()
		_, port, _ := strings.Cut(keeper, ":")
		host = launch(t, "jubastat_proxy", append(location, "-b", "127.0.0.1", "-p", port)...)
		(&server{process: host, addr: keeper}).await(t)
	}
	s.stop = func() { kill(t, host) }
	s.open = func(ctx context.Context) (coord.Coordinator, error) {
		return etcd.Open(ctx, etcd.Config{Endpoints: []string{ensemble}, Logger: silence()})
	}
	s.start()
	return s
}

// external starts a ZooKeeper server.
func external(t testing.TB) *service {
	t.Helper()
	return serviceOf(t, zktest.Start(t))
}

func serviceOf(t testing.TB, z *zktest.Server) *service {
	return &service{
		location: []string{"--zookeeper", z.Addr()},
		stop:     func() { z.Kill(t) },
		start:    func() { z.Restart(t) },
		open: func(ctx context.Context) (coord.Coordinator, error) {
			return zookeeper.Open(ctx, zookeeper.Config{Hosts: z.Addr(), Logger: silence()})
		},
	}
}

func silence() *slog.Logger { return slog.New(slog.NewTextHandler(io.Discard, nil)) }

// kill kills a process.
func kill(t testing.TB, p *process) {
	t.Helper()
	if err := p.Process.Kill(); err != nil {
		t.Fatal(err)
	}
	<-p.done
}

// tree returns a client of the service.
func (s *service) tree(t testing.TB) coord.Coordinator {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), timeout)
	defer cancel()
	c, err := s.open(ctx)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { c.Close() })
	return c
}

// group is a proxy and servers of a cluster of classifiers on 127.0.0.1.
type group struct {
	name     string
	location []string
	proxy    *server
	servers  []*server
}

// startGroup starts n servers and a proxy. The servers have their configuration
// in a file, and further options.
func startGroup(t testing.TB, location []string, config string, n int, options ...string) *group {
	t.Helper()
	g := &group{name: "test", location: location}
	path := writeFile(t, "config.json", config)
	for range n {
		g.servers = append(g.servers, g.server(t, porttest.Addr(t), append([]string{"-f", path}, options...)...))
	}
	g.proxy = g.start(t, "jubaclassifier_proxy", porttest.Addr(t))
	for _, s := range g.servers {
		s.active(t)
	}
	return g
}

// server starts a server of the group.
func (g *group) server(t testing.TB, addr string, options ...string) *server {
	t.Helper()
	dir := t.TempDir()
	s := g.start(t, "jubaclassifier", addr, append([]string{"-n", g.name, "-d", dir}, options...)...)
	s.dir = dir
	return s
}

// start starts a process of the group.
func (g *group) start(t testing.TB, program, addr string, options ...string) *server {
	t.Helper()
	host, port, _ := strings.Cut(addr, ":")
	args := append([]string{"-b", host, "-p", port}, g.location...)
	if strings.HasSuffix(program, "_proxy") {
		// The default of 10 s would limit the CPU time of a call, such as one with many images.
		args = append(args, "-I", seconds(timeout))
	}
	s := &server{process: launch(t, program, longTimeout(append(args, options...))...), addr: addr}
	s.await(t)
	return s
}

func seconds(d time.Duration) string { return fmt.Sprint(int(d.Seconds())) }

// active waits until the server logs that it is active.
func (s *server) active(t testing.TB) {
	t.Helper()
	poll.Until(t, "the server is active", func() bool {
		select {
		case <-s.done:
			t.Fatalf("the server has ended:\n%s", s.out.String())
		default:
		}
		return strings.Contains(s.out.String(), "active created: ")
	})
}

// id returns the server's identity in the tree.
func (s *server) id(t testing.TB) coord.Identity {
	t.Helper()
	id, err := coord.ParseIdentity(strings.Replace(s.addr, ":", "_", 1))
	if err != nil {
		t.Fatal(err)
	}
	return id
}

// owners returns the sessions of the servers' nodes, empty for missing nodes.
func (g *group) owners(t testing.TB, c coord.Coordinator) []string {
	t.Helper()
	owners := make([]string, len(g.servers))
	for i, s := range g.servers {
		node, err := c.Get(t.Context(), coord.NodePath("classifier", g.name, s.id(t)))
		if err != nil && !errors.Is(err, coord.ErrNoNode) {
			t.Fatal(err)
		}
		owners[i] = node.Owner
	}
	return owners
}

// awaitExpiry waits until the session of a killed server has ended.
func (g *group) awaitExpiry(t testing.TB, c coord.Coordinator, killed *server) {
	t.Helper()
	i := slices.Index(g.servers, killed)
	poll.Until(t, "the killed server's node is deleted", func() bool { return g.owners(t, c)[i] == "" })
}

// complete waits until all servers are active in the tree, and their
// configuration is locked by each.
func (g *group) complete(t testing.TB, c coord.Coordinator) {
	t.Helper()
	poll.Until(t, "all servers are in the tree", func() bool {
		for _, path := range []string{
			coord.NodesPath("classifier", g.name), coord.ActivesPath("classifier", g.name), coord.ConfigLockPath("classifier", g.name),
		} {
			ctx, cancel := context.WithTimeout(t.Context(), time.Second)
			names, err := c.Children(ctx, path)
			cancel()
			if err != nil || len(names) != len(g.servers) {
				return false
			}
		}
		return true
	})
}

// mix makes the servers mix.
func (s *server) mix(t testing.TB) {
	t.Helper()
	c, err := rpc.Dial(t.Context(), s.addr, timeout)
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	if _, err := c.CallArgs(t.Context(), "do_mix"); err != nil {
		t.Fatal(err)
	}
}

// While clients call, the server that hosts the cluster's coordination is
// killed, and then another one. No call fails, no session is lost, and the
// coordination answers again.
func TestKilledServers(t *testing.T) {
	t.Parallel()
	killedServers(t)
}

func BenchmarkGoalKilledServers(b *testing.B) { killedServers(b) }

func killedServers(t testing.TB) {
	ensemble := fmt.Sprint("127.0.0.1:", porttest.Reserve(t, 2))
	location := []string{"--cluster", ensemble, "--coord_dir", filepath.Join(t.TempDir(), "coord")}
	g := startGroup(t, location, clusterConfig, 3)
	if !strings.Contains(g.servers[0].out.String(), "hosting a slot") {
		t.Fatal("the first server does not host the slot")
	}
	s := &service{open: func(ctx context.Context) (coord.Coordinator, error) {
		return etcd.Open(ctx, etcd.Config{Endpoints: []string{ensemble}, Logger: silence()})
	}}
	c := s.tree(t)
	session := c.Session().ID
	owners := g.owners(t, c)

	trainAndMix(t, g)
	x := startQuestions(t, g.proxy.addr, g.name, 4)
	x.moreAnalyzed(t, 200)
	for i := range 2 {
		began := time.Now()
		kill(t, g.servers[i].process)
		poll.Until(t, "the coordination answers", func() bool {
			ctx, cancel := context.WithTimeout(t.Context(), 5*time.Second)
			defer cancel()
			_, err := c.Get(ctx, coord.ConfigPath("classifier", g.name))
			return err == nil
		})
		goal.Time(t, "the coordination answers after its host was killed", time.Since(began), time.Second)
		x.moreAnalyzed(t, 1000)
	}
	// Only the sessions of the killed servers end.
	g.awaitExpiry(t, c, g.servers[0])
	g.awaitExpiry(t, c, g.servers[1])
	if now := g.owners(t, c); now[2] != owners[2] || c.Session().ID != session {
		t.Errorf("sessions were lost: %q, before %q", now, owners)
	}
	x.end()
	if n := x.failed.Load(); n > 0 {
		t.Errorf("%d of %d calls failed, the last with %v", n, x.analyzed.Load(), x.last.Load())
	}
	t.Logf("%d calls", x.analyzed.Load())
}

// trainAndMix trains through the proxy and mixes, so that every server can
// classify.
func trainAndMix(t testing.TB, g *group) {
	t.Helper()
	x := startTraffic(t, g.proxy.addr, g.name, 2)
	x.more(t, 20)
	verify(t, []*traffic{x}, g.proxy.addr, g.name, g.servers[0])
}

// The coordination service is stopped for several times the session timeout. No
// process ends, calls are answered, and all processes register again. Then a
// server's process is suspended until its session expires.
func TestOutage(t *testing.T) {
	need.CI(t)
	t.Parallel()
	for name, begin := range services {
		t.Run(name, func(t *testing.T) {
			s := begin(t)
			g := startGroup(t, slices.Concat(s.location, expiring), clusterConfig, 3)
			c := s.tree(t)
			g.complete(t, c)
			x := startTraffic(t, g.proxy.addr, g.name, 4)
			x.more(t, 50)

			s.stop()
			outage := time.NewTimer(3 * sessionTimeout)
			defer outage.Stop()
			for waiting := true; waiting; {
				select {
				case <-outage.C:
					waiting = false
				default:
					x.more(t, 50)
				}
			}
			g.alive(t)
			s.start()
			g.complete(t, c)
			x.more(t, 50)
			verify(t, []*traffic{x}, g.proxy.addr, g.name, g.servers[0])

			before := g.owners(t, c)
			signal(t, g.servers[1], syscall.SIGSTOP)
			poll.Until(t, "the suspended server's session has ended", func() bool { return g.owners(t, c)[1] == "" })
			signal(t, g.servers[1], syscall.SIGCONT)
			g.complete(t, c)
			g.alive(t)
			if after := g.owners(t, c); after[1] == before[1] || after[0] != before[0] {
				t.Errorf("sessions %q, before %q", after, before)
			}
			x = startTraffic(t, g.proxy.addr, g.name, 2)
			x.more(t, 50)
			x.end()
			g.servers[1].mix(t)
			g.same(t)
		})
	}
}

// alive demands that no process has ended.
func (g *group) alive(t testing.TB) {
	t.Helper()
	for _, s := range append([]*server{g.proxy}, g.servers...) {
		select {
		case <-s.done:
			t.Fatalf("%s has ended", s.addr)
		default:
		}
	}
}

// same demands that all servers have learned the same.
func (g *group) same(t testing.TB) {
	t.Helper()
	var first int64
	for i, s := range g.servers {
		c, err := rpc.Dial(t.Context(), s.addr, timeout)
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close()
		sum, err := labelSum(t.Context(), c, g.name)
		if err != nil {
			t.Fatal(err)
		}
		if i == 0 {
			first = sum
		}
		if sum != first || sum == 0 {
			t.Errorf("server %d has learned %d data, the first %d", i, sum, first)
		}
	}
}

func signal(t testing.TB, s *server, sig syscall.Signal) {
	t.Helper()
	if err := s.Process.Signal(sig); err != nil {
		t.Fatal(err)
	}
}

// Several processes start on a machine at once, and exactly one of them hosts
// the slot.
func TestStartTogether(t *testing.T) {
	t.Parallel()
	ensemble := fmt.Sprint("127.0.0.1:", porttest.Reserve(t, 2))
	dir := t.TempDir()
	config := writeFile(t, "config.json", clusterConfig)
	var all []*server
	for range 4 {
		s := &server{addr: porttest.Addr(t)}
		host, port, _ := net.SplitHostPort(s.addr)
		s.process = launch(t, "jubaclassifier", "-b", host, "-p", port, "-n", "test", "-f", config,
			"--cluster", ensemble, "--coord_dir", filepath.Join(dir, "coord"), "-d", dir)
		all = append(all, s)
	}
	hosts := 0
	for _, s := range all {
		s.active(t)
		if strings.Contains(s.out.String(), "hosting a slot") {
			hosts++
		}
	}
	if hosts != 1 {
		t.Errorf("%d hosts", hosts)
	}
	for _, s := range all { // when the host stops, another process takes over
		s.stop(t)
	}
}

// A server whose configuration differs from the cluster's names both.
func TestOtherConfig(t *testing.T) {
	t.Parallel()
	s := embedded(t)
	g := startGroup(t, s.location, clusterConfig, 1)
	other := writeFile(t, "other.json", strings.Replace(clusterConfig, "1.0", "2.0", 1))
	args := append([]string{"-b", "127.0.0.1", "-n", g.name, "-f", other, "-p", strings.TrimPrefix(porttest.Addr(t), "127.0.0.1:")}, s.location...)
	code, stdout, _ := result(t, "", "jubaclassifier", args...)
	if code != 1 || !strings.Contains(stdout, "config file differs from the cluster's config") ||
		!strings.Contains(stdout, other) || !strings.Contains(stdout, "/jubatus/config/classifier/test") {
		t.Errorf("code %d, stdout:\n%s", code, stdout)
	}
	// Only the text differs.
	same := g.server(t, porttest.Addr(t), "-f", writeFile(t, "same.json", strings.ReplaceAll(clusterConfig, ":", " : ")))
	same.active(t)
}

// A server whose node is deleted stops cleanly, and no call through the proxy
// fails.
func TestDeletedNode(t *testing.T) {
	t.Parallel()
	for name, begin := range services {
		t.Run(name, func(t *testing.T) {
			s := begin(t)
			g := startGroup(t, s.location, clusterConfig, 2)
			c := s.tree(t)
			x := startTraffic(t, g.proxy.addr, g.name, 2)
			x.more(t, 50)
			if err := c.Delete(t.Context(), coord.NodePath("classifier", g.name, g.servers[0].id(t))); err != nil {
				t.Fatal(err)
			}
			if code := g.servers[0].exit(t); code != 0 {
				t.Errorf("exit code %d", code)
			}
			if !strings.Contains(g.servers[0].out.String(), "was deleted, preparing for finish") {
				t.Error("it does not log the reason")
			}
			x.more(t, 50)
			verify(t, []*traffic{x}, g.proxy.addr, g.name)
		})
	}
}

// Invalid lists are reported at once, and missing services after the timeout.
func TestNoService(t *testing.T) {
	t.Parallel()
	unused := porttest.Addr(t)
	config := writeFile(t, "config.json", clusterConfig)
	port := strings.TrimPrefix(porttest.Addr(t), "127.0.0.1:")
	tests := []struct {
		name string
		args []string
		want string
	}{
		{"overlap", []string{"--cluster", "localhost:2379,localhost:2380"}, "this list works: localhost:2379,localhost:2381"},
		{"cluster", []string{"--cluster", unused, "--coord_slot", "none"}, "cannot connect zk in 1 sec: " + unused},
		{"zookeeper", []string{"--zookeeper", unused}, "cannot connect zk in 1 sec: " + unused},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			code, stdout, stderr := result(t, "", "jubaclassifier", append(test.args, "-n", "x", "-f", config, "-b", "127.0.0.1", "-p", port, "-Z", "1")...)
			if code != 1 || !strings.Contains(stdout+stderr, test.want) {
				t.Errorf("code %d, stdout %s, stderr %s", code, stdout, stderr)
			}
			code, stdout, stderr = result(t, "", "jubaclassifier_proxy", append(test.args, "-b", "127.0.0.1", "-p", port, "-Z", "1")...)
			if code != 1 || !strings.Contains(stdout+stderr, test.want) {
				t.Errorf("proxy: code %d, stdout %s, stderr %s", code, stdout, stderr)
			}
		})
	}
}
