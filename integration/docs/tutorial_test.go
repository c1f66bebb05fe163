package docs

import (
	"bytes"
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/jubatus/jubatus-go/integration/internal/harness"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/integration/testkit/poll"
	"github.com/jubatus/jubatus-go/integration/testkit/zktest"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// The distributed tutorial works word for word, on a machine with its own
// network where the addresses are free: with the embedded coordination service,
// and with ZooKeeper.
func TestTutorial(t *testing.T) {
	need.CI(t)
	need.Tools(t, "bash", "curl", "cut")
	t.Parallel()
	page := blocksOf(harness.ReadFile(t, "docs/tutorial.md"))
	if len(page) != 9 {
		t.Fatalf("the tutorial has %d blocks, want 9", len(page))
	}

	// The other blocks need an interactive shell, or download the original's script.
	// originalClient makes the same kinds of calls as that script.
	config := page[1]
	starts := page[2].text
	calls := page[3].text
	listing := page[6].text

	const cluster, zookeeper = "--cluster=localhost:2379", "--zookeeper=localhost:2181"
	for _, location := range []string{cluster, zookeeper} {
		name, _, _ := strings.Cut(location, "=")
		t.Run(strings.Trim(name, "-"), func(t *testing.T) {
			if !harness.OwnNetwork(t) {
				return
			}
			if location == zookeeper {
				zktest.StartAt(t, 2181)
			}
			s := &terminal{dir: t.TempDir(), bin: harness.StartNetwork(t, 0).Bin}
			if err := os.WriteFile(filepath.Join(s.dir, config.file), []byte(config.text), 0o600); err != nil {
				t.Fatal(err)
			}
			s.play(t, strings.ReplaceAll(starts, cluster, location))
			proxy := awaitTutorial(t)
			defer proxy.Close()
			s.play(t, calls)
			client(t, proxy)
			t.Run("original client", originalClient)
			t.Run("tree", func(t *testing.T) {
				if location == zookeeper {
					s.lists(t)
					return
				}
				need.Tools(t, "etcdctl")
				s.play(t, listing)
			})
		})
	}
}

// terminal is a user's shell on the machine 192.168.0.1.
type terminal struct{ dir, bin string }

// play enters the commands of a block, and compares their outputs.
func (s *terminal) play(t *testing.T, block string) {
	t.Helper()
	for _, step := range stepsOf(block) {
		if got := s.enter(t, step.command); strings.TrimSpace(got) != strings.TrimSpace(step.output) {
			t.Errorf("%s\nsays\n%s\nwant\n%s", step.command, got, step.output)
		}
	}
}

// enter runs a command. If it ends in &, it runs in the background until the
// test ends; otherwise it must succeed, and enter returns its output.
func (s *terminal) enter(t *testing.T, text string) string {
	t.Helper()
	text, background := strings.CutSuffix(strings.TrimSpace(text), "&")
	ctx, cancel := context.WithTimeout(context.Background(), harness.Timeout)
	cmd := exec.CommandContext(ctx, "bash", "-euc", text)
	if background {
		cmd = exec.Command("bash", "-euc", "exec "+text) // the test's end is not its end
	}
	cmd.Dir = s.dir
	cmd.Env = append(os.Environ(), "PATH="+s.bin+":"+os.Getenv("PATH"), "HOME="+s.dir, "XDG_STATE_HOME="+s.dir)
	var out, diag harness.LockedBuffer
	cmd.Stdout, cmd.Stderr = &out, &diag
	if !background {
		defer cancel()
		if err := cmd.Run(); err != nil {
			t.Fatalf("%s: %v\n%s%s", text, err, &out, &diag)
		}
		return out.String()
	}
	cancel()
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = cmd.Process.Signal(syscall.SIGTERM) // the exit code shows whether it was running
		if err := cmd.Wait(); err != nil {
			t.Errorf("%s: %v\n%s%s", text, err, &out, &diag)
		}
	})
	return ""
}

