package machines

import (
	"context"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/integration/internal/harness"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/integration/testkit/poll"
	goclient "github.com/jubatus/jubatus-go/rpc/client"
)

// survivorOptions keep certificates from expiring, and an absent machine from being replaced before it returns.
var survivorOptions = []string{"--certificate_lifetime=720h", "--replace_after=1h"}

var survivorTypes = []string{"classifier", "recommender", "graph"}

// survivors is a cluster of three machines with its applications.
type survivors struct {
	*testing.T
	machines     []*harness.Machine
	applications []*application
	auditors     map[string]keyedCall // by type
	classifier   goclient.Classifier
}

// Python and Go clients use three models while each machine in turn is killed, cut off or frozen, first
// with three servers and then with six. Finally, a machine loses its disk. No query fails, every acknowledged
// row stays readable, and no update counts twice. Unless the run is thorough, each number of servers meets only one
// fault. In "task torture", each machine has each fault.
func TestAnyMachineCanFail(t *testing.T) {
	need.System(t)
	need.Shell(t)
	need.Tools(t, "sh", "curl", "python3")
	if !harness.OwnNetwork(t) {
		return
	}

	s := startSurvivors(t)
	stop := s.runApplications()
	defer stop()

	faults := []func(*harness.Machine) (repair func()){s.powerOff, s.cutOff, s.freeze}
	for round, servers := range []string{"3", "6"} {
		for _, typ := range survivorTypes {
			s.machines[0].Run(t, "jubatus", "model", "scale", typ, servers)
		}
		s.awaitRedundancy()

		for i, fault := range faults {
			if i != round && !need.Thorough() {
				continue
			}
			for j, m := range s.machines {
				if j == (i+round)%len(s.machines) || need.Torturing() {
					s.survive(m, fault)
				}
			}
		}
	}

	// A lost disk takes the examples since the last MIX with it, but no earlier ones.
	shared := s.trained()
	s.awaitLabels(shared)
	s.survive(s.machines[0], s.loseDisk)

	stop()
	s.readAllRows()
	s.awaitLabels(shared)
	s.expectNoSurplusLabels()
	for _, a := range s.applications {
		t.Logf("%s, %s: %d updates and %d failed ones; %d queries of at most %v", a.typ, a.name, len(a.keys), len(a.unknown), a.queries, a.longest)
	}
}

func startSurvivors(t *testing.T) *survivors {
	x := harness.StartNetwork(t, 4)
	s := &survivors{T: t, machines: x.Machines[:3], auditors: map[string]keyedCall{}}
	var join []string
	for _, m := range s.machines {
		join = m.Up(t, append(join, survivorOptions...)...)
	}

	for _, typ := range survivorTypes {
		s.machines[0].Run(t, "jubatus", "model", "create", typ, "--type", typ, "--servers", "3")
		p := printClient(t, s.machines[0], x.Machines[3], typ)
		s.auditors[typ] = p.inGo(t)
		if typ == "classifier" {
			s.classifier = p.dial(t).Classifier(typ)
		}

		s.applications = append(s.applications,
			&application{name: "go", typ: typ, writer: p.inGo(t), reader: p.inGo(t), unknown: map[string]bool{}},
			&application{name: "python", typ: typ, writer: p.inPython(t), reader: p.inPython(t), unknown: map[string]bool{}})
	}
	return s
}

func (s *survivors) runApplications() (stop func()) {
	ctx, cancel := context.WithCancel(s.Context())
	var running sync.WaitGroup
	for _, a := range s.applications {
		running.Go(func() { a.write(ctx) })
		running.Go(func() { a.read(ctx, s.T) })
	}
	return func() {
		cancel()
		running.Wait()
	}
}

func (s *survivors) note(what string, m *harness.Machine) {
	s.Log(time.Now().Format(time.StampMilli), what, m.IP)
}

// other returns a machine that is not m.
func (s *survivors) other(m *harness.Machine) *harness.Machine {
	return s.machines[(slices.Index(s.machines, m)+1)%len(s.machines)]
}

// survive lets a fault last until the machine's sessions have ended, and then repairs it.
func (s *survivors) survive(m *harness.Machine, fault func(*harness.Machine) (repair func())) {
	repair := fault(m)
	s.awaitOutput(s.other(m), "cluster check", func(out string) bool { return strings.Contains(out, "could lose rows of graph") })
	s.awaitUpdates()
	s.readAllRows()

	s.note("repair", m)
	repair()
	s.awaitRedundancy()
	if s.Failed() {
		s.FailNow()
	}
}

func (s *survivors) powerOff(m *harness.Machine) (repair func()) {
	s.note("kill", m)
	m.Kill(s.T)
	return func() { m.StartUp(s.T, survivorOptions...) }
}

