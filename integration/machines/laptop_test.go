package machines

import (
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/integration/internal/harness"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/integration/testkit/poll"
)

// ip runs commands of that program.
func ip(t *testing.T, commands ...string) {
	t.Helper()
	for _, command := range commands {
		harness.RunTool(t, "ip", strings.Fields(command)...)
	}
}

// addInterface adds an interface, which is connected only once NAME-peer is up.
func addInterface(t *testing.T, name, prefix string) {
	t.Helper()
	ip(t, "link add "+name+" type veth peer name "+name+"-peer", "addr add "+prefix+" dev "+name, "link set "+name+" up")
}

// printedCommands matches the commands of a remedy.
var printedCommands = regexp.MustCompile(`(?m)^ +jubatus (stop|up|serve) .*$`)

// expectRemedy runs a command that must report a lost address, and returns the commands that it prints.
func expectRemedy(t *testing.T, wantCode int, args ...string) string {
	t.Helper()
	code, stdout, stderr := harness.RunProgram(t, "", "jubatus", args...)
	said := stdout + stderr
	if code != wantCode || !strings.Contains(said, "no longer has the address 192.168.1.20") {
		t.Fatalf("%s: exit code %d, want %d and the lost address:\n%s", args, code, wantCode, said)
	}
	return strings.Join(printedCommands.FindAllString(said, -1), "\n")
}

// A laptop passes over its first interface, which is unplugged. In another network, the printed commands repair it.
func TestLaptop(t *testing.T) {
	need.CI(t)
	t.Parallel()
	if !harness.OwnNetwork(t) {
		return
	}
	addInterface(t, "eth0", "172.16.0.1/16")
	addInterface(t, "docker0", "172.17.0.1/16")
	addInterface(t, "wlan0", "192.168.1.20/24")
	ip(t, "link set docker0-peer up", "link set wlan0-peer up")
	poll.Until(t, "both interfaces are connected", func() bool { return isRunning("docker0") && isRunning("wlan0") })

	t.Cleanup(func() {
		for _, port := range []string{"9197", "9300"} {
			stop := exec.Command(harness.Binary(t), "stop", port)
			stop.Env = harness.Environment(t)
			_ = stop.Run() // a failed test may not have started it
		}
	})
	dir := filepath.Join(t.TempDir(), "[my] node")
	log := filepath.Join(t.TempDir(), "my log")
	guide := harness.ExpectOutput(t, 0, "this machine has 172.17.0.1 (docker0)", "up", "--invite", "--daemon", "--dir", dir, "--sync", "always", "--log_file", log)
	if !strings.Contains(guide, "--join 192.168.1.20:") || strings.Contains(guide, "172.") {
		t.Fatalf("the guide has the wrong address:\n%s", guide)
	}

	gateway := &harness.LocalMachine{Gateway: "127.0.0.1:9197"}
	harness.ExpectOutput(t, 0, "", "model", "create", "m", "--type", "classifier")
	gateway.Teach(t, 2, "spam", "ham")
	harness.ExpectOutput(t, 0, `"spam":1`, "call", "127.0.0.1:9199", "m", "get_labels") // servers listen on all addresses
	harness.ExpectOutput(t, 0, "192.168.1.20:9199", "model", "list")
	harness.ExpectOutput(t, 0, "192.168.1.20", "status")
	harness.ExpectOutput(t, 0, "", "serve", "classifier", "--port", "9300", "--listen_addr", "192.168.1.20", "--daemon")
	(&harness.LocalMachine{Gateway: "192.168.1.20:9300"}).Answers(t, "/v1/train", `[["a", {"x": 1}]]`, http.StatusOK, "1")

	ip(t, "addr add 10.1.2.30/24 dev wlan0", "addr del 192.168.1.20/24 dev wlan0")
	remedy := expectRemedy(t, 0, "status")
	for _, args := range [][]string{{"cluster", "check"}, {"up", "--daemon", "--dir", dir}} {
		if got := expectRemedy(t, 1, args...); got == "" || !strings.HasPrefix(remedy, got) {
			t.Errorf("%s advises\n%s\nbut status advises\n%s", args, got, remedy)
		}
	}

	paste := exec.CommandContext(t.Context(), "sh", "-ec", remedy)
	paste.Env = append(harness.Environment(t), "PATH="+harness.Links(t)+":"+os.Getenv("PATH"))
	out, err := paste.CombinedOutput()
	keptOptions := strings.Contains(string(out), "Log: "+log) && !strings.Contains(string(out), "warning")
	if err != nil || !keptOptions || !strings.Contains(string(out), "moves to 10.1.2.30") {
		t.Fatalf("%s\n%v\n%s", remedy, err, out)
	}

	poll.Until(t, "the model answers again", func() bool {
		_, text := gateway.Request("/v1/m/get_labels", "")
		return strings.Contains(text, `"spam":1`)
	})
	harness.ExpectOutput(t, 0, `"a":1`, "call", "10.1.2.30:9300", "", "get_labels")
	if _, _, warnings := harness.RunProgram(t, "", "jubatus", "status"); warnings != "" {
		t.Errorf("after the remedy, status says %s", warnings)
	}
}

func isRunning(name string) bool {
	i, err := net.InterfaceByName(name)
	return err == nil && i.Flags&net.FlagRunning != 0
}
