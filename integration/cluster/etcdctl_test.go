package cluster

import (
	"context"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/integration/internal/harness"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/integration/testkit/poll"
)

// keyKinds returns a pattern for each key in the tables of docs/internals/keys.md.
func keyKinds(t *testing.T) (kinds []*regexp.Regexp) {
	placeholder := regexp.MustCompile(`[A-Z][A-Z0-9]+`)
	for _, row := range regexp.MustCompile("(?m)^\\| `(/[^`]+)`").FindAllStringSubmatch(harness.ReadFile(t, "docs/internals/keys.md"), -1) {
		pattern := strings.ReplaceAll(regexp.QuoteMeta(row[1]), "PATH", ".+")
		kinds = append(kinds, regexp.MustCompile("^"+placeholder.ReplaceAllString(pattern, "[^/]+")+"$"))
	}
	return kinds
}

// operatorShell returns a function that runs a script with arguments, and with the variables of "jubatus cert show".
// All scripts have the same directory.
func operatorShell(t *testing.T) func(script string, args ...string) (string, error) {
	dir := t.TempDir()
	export := regexp.MustCompile(`(?m)^export .*\n`).FindString(harness.ExpectOutput(t, 0, "export", "cert", "show"))
	return func(script string, args ...string) (string, error) {
		ctx, cancel := context.WithTimeout(t.Context(), harness.Timeout)
		defer cancel()
		cmd := exec.CommandContext(ctx, "sh", append([]string{"-ec", export + script, "sh"}, args...)...)
		cmd.Dir = dir
		cmd.Env = append(harness.Environment(t), "no_proxy=*", "PATH="+filepath.Dir(harness.Binary(t))+":"+os.Getenv("PATH"))
		out, err := cmd.CombinedOutput()
		return string(out), err
	}
}

// Models survive the commands of docs/etcd.md, an attempt to delete and overwrite each kind of key, and a restart.
func TestEtcdctl(t *testing.T) {
	need.System(t)
	need.Tools(t, "sh", "grep", "curl", "etcdctl")
	if runtime.GOOS != "linux" {
		need.Missing(t, "the loopback addresses of Linux")
	}
	t.Parallel()
	machines := []*harness.LocalMachine{harness.StartLocalMachine(t)}
	machines = append(machines, harness.JoinLocalMachine(t, "127.0.0.2"), harness.JoinLocalMachine(t, "127.0.0.3"))
	poll.Until(t, "three members vote", func() bool { return strings.Count(harness.ExpectOutput(t, 0, "", "machine", "list"), " voter") == 3 })
	s, arow := machines[0], harness.WriteFile(t, "arow.json", harness.ClusterConfig)
	harness.ExpectOutput(t, 0, "with 3 servers", "model", "create", "mail", "--type", "classifier")
	harness.ExpectOutput(t, 0, "learns from", "model", "try", "mail", "--config", arow)
	harness.ExpectOutput(t, 0, "answers", "model", "create", "news", "--type", "classifier", "--servers", "1")
	harness.ExpectOutput(t, 0, "answers", "model", "create", "links", "--type", "graph", "--servers", "1")
	harness.ExpectOutput(t, 0, "", "token", "add", "--role", "admin", "--name", "kept")
	harness.ExpectOutput(t, 0, "", "token", "add", "--role", "admin", "--name", "removed")
	harness.ExpectOutput(t, 0, "", "token", "remove", "removed")
	s.Answers(t, "/v1/mail/train", harness.TwoExamples, http.StatusOK, "2")
	s.Answers(t, "/v1/links/create_node", "[]", http.StatusOK, `"1"`)

	shell := operatorShell(t)
	must := func(script string, args ...string) string {
		t.Helper()
		out, err := shell(script, args...)
		if err != nil {
			t.Fatalf("%s %q: %v\n%s", script, args, err, out)
		}
		return out
	}
	checkSays := func(part string) {
		t.Helper()
		poll.Until(t, "check says "+part, func() bool { out, _ := shell("jubatus cluster check"); return strings.Contains(out, part) })
	}
	blocks := regexp.MustCompile("(?s)```sh\n(.*?)```").FindAllStringSubmatch(harness.ReadFile(t, "docs/etcd.md"), -1)
	inspect, restore, force := blocks[0][1], blocks[2][1], blocks[3][1]
	if out := must(inspect); !strings.Contains(out, "etcd_server_has_leader 1") || strings.Count(out, "is healthy") != 3 {
		t.Errorf("the metrics or a member are missing:\n%.3000s", out)
	}

	edits := [][]string{{"del", "--prefix", "/jubatus"}, {"del", "--prefix", "/.jubatus"}, {"del", "--from-key", ""}}
	kinds, examples := keyKinds(t), map[int]string{}
	for key := range strings.FieldsSeq(must(`etcdctl get --from-key "" --keys-only`)) {
		kind := slices.IndexFunc(kinds, func(k *regexp.Regexp) bool { return k.MatchString(key) })
		if kind < 0 {
			t.Errorf("docs/internals/keys.md does not list %s", key)
		}
		examples[kind] = key
	}
	if len(examples) < 25 {
		t.Errorf("only %d of %d kinds of keys exist", len(examples), len(kinds))
	}
	for _, key := range examples {
		edits = append(edits, []string{"put", key, "garbage"}, []string{"put", key, ""}, []string{"put", key, harness.ClusterConfig}, []string{"del", "--prefix", key})
		if strings.Contains(key, "/nodes/") {
			must(`etcdctl del "$1"`, key) // which restarts the server
		} else {
			edits = append(edits, []string{"del", key})
		}
	}
	for _, edit := range edits {
		if out, err := shell(`etcdctl "$@"`, edit...); err == nil || !strings.Contains(out, "are read-only") {
			t.Errorf("etcdctl %q: %s", edit, out)
		}
	}
	if out, err := shell(`printf '\ndel /jubatus/models\n\n\n' | etcdctl txn`); err == nil || !strings.Contains(out, "are read-only") {
		t.Errorf("etcdctl txn: %s", out)
	}
	must(force)
	must("etcdctl put /notes hello; etcdctl del /notes")

	restartAll(t, machines)
	checkSays("nothing is wrong")
	s.Answers(t, "/v1/mail/get_labels", "", http.StatusOK, `{"ham":1,"spam":1}`)
	s.Answers(t, "/v1/links/get_node", `"1"`, http.StatusOK, "property")

	// The snapshot has the earlier configuration of news, with which a restart would empty it.
	harness.ExpectOutput(t, 0, "new configuration", "model", "update", "news", "--config", arow, "--yes")
	s.Answers(t, "/v1/news/train", harness.TwoExamples, http.StatusOK, "2")
	must(restore)
	checkSays("jubatus model update news --config")
	harness.ExpectOutput(t, 0, "keeps what it has learned", "model", "update", "news", "--config", arow)
	checkSays("nothing is wrong")
	s.Answers(t, "/v1/news/get_labels", "", http.StatusOK, `{"ham":1,"spam":1}`)
}

