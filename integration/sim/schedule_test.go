package sim

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/jubatus/jubatus-go/integration/testkit/coordtest"
	"github.com/jubatus/jubatus-go/integration/testkit/disktest"
	"github.com/jubatus/jubatus-go/internal/daemon"
	"github.com/jubatus/jubatus-go/learner"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/service"
)

var proxyAddr = fmt.Sprint("127.0.0.1:", proxyPort)

// schedule is a world with the calls and faults that are in progress.
type schedule struct {
	*world
	calls  sync.WaitGroup
	outage bool // of the coordination service
	spare  bool // whether two disks had all updates at the last comparison, and none was lost since
	spread bool // whether the servers of the last comparison were on several hosts
	lost   bool // whether a disk was lost since the last comparison
	filled bool // whether one was full or hung since then, so that servers may agree only in memory
	loads  int

	absent []*machine // of a lost host that will return

	nightly contents // of the last save; nil if that has failed, or its files or their record may be gone
	loading bool     // whether it was loaded since the last comparison

	backup  *saved // the last complete one, or nil; guarded by the oracle's mutex
	restore func() // puts the coordination service back to an earlier time; nil before the first snapshot
}

// step is one event. It does nothing if it is not possible now.
type step struct {
	weight int
	do     func(*schedule)
}

func steps() []step {
	return []step{
		{14, (*schedule).startServer}, {8, (*schedule).killServer}, {2, (*schedule).killAll},
		{8, (*schedule).leave}, {3, (*schedule).pause}, {4, (*schedule).returnStale},
		{3, (*schedule).freeze}, {3, (*schedule).partition}, {3, (*schedule).loseSession}, {4, (*schedule).heal},
		{1, (*schedule).stopService}, {2, (*schedule).fillDisk}, {2, (*schedule).degrade}, {3, (*schedule).degradeAmongAll},
		{2, (*schedule).loseDisk}, {2, (*schedule).copyDisk}, {4, (*schedule).wipeRetired}, {2, (*schedule).serveOtherCluster},
		{3, (*schedule).clear}, {3, (*schedule).load}, {1, (*schedule).reconfigure}, {3, (*schedule).save}, {5, (*schedule).loadSaved},
		{3, (*schedule).backUp}, {5, (*schedule).loadBackup}, {3, (*schedule).restoreService}, {1, (*schedule).restoreStoppedCluster},
		{4, (*schedule).removeWhileScaled},
		{4, (*schedule).failPowerOfHost}, {2, (*schedule).failPowerOfAll}, {12, (*schedule).loseMachine}, {3, (*schedule).returnMachine},
		{12, (*schedule).loseMachineWhileDegraded},
	}
}

// pauses are the longest times after a step: within a protocol, around a MIX, and beyond a session.
var pauses = []time.Duration{30 * time.Millisecond, 400 * time.Millisecond, 3 * time.Second, 14 * time.Second}

// advance takes a random step, with updates and a query around it.
func (s *schedule) advance() {
	total := 0
	for _, x := range steps() {
		total += x.weight
	}
	n := s.random.IntN(total)
	for _, x := range steps() {
		if n -= x.weight; n < 0 {
			x.do(s)
			break
		}
	}
	pause := pauses[s.random.IntN(len(pauses))]
	for _, call := range []func(){s.update, s.query, s.update, s.updateOrDelete} {
		time.Sleep(time.Duration(s.random.Int64N(int64(pause / 2))))
		call()
	}
}

// pick returns a random machine with a property, or nil.
func (s *schedule) pick(has func(*machine) bool) *machine {
	for _, i := range s.random.Perm(len(s.machines)) {
		if has(s.machines[i]) {
			return s.machines[i]
		}
	}
	return nil
}

func up(m *machine) bool   { return m.server.running() }
func down(m *machine) bool { return !up(m) }

func hasState(m *machine) bool {
	directories, err := os.ReadDir(filepath.Join(m.folder, "servers"))
	return err == nil && len(directories) > 0
}

// target returns the address of the proxy or of a server.
func (s *schedule) target() string {
	if m := s.pick(up); m != nil && s.random.IntN(2) == 0 && !s.engine.keyed && !s.engine.routed {
		return m.addr()
	}
	return proxyAddr
}

func (s *schedule) update() { s.updateAt(s.target()) }

func (s *schedule) updateAt(addr string) {
	if s.engine.keyed || s.engine.routed {
		addr = proxyAddr
	}
	s.execute("", s.oracle.beginUpdate(addr, s.engine.updates[s.random.IntN(len(s.engine.updates))]))
}

func (s *schedule) updateOrDelete() {
	if s.engine.deletion.do == nil || s.random.IntN(2) == 0 {
		s.update()
	} else if d := s.oracle.beginDeletion(s.target(), s.random.Int()); d != nil {
		s.execute("delete ", d)
	}
}

