package sim

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/integration/testkit/clocktest"
	"github.com/jubatus/jubatus-go/integration/testkit/nettest"
)

// In these schedules, the wall clocks of hosts jump and are corrected while servers crash, restart, join and leave.
// Each round has a phase with wrong clocks, a phase with right ones, and a comparison.

const (
	day  = 24 * time.Hour
	year = 365 * day

	// to1970 is the offset of a clock that was never set. The time of a synctest bubble begins in 2000.
	to1970 = -30 * year
)

// offsets are those by which clocks are wrong. Clocks that are ahead are more frequent, because they can do more harm.
var offsets = []time.Duration{
	2 * time.Second, 20 * time.Second, 5 * time.Minute, time.Hour, time.Hour, day, day, 11 * year,
	-2 * time.Second, -20 * time.Second, -5 * time.Minute, -day, -year, to1970,
}

// workload makes the calls of a schedule with wrong clocks, and judges their results.
type workload interface {
	// call makes some calls between two steps.
	call()
	// judge ends a round, in which all clocks are right again.
	judge()
}

// clockSchedule is a schedule in which each host has a clock.
type clockSchedule struct {
	*schedule
	episodes []*episode // since the last comparison
	lives    []*life    // of the servers that have run since then
}

// life is the time during which a server has run.
type life struct {
	*interval
	machine *machine
	server  *server
}

// episode is a time during which the clock of a host had one wrong offset.
type episode struct {
	interval
	host   string
	offset time.Duration
}

// workloads lists the engines that store times. Seeds choose among these and the engines of TestSchedules in turn.
var workloads = []struct {
	engine string
	begin  func(*clockSchedule) workload
}{
	{"recommender", rewriteRows},
	{"classifier", labelLate},
	{"graph/nodes", rewriteNamedNodes},
	{"recommender/starter", rewriteRows},
	{"graph", rewriteNumberedNodes},
	{"", countUpdates},
}

func TestWrongClocks(t *testing.T) {
	for seed := range seeds(len(workloads), 60) {
		t.Run(fmt.Sprint("seed=", seed), func(t *testing.T) {
			t.Parallel()
			nettest.Simulate(t, func(t *testing.T) { runWithClocks(t, seed) })
		})
	}
}

func runWithClocks(t *testing.T, seed uint64) {
	n := uint64(len(workloads))
	e, chosen := engineFor(seed/n), workloads[seed%n]
	if chosen.engine != "" {
		e = engineOf(chosen.engine)
	}
	s := withClocks(&schedule{world: newWorld(t, seed, e)})
	defer s.close()
	defer s.calls.Wait()
	if s.random.IntN(2) == 0 {
		s.checkpointPeriod = time.Hour // so that a restart replays the times in the journal
	}
	w := chosen.begin(s)

	for range 2 {
		for range 3 {
			s.jump()
			s.disturb(w)
		}
		s.correct()
		for range 4 {
			s.disturb(w)
		}

		w.judge()
		if t.Failed() {
			return
		}
		s.episodes = nil
		s.lives = slices.DeleteFunc(s.lives, func(l *life) bool { return !l.end.IsZero() })
	}
}

// withClocks gives each host of a schedule a clock. No server may run yet.
func withClocks(s *schedule) *clockSchedule {
	s.clocks = map[string]*clocktest.Clock{}
	for _, m := range s.machines {
		s.clocks[m.host] = new(clocktest.Clock)
	}

	c := &clockSchedule{schedule: s}
	s.started = func(m *machine) { c.lives = append(c.lives, &life{&m.server.ran, m, m.server}) }
	return c
}

// startSome starts the first servers of a schedule.
func (s *clockSchedule) startSome() {
	for range 2 + s.random.IntN(2) {
		s.startServer()
	}
	time.Sleep(2 * time.Second)
}

// disturb makes calls, and then starts or ends a server.
func (s *clockSchedule) disturb(w workload) {
	w.call()
	steps := []func(){s.startServer, s.startServer, s.startServer, s.killServer, s.killServer, s.pause, s.leave}
	steps[s.random.IntN(len(steps))]()
	time.Sleep(time.Duration(s.random.Int64N(int64(pauses[s.random.IntN(len(pauses))]))))
}

// jump gives the clock of a random host a wrong time.
func (s *clockSchedule) jump() {
	m := s.machines[s.random.IntN(len(s.machines))]
	s.setClock(m.host, offsets[s.random.IntN(len(offsets))])
}

// correct sets all clocks right, whether their servers run or not.
func (s *clockSchedule) correct() {
	for _, m := range s.machines {
		s.setClock(m.host, 0)
	}
}

func (s *clockSchedule) setClock(host string, offset time.Duration) {
	if s.clocks[host].Offset() == offset {
		return
	}
	s.note("set the clock of %s to %v", host, offset)
	s.clocks[host].Set(offset)

	for _, e := range s.episodes {
		if e.host == host && e.end.IsZero() {
			e.end = time.Now()
		}
	}
	if offset != 0 {
		s.episodes = append(s.episodes, &episode{interval{begin: time.Now()}, host, offset})
	}
}

// ordered reports whether a change that began at the time at must prevail over earlier ones, as far as can be said now.
// It need not while a clock is wrong. And a time that a fast clock has left on a disk can only be recognized until it comes.
func (s *clockSchedule) ordered(at time.Time) bool {
	const tolerance = 10 * time.Second // for times that are just ahead
	for _, e := range s.episodes {
		if e.end.IsZero() || at.Before(e.end) {
			return false
		}
		recognizable := time.Until(e.begin.Add(e.offset)) > tolerance
		if !recognizable && at.Before(e.end.Add(e.offset)) {
			return false
		}
	}
	return !slices.ContainsFunc(s.lives, func(l *life) bool { return l.end.After(at) && s.leftWrongTimes(l) })
}

// corrects is in the log of a server that has found times from the future.
const corrects = "a clock was ahead"

// leftWrongTimes reports whether a server has ended before it could confirm its clock with another one, so that a later
// process had to correct its times. That one cannot tell which of them are from after the correction of the clock.
func (s *clockSchedule) leftWrongTimes(l *life) bool {
	for _, later := range s.lives {
		if later.machine == l.machine && !later.begin.Before(l.end) && later.server.log.has(corrects) {
			return true
		}
	}
	return false
}

// counted is the workload of TestSchedules, with its oracle. Wrong clocks only excuse deletions that owners order by time.
type counted struct{ *clockSchedule }

func countUpdates(s *clockSchedule) workload {
	s.startSome()
	return counted{s}
}

func (c counted) call() {
	c.update()
	c.query()
	if c.engine.deletion.reach != owned || c.longAfterEpisodes() {
		c.updateOrDelete()
	}
	time.Sleep(100 * time.Millisecond)
	if c.random.IntN(6) == 0 {
		c.clear()
	}
}

// longAfterEpisodes reports whether a change that begins now is ordered, however long the round lasts.
func (c counted) longAfterEpisodes() bool {
	for _, e := range c.episodes {
		passing := e.offset < time.Hour && time.Since(e.end) < e.offset
		if e.end.IsZero() || passing {
			return false
		}
	}
	return true
}

func (c counted) judge() {
	c.calls.Wait()
	c.agreement() // which starts the servers whose logs ordered needs
	for _, u := range c.oracle.updates {
		if d := u.deletion; d != nil && d.reach == owned && !c.ordered(d.begin) {
			c.oracle.locked(func() { d.mayBeOff = true })
		}
	}
	c.compare()
}
