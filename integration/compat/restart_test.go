package compat

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"

	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/integration/testkit/porttest"
	"github.com/jubatus/jubatus-go/integration/testkit/zktest"
	"github.com/jubatus/jubatus-go/rpc/service"
)

// Servers that their agents restart keep every acknowledged update, also in the restart that upgrades them.
func TestRestartsLoseNothing(t *testing.T) {
	need.System(t)
	now := current(t)
	if len(restartEngines) != len(service.Services()) {
		t.Fatalf("the test covers %d of %d engines", len(restartEngines), len(service.Services()))
	}

	for _, backend := range []string{"zookeeper", "etcd"} {
		t.Run(backend, func(t *testing.T) {
			need.Further(t)
			testRestarts(t, backend, now, now)
		})
		t.Run(backend+" from the release", func(t *testing.T) { // whose second restart is from the present program
			if backend == "zookeeper" {
				need.Further(t)
			}
			testRestarts(t, backend, latest.program(t), now)
		})
	}
}

func testRestarts(t *testing.T, backend string, first, now program) {
	f := startFleet(t, backend, first)
	f.each(t, "start", func(m *fleetModel) {
		m.configure()
		m.start()
		m.do("clear") // so that the model has another epoch than a new server's
		m.prepareEngine()
		m.fill()
	})
	if first != now {
		f.upgrade(t, now)
	}

	f.each(t, "restart", func(m *fleetModel) {
		for range 2 {
			m.control("restart")
			m.expectAll()
			m.fill()
		}
	})
	f.each(t, "kill", func(m *fleetModel) {
		m.killOne()
		m.expectAll()
	})

	if backend == "zookeeper" && first == now {
		f.each(t, "stop and start", func(m *fleetModel) {
			m.control("stop")
			m.start()
			if m.engine.has(&m.restartModel, m.keys[0]) {
				m.t.Error("the model is not empty")
			}
		})
	}
}

// fleet is three agents, and a model with a proxy for each engine.
type fleet struct {
	program
	where  []string // the options for the coordination service
	agents []*process
	models []*fleetModel
}

// fleetModel is one of these models.
type fleetModel struct {
	restartModel
	fleet   *fleet
	engine  restartEngine
	process *process // of the proxy
}

func startFleet(t *testing.T, backend string, p program) *fleet {
	f := &fleet{program: program{p.path, t.TempDir()}}
	var clientOnly []string
	if backend == "zookeeper" {
		f.where = []string{"--zookeeper", zktest.Start(t).Addr()}
	} else {
		f.where = []string{"--cluster", address(porttest.Reserve(t, 2))}
		clientOnly = []string{"--coord_slot", "none"}
		// The only member runs in a process that is not restarted, like the majority of a larger ensemble.
		f.listen(t, "jubastat_proxy", porttest.Reserve(t, 1), f.where).open(t)
	}

	for range 3 {
		port := porttest.Reserve(t, 1+len(restartEngines))
		f.agents = append(f.agents, f.listen(t, "jubavisor", port, f.where, clientOnly, "--allow", f.home).ready(t))
	}
	for _, e := range restartEngines {
		proxy := f.listen(t, "juba"+e.typ+"_proxy", porttest.Reserve(t, 1), f.where, clientOnly, "--timeout", 0)
		f.models = append(f.models, &fleetModel{restartModel{nodes: map[string]string{}}, f, e, proxy.open(t)})
	}
	f.awaitAgents(t)
	return f
}

// open waits until the process accepts connections.
func (s *process) open(t *testing.T) *process {
	s.await(t, s.addr+" is open", func() bool { return isOpen(s.addr) })
	return s
}

// awaitAgents waits until jubactl finds all agents.
func (f *fleet) awaitAgents(t *testing.T) {
	waitForCommand(t, "the agents have registered", func() bool {
		out, err := f.try("jubactl", "-c", "stop", "-s", "jubastat", "-t", "stat", "-n", "unused", f.where)
		return err == nil && strings.Count(out, "ok.") == len(f.agents)
	})
}

