package integration

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/jubatus/jubatus-go/internal/testkit/need"
	"github.com/jubatus/jubatus-go/internal/testkit/poll"
	"github.com/jubatus/jubatus-go/internal/testkit/zktest"
)

// Every block of the README works when pasted into a new shell, in order, and
// prints what the README shows.
func TestReadme(t *testing.T) {
	need.System(t)
	need.Shell(t)
	t.Parallel()
	if !ownNetwork(t) { // its ports are free there
		return
	}
	machines := startNetwork(t, 3).machines
	bin := t.TempDir() // without the program, which the README installs
	for _, m := range machines {
		m.bin = bin
	}
	docs, err := filepath.Abs("../docs")
	if err != nil {
		t.Fatal(err)
	}
	if err := os.Symlink(docs, filepath.Join(machines[0].dir, "docs")); err != nil {
		t.Fatal(err)
	}

	text := read(t, "README.md")
	var output, etcdctl, zookeeper string
	for _, block := range regexp.MustCompile("(?s)```sh\n(.*?)```").FindAllStringSubmatch(text, -1) {
		switch commands := block[1]; {
		case strings.Contains(commands, "etcdctl"):
			etcdctl += commands
		case strings.Contains(commands, "--zookeeper"):
			zookeeper += commands
		default:
			output += followReadme(t, machines, commands)
		}
	}
	answer := regexp.MustCompile("(?s)```json\n(.*?)```").FindStringSubmatch(text)[1]
	for _, want := range []string{answer, "iris answers, with 3 servers", "https://"} {
		pattern := strings.ReplaceAll(regexp.QuoteMeta(want), "…", ".*") // as in the manual
		if !regexp.MustCompile(pattern).MatchString(output) {
			t.Errorf("the commands do not answer %q:\n%s", want, output)
		}
	}

	t.Run("python", func(t *testing.T) {
		need.Tools(t, "python3")
		client, err := filepath.Abs("../rpc/python")
		if err != nil {
			t.Fatal(err)
		}
		program := regexp.MustCompile("(?s)```python\n(.*?)```").FindStringSubmatch(text)[1]
		if got := machines[0].run(t, "env", "PYTHONPATH="+client, "python3", "-B", "-c", program); strings.TrimSpace(got) != "setosa" {
			t.Errorf("the program prints %q", got)
		}
	})
	t.Run("etcdctl", func(t *testing.T) {
		need.Tools(t, "etcdctl")
		keys := machines[0].paste(t, etcdctl)
		for _, m := range machines {
			if !strings.Contains(keys, "/iris/nodes/"+m.ip+"_") {
				t.Errorf("etcdctl lists no server on %s:\n%s", m.ip, keys)
			}
		}
	})
	t.Run("zookeeper", func(t *testing.T) {
		ensemble := forward(t, zktest.Start(t).Addr())
		machines[0].paste(t, strings.ReplaceAll(zookeeper, "localhost:2181", ensemble))
		poll.Until(t, "the proxy reaches the server", func() bool {
			return strings.Contains(machines[0].paste(t, "curl localhost:9190/v1/iris/get_config"), "petal_width")
		})
	})
}

// followReadme runs the commands of a block on the first machine, and the one
// that joins a cluster on all others. It returns their output.
func followReadme(t *testing.T, machines []*machine, block string) (output string) {
	t.Helper()
	const join = "--join ADDRESS/TOKEN"
	first := machines[0]
	for command := range strings.Lines(block) {
		switch {
		case strings.HasPrefix(command, "go test "): // which is running
		case strings.HasPrefix(command, "go "):
			cmd := exec.CommandContext(t.Context(), "bash", "-c", command)
			cmd.Dir, cmd.Env = "..", append(os.Environ(), "GOBIN="+first.bin, "XDG_STATE_HOME="+first.dir)
			if out, err := cmd.CombinedOutput(); err != nil {
				t.Fatalf("%s%v\n%s", command, err, out)
			}
		case strings.Contains(command, join):
			for i, m := range machines[1:] {
				printed := nextMachine.FindAllStringSubmatch(output, -1)
				if len(printed) != i+1 {
					t.Fatalf("%d machines have printed %d join commands:\n%s", i+1, len(printed), output)
				}
				output += m.paste(t, strings.Replace(command, join, printed[i][1], 1))
			}
		default:
			output += first.paste(t, command)
		}
	}
	return output
}

// paste runs commands in a new shell, and returns their output. All must succeed.
func (m *machine) paste(t *testing.T, commands string) string {
	t.Helper()
	return m.run(t, "bash", "-euo", "pipefail", "-c", commands)
}

// awaitDaemon waits for a server that is not a child process and stops it after
// the test.
func (s *server) awaitDaemon(t *testing.T) (pid int) {
	t.Helper()
	s.process = &process{done: make(chan struct{})}
	s.await(t)
	pid, err := strconv.Atoi(statusOf(t, s)["pid"])
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = syscall.Kill(pid, syscall.SIGKILL) // fails if it has ended by itself
		poll.Until(t, "the server has ended", func() bool { return namespace(pid) == "" })
	})
	return pid
}
