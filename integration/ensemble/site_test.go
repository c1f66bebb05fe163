package ensemble

import (
	"fmt"
	"maps"
	"net"
	"slices"
	"strings"
	"testing"
	"time"

	ensemble "github.com/jubatus/jubatus-go/coord/ensemble"
	"github.com/jubatus/jubatus-go/integration/internal/harness"
	"github.com/jubatus/jubatus-go/integration/testkit/goal"
	"github.com/jubatus/jubatus-go/integration/testkit/poll"
)

// healing is the goal for how long a slot takes to vote again once its machine is up.
const healing = 15 * time.Second

// site is a cluster under load. Each machine has an agent, which runs a server,
// proxies, and a slot of the ensemble if it is in the list.
type site struct {
	*harness.Installation
	t    testing.TB // processes run until it ends, and not only a subtest
	load *load
	keep string // the configurations, as listed

	agents map[*harness.Machine]*harness.Program // the current ones
	broken bool
}

// onSite runs a test with a site, in a network of its own. Such tests do not run in
// parallel, because the processes of one site keep a processor busy.
func onSite(t testing.TB, machines int, test func(x *site)) {
	if harness.OwnNetwork(t) {
		test(startSite(t, machines))
	}
}

// startSite starts machines that found an ensemble, with servers under load.
func startSite(t testing.TB, machines int) *site {
	t.Helper()
	x := &site{Installation: &harness.Installation{Network: harness.StartNetwork(t, machines)}, t: t, agents: make(map[*harness.Machine]*harness.Program)}
	x.list(x.Machines...)
	x.load = startLoad(t)
	x.vote(t, x.boot(x.Machines...), x.Machines...)
	x.Configure(t)
	x.Must(t, "jubaconfig", "-c", "write", "-f", harness.WriteFile(t, "graph.json", harness.GraphConfig), "-t", "graph", "-n", "ids")
	x.keep = x.configurations(t)
	x.serve(t)
	poll.Until(t, "ids are issued", func() bool { return x.load.ids() > 0 })
	return x
}

// scenario runs a subtest, unless an earlier one has failed.
func (x *site) scenario(name string, f func(t testing.TB)) {
	if x.broken {
		return
	}
	switch t := x.t.(type) {
	case *testing.T:
		x.broken = !t.Run(name, func(t *testing.T) { f(t) })
	case *testing.B:
		x.broken = !t.Run(name, func(b *testing.B) { f(b) })
	}
}

// list makes machines' addresses the list that processes are started with.
func (x *site) list(machines ...*harness.Machine) {
	var slots []string
	for _, m := range machines {
		slots = append(slots, m.IP)
	}
	x.Location = []string{"--cluster", strings.Join(slots, ",")}
}

// timeouts are options of every process that has them.
var timeouts = []string{"-Z", "3", "-I", "3"}

// boot starts the agents and proxies of machines, and returns when it began.
func (x *site) boot(machines ...*harness.Machine) (began time.Time) {
	began = time.Now()
	for _, m := range machines {
		x.agents[m] = m.Start(x.t, "jubavisor", x.Location...)
		m.Start(x.t, "jubaclassifier_proxy", slices.Concat([]string{"-p", fmt.Sprint(harness.ProxyPort)}, timeouts, x.Location)...)
		m.Start(x.t, "jubagraph_proxy", slices.Concat([]string{"-p", fmt.Sprint(graphProxyPort)}, timeouts, x.Location)...)
	}
	return began
}

// registered waits until the agents of machines are registered.
func (x *site) registered(t testing.TB, machines ...*harness.Machine) {
	t.Helper()
	for _, m := range machines {
		poll.Until(t, m.IP+" has an agent", func() bool { return strings.Contains(x.agents[m].Out.String(), "supervisor created: ") })
	}
}

// serve starts a server on every machine by their agents, and lets clients call
// all proxies.
func (x *site) serve(t testing.TB) {
	t.Helper()
	x.registered(t, x.Machines...)
	harness.Until(t, func() string {
		s, err := x.Status(t)
		if err == nil && len(s.Visors) == len(x.Machines) && len(s.Proxies) == len(x.Machines) {
			return ""
		}
		return fmt.Sprintf("%d agents and proxies, not %+v; %v", len(x.Machines), s, err)
	})
	options := []string{"-c", "start", "-N", fmt.Sprint(len(x.Machines)), "-S", "1", "-Z", "3", "-R", "3"}
	x.Ctl(t, options...)
	x.Await(t, len(x.Machines))
	x.Must(t, "jubactl", append(options, "-s", "jubagraph", "-t", "graph", "-n", "ids")...)
	for _, m := range x.Machines {
		x.load.abandon(m)
		x.load.use(m)
	}
	x.settle(t)
}

// servers returns the addresses of the active servers.
func (x *site) servers(t testing.TB) (addrs []string) {
	t.Helper()
	s, err := x.Status(t)
	if err != nil {
		t.Log(err)
	}
	for _, id := range s.Actives {
		addrs = append(addrs, strings.Replace(id, "_", ":", 1))
	}
	return addrs
}

// beginLossy begins a phase in which servers may be lost. All servers have what
// was acknowledged before.
func (x *site) beginLossy(t testing.TB) {
	t.Helper()
	x.load.begin(true)
	x.shared(t)
}

// shared waits until all servers have what was acknowledged before this phase.
func (x *site) shared(t testing.TB) {
	t.Helper()
	x.load.shared(t, func() []string { return x.servers(t) })
}

