package cluster

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/integration/internal/harness"
	"github.com/jubatus/jubatus-go/integration/testkit/certtest"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/integration/testkit/poll"
	"github.com/jubatus/jubatus-go/integration/testkit/porttest"
	"github.com/jubatus/jubatus-go/integration/testkit/zktest"
	"github.com/jubatus/jubatus-go/rpc/access/cert"
)

// Members and their clients connect directly, although the environment names a web proxy that does not
// run. The machines need addresses of their own, because no proxy is ever used for loopback.
func TestWebProxyIsIgnored(t *testing.T) {
	need.System(t)
	t.Parallel()
	if !harness.OwnNetwork(t) {
		return
	}
	for _, name := range []string{"http_proxy", "https_proxy", "HTTP_PROXY", "HTTPS_PROXY"} {
		os.Setenv(name, "http://127.0.0.1:1") // this process runs no other test
	}
	os.Unsetenv("no_proxy")
	os.Unsetenv("NO_PROXY")
	x := harness.StartNetwork(t, 3)
	list := x.Machines[0].IP + "," + x.Machines[1].IP + "," + x.Machines[2].IP
	for _, m := range x.Machines {
		m.Start(t, "jubastat_proxy", "--cluster", list, "--insecure")
	}
	poll.Until(t, "nothing is wrong", func() bool {
		return x.Machines[0].Command(t.Context(), "jubatus", "cluster", "check", "--cluster", list).Run() == nil
	})
}

// The login and the certificates for ZooKeeper reach tools, daemons and the servers of an agent.
func TestSecuredZooKeeper(t *testing.T) {
	need.System(t)
	t.Parallel()
	const password = "open sesame"
	authority := certtest.New(t)
	_, addr := zktest.Installed(t).StartSecured(t, authority)
	dir := authority.Issue(t, "client", cert.Node)
	if err := os.WriteFile(filepath.Join(dir, "password"), []byte(password+"\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	harness.Setenv(t, "ZK="+addr, "JUBATUS_ZOOKEEPER_USER=app", "JUBATUS_ZOOKEEPER_PASSWORD_FILE=password",
		"JUBATUS_ZOOKEEPER_CA=ca.crt", "JUBATUS_ZOOKEEPER_CERT=tls.crt", "JUBATUS_ZOOKEEPER_KEY=tls.key")
	must := func(name string, args ...string) {
		t.Helper()
		p := harness.LaunchIn(t, dir, name, args...)
		if code := p.Exit(t); code != 0 || strings.Contains(p.Out.String(), password) {
			t.Fatalf("%s exits with %d:\n%s", name, code, p.Out.String())
		}
	}
	must("jubaconfig", "-c", "write", "-t", "classifier", "-n", "test", "-f", harness.WriteFile(t, "config.json", harness.ClusterConfig))
	data := t.TempDir()
	_, port, _ := strings.Cut(harness.AgentAddr(t), ":")
	agent := harness.LaunchIn(t, dir, "jubavisor", "-b", "127.0.0.1", "-p", port, "--state_dir", t.TempDir(), "--allow", data)
	poll.Until(t, "the agent has registered", func() bool { return strings.Contains(agent.Out.String(), "created: /jubatus/supervisors/") })
	must("jubactl", "-c", "start", "-s", "jubaclassifier", "-t", "classifier", "-n", "test", "-N", "1", "-D", data)
	defer must("jubactl", "-c", "stop", "-s", "jubaclassifier", "-t", "classifier", "-n", "test")

	proxy := &harness.Server{Addr: porttest.Addr(t)}
	_, port, _ = strings.Cut(proxy.Addr, ":")
	proxy.Program = harness.LaunchIn(t, dir, "jubaclassifier_proxy", "-b", "127.0.0.1", "-p", port)
	proxy.Await(t)
	c := proxy.Dial(t)
	poll.Until(t, "the agent's server answers", func() bool {
		status, err := c.CallArgs(t.Context(), "get_status", "test")
		if text := string(status) + proxy.Out.String() + agent.Out.String(); strings.Contains(text, password) {
			t.Fatalf("the password is in the status or the log:\n%s", text)
		}
		return err == nil
	})

	// A daemon finds the files, although it has another working directory.
	daemon := &harness.Server{Addr: porttest.Addr(t)}
	_, port, _ = strings.Cut(daemon.Addr, ":")
	must("jubaclassifier", "--daemon", "-n", "test", "-b", "127.0.0.1", "-p", port, "-d", data)
	daemon.AwaitDaemon(t)
}
