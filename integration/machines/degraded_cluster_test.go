package machines

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/integration/internal/harness"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/integration/testkit/poll"
	"github.com/jubatus/jubatus-go/rpc"
	goclient "github.com/jubatus/jubatus-go/rpc/client"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// degradable is a cluster of three machines, each with one server of each model.
type degradable struct {
	testing.TB
	machines    []*harness.Machine
	application *harness.Machine         // has the files of clients
	options     []string                 // of "jubatus up"
	clients     map[string]printedClient // by model
	servers     map[seat]*goclient.Client
}

// seat identifies a server.
type seat struct {
	machine *harness.Machine
	model   string
}

// degradableModels are named after their types.
var degradableModels = []string{"classifier", "recommender"}

// onDegradable runs a scenario with the degradableModels in a network of its own.
func onDegradable(t testing.TB, scenario func(*degradable)) {
	onEmptyDegradable(t, nil, func(d *degradable) {
		for _, model := range degradableModels {
			d.machines[0].Run(t, "jubatus", "model", "create", model, "--type", model, "--servers", "3")
			d.clients[model] = printClient(t, d.machines[0], d.application, model)
			d.dialServers(model)
		}
		d.awaitHealth()
		scenario(d)
	})
}

// onEmptyDegradable is like onDegradable, but creates no models. The options are for "jubatus up".
func onEmptyDegradable(t testing.TB, options []string, scenario func(*degradable)) {
	need.Shell(t)
	need.Tools(t, "sh", "curl", "iptables", "strace")
	if !harness.OwnNetwork(t) {
		return
	}

	x := harness.StartNetwork(t, 4)
	d := &degradable{
		TB: t, machines: x.Machines[:3], application: x.Machines[3],
		options: slices.Concat(survivorOptions, options),
		clients: map[string]printedClient{}, servers: map[seat]*goclient.Client{},
	}
	var join []string
	for _, m := range d.machines {
		join = m.Up(t, append(join, d.options...)...)
	}
	scenario(d)
}

func (d *degradable) dialServers(model string) {
	gateways := d.clients[model].dial(d.TB)
	var statuses map[string]map[string]string
	poll.Until(d.TB, "the gateways know all servers of the "+model, func() bool {
		statuses, _ = d.status(gateways, model)
		return len(statuses) == len(d.machines)
	})

	for id := range statuses {
		host, port, _ := strings.Cut(id, "_")
		i := slices.IndexFunc(d.machines, func(m *harness.Machine) bool { return m.IP == host })
		direct := d.clients[model]
		direct.addresses = host + ":" + port
		d.servers[seat{d.machines[i], model}] = direct.dial(d.TB)
	}
}

// limited returns the context for one call, with the Python client's timeout.
func (d *degradable) limited() (context.Context, context.CancelFunc) {
	return context.WithTimeout(d.Context(), 10*time.Second)
}

func (d *degradable) status(c *goclient.Client, model string) (map[string]map[string]string, error) {
	ctx, cancel := d.limited()
	defer cancel()
	if model == "recommender" {
		return c.Recommender(model).GetStatus(ctx)
	}
	return c.Classifier(model).GetStatus(ctx)
}

// withdrawal returns the cause for which a server has withdrawn, or "".
func (d *degradable) withdrawal(s seat) (cause string, err error) {
	statuses, err := d.status(d.servers[s], s.model)
	for _, status := range statuses {
		cause = status["withdrawn"]
	}
	return cause, err
}

// awaitWithdrawn waits until exactly the servers of a fault's victim have withdrawn.
func (d *degradable) awaitWithdrawn(fault degradation) {
	d.Helper()
	harness.Until(d.TB, func() string {
		for s := range d.servers {
			want := s.machine == fault.victim
			if want && s.model == fault.mayMiss {
				continue
			}
			if cause, err := d.withdrawal(s); err != nil || (cause != "") != want {
				return fmt.Sprintf("withdrawn is %t for the %s on %s; got %q, %v", want, s.model, s.machine.IP, cause, err)
			}
		}
		return ""
	})
}

// awaitHealth waits until no server is withdrawn, and check has neither a problem nor a warning.
func (d *degradable) awaitHealth() {
	d.Helper()
	d.awaitWithdrawn(degradation{})
	harness.Until(d.TB, func() string {
		out, _ := d.machines[0].Command(d.Context(), "jubatus", "cluster", "check").CombinedOutput()
		if string(out) != "nothing is wrong\n" {
			return "a healthy cluster; check prints " + string(out)
		}
		return ""
	})
}

// labels returns the counts that a machine's classifier has.
func (d *degradable) labels(m *harness.Machine) (map[string]uint64, error) {
	ctx, cancel := d.limited()
	defer cancel()
	return d.servers[seat{m, "classifier"}].Classifier("classifier").GetLabels(ctx)
}

// share trains a new label on one of the machines besides the victim, and returns how long it takes to reach the other.
func (d *degradable) share(victim *harness.Machine, label string) time.Duration {
	d.Helper()
	healthy := d.besides(victim)
	ctx, cancel := context.WithTimeout(d.Context(), harness.Timeout)
	defer cancel()

	source := d.servers[seat{healthy[0], "classifier"}].Classifier("classifier")
	if _, err := source.Train(ctx, goclient.Example{Label: label, Data: goclient.Datum{"x": 1}}); err != nil {
		d.Fatal(err)
	}
	return poll.Until(d.TB, "MIX between the healthy machines", func() bool {
		labels, _ := d.labels(healthy[1])
		return labels[label] == 1
	})
}

