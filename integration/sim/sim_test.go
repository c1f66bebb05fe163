// Package sim tests real servers and a proxy under seeded schedules of faults, with a simulated
// clock, network and coordination service. A seed fixes the steps and their times, but not the
// order of goroutines. A failure prints its schedule (lines with **) among the processes' logs:
//
//	JUBATUS_TEST_ALL=1 go test ./integration/sim -run 'TestSchedules/^seed=17$' -count 10
package sim

import (
	"errors"
	"flag"
	"fmt"
	"iter"
	"maps"
	"math"
	"runtime"
	"runtime/debug"
	"slices"
	"testing"
	"time"

	"go.uber.org/goleak"

	"github.com/jubatus/jubatus-go/coord/records/manifest"
	"github.com/jubatus/jubatus-go/integration/testkit/coordtest"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/integration/testkit/nettest"
	"github.com/jubatus/jubatus-go/integration/testkit/race"
)

var (
	only  = flag.String("engine", "", "the type of server for all schedules, such as stat or stat/starter; by default, the seed decides")
	first = flag.Uint64("first", 0, "the first seed")
	count = flag.Uint64("schedules", 0, "how many schedules to run; by default one for each engine, 200 with JUBATUS_TEST_ALL=1, and 20,000 in task torture")
)

func TestMain(m *testing.M) {
	// The heap is small, so collections would be frequent. A memory limit does not suit: each
	// checkpoint would then collect garbage, and take the heap of all servers for its model.
	debug.SetGCPercent(300)
	if !race.Enabled {
		runtime.GOMAXPROCS(1) // waking another thread at each simulated event takes more time than it saves
	}
	goleak.VerifyTestMain(m)
}

// seeds returns those of a test that runs n times with JUBATUS_TEST_ALL=1, and a few times in a plain go test.
func seeds(few int, n uint64) iter.Seq[uint64] {
	switch {
	case *count > 0:
		n = *count
	case need.Torturing():
		n *= 100
	case testing.Short():
		n = (n + 39) / 40
	case race.Enabled: // which makes each ten times as slow
		n = n * 3 / 20
	case !need.All():
		n = uint64(few)
	}
	return func(yield func(uint64) bool) {
		for seed := *first; seed < *first+n && yield(seed); seed++ {
		}
	}
}

func TestSchedules(t *testing.T) {
	for seed := range seeds(len(engines), 200) {
		t.Run(fmt.Sprint("seed=", seed), func(t *testing.T) {
			t.Parallel()
			nettest.Simulate(t, func(t *testing.T) { run(t, seed) })
		})
	}
}

// In this schedule, a second machine joins while the only running server of the first one is still starting.
func TestAStartingServerNoticesASecondMachine(t *testing.T) {
	t.Parallel()
	nettest.Simulate(t, func(t *testing.T) { run(t, 983) })
}

func run(t *testing.T, seed uint64) {
	s := &schedule{world: newWorld(t, seed, engineFor(seed))}
	defer s.close()
	defer s.calls.Wait()
	if s.random.IntN(2) == 0 {
		s.checkpointPeriod = time.Hour // so that a restart replays earlier changes of the ring
	}
	for range 1 + s.random.IntN(3) {
		s.startServer()
	}
	time.Sleep(time.Second)
	for range 2 {
		if s.restore == nil || s.random.IntN(2) == 0 {
			s.snapshotService()
		}
		for range 7 {
			s.advance()
		}
		s.compare()
		if t.Failed() {
			return
		}
	}

	if s.mayLoseHost() && s.random.IntN(2) == 0 { // single steps rarely find the cluster in this state
		[]func(){s.loseMachine, s.loseMachineWhileDegraded}[s.random.IntN(2)]()
		s.advance()
		s.compare()
	}
	if len(s.absent) > 0 {
		s.returnMachine()
		s.compare()
	}
	if s.random.IntN(3) == 0 {
		s.missLastMix()
		s.compare()
	}
	s.wantUpdates()
}

// wantUpdates demands that no earlier fault keeps a server from learning, as long as a second host runs.
func (s *schedule) wantUpdates() {
	if s.t.Failed() || len(s.hostsOf(up)) < 2 {
		return
	}
	for _, m := range s.machines {
		if down(m) {
			continue
		}
		addr := m.addr()
		if s.engine.keyed || s.engine.routed {
			addr = proxyAddr
		}
		if err := s.engine.updates[0].do(s.at(addr), s.oracle.beginUpdate(addr, s.engine.updates[0]).id); err != nil {
			s.t.Errorf("in the end, an update at %s fails: %v", addr, err)
		}
	}
}

const (
	// recovery is the time within which all servers must answer once no fault is left. A killed
	// server's session and a call to it can each take ten seconds of it.
	recovery = 40 * time.Second
	// mixPause is how much longer they may differ. After a MIX that has waited ten seconds for a
	// frozen server, the mixer pauses for five times as long.
	mixPause = 50 * time.Second
)

var errDiffer = errors.New("the servers differ")

