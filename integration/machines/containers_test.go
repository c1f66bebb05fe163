package machines

import (
	"context"
	"crypto/rand"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/integration/internal/harness"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/integration/testkit/poll"
)

// containers are three nodes as in docs/deploy/compose.yaml. podman keeps everything in a directory of the test.
type containers struct {
	dir, secret string
	env         []string
}

var nodes = []string{"jubatus1", "jubatus2", "jubatus3"}

// buildImage builds docs/deploy/Containerfile. The Go of this machine replaces the first stage.
func buildImage(t *testing.T) *containers {
	t.Helper()
	dir, err := os.MkdirTemp("", "podman") // the paths of t.TempDir are too long for its sockets
	if err != nil {
		t.Fatal(err)
	}
	c := &containers{dir: dir, secret: rand.Text()}
	c.env = append(os.Environ(), "CGO_ENABLED=0",
		"CONTAINERS_STORAGE_CONF="+harness.WriteFile(t, "storage.conf", fmt.Sprintf("[storage]\ndriver = 'vfs'\ngraphroot = '%s/graph'\nrunroot = '%[1]s/run'\n", dir)),
		"CONTAINERS_CONF="+harness.WriteFile(t, "containers.conf", fmt.Sprintf(`
			[containers]
			default_ulimits = []
			log_driver = 'k8s-file'
			[engine]
			runtime = 'runc'
			cgroup_manager = 'cgroupfs'
			events_logger = 'file'
			lock_type = 'file'
			tmp_dir = '%s/tmp'
			[network]
			network_backend = 'netavark'
			network_config_dir = '%[1]s/networks'`, dir)))
	t.Cleanup(func() {
		for _, name := range nodes {
			if out, _ := c.command("podman", "logs", "--tail", "60", name).CombinedOutput(); t.Failed() { // the output has the error
				t.Logf("%s:\n%s", name, out)
			}
		}
		c.run(t, "podman", "rm", "--all", "--force", "--time", "0")
		c.run(t, "rm", "-rf", dir)
	})
	c.run(t, "mkdir", "-p", dir+"/build/out/data")
	c.run(t, "go", "build", "-C", harness.Path("."), "-trimpath", "-ldflags=-w", "-o", dir+"/build/out/jubatus", "./cmd/jubatus")
	_, last, _ := strings.Cut(harness.ReadFile(t, "docs/deploy/Containerfile"), "\nFROM scratch")
	c.run(t, "buildah", "build", "--build-context", "build="+dir+"/build", "--tag", "jubatus", "--file", harness.WriteFile(t, "Containerfile", "FROM scratch"+last), dir+"/build")
	c.run(t, "podman", "network", "create", "--internal", "--subnet", "10.89.7.0/24", "jubatus")
	return c
}

func (c *containers) command(name string, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(context.Background(), name, args...) // also during the test's cleanup
	cmd.Env = c.env
	return cmd
}

func (c *containers) run(t *testing.T, name string, args ...string) string {
	t.Helper()
	out, err := c.command(name, args...).CombinedOutput()
	if err != nil {
		t.Fatalf("%s %s: %v\n%s", name, args, err, out)
	}
	return string(out)
}

// create starts the containers, with addresses from a number on.
func (c *containers) create(t *testing.T, first int) {
	t.Helper()
	for i, name := range nodes {
		c.run(t, "podman", "run", "--detach", "--name", name, "--hostname", name, "--volume", name+":/data",
			"--network", "jubatus", "--ip", fmt.Sprint("10.89.7.", first+i), "--dns", "10.89.7.1",
			"--read-only", "--read-only-tmpfs=false", "--cap-drop", "all", "--memory", "256m", "--memory-swap", "256m", "--env", "JUBATUS_JOIN_SECRET="+c.secret,
			"jubatus", "up", "--cluster", strings.Join(nodes, ","), "--log_file", "-", "--plain", "127.0.0.0/8=none")
		if i == 0 {
			c.pinBridge(t)
		}
	}
	for _, name := range nodes {
		poll.Until(t, name+" is ready", func() bool { return c.command("podman", "exec", name, "jubatus", "health").Run() == nil })
	}
}

