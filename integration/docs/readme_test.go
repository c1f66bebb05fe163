package docs

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/integration/internal/harness"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/integration/testkit/poll"
	"github.com/jubatus/jubatus-go/integration/testkit/shelltest"
	"github.com/jubatus/jubatus-go/integration/testkit/zktest"
)

// Every block of the README works when pasted into a new bash or zsh, in order, and
// prints what the README shows.
func TestReadme(t *testing.T) {
	need.System(t)
	need.Shell(t)
	t.Parallel()
	shelltest.Each(t, testReadme)
}

func testReadme(t *testing.T, s shelltest.Shell) {
	if !harness.OwnNetwork(t) { // its ports are free there
		return
	}
	machines := harness.StartNetwork(t, 3).Machines
	bin := t.TempDir() // without the program, which the README installs
	for _, m := range machines {
		m.Bin = bin
	}
	docs := harness.Path("docs")
	if err := os.Symlink(docs, filepath.Join(machines[0].Dir, "docs")); err != nil {
		t.Fatal(err)
	}

	text := harness.ReadFile(t, "README.md")
	var output, etcdctl, zookeeper string
	for _, block := range blocksOf(text) {
		switch {
		case block.language == "console":
			for _, step := range stepsOf(block.text) {
				if printed := paste(t, s, machines[0], step.command); !sameOutput(printed, step.output, block.comment) {
					t.Errorf("%s\nsays\n%s\nwant\n%s", step.command, printed, step.output)
				}
			}
		case block.language != "sh":
		case strings.Contains(block.text, "etcdctl"):
			etcdctl += block.text
		case strings.Contains(block.text, "--zookeeper"):
			zookeeper += block.text
		default:
			output = followReadme(t, s, machines, block.text, output)
		}
	}
	for _, want := range []string{"nothing was lost", "tickets answers, with 3 servers", "https://"} {
		if !strings.Contains(output, want) {
			t.Errorf("the commands do not answer %q:\n%s", want, output)
		}
	}

	t.Run("python", func(t *testing.T) {
		need.Tools(t, "python3")
		client := harness.Path("rpc/python")
		program := regexp.MustCompile("(?s)```python\n(.*?)```").FindStringSubmatch(text)[1]
		if got := machines[0].Run(t, "env", "PYTHONPATH="+client, "python3", "-B", "-c", program); strings.TrimSpace(got) != "shipping" {
			t.Errorf("the program prints %q", got)
		}
	})
	t.Run("etcdctl", func(t *testing.T) {
		need.Tools(t, "etcdctl")
		keys := paste(t, s, machines[0], etcdctl)
		for _, m := range machines {
			if !strings.Contains(keys, "/tickets/nodes/"+m.IP+"_") {
				t.Errorf("etcdctl lists no server on %s:\n%s", m.IP, keys)
			}
		}
	})
	t.Run("zookeeper", func(t *testing.T) {
		ensemble := harness.Forward(t, zktest.Start(t).Addr())
		paste(t, s, machines[0], strings.ReplaceAll(zookeeper, "localhost:2181", ensemble))
		poll.Until(t, "the proxy reaches the server", func() bool {
			return strings.Contains(paste(t, s, machines[0], "curl localhost:9190/v1/tickets/get_config"), "queue")
		})
	})
}

// followReadme runs the commands of a block on the first machine, and the one
// that joins a cluster on all others. It appends their output to that of the earlier blocks.
func followReadme(t *testing.T, s shelltest.Shell, machines []*harness.Machine, block, output string) string {
	t.Helper()
	const join = "--join ADDRESS/TOKEN"
	first := machines[0]
	for command := range strings.Lines(block) {
		switch {
		case strings.HasPrefix(command, "go test "): // which is running
		case strings.HasPrefix(command, "go "):
			cmd := exec.CommandContext(t.Context(), s.Name, s.Options...)
			cmd.Dir, cmd.Env = harness.Path("."), append(os.Environ(), "GOBIN="+first.Bin, "XDG_STATE_HOME="+first.Dir)
			printed, err := shelltest.Paste(cmd, command)
			if err != nil {
				t.Fatalf("%s%v\n%s", command, err, printed)
			}
			output += printed
		case strings.Contains(command, join):
			for i, m := range machines[1:] {
				printed := harness.NextMachine.FindAllStringSubmatch(output, -1)
				if len(printed) != i+1 {
					t.Fatalf("%d machines have printed %d join commands:\n%s", i+1, len(printed), output)
				}
				output += paste(t, s, m, inTerminal(t, strings.Replace(command, join, printed[i][1], 1)))
			}
		default:
			output += paste(t, s, first, inTerminal(t, command))
		}
	}
	return output
}

// paste runs commands in a new shell, and returns their output. All must succeed.
func paste(t *testing.T, s shelltest.Shell, m *harness.Machine, commands string) string {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), harness.Timeout)
	defer cancel()

	output, err := shelltest.Paste(m.Command(ctx, s.Name, s.Options...), commands)
	if err != nil {
		t.Fatalf("%s: %s: %v\n%s", m.IP, commands, err, output)
	}
	return output
}
