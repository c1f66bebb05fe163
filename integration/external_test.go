package integration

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
	"github.com/jubatus/jubatus-go/internal/testkit/need"
	"github.com/jubatus/jubatus-go/internal/testkit/poll"
	"github.com/jubatus/jubatus-go/internal/testkit/porttest"
)

// ownEtcd starts an etcd server with authentication, and a user that may only use the keys of Jubatus.
// The test's processes get its password.
func ownEtcd(t *testing.T) *service {
	need.Tools(t, "etcd", "etcdctl")
	addr, peer := porttest.Addr(t), "http://"+porttest.Addr(t)
	server := &process{done: make(chan struct{})}
	server.Cmd = exec.Command("etcd", "--data-dir", filepath.Join(t.TempDir(), "etcd"), "--bcrypt-cost", "4",
		"--listen-client-urls", "http://"+addr, "--advertise-client-urls", "http://"+addr,
		"--listen-peer-urls", peer, "--initial-advertise-peer-urls", peer, "--initial-cluster", "default="+peer)
	server.Stdout, server.Stderr = &server.out, &server.out
	server.start(t)
	etcdctl := func(args ...string) *exec.Cmd {
		return exec.Command("etcdctl", append([]string{"--endpoints", addr}, args...)...)
	}
	poll.Until(t, "etcd answers", func() bool { return etcdctl("endpoint", "health").Run() == nil })
	for _, args := range [][]string{
		{"user", "add", "root:admin"}, {"user", "add", "jubatus:secret"}, {"role", "add", "jubatus"}, {"user", "grant-role", "jubatus", "jubatus"},
		{"role", "grant-permission", "jubatus", "--prefix", "readwrite", "/jubatus"},
		{"role", "grant-permission", "jubatus", "--prefix", "readwrite", "/.jubatus"},
		{"auth", "enable"},
	} {
		if out, err := etcdctl(args...).CombinedOutput(); err != nil {
			t.Fatalf("etcdctl %v: %v\n%s", args, err, out)
		}
	}
	return &service{
		location: []string{"--cluster", addr, "--coord_slot", "none"},
		open: func(ctx context.Context) (coord.Coordinator, error) {
			return etcd.Open(ctx, etcd.Config{Endpoints: []string{addr}, User: "jubatus", Password: "secret", Logger: silence()})
		},
	}
}

func TestOwnEtcdWithPassword(t *testing.T) {
	need.System(t)
	t.Parallel()
	s := ownEtcd(t)
	s.awaitCheck(t, 1, "JUBATUS_ETCD_USER")
	setenv(t, "JUBATUS_ETCD_USER=jubatus:secret")
	g := startEngines(t, s, "graph", savedGraph.config, 2, true)
	c := g.proxy.client(t, g.name)
	savedGraph.learn(c, 0)
	savedGraph.learn(c, 1)
	g.servers[0].mix(t)
	before := savedGraph.answers(c)
	s.awaitCheck(t, 0, "nothing is wrong")
	file := filepath.Join(t.TempDir(), "backup.tar")
	s.tool(t, "backup", file)
	c.do("clear")
	s.tool(t, "load", file)
	equal(t, "graph", before, savedGraph.answers(c))

	setenv(t)
	hosted := embeddedAfter(t, func(location []string) { (&service{location: location}).tool(t, "restore", file) })
	if config, err := coord.ReadConfig(t.Context(), hosted.tree(t), "graph", g.name); string(config) != savedGraph.config {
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
	s := &server{addr: porttest.Addr(t)}
	_, port, _ := strings.Cut(s.addr, ":")
	s.process = launch(t, "jubastat_proxy", "-b", "127.0.0.1", "-p", port, "-Z", seconds(timeout),
		"--cluster", fmt.Sprint("127.0.0.1:", porttest.Reserve(t, 2)), "--coord_dir", dir)
	reported := regexp.MustCompile("ERROR .*" + regexp.QuoteMeta(dir))
	poll.Until(t, "an error names the directory", func() bool { return reported.MatchString(s.out.String()) })
	if err := errors.Join(os.Symlink(t.TempDir(), dir+".new"), os.Rename(dir+".new", dir)); err != nil {
		t.Fatal(err)
	}
	poll.Until(t, "the proxy has registered", func() bool { return strings.Contains(s.out.String(), "RPC server startup") })
	s.stop(t)
}