// restartAll stops some machines, and starts them again when none runs.
func restartAll(t *testing.T, machines []*harness.LocalMachine) {
	for _, m := range machines {
		if err := m.Process.Signal(os.Interrupt); err != nil {
			t.Fatal(err)
		}
	}
	for _, m := range machines {
		m.Exit(t)
	}
	for _, m := range machines {
		m.Start(t)
	}
}

// An external etcd accepts edits, so running processes restore their keys, or check names the remedy.
func TestEtcdctlOnOwnEtcd(t *testing.T) {
	need.System(t)
	t.Parallel()
	s := ownEtcd(t)
	harness.Setenv(t, "JUBATUS_ETCD_USER=jubatus:secret")
	g := harness.StartEngines(t, s, "graph", savedGraph.config, 1, true)
	server, tree := g.Servers[0], s.Tree(t)
	c := g.Proxy.Client(t, g.Name)
	savedGraph.learn(c, 0)
	savedGraph.learn(c, 1)
	server.Mix(t)
	learned := savedGraph.answers(c)

	etcdctl := func(args ...string) {
		t.Helper()
		harness.RunTool(t, "etcdctl", append([]string{"--endpoints", s.Location[1], "--user", "root:admin"}, args...)...)
	}
	own := coord.NodePath("graph", g.Name, server.ID(t))
	for _, key := range []string{
		own, coord.ActivePath("graph", g.Name, server.ID(t)), coord.RingPath("graph", g.Name) + "/" + coord.VirtualNodes(server.ID(t))[0],
		coord.ProxyPath("graph", g.Proxy.ID(t)), coord.IDPath("graph", g.Name), coord.ConfigPath("graph", g.Name),
	} {
		before, err := tree.Get(t.Context(), key)
		if err != nil {
			t.Fatal(err)
		}
		edits := [][]string{{"put", key, "garbage"}, {"put", key, ""}}
		if key != own {
			edits = append(edits, []string{"del", key})
		}
		for _, edit := range edits {
			etcdctl(edit...)
			poll.Until(t, fmt.Sprint("the key returns after ", edit), func() bool {
				now, err := tree.Get(t.Context(), key)
				return err == nil && now.Owner == before.Owner && string(now.Data) == string(before.Data)
			})
		}
	}
	lock := coord.MasterLockPath("graph", g.Name)
	for _, key := range []string{lock + "/wlock_0000000000", "/.jubatus/sequence" + lock, coord.LowWaterMarkPath("graph", g.Name)} {
		etcdctl("put", key, "garbage")
		s.AwaitCheck(t, 1, "etcdctl del "+key)
		etcdctl("del", key)
		s.AwaitCheck(t, 0, "nothing is wrong")
	}
	etcdctl("del", "--prefix", coord.Root)
	server.Exit(t)
	server = g.Start(t, "jubagraph", server.Addr, "-n", g.Name, "-d", t.TempDir())
	server.Active(t)
	s.AwaitCheck(t, 0, "nothing is wrong")
	equal(t, "graph", learned, savedGraph.answers(server.Client(t, g.Name)))
}