// degradation is a fault that leaves a machine its sessions.
type degradation struct {
	name    string
	victim  *harness.Machine // whose servers must withdraw
	begin   func() (repair func())
	mayMiss string // a model whose servers may never meet the fault
}

// degradations returns the three main faults. Each has another victim, because a server returns later after a relapse.
// The faults that also affect etcd spare its leader, so that no session ends for that reason.
func (d *degradable) degradations() []degradation {
	leader := d.leader()
	followers := d.besides(leader)
	lesser, greater := followers[0], followers[1]

	return []degradation{
		// A classifier's servers only exchange calls with the master of MIX, which may be on the third machine.
		{name: "a broken link", victim: greater, begin: func() func() { return d.breakLink(lesser, greater) }, mayMiss: "classifier"},
		{name: "a hung disk", victim: lesser, begin: func() func() { return d.hangDisk(lesser) }},
		{name: "closed ports", victim: leader, begin: func() func() { return d.closePorts(leader) }},
	}
}

// besides returns all machines but one, sorted by their names in the cluster.
func (d *degradable) besides(one *harness.Machine) []*harness.Machine {
	others := slices.DeleteFunc(slices.Clone(d.machines), func(m *harness.Machine) bool { return m == one })
	slices.SortFunc(others, func(a, b *harness.Machine) int { return strings.Compare(a.CertifiedName(d.TB), b.CertifiedName(d.TB)) })
	return others
}

// leader returns the machine that has the leader of etcd.
func (d *degradable) leader() (leader *harness.Machine) {
	poll.Until(d.TB, "etcd has a leader", func() bool {
		var members []struct {
			Slot   string
			Leader bool
		}
		out, err := d.machines[0].Command(d.Context(), "jubactl", "-c", "members", "--format", "json").Output()
		if err != nil || json.Unmarshal(out, &members) != nil {
			return false
		}

		for _, member := range members {
			for _, m := range d.machines {
				if member.Leader && member.Slot == m.IP+":2379" {
					leader = m
				}
			}
		}
		return leader != nil
	})
	return leader
}

// useMember makes the agent and the gateway of a machine use the member of etcd on the same or another one.
func (d *degradable) useMember(m, host *harness.Machine) {
	d.Helper()
	defer d.dropPackets(m, "OUTPUT ! -d "+host.IP+" -p tcp --dport 2379")()

	gateway := rpc.NewClient(m.IP+":9197", rpc.ClientOptions{Timeout: harness.Timeout})
	defer gateway.Close()
	poll.Until(d.TB, m.IP+" uses the member on "+host.IP, func() bool {
		status, _ := gateway.CallArgs(d.Context(), "get_proxy_status", "")
		return bytes.Contains(status, mpack.AppendRaw(mpack.AppendRaw(nil, "connected_zookeeper"), host.IP+":2379"))
	})
}

func (d *degradable) powerOff(m *harness.Machine) (repair func()) {
	m.Kill(d.TB)
	return func() { m.StartUp(d.TB, d.options...) }
}

func (d *degradable) freeze(m *harness.Machine) (repair func()) { return freeze(d.TB, m) }

func (d *degradable) breakLink(a, b *harness.Machine) (repair func()) {
	return d.dropPackets(a, "INPUT -s "+b.IP, "OUTPUT -d "+b.IP)
}

// closePorts blocks calls to servers between a machine and the others. The test itself still reaches them.
func (d *degradable) closePorts(m *harness.Machine) (repair func()) {
	const toServers = " -p tcp --dport 9199:9214"
	return d.dropPackets(m, "INPUT -i "+m.Cable+" ! -s "+harness.OutsideIP+toServers, "OUTPUT -o "+m.Cable+toServers)
}

// dropPackets adds rules to a machine's firewall. Each is a chain of iptables with conditions.
func (d *degradable) dropPackets(m *harness.Machine, rules ...string) (repair func()) {
	for _, rule := range rules {
		m.Run(d.TB, "iptables", strings.Fields("-A "+rule+" -j DROP")...)
	}
	return func() { m.Run(d.TB, "iptables", "-F") }
}

// hangDisk holds the system calls with which a machine's processes write journals and flush files.
func (d *degradable) hangDisk(m *harness.Machine) (repair func()) {
	const calls = "pwrite64,fsync,fdatasync"
	args := []string{"-f", "-qq", "-o", "/dev/null", "-e", "trace=" + calls, "-e", "inject=" + calls + ":delay_enter=1000s"}
	for _, pid := range m.Processes(d.TB) {
		args = append(args, "-p", strconv.Itoa(pid))
	}

	tracer := m.Start(d.TB, "strace", args...)
	return func() {
		if err := tracer.Process.Kill(); err != nil { // the kernel then resumes the calls
			d.Fatal("strace has ended early: ", err)
		}
		<-tracer.Done
	}
}