// lists checks the tree with ZooKeeper's own client.
func (s *terminal) lists(t *testing.T) {
	t.Helper()
	const cli = "/usr/share/zookeeper/bin/zkCli.sh"
	if _, err := os.Stat(cli); err != nil {
		need.Missing(t, err.Error())
	}
	ids := "[192.168.0.1_9180, 192.168.0.1_9181, 192.168.0.1_9182]"
	want := map[string]string{
		"/jubatus":                                        "[actors, config, jubaproxies, supervisors]",
		"/jubatus/actors/classifier/tutorial":             "[actives, config_lock, master_lock, nodes]",
		"/jubatus/jubaproxies/classifier":                 "[192.168.0.1_9198]",
		"/jubatus/actors/classifier/tutorial/nodes":       ids,
		"/jubatus/actors/classifier/tutorial/actives":     ids,
		"/jubatus/actors/classifier/tutorial/config_lock": "[rlock_0000000001, rlock_0000000002, rlock_0000000003]",
	}
	var script string
	for path := range want {
		script += "ls " + path + "\n"
	}
	script += "get /jubatus/config/classifier/tutorial\n"
	var out []byte
	poll.Until(t, "zkCli shows the tree", func() bool {
		cmd := exec.CommandContext(t.Context(), cli, "-server", "localhost:2181")
		cmd.Stdin = strings.NewReader(script)
		cmd.Dir = s.dir
		cmd.Env = append(os.Environ(), "ZOO_LOG_DIR="+s.dir)
		var err error
		if out, err = cmd.CombinedOutput(); err != nil {
			t.Fatalf("zkCli: %v\n%s", err, out)
		}
		for _, line := range want {
			if !bytes.Contains(out, []byte("\n"+line+"\n")) {
				t.Logf("%s", out)
				return false
			}
		}
		return true
	})
	if !bytes.Contains(out, []byte(harness.TutorialConfig)) {
		t.Errorf("the configuration is not what was written:\n%s", out)
	}
}

// awaitTutorial waits until the tutorial's servers are active, and returns a connection to their proxy.
func awaitTutorial(t *testing.T) *rpc.Client {
	t.Helper()
	var proxy *rpc.Client
	poll.Until(t, "the proxy answers", func() bool {
		var err error
		proxy, err = rpc.Dial(t.Context(), "localhost:9198", harness.Timeout)
		return err == nil
	})
	poll.Until(t, "all servers are active", func() bool {
		status, err := proxy.CallArgs(t.Context(), "get_status", "tutorial")
		if err != nil {
			return false // no server is active yet
		}
		r := mpack.NewReader(status)
		n, err := r.MapHeader()
		return err == nil && n == 3
	})
	return proxy
}

// client is a short version of the original's client for the tutorial: it trains
// with documents of two newsgroups and classifies others.
func client(t *testing.T, proxy *rpc.Client) {
	t.Helper()
	documents := map[string]string{
		"rec.motorcycles": "the bike has a new helmet and an engine",
		"sci.space":       "the rocket left its orbit around the moon",
	}
	for range 6 { // so that every server receives some of each
		for label, text := range documents {
			if _, err := proxy.Call(t.Context(), "train", harness.WithClusterName(t, "tutorial", harness.Labeled(label, []byte(text)))); err != nil {
				t.Fatal(err)
			}
		}
	}
	server, err := rpc.Dial(t.Context(), "localhost:9180", harness.Timeout)
	if err != nil {
		t.Fatal(err)
	}
	defer server.Close()
	if _, err := server.CallArgs(t.Context(), "do_mix"); err != nil {
		t.Fatal(err)
	}
	for range 6 { // whichever server it is
		for label, text := range map[string]string{"rec.motorcycles": "<b>helmet</b>", "sci.space": "orbit of a rocket"} {
			answer, err := proxy.Call(t.Context(), "classify", harness.WithClusterName(t, "tutorial", harness.Unlabeled([]byte(text))))
			if err != nil {
				t.Fatal(err)
			}
			if got := harness.BestLabel(t, answer); got != label {
				t.Errorf("%q belongs to %s, according to the cluster", text, got)
			}
		}
	}
}

// originalClient calls the tutorial's cluster with the original's Python package.
func originalClient(t *testing.T) {
	need.NoRace(t, "only the stage system installs the package")
	need.Tools(t, "/usr/bin/python3.11") // the package depends on a release of Tornado from 2018
	cmd := exec.CommandContext(t.Context(), "/usr/bin/python3.11", "-B", harness.Path("integration/testdata/original_client.py"))
	cmd.Env = append(os.Environ(), "PYTHONPATH="+need.Downloaded(t, "python-jubatus-1.1.0"))
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Errorf("%v\n%s", err, out)
	}
}
