package cluster

import (
	"context"
	"fmt"
	"net"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/etcd"
	"github.com/jubatus/jubatus-go/integration/internal/harness"
	"github.com/jubatus/jubatus-go/integration/testkit/goal"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/integration/testkit/poll"
	"github.com/jubatus/jubatus-go/integration/testkit/porttest"
)

// sessionTimeout is for scenarios in which many sessions expire. A busy machine can exceed it, so
// other tests keep the default, and wait until a killed server's nodes are deleted.
const sessionTimeout = 2 * time.Second

// expiring are the options of such a process.
var expiring = []string{"-Z", harness.Seconds(sessionTimeout)}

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
	g := harness.StartGroup(t, location, harness.ClusterConfig, 3)
	if !strings.Contains(g.Servers[0].Out.String(), "hosting a slot") {
		t.Fatal("the first server does not host the slot")
	}
	s := &harness.Service{Open: func(ctx context.Context) (coord.Coordinator, error) {
		return etcd.Open(ctx, etcd.Config{Endpoints: []string{ensemble}, Logger: harness.SilentLog()})
	}}
	c := s.Tree(t)
	session := c.Session().ID
	owners := g.Owners(t, c)

	trainAndMix(t, g)
	x := startQuestions(t, g.Proxy.Addr, g.Name, 4)
	x.moreAnalyzed(t, 200)
	for i := range 2 {
		began := time.Now()
		harness.Kill(t, g.Servers[i].Program)
		poll.Until(t, "the coordination answers", func() bool {
			ctx, cancel := context.WithTimeout(t.Context(), 5*time.Second)
			defer cancel()
			_, err := c.Get(ctx, coord.ConfigPath("classifier", g.Name))
			return err == nil
		})
		goal.Time(t, "the coordination answers after its host was killed", time.Since(began), time.Second)
		x.moreAnalyzed(t, 1000)
	}

	// Sessions take ten seconds to expire. In a plain go test, other packages get the processors meanwhile.
	x.slow.Store(!need.Exhaustive())

	// Only the sessions of the killed servers end.
	g.AwaitExpiry(t, c, g.Servers[0])
	g.AwaitExpiry(t, c, g.Servers[1])
	if now := g.Owners(t, c); now[2] != owners[2] || c.Session().ID != session {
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
func trainAndMix(t testing.TB, g *harness.Group) {
	t.Helper()
	x := startTraffic(t, g.Proxy.Addr, g.Name, 2)
	x.more(t, 20)
	verify(t, []*traffic{x}, g.Proxy.Addr, g.Name, g.Servers[0])
}

// The coordination service is stopped for several times the session timeout. No
// process ends, calls are answered, and all processes register again. Then a
// server's process is suspended until its session expires.
func TestOutage(t *testing.T) {
	need.CI(t)
	t.Parallel()
	for name, begin := range harness.Services {
		t.Run(name, func(t *testing.T) {
			s := begin(t)
			g := harness.StartGroup(t, slices.Concat(s.Location, expiring), harness.ClusterConfig, 3)
			c := s.Tree(t)
			g.Complete(t, c)
			x := startTraffic(t, g.Proxy.Addr, g.Name, 4)
			x.more(t, 50)

			s.Stop()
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
			g.Alive(t)
			s.Start()
			g.Complete(t, c)
			x.more(t, 50)
			verify(t, []*traffic{x}, g.Proxy.Addr, g.Name, g.Servers[0])

			before := g.Owners(t, c)
			harness.Signal(t, g.Servers[1], syscall.SIGSTOP)
			poll.Until(t, "the suspended server's session has ended", func() bool { return g.Owners(t, c)[1] == "" })
			harness.Signal(t, g.Servers[1], syscall.SIGCONT)
			g.Complete(t, c)
			g.Alive(t)
			if after := g.Owners(t, c); after[1] == before[1] || after[0] != before[0] {
				t.Errorf("sessions %q, before %q", after, before)
			}
			x = startTraffic(t, g.Proxy.Addr, g.Name, 2)
			x.more(t, 50)
			x.end()
			g.Servers[1].Mix(t)
			g.Same(t)
		})
	}
}

// Several processes start on a machine at once, and exactly one of them hosts
// the slot.
func TestStartTogether(t *testing.T) {
	need.CI(t)
	t.Parallel()
	ensemble := fmt.Sprint("127.0.0.1:", porttest.Reserve(t, 2))
	dir := t.TempDir()
	config := harness.WriteFile(t, "config.json", harness.ClusterConfig)
	var all []*harness.Server
	for range 4 {
		s := &harness.Server{Addr: porttest.Addr(t)}
		host, port, _ := net.SplitHostPort(s.Addr)
		s.Program = harness.Launch(t, "jubaclassifier", "-b", host, "-p", port, "-n", "test", "-f", config,
			"--cluster", ensemble, "--coord_dir", filepath.Join(dir, "coord"), "-d", dir)
		all = append(all, s)
	}
	hosts := 0
	for _, s := range all {
		s.Active(t)
		if strings.Contains(s.Out.String(), "hosting a slot") {
			hosts++
		}
	}
	if hosts != 1 {
		t.Errorf("%d hosts", hosts)
	}
	for _, s := range all { // when the host stops, another process takes over
		s.Stop(t)
	}
}

// A server whose configuration differs from the cluster's names both.
func TestOtherConfig(t *testing.T) {
	t.Parallel()
	s := harness.StartEmbedded(t)
	g := harness.StartGroup(t, s.Location, harness.ClusterConfig, 1)
	other := harness.WriteFile(t, "other.json", strings.Replace(harness.ClusterConfig, "1.0", "2.0", 1))
	args := append([]string{"-b", "127.0.0.1", "-n", g.Name, "-f", other, "-p", strings.TrimPrefix(porttest.Addr(t), "127.0.0.1:")}, s.Location...)
	code, stdout, _ := harness.RunProgram(t, "", "jubaclassifier", args...)
	if code != 1 || !strings.Contains(stdout, "config file differs from the cluster's config") ||
		!strings.Contains(stdout, other) || !strings.Contains(stdout, "/jubatus/config/classifier/test") {
		t.Errorf("code %d, stdout:\n%s", code, stdout)
	}
	// Only the text differs.
	same := g.Server(t, porttest.Addr(t), "-f", harness.WriteFile(t, "same.json", strings.ReplaceAll(harness.ClusterConfig, ":", " : ")))
	same.Active(t)
}

// A server whose node is deleted stops cleanly, and no call through the proxy
// fails.
func TestDeletedNode(t *testing.T) {
	need.CI(t)
	t.Parallel()
	for name, begin := range harness.Services {
		t.Run(name, func(t *testing.T) {
			s := begin(t)
			g := harness.StartGroup(t, s.Location, harness.ClusterConfig, 2)
			c := s.Tree(t)
			x := startTraffic(t, g.Proxy.Addr, g.Name, 2)
			x.more(t, 50)
			if err := c.Delete(t.Context(), coord.NodePath("classifier", g.Name, g.Servers[0].ID(t))); err != nil {
				t.Fatal(err)
			}
			if code := g.Servers[0].Exit(t); code != 0 {
				t.Errorf("exit code %d", code)
			}
			if !strings.Contains(g.Servers[0].Out.String(), "was deleted, preparing for finish") {
				t.Error("it does not log the reason")
			}
			x.more(t, 50)
			verify(t, []*traffic{x}, g.Proxy.Addr, g.Name)
		})
	}
}

// Invalid lists are reported at once, and missing services after the timeout.
func TestNoService(t *testing.T) {
	t.Parallel()
	unused := porttest.Addr(t)
	config := harness.WriteFile(t, "config.json", harness.ClusterConfig)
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
			code, stdout, stderr := harness.RunProgram(t, "", "jubaclassifier", append(test.args, "-n", "x", "-f", config, "-b", "127.0.0.1", "-p", port, "-Z", "1")...)
			if code != 1 || !strings.Contains(stdout+stderr, test.want) {
				t.Errorf("code %d, stdout %s, stderr %s", code, stdout, stderr)
			}
			code, stdout, stderr = harness.RunProgram(t, "", "jubaclassifier_proxy", append(test.args, "-b", "127.0.0.1", "-p", port, "-Z", "1")...)
			if code != 1 || !strings.Contains(stdout+stderr, test.want) {
				t.Errorf("proxy: code %d, stdout %s, stderr %s", code, stdout, stderr)
			}
		})
	}
}
