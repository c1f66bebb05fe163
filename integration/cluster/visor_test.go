package cluster

import (
	"encoding/json"
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/integration/internal/harness"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/integration/testkit/poll"
	"github.com/jubatus/jubatus-go/integration/testkit/zktest"
	"github.com/jubatus/jubatus-go/rpc"
)

// coordinations contains a function for each kind of coordination, which is
// called in the test's own network.
var coordinations = map[string]func(t testing.TB, s *harness.Network) []string{
	"cluster": func(_ testing.TB, s *harness.Network) []string {
		var slots []string
		for _, m := range s.Machines {
			slots = append(slots, m.IP+":2379")
		}
		return []string{"--cluster", strings.Join(slots, ",")}
	},
	"zookeeper": func(t testing.TB, _ *harness.Network) []string {
		return []string{"--zookeeper", harness.Forward(t, zktest.Start(t).Addr())}
	},
}

// install creates machines with an agent and a proxy each, as documented.
func install(t testing.TB, coordination func(testing.TB, *harness.Network) []string) *harness.Installation {
	t.Helper()
	need.Tools(t, "bash")
	x := &harness.Installation{Network: harness.StartNetwork(t, 3)}
	x.Location = coordination(t, x.Network)
	for _, m := range x.Machines {
		for _, c := range consoleBlock(t, x, 0) {
			m.Daemon(t, "bash", "-euc", c.text)
		}
	}
	poll.Until(t, "agents and proxies are registered", func() bool {
		s, err := x.Status(t)
		return err == nil && len(s.Visors) == len(x.Machines) && len(s.Proxies) == len(x.Machines)
	})
	return x
}

// entry is a command and what it prints.
type entry struct{ text, output string }

// consoleBlock returns the commands of the nth block of docs/guides/jubatus-1.1.md that begins with
// the cluster's list. Every command contains the location of the coordination service.
func consoleBlock(t testing.TB, x *harness.Installation, n int) (entries []entry) {
	t.Helper()
	text, err := os.ReadFile(harness.Path("docs/guides/jubatus-1.1.md"))
	if err != nil {
		t.Fatal(err)
	}
	blocks := regexp.MustCompile("(?s)```console\n(\\$ export JUBATUS_CLUSTER=.*?)```").FindAllStringSubmatch(string(text), -1)
	if len(blocks) <= n {
		t.Fatalf("%d blocks in docs/guides/jubatus-1.1.md", len(blocks))
	}
	variable := map[string]string{"--cluster": "JUBATUS_CLUSTER", "--zookeeper": "ZK"}[x.Location[0]]
	for line := range strings.Lines(blocks[n][1]) {
		command, typed := strings.CutPrefix(line, "$ ")
		switch {
		case typed && strings.HasPrefix(command, "export JUBATUS_CLUSTER="):
			if variable == "JUBATUS_CLUSTER" && !strings.Contains(line, strings.ReplaceAll(x.Location[1], ":2379", "")) {
				t.Fatalf("the machines are others than in %q", line)
			}
		case typed:
			entries = append(entries, entry{text: fmt.Sprintf("export %s=%s\n%s", variable, x.Location[1], command)})
		default:
			entries[len(entries)-1].output += line
		}
	}
	return entries
}

// The tutorial's second half: agents on every machine, one controller, clients
// of all proxies at once.
func TestClusterManagement(t *testing.T) {
	need.System(t)
	for name, coordination := range coordinations {
		t.Run(name, func(t *testing.T) {
			if !harness.OwnNetwork(t) {
				return
			}
			x := install(t, coordination)

			for _, c := range consoleBlock(t, x, 1) {
				if strings.Contains(c.text, "-c status") {
					x.Await(t, 6)
				}
				if got := x.Enter(t, c.text); got != c.output {
					t.Errorf("%s\nsaid\n%swant\n%s", c.text, got, c.output)
				}
			}
			status := x.Await(t, 6)
			for _, m := range x.Machines {
				if n := len(m.Running(t, "jubaclassifier")); n != 2 {
					t.Errorf("%d servers at %s", n, m.IP)
				}
			}
			if name == "cluster" {
				verifyMembers(t, x)
			}

			var clients []*traffic
			for _, proxy := range x.Proxies() {
				clients = append(clients, startTraffic(t, proxy, "tutorial", 2))
			}
			for _, c := range clients {
				c.more(t, 50)
			}
			for _, c := range clients {
				c.end()
			}
			one := status.Servers[0]
			server, err := rpc.Dial(t.Context(), strings.Replace(one, "_", ":", 1), harness.Timeout)
			if err != nil {
				t.Fatal(err)
			}
			defer server.Close()
			if _, err := server.CallArgs(t.Context(), "do_mix"); err != nil {
				t.Fatal(err)
			}
			verify(t, clients, x.Proxies()[0], "tutorial")

			x.Ctl(t, "-c", "stop", "--server-id", one)
			if s := x.Await(t, 5); s.Servers[0] == one {
				t.Errorf("%s is still there: %v", one, s.Servers)
			}
			id := fmt.Sprint("kept", os.Getpid())
			t.Cleanup(func() { // the documented commands use the default folder
				for _, server := range status.Servers {
					os.Remove("/tmp/" + server + "_classifier_" + id + ".jubatus")
				}
			})
			x.Ctl(t, "-c", "save", "-i", id)
			x.Ctl(t, "-c", "load", "-i", id)
			var sent string
			for _, m := range x.Machines {
				sent += fmt.Sprintf("sending stop / jubaclassifier/tutorial to %s_%d...ok.\n", m.IP, harness.VisorPort)
			}
			if got := x.Ctl(t, "-c", "stop"); got != sent {
				t.Errorf("stop said\n%swant\n%s", got, sent)
			}
			x.Await(t, 0)
			for _, m := range x.Machines {
				if pids := m.Running(t, "jubaclassifier"); len(pids) > 0 {
					t.Errorf("%s still runs servers: %v", m.IP, pids)
				}
			}
			if code, _, stderr := x.Tool(t, "jubactl", "-c", "save", "-s", "jubaclassifier", "-t", "classifier", "-n", "tutorial"); code == 0 {
				t.Errorf("saving nothing succeeds: %s", stderr)
			}
		})
	}
}