func (s *schedule) execute(verb string, u *update) {
	s.calls.Go(func() {
		spanned := s.spansHosts()
		err := u.do(s.at(u.addr), u.id)
		s.note("%s%s at %s: %v", verb, u.id, u.addr, outcome(err))
		s.oracle.end(u, err)
		if spanned && s.spansHosts() {
			s.oracle.expectCopy(u)
		}
	})
}

func outcome(err error) string {
	if err == nil {
		return "ok"
	}
	return err.Error()
}

// refusal reports whether a server says that it has not executed a call.
func refusal(err error) bool {
	var remote *rpc.RemoteError
	return errors.As(err, &remote) && slices.ContainsFunc([]string{service.Leaving, service.NotReady, service.NotExecuted},
		func(text string) bool { return strings.Contains(err.Error(), text) })
}

func (s *schedule) query() {
	addr := s.target()
	s.calls.Go(func() { s.probe(addr) })
}

func (w *world) probe(addr string) {
	if w.engine.keyed {
		addr = proxyAddr
	}
	if counts, at, err := w.counts(addr); err == nil {
		w.report(addr, w.oracle.judge(counts, at, false))
	}
}

func (w *world) counts(addr string) (map[string]int64, *interval, error) {
	at := &interval{begin: time.Now(), addr: addr}
	counts, err := w.engine.read(w.at(addr), w.oracle.ids())
	at.end = time.Now()
	return counts, at, err
}

func (w *world) report(addr string, faults []string) {
	if len(faults) > 0 {
		w.note("WRONG at %s: %s", addr, strings.Join(faults, "; "))
		w.t.Errorf("%s: %s", addr, strings.Join(faults, "; "))
	}
}

func (s *schedule) startServer() {
	if m := s.pick(down); m != nil {
		s.startOn(m)
	}
}

func (s *schedule) startOn(m *machine, change ...func(*learner.Options)) {
	s.note("start %d", m.port)
	if s.endsStalemate(m) {
		s.oracle.fault(1)
	}
	if m.server != nil {
		s.oracle.endCut(m.server)
	}
	s.start(m, s.service, change...)
	if s.outage {
		s.oracle.beginCut(m.server, m.addr())
	}
	s.calls.Go(func() { s.probe(m.addr()) }) // which waits until the server answers
}

func (s *schedule) killServer() {
	if m := s.pick(up); m != nil {
		s.note("kill %d", m.port)
		s.kill(m)
		s.oracle.fault(1)
	}
}

func (s *schedule) killAll() {
	for range s.machines {
		s.killServer()
	}
}

func (s *schedule) leave() { s.stopServer("retire", nil) }
func (s *schedule) pause() { s.stopServer("pause", daemon.ErrPause) }

func (s *schedule) stopServer(verb string, cause error) {
	if m := s.pick(func(m *machine) bool { return up(m) && !m.server.stopping }); m != nil {
		s.note("%s %d", verb, m.port)
		m.server.stopping = true
		s.oracle.fault(1)
		m.server.stop(cause)
	}
}

// returnStale makes a server the first to return that has missed the updates of one that has left.
// Single steps rarely come in this order.
func (s *schedule) returnStale() {
	for range 3 {
		s.startServer()
	}
	time.Sleep(time.Second)
	stale := s.pick(up)
	leaver := s.pick(func(m *machine) bool { return up(m) && m != stale })
	if leaver == nil {
		return
	}
	s.note("pause %d, and then retire %d", stale.port, leaver.port)
	for _, m := range []*machine{stale, leaver} {
		s.updateAt(m.addr())
		time.Sleep(100 * time.Millisecond)
		m.server.stopping = true
		s.oracle.fault(1)
		m.server.stop(map[*machine]error{stale: daemon.ErrPause}[m])
		select {
		case <-m.server.ended:
		case <-time.After(time.Second):
		}
	}
	s.killAll()
	s.startOn(stale)
	time.Sleep(coordtest.FakeTimeout - time.Second)
	s.calls.Go(func() { s.probe(stale.addr()) })
}

// removeWhileScaled makes deletions while all machines run, retires some servers, and then kills one. Single steps rarely
// come in this order.
func (s *schedule) removeWhileScaled() {
	if s.engine.deletion.do == nil {
		return
	}
	for range s.machines {
		s.startServer()
	}
	time.Sleep(3 * time.Second)

	for range 6 {
		if d := s.oracle.beginDeletion(s.target(), s.random.Int()); d != nil {
			s.execute("delete ", d)
		}
	}
	for range 2 {
		time.Sleep(2 * time.Second)
		s.leave()
	}
	time.Sleep(3 * time.Second)
	s.killServer()
}

// missLastMix closes the ports of one host for a moment, while another one gets an update. No update should follow.
func (s *schedule) missLastMix() {
	learner := s.pick(up)
	victim := s.pick(func(m *machine) bool { return learner != nil && up(m) && m.host != learner.host })
	if victim == nil {
		return
	}

	rejectingPorts := degradation{"ports that reject", func(s *schedule, host, _ string) { s.closePorts(host, rejecting) }}
	s.inflict(rejectingPorts, victim.host, learner.host)
	s.updateAt(learner.addr())
	time.Sleep(1500 * time.Millisecond)
}

