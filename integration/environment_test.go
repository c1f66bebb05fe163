package integration

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/internal/cert"
	"github.com/jubatus/jubatus-go/internal/testkit/certtest"
	"github.com/jubatus/jubatus-go/internal/testkit/need"
	"github.com/jubatus/jubatus-go/internal/testkit/poll"
	"github.com/jubatus/jubatus-go/internal/testkit/porttest"
	"github.com/jubatus/jubatus-go/internal/testkit/zktest"
)

// Members and their clients connect directly, although the environment names a web proxy that does not
// run. The machines need addresses of their own, because no proxy is ever used for loopback.
func TestWebProxyIsIgnored(t *testing.T) {
	need.System(t)
	t.Parallel()
	if !ownNetwork(t) {
		return
	}
	for _, name := range []string{"http_proxy", "https_proxy", "HTTP_PROXY", "HTTPS_PROXY"} {
		os.Setenv(name, "http://127.0.0.1:1") // this process runs no other test
	}
	os.Unsetenv("no_proxy")
	os.Unsetenv("NO_PROXY")
	x := startNetwork(t, 3)
	list := x.machines[0].ip + "," + x.machines[1].ip + "," + x.machines[2].ip
	for _, m := range x.machines {
		m.start(t, "jubastat_proxy", "--cluster", list, "--insecure")
	}
	poll.Until(t, "nothing is wrong", func() bool {
		return x.machines[0].command(t.Context(), "jubatus", "cluster", "check", "--cluster", list).Run() == nil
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
	setenv(t, "ZK="+addr, "JUBATUS_ZOOKEEPER_USER=app", "JUBATUS_ZOOKEEPER_PASSWORD_FILE=password",
		"JUBATUS_ZOOKEEPER_CA=ca.crt", "JUBATUS_ZOOKEEPER_CERT=tls.crt", "JUBATUS_ZOOKEEPER_KEY=tls.key")
	must := func(name string, args ...string) {
		t.Helper()
		p := launchIn(t, dir, name, args...)
		if code := p.exit(t); code != 0 || strings.Contains(p.out.String(), password) {
			t.Fatalf("%s exits with %d:\n%s", name, code, p.out.String())
		}
	}
	must("jubaconfig", "-c", "write", "-t", "classifier", "-n", "test", "-f", writeFile(t, "config.json", clusterConfig))
	data := t.TempDir()
	_, port, _ := strings.Cut(agentAddr(t), ":")
	agent := launchIn(t, dir, "jubavisor", "-b", "127.0.0.1", "-p", port, "--state_dir", t.TempDir(), "--allow", data)
	poll.Until(t, "the agent has registered", func() bool { return strings.Contains(agent.out.String(), "created: /jubatus/supervisors/") })
	must("jubactl", "-c", "start", "-s", "jubaclassifier", "-t", "classifier", "-n", "test", "-N", "1", "-D", data)
	defer must("jubactl", "-c", "stop", "-s", "jubaclassifier", "-t", "classifier", "-n", "test")

	proxy := &server{addr: porttest.Addr(t)}
	_, port, _ = strings.Cut(proxy.addr, ":")
	proxy.process = launchIn(t, dir, "jubaclassifier_proxy", "-b", "127.0.0.1", "-p", port)
	proxy.await(t)
	c := proxy.dial(t)
	poll.Until(t, "the agent's server answers", func() bool {
		status, err := c.CallArgs(t.Context(), "get_status", "test")
		if text := string(status) + proxy.out.String() + agent.out.String(); strings.Contains(text, password) {
			t.Fatalf("the password is in the status or the log:\n%s", text)
		}
		return err == nil
	})

	// A daemon finds the files, although it has another working directory.
	daemon := &server{addr: porttest.Addr(t)}
	_, port, _ = strings.Cut(daemon.addr, ":")
	must("jubaclassifier", "--daemon", "-n", "test", "-b", "127.0.0.1", "-p", port, "-d", data)
	daemon.awaitDaemon(t)
}