func (s *survivors) freeze(m *harness.Machine) (repair func()) {
	s.note("freeze", m)
	return freeze(s.T, m)
}

// freeze stops all processes of a machine.
func freeze(t testing.TB, m *harness.Machine) (repair func()) {
	signal := func(signal syscall.Signal) {
		for _, pid := range m.Processes(t) {
			_ = syscall.Kill(pid, signal) // fails if the process has ended
		}
	}

	signal(syscall.SIGSTOP)
	return func() { signal(syscall.SIGCONT) }
}

func (s *survivors) cutOff(m *harness.Machine) (repair func()) {
	s.note("cut off", m)
	harness.RunTool(s.T, "ip", "link", "set", m.Port, "nomaster")
	return func() { harness.RunTool(s.T, "ip", "link", "set", m.Port, "master", "jubatus0") }
}

// loseDisk repairs the machine as the manual describes: it joins as a new one, and the old one is removed.
func (s *survivors) loseDisk(m *harness.Machine) (repair func()) {
	name := m.CertifiedName(s.T)
	s.powerOff(m)
	if err := os.RemoveAll(m.Home()); err != nil {
		s.Fatal(err)
	}

	return func() {
		join := harness.NextMachine.FindStringSubmatch(s.other(m).Run(s.T, "jubatus", "cert", "token"))[1]
		m.Up(s.T, append(strings.Fields(join), survivorOptions...)...)
		s.awaitOutput(m, "model list", func(out string) bool { return strings.Count(out, "6/6") == len(survivorTypes) })
		s.readAllRows()

		s.note("remove", m)
		s.other(m).Run(s.T, "jubatus", "machine", "remove", "--gone", "--yes", name)
	}
}

// awaitOutput repeats a command of jubatus until its output is wanted.
func (s *survivors) awaitOutput(on *harness.Machine, command string, wanted func(out string) bool) {
	s.Helper()
	var out []byte
	defer func() {
		if s.Failed() {
			s.Logf("%s: %s", command, out)
		}
	}()

	poll.Until(s.T, fmt.Sprint("the output of ", command), func() bool {
		time.Sleep(500 * time.Millisecond) // each run calls all servers
		out, _ = on.Command(s.Context(), "jubatus", strings.Fields(command)...).CombinedOutput()
		return wanted(string(out))
	})
}

// awaitRedundancy waits until check has neither a problem nor a warning.
func (s *survivors) awaitRedundancy() {
	s.Helper()
	s.awaitOutput(s.machines[1], "cluster check", func(out string) bool { return out == "nothing is wrong\n" })
}

// awaitUpdates waits until further updates of each application are acknowledged.
func (s *survivors) awaitUpdates() {
	for _, a := range s.applications {
		before := len(a.acknowledged())
		poll.Until(s.T, a.name+" updates the "+a.typ, func() bool { return len(a.acknowledged()) > before })
	}
}

func (s *survivors) readAllRows() {
	var reading sync.WaitGroup
	defer reading.Wait()

	for _, a := range s.applications {
		if a.typ == "classifier" {
			continue
		}
		for keys := range slices.Chunk(a.acknowledged(), 100) {
			reading.Go(func() {
				for i := 0; i < len(keys) && !s.Failed(); i++ {
					a.query(s.T, s.auditors[a.typ], keys[i])
				}
			})
		}
	}
}

// trained returns the number of acknowledged examples of each label.
func (s *survivors) trained() map[string]uint64 {
	counts := map[string]uint64{}
	for _, a := range s.applications {
		if a.typ == "classifier" {
			maps.Copy(counts, a.counts())
		}
	}
	return counts
}

// labels returns the classifier's counts after a MIX.
func (s *survivors) labels() map[string]uint64 {
	time.Sleep(2 * time.Second)
	labels, err := s.classifier.GetLabels(s.Context())
	if err != nil {
		s.Fatal(err)
	}
	return labels
}

func (s *survivors) awaitLabels(least map[string]uint64) {
	s.Helper()
	poll.Until(s.T, "the classifier has all acknowledged examples", func() bool {
		labels := s.labels()
		for label, n := range least {
			if labels[label] < n {
				return false
			}
		}
		return true
	})
}

// expectNoSurplusLabels must be called after the applications have stopped.
func (s *survivors) expectNoSurplusLabels() {
	sent := s.trained()
	for _, a := range s.applications {
		for label := range a.unknown {
			if a.typ == "classifier" {
				sent[label]++
			}
		}
	}

	for label, n := range s.labels() {
		if n > sent[label] {
			s.Errorf("the label %s counts %d times, but was sent %d times", label, n, sent[label])
		}
	}
}