// verifyMembers checks that every slot has a host, on its machine, and that one
// of them leads.
func verifyMembers(t testing.TB, x *harness.Installation) {
	t.Helper()
	var all []struct {
		Slot   string
		Host   struct{ Program string }
		Leader bool
		Size   int64 `json:"db_size"`
	}
	text := x.Must(t, "jubactl", "-c", "members", "--format", "json")
	if err := json.Unmarshal([]byte(text), &all); err != nil || len(all) != len(x.Machines) {
		t.Fatalf("members said %s: %v", text, err)
	}
	leaders := 0
	for i, m := range all {
		if m.Slot != x.Machines[i].IP+":2379" || !strings.HasPrefix(m.Host.Program, "juba") || m.Size == 0 {
			t.Errorf("member %+v", m)
		}
		if m.Leader {
			leaders++
		}
	}
	if leaders != 1 {
		t.Errorf("%d leaders in %s", leaders, text)
	}
}

// A rolling restart while clients train and classify: no call fails, and
// nothing that was acknowledged is lost.
func TestRollingRestart(t *testing.T) {
	need.System(t)
	for name, coordination := range coordinations {
		t.Run(name, func(t *testing.T) {
			if !harness.OwnNetwork(t) {
				return
			}
			x := install(t, coordination)
			x.Configure(t)
			x.Ctl(t, "-c", "start", "-N", "3", "-S", "2")
			status := x.Await(t, 3)
			before := x.PIDs(t)
			clients := []*traffic{startTraffic(t, x.Proxies()[0], "tutorial", 4)}
			clients[0].more(t, 100)
			var want string
			for _, id := range status.Servers {
				machine, _, _ := strings.Cut(id, "_")
				want += fmt.Sprintf("restarting %s / jubaclassifier/tutorial by %s_%d...ok.\n", id, machine, harness.VisorPort)
			}
			if got := x.Ctl(t, "-c", "restart"); got != want {
				t.Errorf("restart said\n%swant\n%s", got, want)
			}
			clients[0].more(t, 100)
			after := x.PIDs(t)
			for pid := range after {
				if before[pid] {
					t.Errorf("process %d has not been restarted", pid)
				}
			}
			if len(after) != 3 {
				t.Errorf("processes %v", after)
			}
			verify(t, clients, x.Proxies()[0], "tutorial")
			x.Ctl(t, "-c", "stop")
		})
	}
}

// An unreachable agent is reported, and the others are still called.
func TestUnreachableAgent(t *testing.T) {
	need.System(t)
	t.Parallel()
	if !harness.OwnNetwork(t) {
		return
	}
	x := install(t, coordinations["cluster"])
	x.Configure(t)
	x.Cut(t, 1)
	code, stdout, stderr := x.Tool(t, "jubactl", "-c", "start", "-s", "jubaclassifier", "-t", "classifier", "-n", "tutorial", "-N", "3")
	x.Mend(t, 1)
	var want string
	for i, m := range x.Machines {
		outcome := "ok."
		if i == 1 {
			outcome = "failed."
		}
		want += fmt.Sprintf("sending start / jubaclassifier/tutorial to %s_%d...%s\n", m.IP, harness.VisorPort, outcome)
	}
	if code != 1 || stdout != want || !strings.Contains(stderr, "can't do 'start jubaclassifier/tutorial' in "+x.Machines[1].IP) {
		t.Errorf("exit code %d\n%s%s", code, stdout, stderr)
	}
	x.Await(t, 2)
}
