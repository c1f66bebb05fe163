package cluster

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/etcd"
	"github.com/jubatus/jubatus-go/integration/internal/harness"
	"github.com/jubatus/jubatus-go/integration/testkit/certtest"
	"github.com/jubatus/jubatus-go/integration/testkit/goal"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/integration/testkit/poll"
	"github.com/jubatus/jubatus-go/integration/testkit/porttest"
	"github.com/jubatus/jubatus-go/rpc/access/cert"
)

// etcdTrio is a user's own etcd of three members, with TLS and a password.
type etcdTrio struct {
	t       testing.TB
	certs   string // the folder of the members, and of their clients
	members []*etcdMember
}

type etcdMember struct {
	name, client, peer, metrics, data string
	process                           *harness.Program
}

func startEtcdTrio(t testing.TB) *etcdTrio {
	need.Tools(t, "etcd", "etcdctl")
	e := &etcdTrio{t: t, certs: certtest.New(t).Issue(t, "etcd", cert.Node)}
	for _, name := range []string{"a", "b", "c"} {
		e.members = append(e.members, &etcdMember{
			name: name, client: porttest.Addr(t), peer: "http://" + porttest.Addr(t), metrics: "http://" + porttest.Addr(t),
			data: filepath.Join(t.TempDir(), "etcd"),
		})
	}
	e.start()

	poll.Until(t, "etcd answers", func() bool { return e.etcdctl("endpoint", "health").Run() == nil })
	for _, args := range loginSetup {
		e.run(e.etcdctl(args...))
	}
	return e
}

func (e *etcdTrio) file(name string) string { return filepath.Join(e.certs, name) }

func (e *etcdTrio) clients() (addrs []string) {
	for _, m := range e.members {
		addrs = append(addrs, m.client)
	}
	return addrs
}

// identity returns the options that a member and the restore of its data have in common.
func (e *etcdTrio) identity(m *etcdMember) []string {
	var all []string
	for _, other := range e.members {
		all = append(all, other.name+"="+other.peer)
	}
	return []string{"--name", m.name, "--data-dir", m.data, "--initial-advertise-peer-urls", m.peer, "--initial-cluster", strings.Join(all, ",")}
}

// start starts the members. They take snapshots of their logs so often that a restart makes them forget their tokens.
func (e *etcdTrio) start() {
	for _, m := range e.members {
		m.process = &harness.Program{Done: make(chan struct{})}
		m.process.Cmd = exec.Command("etcd", append(e.identity(m), "--snapshot-count", "10", "--bcrypt-cost", "7",
			"--listen-client-urls", "https://"+m.client, "--advertise-client-urls", "https://"+m.client,
			"--listen-peer-urls", m.peer, "--listen-metrics-urls", m.metrics,
			"--cert-file", e.file(cert.CertFile), "--key-file", e.file(cert.KeyFile))...)
		m.process.Stdout, m.process.Stderr = &m.process.Out, &m.process.Out
		m.process.Launch(e.t)
	}
}

func (e *etcdTrio) kill() {
	for _, m := range e.members {
		harness.Kill(e.t, m.process)
	}
}

func (e *etcdTrio) etcdctl(args ...string) *exec.Cmd {
	return exec.Command("etcdctl", append([]string{"--endpoints", "https://" + e.members[0].client, "--cacert", e.file(cert.AuthorityFile)}, args...)...)
}

func (e *etcdTrio) run(cmd *exec.Cmd) {
	e.t.Helper()
	if out, err := cmd.CombinedOutput(); err != nil {
		e.t.Fatalf("%v: %v\n%s", cmd.Args, err, out)
	}
}

// restore replaces the data of the stopped members.
func (e *etcdTrio) restore(snapshot string) {
	tool := "etcdctl"
	if _, err := exec.LookPath("etcdutl"); err == nil { // from etcd 3.6 on, only this can do it
		tool = "etcdutl"
	}
	for _, m := range e.members {
		if err := os.RemoveAll(m.data); err != nil {
			e.t.Fatal(err)
		}
		e.run(exec.Command(tool, slices.Concat([]string{"snapshot", "restore", snapshot}, e.identity(m))...))
	}
}

