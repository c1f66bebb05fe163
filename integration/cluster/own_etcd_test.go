package cluster

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/etcd"
	"github.com/jubatus/jubatus-go/integration/internal/harness"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/integration/testkit/poll"
	"github.com/jubatus/jubatus-go/integration/testkit/porttest"
)

// loginSetup has the arguments of etcdctl that add a user who may only use the keys of Jubatus, and require a login.
var loginSetup = [][]string{
	{"user", "add", "root:admin"}, {"user", "add", "jubatus:secret"}, {"role", "add", "jubatus"}, {"user", "grant-role", "jubatus", "jubatus"},
	{"role", "grant-permission", "jubatus", "--prefix", "readwrite", "/jubatus"},
	{"role", "grant-permission", "jubatus", "--prefix", "readwrite", "/.jubatus"},
	{"auth", "enable"},
}

// ownEtcd starts an etcd server with the users of loginSetup.
func ownEtcd(t *testing.T) *harness.Service {
	need.Tools(t, "etcd", "etcdctl")
	addr, peer := porttest.Addr(t), "http://"+porttest.Addr(t)
	server := &harness.Program{Done: make(chan struct{})}
	server.Cmd = exec.Command("etcd", "--data-dir", filepath.Join(t.TempDir(), "etcd"), "--bcrypt-cost", "4",
		"--listen-client-urls", "http://"+addr, "--advertise-client-urls", "http://"+addr,
		"--listen-peer-urls", peer, "--initial-advertise-peer-urls", peer, "--initial-cluster", "default="+peer)
	server.Stdout, server.Stderr = &server.Out, &server.Out
	server.Launch(t)
	etcdctl := func(args ...string) *exec.Cmd {
		return exec.Command("etcdctl", append([]string{"--endpoints", addr}, args...)...)
	}
	poll.Until(t, "etcd answers", func() bool { return etcdctl("endpoint", "health").Run() == nil })
	for _, args := range loginSetup {
		if out, err := etcdctl(args...).CombinedOutput(); err != nil {
			t.Fatalf("etcdctl %v: %v\n%s", args, err, out)
		}
	}
	return &harness.Service{
		Location: []string{"--cluster", addr, "--coord_slot", "none"},
		Open: func(ctx context.Context) (coord.Coordinator, error) {
			return etcd.Open(ctx, etcd.Config{Endpoints: []string{addr}, User: "jubatus", Password: "secret", Logger: harness.SilentLog()})
		},
	}
}

func TestOwnEtcdWithPassword(t *testing.T) {
	need.System(t)
	t.Parallel()
	s := ownEtcd(t)
	s.AwaitCheck(t, 1, "JUBATUS_ETCD_USER")
	harness.Setenv(t, "JUBATUS_ETCD_USER=jubatus:secret")
	g := harness.StartEngines(t, s, "graph", savedGraph.config, 2, true)
	c := g.Proxy.Client(t, g.Name)
	savedGraph.learn(c, 0)
	savedGraph.learn(c, 1)
	g.Servers[0].Mix(t)
	before := savedGraph.answers(c)
	s.AwaitCheck(t, 0, "nothing is wrong")
	file := filepath.Join(t.TempDir(), "backup.tar")
	s.Tool(t, "backup", file)
	c.Do("clear")
	s.Tool(t, "load", file)
	equal(t, "graph", before, savedGraph.answers(c))

	harness.Setenv(t)
	hosted := harness.StartEmbeddedAfter(t, func(location []string) { (&harness.Service{Location: location}).Tool(t, "restore", file) })
	if config, err := coord.ReadConfig(t.Context(), hosted.Tree(t), "graph", g.Name); string(config) != savedGraph.config {
		t.Errorf("the restored configuration is %q, %v", config, err)
	}
}

// A process that cannot write to the directory of its member says so, and hosts the member after a repair.
func TestUnwritableMemberDirectory(t *testing.T) {
	if runtime.GOOS != "linux" {
		need.Missing(t, "the /sys of Linux, in which not even root can write")
	}
	t.Parallel()
	dir := filepath.Join(t.TempDir(), "link")
	if err := os.Symlink("/sys", dir); err != nil {
		t.Fatal(err)
	}
	s := &harness.Server{Addr: porttest.Addr(t)}
	_, port, _ := strings.Cut(s.Addr, ":")
	s.Program = harness.Launch(t, "jubastat_proxy", "-b", "127.0.0.1", "-p", port, "-Z", harness.Seconds(harness.Timeout),
		"--cluster", fmt.Sprint("127.0.0.1:", porttest.Reserve(t, 2)), "--coord_dir", dir)
	reported := regexp.MustCompile("ERROR .*" + regexp.QuoteMeta(dir))
	poll.Until(t, "an error names the directory", func() bool { return reported.MatchString(s.Out.String()) })
	if err := errors.Join(os.Symlink(t.TempDir(), dir+".new"), os.Rename(dir+".new", dir)); err != nil {
		t.Fatal(err)
	}
	poll.Until(t, "the proxy has registered", func() bool { return strings.Contains(s.Out.String(), "RPC server startup") })
	s.Stop(t)
}
