package cluster

import (
	"fmt"
	"io/fs"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/etcd"
	"github.com/jubatus/jubatus-go/integration/internal/harness"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/integration/testkit/poll"
	"github.com/jubatus/jubatus-go/integration/testkit/porttest"
	"github.com/jubatus/jubatus-go/rpc/access/cert"
)

// These tests do not build an old release. They write its entry to the coordination service instead.
const (
	oldMachinePath = coord.Root + "/machines/old"
	oldRefusal     = "the machine old runs 1.9.0, and this release"
)

func connectOldMachine(t *testing.T, c coord.Coordinator) (disconnect func()) {
	t.Helper()
	if err := coord.CreateDirs(t.Context(), c, filepath.Dir(oldMachinePath)); err != nil {
		t.Fatal(err)
	}
	if _, err := c.Create(t.Context(), oldMachinePath, []byte(`{"release": "1.9.0"}`), coord.Persistent); err != nil {
		t.Fatal(err)
	}
	return func() {
		if err := c.Delete(t.Context(), oldMachinePath); err != nil {
			t.Fatal(err)
		}
	}
}

// treeOf returns a client of the coordination service that a machine with a directory hosts.
func treeOf(t *testing.T, m *harness.LocalMachine, dir string) coord.Coordinator {
	t.Helper()
	certs, err := cert.Open(filepath.Join(dir, "tls"))
	if err != nil {
		t.Fatal(err)
	}
	endpoint := "127.0.0.1:" + m.Options[slices.Index(m.Options, "--coord_port")+1]
	c, err := etcd.Open(t.Context(), etcd.Config{Endpoints: []string{endpoint}, TLS: certs, Logger: harness.SilentLog()})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { c.Close() })
	return c
}

// contentsOf returns the content of each file below a directory.
func contentsOf(t *testing.T, dir string) map[string]string {
	t.Helper()
	contents := map[string]string{}
	err := filepath.WalkDir(dir, func(path string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		content, err := os.ReadFile(path)
		contents[path] = string(content)
		return err
	})
	if err != nil || len(contents) == 0 {
		t.Fatalf("%s has %d files: %v", dir, len(contents), err)
	}
	return contents
}

// Beside a machine that is too old, commands are refused, and a node and its servers wait with their data unchanged.
// A new node hosts no member meanwhile. All continue once that machine has gone.
func TestNodesWaitBesideAnOldMachine(t *testing.T) {
	need.System(t)
	t.Parallel()
	dir := t.TempDir()
	node := harness.StartLocalMachine(t, "--dir", dir)
	harness.ExpectOutput(t, 0, "with 1 server", "model", "create", "m", "--type", "classifier")
	node.Teach(t, 20, "spam", "ham")
	backup := filepath.Join(t.TempDir(), "backup.tar")
	harness.ExpectOutput(t, 0, "saved", "cluster", "backup", backup)
	invitation := strings.Fields(harness.ExpectOutput(t, 0, "--join", "cert", "token"))[3]

	disconnect := connectOldMachine(t, treeOf(t, node, dir))
	harness.ExpectOutput(t, 1, oldRefusal, "model", "delete", "m", "--yes")
	harness.ExpectOutput(t, 1, oldRefusal, "cluster", "restore", "--force", backup)
	harness.ExpectOutput(t, 0, "1.9.0", "machine", "list")

	port := porttest.Reserve(t, 20)
	newcomer := harness.Launch(t, "jubatus", "up", "--address", "127.0.0.1", "--dir", t.TempDir(), "--join", invitation,
		"--gateway_port", "0", "--coord_port", strconv.Itoa(port), "--port", strconv.Itoa(port+2))
	newcomer.AwaitOutput(t, oldRefusal)
	if conn, err := net.Dial("tcp", fmt.Sprint("127.0.0.1:", port)); err == nil {
		conn.Close()
		t.Error("a new machine offers a member of etcd")
	}
	harness.Kill(t, newcomer)

	harness.Signal(t, &harness.Server{Program: node.Program}, syscall.SIGTERM)
	node.Exit(t)
	states := filepath.Join(dir, "coordination", "servers")
	before := contentsOf(t, states)

	restarted := harness.Launch(t, "jubatus", node.Options...)
	t.Cleanup(func() { // the agent stops its servers
		_ = restarted.Process.Signal(syscall.SIGINT) // it may have ended
		restarted.Exit(t)
	})
	poll.Until(t, "the agent and the server wait", func() bool {
		return strings.Count(restarted.Out.String(), "cannot start yet: "+oldRefusal) == 2
	})
	poll.Until(t, "the gateway listens", func() bool { status, _ := node.Request("/readyz", ""); return status != 0 })
	node.Answers(t, "/readyz", "", http.StatusServiceUnavailable, oldRefusal)
	harness.ExpectOutput(t, 1, oldRefusal, "health", node.Agent)
	if diff := cmp.Diff(before, contentsOf(t, states)); diff != "" {
		t.Errorf("the state directory has changed:\n%s", diff)
	}

	disconnect()
	poll.Until(t, "the model answers", func() bool {
		status, text := node.Request("/v1/m/get_labels", "")
		return status == http.StatusOK && strings.Contains(text, `"spam":10`)
	})
	poll.Until(t, "the gateway is ready", func() bool {
		status, _ := node.Request("/readyz", "")
		return status == http.StatusOK
	})
}

// The original's programs wait, too.
func TestProgramsWaitBesideAnOldMachine(t *testing.T) {
	need.System(t)
	t.Parallel()
	service := harness.StartEmbedded(t)
	tree := service.Tree(t)
	disconnect := connectOldMachine(t, tree)

	config := harness.WriteFile(t, "config.json", harness.RecommendedConfig("classifier"))
	directories := map[*harness.Program]string{}
	for dir, args := range map[string][]string{
		coord.NodesPath("classifier", "m"): {"jubaclassifier", "-n", "m", "-f", config},
		coord.ProxiesPath("classifier"):    {"jubaclassifier_proxy"},
		coord.Supervisors:                  {"jubavisor"},
	} {
		address := []string{"-b", "127.0.0.1", "-p", strconv.Itoa(porttest.Reserve(t, 1))}
		directories[harness.Launch(t, args[0], slices.Concat(args[1:], address, service.Location)...)] = dir
	}
	registered := func(dir string) bool {
		names, err := tree.Children(t.Context(), dir)
		return err == nil && len(names) > 0
	}

	for program, dir := range directories {
		program.AwaitOutput(t, oldRefusal)
		if registered(dir) {
			t.Errorf("%s has registered", program.Args[0])
		}
	}
	disconnect()
	for _, dir := range directories {
		poll.Until(t, "there is an entry in "+dir, func() bool { return registered(dir) })
	}
}