// wipeRetired empties the disk of a server that has said that it is no longer needed.
func (s *schedule) wipeRetired() {
	if m := s.pick(func(m *machine) bool { return down(m) && m.server != nil && m.server.log.has(released) }); m != nil && !s.lost {
		s.note("wipe the disk of %d", m.port)
		s.freeDisk(m)
		m.folder, m.server, s.spare = s.newFolder(), nil, false
	}
}

// activated is in the log of a server that gets calls from now on.
const activated = "active created"

// released is in the log of a server that has left its cluster.
const released = "its state directory is no longer needed"

// freeze stops all messages of a server for longer than its session lasts.
func (s *schedule) freeze() {
	if m := s.pick(up); m != nil {
		s.note("freeze %d", m.port)
		m.server.isolate(true)
		s.cutOff(m)
	}
}

// partition cuts a server off from the coordination service, while clients still reach it.
func (s *schedule) partition() {
	if m := s.pick(up); m != nil {
		s.note("partition %d", m.port)
		s.cutOff(m)
	}
}

func (s *schedule) cutOff(m *machine) {
	session := m.server.session
	s.oracle.beginCut(m.server, m.addr())
	session.Cut()
	s.background.Go(func() {
		time.Sleep(coordtest.FakeTimeout)
		if !session.Session().Valid {
			session.Expire()
		}
	})
}

func (s *schedule) loseSession() {
	if m := s.pick(func(m *machine) bool { return up(m) && m.server.cut == nil }); m != nil {
		s.note("end the session of %d", m.port)
		s.oracle.beginCut(m.server, m.addr())
		m.server.session.Expire()
		s.oracle.endCut(m.server)
	}
}

func (s *schedule) stopService() {
	s.note("stop the coordination service")
	s.spansHosts()
	s.outage = true
	s.oracle.fault(2)
	for _, m := range s.machines {
		if slices.Contains(s.withdrawn(), m.addr()) { // it may have missed an epoch, and can no longer find out
			s.oracle.beginCut(m.server, m.addr())
		}
	}
	s.service.Stop()
}

// heal ends all faults of the network, the disks and the coordination service.
func (s *schedule) heal() {
	s.note("heal")
	s.outage = false
	s.service.Start()
	s.network.clearFilters()
	for _, m := range s.machines {
		s.freeDisk(m)
		if m.server != nil {
			s.oracle.endCut(m.server)
		}
		if up(m) {
			m.server.isolate(false)
			m.server.session.Heal()
		}
	}
}

func (s *schedule) fillDisk() {
	if m := s.pick(func(m *machine) bool { return up(m) && m.free == nil }); m != nil {
		s.note("fill the disk of %d", m.port)
		m.free, s.filled = disktest.Fill(m.folder), true
		s.oracle.fault(1)
	}
}

func (s *schedule) copyDisk() {
	m := s.machines[s.random.IntN(len(s.machines))]
	s.note("copy the disk of %d", m.port)
	m.snapshot = s.copyFolder(m.folder)
}

// loseDisk replaces a disk by an empty one or by its earlier copy.
func (s *schedule) loseDisk() {
	if !s.spare {
		return
	}
	m := s.machines[s.random.IntN(len(s.machines))]
	if up(m) {
		s.kill(m)
	}
	s.note("lose the disk of %d; restored from a copy: %t", m.port, m.snapshot != "")
	s.freeDisk(m)
	if m.folder, m.snapshot, m.server = m.snapshot, "", nil; m.folder == "" {
		m.folder = s.newFolder()
	}
	s.spare, s.lost = false, true
	s.nightly = nil
	s.oracle.loseDisk(m.addr())
}

// serveOtherCluster lets an unused machine serve a cluster of the same name in another
// coordination service.
func (s *schedule) serveOtherCluster() {
	m := s.pick(func(m *machine) bool { return down(m) && !hasState(m) })
	if m == nil {
		return
	}
	s.note("%d serves another cluster", m.port)
	other := coordtest.NewFake()
	admin := other.Open()
	defer admin.Close()
	s.configure(admin)
	elsewhere := &machine{port: m.port + 100, folder: m.folder}
	server := s.start(elsewhere, other, func(o *learner.Options) { o.State = strings.Replace(o.State, "_91", "_90", 1) })
	time.Sleep(time.Second)
	if s.random.IntN(2) == 0 {
		s.must(elsewhere.addr(), "clear")
	}
	for range 20 {
		check(s.t, s.engine.updates[0].do(s.at(elsewhere.addr()), foreign))
	}
	time.Sleep(2 * time.Second)
	server.stop(nil)
	<-server.ended
}

func (w *world) must(addr, method string, args ...any) {
	_, err := w.call(addr, method, args...)
	check(w.t, err)
}