var loginMetric = regexp.MustCompile(`(?m)^grpc_server_handled_total\{grpc_code="OK",grpc_method="Authenticate".* (\d+)$`)

// logins returns how many have succeeded since the members have started.
func (e *etcdTrio) logins() (total int) {
	for _, m := range e.members {
		answer, err := http.Get(m.metrics + "/metrics")
		if err != nil {
			e.t.Fatal(err)
		}
		text, _ := io.ReadAll(answer.Body) // an incomplete text lacks the metric
		answer.Body.Close()

		if found := loginMetric.FindSubmatch(text); found != nil {
			n, _ := strconv.Atoi(string(found[1]))
			total += n
		}
	}
	return total
}

// graphServers is how many servers use the etcd in recoverFromEtcdFaults.
const graphServers = 3

// recoverFromEtcdFaults restarts an etcd, and then restores it from a snapshot. After each fault, it reports how long
// the servers have taken to create ids again, and how often they have logged in.
func recoverFromEtcdFaults(t testing.TB, report func(fault string, took time.Duration, logins int)) {
	e := startEtcdTrio(t)
	harness.Setenv(t, "JUBATUS_ETCD_USER=jubatus:secret")
	config := harness.WriteFile(t, "config.json", savedGraph.config)
	var addrs []string
	for range graphServers {
		addr := porttest.Addr(t)
		_, port, _ := strings.Cut(addr, ":")
		harness.Launch(t, "jubagraph", "-b", "127.0.0.1", "-p", port, "-n", "g", "-f", config, "-d", t.TempDir(),
			"--cluster", strings.Join(e.clients(), ","), "--coord_slot", "none", "--tls", e.certs)
		addrs = append(addrs, addr)
	}
	awaitIDs := func() {
		for _, addr := range addrs {
			poll.Until(t, addr+" creates a node", func() bool {
				ctx, cancel := context.WithTimeout(t.Context(), time.Second)
				defer cancel()
				_, err := harness.CallOnce(ctx, addr, "create_node", "g")
				return err == nil
			})
		}
	}
	awaitIDs()

	snapshot := filepath.Join(t.TempDir(), "snapshot")
	for _, fault := range []string{"restart", "restore"} {
		// The log grows beyond its length after a restore, and beyond the last login by more than a snapshot.
		e.advance(100)
		e.run(e.etcdctl("--user", "root:admin", "snapshot", "save", snapshot))
		e.kill()
		if fault == "restore" {
			e.restore(snapshot)
		}

		e.start()
		began := time.Now()
		awaitIDs()
		report(fault, time.Since(began), e.logins())
	}
}

// advance adds entries to the members' log.
func (e *etcdTrio) advance(entries int) {
	certs, err := cert.Open(e.certs)
	if err != nil {
		e.t.Fatal(err)
	}
	s := harness.Service{Open: func(ctx context.Context) (coord.Coordinator, error) {
		return etcd.Open(ctx, etcd.Config{Endpoints: e.clients(), TLS: certs, User: "jubatus", Password: "secret", Logger: harness.SilentLog()})
	}}
	c := s.Tree(e.t)
	defer c.Close()

	for range entries {
		if err := c.Delete(e.t.Context(), "/jubatus/nothing"); err != nil {
			e.t.Fatal(err)
		}
	}
}

func TestOwnEtcdRestartsAndIsRestored(t *testing.T) {
	need.System(t)
	t.Parallel()
	recoverFromEtcdFaults(t, func(fault string, took time.Duration, logins int) {
		t.Logf("after the %s: %d logins in %v", fault, logins, took)

		// A process can log in at each member while they elect a leader.
		if logins == 0 || logins > 3*graphServers {
			t.Errorf("after the %s, %d processes have logged in %d times", fault, graphServers, logins)
		}
	})
}

func BenchmarkGoalOwnEtcdRecovery(b *testing.B) {
	recoverFromEtcdFaults(b, func(fault string, took time.Duration, _ int) {
		goal.Time(b, fmt.Sprintf("calls work after the %s of an own etcd", fault), took, 10*time.Second)
	})
}