// compare ends all faults and starts all servers whose disks the cluster may need. These must
// then have the same model, with exactly the acknowledged updates.
func (s *schedule) compare() {
	s.heal()
	s.calls.Wait()
	for _, m := range s.machines {
		if up(m) && m.server.stopping {
			select {
			case <-m.server.ended:
			case <-time.After(recovery):
				panic(fmt.Sprintf("%s: %d does not stop, so the schedule cannot end:\n%s", s.t.Name(), m.port, &s.log))
			}
		}
	}

	if s.lost {
		time.Sleep(coordtest.FakeTimeout) // a lost master keeps the lock of MIX until its session ends
	}
	counts, servers := s.agreement()

	// Only a MIX brings the copies of a lost server's updates, and the remaining servers can agree while MIX pauses.
	if s.lost && s.log.has("waiting for servers to be registered again") {
		time.Sleep(mixPause)
		counts, servers = s.agreement()
	}
	if counts == nil && s.lost {
		s.note("accept the loss")
		_, err := s.store().Update(s.t.Context(), func(m manifest.Manifest, registered manifest.Servers) (manifest.Manifest, error) {
			return m.AcceptLoss(registered, time.Now()), nil
		})
		check(s.t, err)
		counts, servers = s.agreement()
	}
	if counts == nil {
		s.t.Errorf("the servers do not answer within %v, or do not agree %v later", recovery, mixPause)
		return
	}
	s.note("%d servers agree", servers)
	if s.log.has("lacks changes that this server has received: the model of this server is set aside") {
		s.oracle.setAside()
	}
	s.report("all servers", s.oracle.judge(counts, &interval{begin: time.Now()}, true))
	// The keys of a lost disk get their second copy again when its server is forgotten, as the manual demands.
	if s.lost && s.engine.keyed && len(s.absent) == 0 {
		time.Sleep(coordtest.FakeTimeout) // only a server without a session is away
		s.forgetAway()
	}
	s.spare = servers > 1 && !s.filled && len(s.absent) == 0
	s.spread = len(s.hostsOf(up)) > 1
	s.lost, s.filled, s.loading = false, false, false
	s.oracle.settle(s.spare)
	if len(s.absent) > 0 {
		s.oracle.fault(1)
	}
}

// agreement waits until all servers, and the proxy, give the same counts for some seconds.
func (s *schedule) agreement() (agreed map[string]int64, servers int) {
	const stable = 3
	var last error
	for began, times := time.Now(), 0; time.Since(began) < recovery+mixPause; time.Sleep(time.Second) {
		var counts map[string]int64
		counts, servers, last = s.ask()
		if last != nil && !errors.Is(last, errDiffer) && time.Since(began) > recovery {
			break
		}
		times++
		if last != nil || agreed == nil || !maps.Equal(counts, agreed) {
			agreed, times = counts, 0
		}
		if times == stable {
			return agreed, servers
		}
	}
	s.note("no agreement: %v\n%s", last, s.manifest().Text())
	return nil, 0
}

// ask starts the servers that are missing, and returns the counts if all have the same.
func (s *schedule) ask() (counts map[string]int64, servers int, err error) {
	for _, m := range s.machines {
		retired := m.server != nil && m.server.log.has(released) && !s.lost // or its disk may be the last one
		if down(m) && (!retired && hasState(m) || s.pick(up) == nil && m == s.machines[len(s.machines)-1]) {
			s.startOn(m)
		}
	}
	if addrs := s.withdrawn(); len(addrs) > 0 {
		return nil, 0, fmt.Errorf("the servers %v have not returned", addrs)
	}
	if m := s.pick(up); m != nil && s.engine.unmixed {
		s.call(m.addr(), "do_mix") //nolint:errcheck // the servers then differ
	}
	if counts, _, err = s.counts(proxyAddr); err != nil {
		return nil, 0, fmt.Errorf("proxy: %w", err)
	}
	for id, count := range counts {
		if count == unanswered {
			return nil, 0, errors.New("no owner answers for " + id)
		}
	}
	for _, m := range s.machines {
		if down(m) {
			continue
		}
		if s.engine.keyed {
			if !m.server.log.has(activated) {
				return nil, 0, fmt.Errorf("%d is not active", m.port)
			}
			servers++
			continue
		}
		other, _, err := s.counts(m.addr())
		if err != nil {
			return nil, 0, fmt.Errorf("%d: %w", m.port, err)
		}
		if !maps.Equal(other, counts) {
			return nil, 0, fmt.Errorf("%w: %d has %v, and another one %v", errDiffer, m.port, other, counts)
		}
		if err := s.sameAnswers(m); err != nil {
			return nil, 0, err
		}
		servers++
	}
	return counts, servers, nil
}

// sameAnswers compares those of a server with those of the proxy, which asks any server.
func (s *schedule) sameAnswers(m *machine) error {
	if s.engine.answers == nil {
		return nil
	}
	own, err := s.engine.answers(client{s.world, m.addr()})
	other, otherErr := s.engine.answers(client{s.world, proxyAddr})
	if err := errors.Join(err, otherErr); err != nil {
		return err
	}
	if !slices.EqualFunc(own, other, func(a, b float64) bool { return math.Abs(a-b) < 1e-3 }) {
		return fmt.Errorf("%w: %d answers %v, and another one %v", errDiffer, m.port, own, other)
	}
	return nil
}
