package harness

import (
	"encoding/json"
	"fmt"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/integration/testkit/goal"
	"github.com/jubatus/jubatus-go/integration/testkit/poll"
	"github.com/jubatus/jubatus-go/rpc"
)

// recoveryGoal is the goal for how long calls fail after a machine was disconnected. A
// disconnected machine does not refuse connections, so others detect it only by
// timeouts.
const recoveryGoal = 8 * time.Second

// Trio is three machines, each with a server, a proxy and a slot of the
// ensemble.
type Trio struct {
	*Network
	location []string
	config   string
	Servers  [][]*Program // each machine's server processes, the current one last
}

// StartTrio starts the machines, and waits until their servers are active.
func StartTrio(t testing.TB) *Trio {
	t.Helper()
	x := &Trio{Network: StartNetwork(t, 3), config: WriteFile(t, "config.json", ClusterConfig)}
	var slots []string
	for _, m := range x.Machines {
		slots = append(slots, m.IP)
	}
	x.location = []string{"--cluster", strings.Join(slots, ",")}
	x.Servers = make([][]*Program, len(x.Machines))
	for i := range x.Machines {
		x.Boot(t, i)
	}
	for i := range x.Machines {
		x.Active(t, i)
	}
	return x
}

// Boot starts everything on a machine.
func (x *Trio) Boot(t testing.TB, i int) {
	t.Helper()
	m := x.Machines[i]
	common := append([]string{"-Z", "3", "-I", "3", "--coord_dir", filepath.Join(m.Dir, "coord")}, x.location...)
	server := append([]string{"-p", "9199", "-n", "tutorial", "-f", x.config, "-d", m.Dir, "-s", "1"}, common...)
	x.Servers[i] = append(x.Servers[i], m.Start(t, "jubaclassifier", server...))
	m.Start(t, "jubaclassifier_proxy", append([]string{"-p", "9190"}, common...)...)
}

// Server returns the server process of a machine.
func (x *Trio) Server(i int) *Program { return x.Servers[i][len(x.Servers[i])-1] }

// Active waits until a machine's server is active.
func (x *Trio) Active(t testing.TB, i int) {
	t.Helper()
	poll.Until(t, x.Machines[i].IP+" is active", func() bool {
		return strings.Contains(x.Server(i).Out.String(), "active created: ")
	})
}

// Leader returns the machine whose slot leads the ensemble.
func (x *Trio) Leader(t testing.TB) (leader int) {
	t.Helper()
	poll.Until(t, "the ensemble has a leader", func() bool {
		var all []struct {
			Slot   string
			Leader bool
		}
		cmd := x.Machines[0].Command(t.Context(), "jubactl", append([]string{"-c", "members", "--format", "json"}, x.location...)...)
		out, err := cmd.Output()
		if err != nil || json.Unmarshal(out, &all) != nil {
			return false
		}
		for i, m := range x.Machines {
			for _, one := range all {
				if one.Leader && strings.HasPrefix(one.Slot, m.IP+":") {
					leader = i
					return true
				}
			}
		}
		return false
	})
	return leader
}

// Others returns the indexes of all machines except i.
func (x *Trio) Others(i int) []int {
	return []int{(i + 1) % 3, (i + 2) % 3}
}

// Works waits until train and classify succeed through the proxies of the given machines.
func (x *Trio) Works(t testing.TB, machines []int) {
	t.Helper()
	began := time.Now()
	for _, i := range machines {
		addr := x.Machines[i].IP + ":9190"
		for streak := 0; streak < 50; streak++ {
			if err := askOnce(t, addr); err != nil {
				if time.Since(began) > Timeout {
					t.Fatalf("%v after the beginning of the fault, %s answers: %v", time.Since(began), addr, err)
				}
				streak = -1
			}
		}
	}
	goal.Time(t, fmt.Sprintf("calls through %d machines succeed again", len(machines)), time.Since(began), recoveryGoal)
}

// askOnce trains and classifies through a proxy.
func askOnce(t testing.TB, addr string) error {
	c, err := rpc.Dial(t.Context(), addr, Timeout)
	if err != nil {
		return err
	}
	defer c.Close()
	datum := []any{[]any{}, []any{[]any{"x", 1.0}}, []any{}}
	if _, err := c.CallArgs(t.Context(), "train", "tutorial", []any{[]any{"label", datum}}); err != nil {
		return err
	}
	_, err = c.CallArgs(t.Context(), "classify", "tutorial", []any{datum})
	return err
}

// Mixes waits for the next MIX of n servers.
func (x *Trio) Mixes(t testing.TB, n int, machines []int) {
	t.Helper()
	line := fmt.Sprintf("mixed with %d servers", n)
	count := func() (sum int) {
		for _, i := range machines {
			sum += strings.Count(x.Server(i).Out.String(), line)
		}
		return sum
	}
	before := count()
	poll.Until(t, line, func() bool {
		// Without updates, there would be no MIX.
		_ = askOnce(t, x.Machines[machines[0]].IP+":9190")
		return count() > before
	})
}

// Agree waits until all servers have learned the same, after a last MIX.
func (x *Trio) Agree(t testing.TB) {
	t.Helper()
	var versions, sums []string
	poll.Until(t, "all servers have one model", func() bool {
		versions, sums = nil, nil
		for i := range x.Machines {
			v, sum := x.model(t, i)
			versions, sums = append(versions, v), append(sums, sum)
		}
		return versions[0] != "" && versions[0] == versions[1] && versions[1] == versions[2] &&
			sums[0] == sums[1] && sums[1] == sums[2]
	})
	t.Logf("all have version %s, with %s data", versions[0], sums[0])
}

// model returns the version of a machine's model, and the number of data that
// it has learned.
func (x *Trio) model(t testing.TB, i int) (version, sum string) {
	t.Helper()
	c, err := rpc.Dial(t.Context(), x.Machines[i].IP+":9199", Timeout)
	if err != nil {
		return "", ""
	}
	defer c.Close()
	n, err := LabelSum(t.Context(), c, "tutorial")
	if err != nil {
		return "", ""
	}
	result, err := c.CallArgs(t.Context(), "get_status", "tutorial")
	if err != nil {
		return "", ""
	}
	return statusValue(t, result, "model_version"), fmt.Sprint(n)
}