// crash kills all processes of a machine in the middle of their work.
func (x *site) crash(t testing.TB, m *harness.Machine) {
	t.Helper()
	x.beginLossy(t)
	x.load.abandon(m)
	m.Kill(t)
	x.load.more(t) // until proxies have detected it
	x.load.begin(false)
}

// restart starts a machine again, waits until it works as before, and demands
// that nothing was lost.
func (x *site) restart(t testing.TB, m *harness.Machine) {
	t.Helper()
	x.vote(t, x.boot(m), x.Machines...)
	x.back(t, m)
	x.verify(t)
}

// back waits until the agent of a machine has started its servers again, and
// lets clients call its proxies.
func (x *site) back(t testing.TB, m *harness.Machine) {
	t.Helper()
	harness.Until(t, func() string {
		for _, port := range []int{harness.ProxyPort, graphProxyPort} {
			c, err := net.Dial("tcp", net.JoinHostPort(m.IP, fmt.Sprint(port)))
			if err != nil {
				return err.Error()
			}
			c.Close()
		}
		if addrs := x.servers(t); len(addrs) != len(x.Machines) {
			return fmt.Sprintf("%d active servers, not %s", len(x.Machines), addrs)
		}
		return ""
	})
	x.load.use(m)
}

// settle ends a phase, and waits until the servers have learned all that was
// acknowledged.
func (x *site) settle(t testing.TB) {
	t.Helper()
	x.load.more(t)
	x.load.begin(false)
	x.shared(t)
}

// resume waits until exactly these machines' slots vote, starts servers on all
// machines, and demands that nothing was lost.
func (x *site) resume(t testing.TB, since time.Time, machines ...*harness.Machine) {
	t.Helper()
	x.vote(t, since, machines...)
	x.serve(t)
	x.verify(t)
}

// verify demands that nothing was lost: what servers have learned,
// configurations and ids.
func (x *site) verify(t testing.TB) {
	t.Helper()
	x.settle(t)
	if now := x.configurations(t); now != x.keep {
		t.Errorf("the configurations are\n%s\nwant\n%s", now, x.keep)
	}
	before := x.load.ids()
	poll.Until(t, "ids are issued", func() bool { return x.load.ids() > before+20 })
	t.Logf("%d analyses, %d ids", x.load.analyzed.Load(), x.load.ids())
}

// configurations returns all configurations that the ensemble has.
func (x *site) configurations(t testing.TB) string {
	t.Helper()
	return x.Must(t, "jubaconfig", "-c", "list") +
		x.Must(t, "jubaconfig", "-c", "read", "-t", "classifier", "-n", "tutorial") +
		x.Must(t, "jubaconfig", "-c", "read", "-t", "graph", "-n", "ids")
}

// vote waits until exactly these machines' slots have a voter each, and reports
// how long that took from a moment on.
func (x *site) vote(t testing.TB, since time.Time, machines ...*harness.Machine) {
	t.Helper()
	var want []string
	for _, m := range machines {
		want = append(want, m.IP+":2379")
	}
	slices.Sort(want)
	var history []string // what the slots answered, and when
	var answers map[string]*ensemble.Answer
	for !votes(answers, want) {
		after := time.Since(since).Round(time.Millisecond)
		if after > harness.Timeout {
			t.Fatalf("not within %v: exactly the slots %s vote:\n%s", harness.Timeout, want, strings.Join(history, "\n"))
		}
		answers = ensemble.Ask(t.Context(), nil, want)
		if now := describe(answers); len(history) == 0 || !strings.HasSuffix(history[len(history)-1], now) {
			history = append(history, after.String()+now)
		}
		time.Sleep(20 * time.Millisecond)
	}
	goal.Time(t, fmt.Sprintf("%d slots vote in %s", len(want), t.Name()), time.Since(since), healing)
}

// describe returns a line for each slot that answers.
func describe(answers map[string]*ensemble.Answer) string {
	var b strings.Builder
	for _, slot := range slices.Sorted(maps.Keys(answers)) {
		a := answers[slot]
		if a.Member == nil {
			fmt.Fprintf(&b, "\n  %s has no member: %s", slot, a.Waits)
			continue
		}
		e := a.Member.Ensemble
		fmt.Fprintf(&b, "\n  %s has member %s (leader: %t, learner: %t) of %s (serves: %t, open: %t, wants %s):",
			slot, a.Member.ID, a.Member.Leader, a.Member.Learner, e.ID, e.Serves, e.Open, e.Wanted)
		for _, m := range e.Members {
			fmt.Fprintf(&b, " %s at %s/%s", m.ID, m.Address, m.Peer)
		}
	}
	return b.String()
}

// votes reports whether every slot has one voter that runs, in one ensemble
// without further members.
func votes(answers map[string]*ensemble.Answer, slots []string) bool {
	for _, slot := range slots {
		a := answers[slot]
		if a == nil || a.Member == nil || a.Member.Learner || !a.Member.Ensemble.Open ||
			!a.Member.Ensemble.Serves || len(a.Member.Ensemble.Members) != len(slots) ||
			a.Member.Ensemble.ID != answers[slots[0]].Member.Ensemble.ID {
			return false
		}
		for _, m := range a.Member.Ensemble.Members {
			if m.Learner || !slices.Contains(slots, m.Address) {
				return false
			}
		}
	}
	return len(slots) > 0
}