// pinBridge keeps the MAC address of the bridge, which exists while a container runs. Netavark 1.4 lets the bridge take
// the lowest address of its ports. A container then loses its DNS server for up to a minute when another one starts.
func (c *containers) pinBridge(t *testing.T) {
	t.Helper()
	name := strings.TrimSpace(c.run(t, "podman", "network", "inspect", "--format", "{{.NetworkInterface}}", "jubatus"))
	bridge, err := net.InterfaceByName(name)
	if err != nil {
		t.Fatal(err)
	}
	c.run(t, "ip", "link", "set", name, "address", bridge.HardwareAddr.String())
}

// call calls the model through the gateway of a node, with a call for each line of an input unless that is nil.
func (c *containers) call(node string, input io.Reader, args ...string) string {
	cmd := c.command("podman", append([]string{"exec", "--interactive", node, "jubatus", "call", node + ":9197", "mail"}, args...)...)
	cmd.Stdin = input
	out, _ := cmd.CombinedOutput() // the output has the error
	return string(out)
}

func (c *containers) awaitModel(t *testing.T) {
	t.Helper()
	awaitModel(t, func() ([]byte, error) {
		return c.command("podman", "exec", nodes[1], "jubatus", "model", "list", "--format", "json").Output()
	}, nodes...)
}

// TestContainers does not run in parallel. All containers together get the CPU share of one cgroup, while with
// autogroup scheduling, each server that an agent of another test has started gets as much on its own.
func TestContainers(t *testing.T) {
	need.System(t)
	need.Tools(t, "podman", "buildah", "runc", "iptables", "mkdir", "rm")
	if os.Geteuid() != 0 {
		need.Missing(t, "containers with memory limits need root")
	}
	if !harness.OwnNetwork(t) {
		return
	}
	c := buildImage(t)
	c.create(t, 10)
	c.run(t, "podman", "exec", nodes[0], "jubatus", "model", "create", "mail", "--type", "classifier")
	c.awaitModel(t)
	if out := c.call(nodes[0], strings.NewReader(strings.Repeat("["+harness.TwoExamples+"]\n", 100)), "train", "-"); out != strings.Repeat("2\n", 100) {
		t.Fatal(out)
	}

	c.run(t, "podman", "rm", "--all", "--force", "--time", "0")
	c.create(t, 20)
	c.awaitModel(t)
	poll.Until(t, "every example is there", func() bool { return c.call(nodes[2], nil, "get_labels") == `{"ham":100,"spam":100}`+"\n" })

	// The model drops twice as many features as fit, and refuses nothing.
	dropped := regexp.MustCompile(`"dropped_features":"[1-9]\d{5}`)
	for word := 0; !dropped.MatchString(c.call(nodes[1], nil, "get_status")); {
		var lines strings.Builder
		for range 100 {
			lines.WriteString(`[[["spam", {"text": "`)
			for range 200 {
				word++
				fmt.Fprintf(&lines, "w%x ", word)
			}
			lines.WriteString(`"}]]]` + "\n")
		}
		out := c.call(nodes[0], strings.NewReader(lines.String()), "train", "-")
		if word >= 5_000_000 || out != strings.Repeat("1\n", 100) {
			t.Fatalf("after %d words, apart from the answers 1:\n%s", word, regexp.MustCompile(`(?m)^1\n`).ReplaceAllString(out, ""))
		}
	}
	c.awaitModel(t)
	for _, name := range nodes {
		if out := c.call(name, nil, "classify", `{"text": "lunch"}`); !strings.Contains(out, `"ham"`) {
			t.Errorf("%s answers %s", name, out)
		}
	}
	c.run(t, "podman", "stop", "--all", "--time", "60")
	for _, name := range nodes {
		log, state := c.run(t, "podman", "logs", name), c.run(t, "podman", "inspect", "--format", "{{.State.ExitCode}}", name)
		if strings.Contains(log, "crashed") || strings.Contains(log, "killed") || state != "0\n" {
			t.Errorf("%s has the exit code %s, or one of its processes was killed", name, state)
		}
	}
}