// upgrade restarts the agents and proxies with another program, as docs/guides/jubatus-1.1.md says.
func (f *fleet) upgrade(t *testing.T, to program) {
	f.path = to.path
	replace := func(old *process, signal syscall.Signal) *process {
		old.stop(t, signal)
		port, err := strconv.Atoi(strings.TrimPrefix(old.addr, host+":"))
		check(t, err)
		return f.start(t, port, old.cmd.Args[1:]).open(t)
	}

	for i, agent := range f.agents {
		f.agents[i] = replace(agent, syscall.SIGKILL).ready(t)
	}
	for _, m := range f.models {
		m.process = replace(m.process, syscall.SIGINT)
	}
	f.awaitAgents(t)
}

// each takes a step for all models at once, and ends the test if it fails.
func (f *fleet) each(t *testing.T, name string, step func(*fleetModel)) {
	var steps sync.WaitGroup
	for _, m := range f.models {
		steps.Go(func() {
			t.Run(name+" "+m.engine.typ, func(t *testing.T) {
				m.t = t
				m.proxy = dial(t, m.process.addr)
				step(m)
			})
		})
	}
	steps.Wait()

	if t.Failed() {
		t.FailNow()
	}
}

func (m *fleetModel) configure() {
	path := writeFile(m.t, []byte(m.engine.config), m.t.TempDir(), configFile)
	m.fleet.run(m.t, "jubaconfig", "-c", "write", "-t", m.engine.typ, "-n", clusterName, "-f", path, m.fleet.where)
}

func (m *fleetModel) prepareEngine() {
	if m.engine.prepare != nil {
		m.engine.prepare(&m.restartModel)
	}
}

func (m *fleetModel) control(command string, options ...string) {
	typ := m.engine.typ
	m.fleet.run(m.t, "jubactl", "-c", command, "-s", "juba"+typ, "-t", typ, "-n", clusterName, m.fleet.where, options)
}

// start starts three servers that run no MIX on a schedule, so that each has unshared updates when it ends.
func (m *fleetModel) start() {
	m.control("start", "-N", "3", "--datadir", m.fleet.home, "--interval_sec", "3600")
	m.mix()
}

// servers waits until the proxy reaches three servers that are ready, and returns their process ids by address.
func (m *fleetModel) servers() map[string]string {
	pids := map[string]string{}
	waitForCommand(m.t, "three servers are ready", func() bool {
		clear(pids)
		for id, status := range askModel[map[string]map[string]string](&m.restartModel, "get_status") {
			if addr := strings.Replace(id, "_", ":", 1); isReady(addr) {
				pids[addr] = status["pid"]
			}
		}
		return len(pids) == 3
	})
	return pids
}

func (m *fleetModel) firstServer() (addr, pid string) {
	pids := m.servers()
	addr = slices.Min(slices.Collect(maps.Keys(pids)))
	return addr, pids[addr]
}

func (m *fleetModel) mix() {
	addr, _ := m.firstServer()
	master := dial(m.t, addr)
	waitUntil(m.t, "a MIX succeeds", func() bool { return call[bool](m.t, master, "do_mix", []any{}...) })
}

func (m *fleetModel) fill() {
	for range 30 {
		key := fmt.Sprintf("key%03d", len(m.keys))
		m.engine.update(&m.restartModel, key)
		m.keys = append(m.keys, key)
	}
}

// killOne kills a server, and waits until its agent has restarted it.
func (m *fleetModel) killOne() {
	addr, killed := m.firstServer()
	pid, err := strconv.Atoi(killed)
	check(m.t, err)
	check(m.t, syscall.Kill(pid, syscall.SIGKILL))
	waitUntil(m.t, "the server runs again", func() bool { return m.servers()[addr] != killed })
}

func (m *fleetModel) expectAll() {
	m.mix()
	lost := slices.DeleteFunc(slices.Clone(m.keys), func(key string) bool { return m.engine.has(&m.restartModel, key) })
	if len(lost) > 0 {
		m.t.Fatalf("%d of %d updates are lost or count twice: %v", len(lost), len(m.keys), lost)
	}
}
