package ensemble

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/integration/testkit/need"
)

// TestSimulation runs slots through random schedules of crashes, lost disks, old
// lists and changes by an operator. No schedule may lose a committed entry or
// give ids twice, and after the faults each must lead to an open ensemble.
func TestSimulation(t *testing.T) {
	need.Sequential(t)
	schedules := need.Sample(200, 2000)
	if need.Torturing() {
		schedules *= 500
	}
	began := time.Now()
	var all statistics
	for seed := range uint64(schedules) {
		w := simulate(seed, rightRules, false)
		if w.failure != "" {
			t.Fatalf("schedule %d: %s\n%s", seed, w.failure, strings.Join(simulate(seed, rightRules, true).events, "\n"))
		}
		all.add(w.statistics)
	}
	t.Logf("%d schedules in %v: %+v", schedules, time.Since(began).Round(time.Millisecond), all)
}

// statistics say what schedules were about.
type statistics struct {
	crashes, losses, changes int
	chosen                   int // changes that an ensemble made to its slots itself
	opened                   int // ensembles
	recovered                int // by the operator, after most disks were lost
	hopeless                 int // schedules that left no data, or two ensembles beyond each other's lists
	steps                    int
}

func (s *statistics) add(o statistics) {
	s.crashes += o.crashes
	s.losses += o.losses
	s.changes += o.changes
	s.chosen += o.chosen
	s.opened += o.opened
	s.recovered += o.recovered
	s.hopeless += o.hopeless
	s.steps += o.steps
}

// world is the state of a simulation: slots, ensembles and an operator.
type world struct {
	random    *rand.Rand
	slots     []*simSlot
	list      []string // of all slots
	ensembles map[ID]*simEnsemble
	founded   []*simEnsemble // in the order of their ids
	members   ID
	late      []func() bool // requests that arrive after their senders gave up
	calm      bool          // there are no more faults
	busy      bool          // something has just changed, which is when faults do most harm
	rules

	// Machines that offer themselves.
	voters   int  // how many each asks for; 0 if none does
	up       bool // the first one founds an ensemble, and the others join it
	patience int  // how many steps a slot is down before it is replaced
	clock    int  // counts steps

	statistics
	failure string
	over    bool
	tracing bool
	events  []string
}

func (w *world) note(format string, args ...any) {
	w.busy = true
	if !w.tracing {
		return
	}
	event := fmt.Sprintf(format, args...)
	if n := len(w.events); n == 0 || w.events[n-1] != event {
		w.events = append(w.events, event)
	}
}

func (w *world) fail(format string, args ...any) {
	if w.failure == "" {
		w.failure = fmt.Sprintf(format, args...)
		w.note("FAILURE: %s", w.failure)
	}
	w.over = true
}

func (w *world) at(address string) *simSlot {
	for _, s := range w.slots {
		if s.address == address {
			return s
		}
	}
	panic("no slot " + address)
}

func (w *world) newEnsemble() *simEnsemble {
	e := &simEnsemble{id: ID(0x100 + len(w.founded)), log: make([]Ensemble, 1), caughtUp: make(map[ID]bool)}
	w.ensembles[e.id] = e
	w.founded = append(w.founded, e)
	for _, s := range w.slots { // they offer themselves again in new sessions
		s.withdrawn = false
	}
	return e
}

func (w *world) newMember(address string) Member {
	w.members++
	return voter(w.members, address)
}

// simulate runs one schedule.
func simulate(seed uint64, r rules, tracing bool) *world {
	w := &world{random: rand.New(rand.NewPCG(seed, 0)), ensembles: make(map[ID]*simEnsemble), rules: r, tracing: tracing}
	w.run()
	return w
}

func (w *world) run() {
	for i := range []int{1, 2, 2, 3, 3, 3, 3, 4, 5}[w.random.IntN(9)] {
		w.slots = append(w.slots, &simSlot{address: fmt.Sprintf("10.0.0.%d:2379", i+1)})
		w.list = append(w.list, w.slots[i].address)
	}
	if w.random.IntN(2) == 0 {
		w.voters, w.up = 3+2*w.random.IntN(2), w.random.IntN(3) > 0
		w.patience = len(w.slots) * (20 + w.random.IntN(200))
	}
	length := 50 + w.random.IntN(150*len(w.slots))
	crashes, losses, changes := w.random.IntN(8), w.random.IntN(len(w.slots)+1), w.random.IntN(4)
	for range length {
		chance := func(budget int) bool {
			if w.busy {
				budget *= 10
			}
			return w.random.IntN(length) < budget
		}
		switch s := w.slots[w.random.IntN(len(w.slots))]; {
		case !s.hosts():
			if w.random.IntN(10) == 0 {
				w.start(s, w.someList(s))
			}
		case chance(crashes - w.crashes):
			w.crashes++
			w.crash(s)
		case chance(losses - w.losses):
			w.losses++
			w.loseDisk(s)
		case chance(changes - w.changes):
			w.change()
		case w.random.IntN(50) == 0 && !slices.ContainsFunc(w.slots, func(s *simSlot) bool { return !s.hosts() }):
			w.recoverLost()
		case len(w.late) > 0 && w.random.IntN(10) == 0:
			w.late[0]()
			w.late = w.late[1:]
		case w.random.IntN(20) == 0:
			w.write()
		default:
			w.busy = false
			w.step(s)
		}
		w.check()
		if w.over {
			return
		}
	}
	w.settle()
}

// settle ends the faults and waits for an open ensemble.
func (w *world) settle() {
	w.calm = true
	w.note("the faults end")
	for _, s := range w.slots {
		if !slices.Equal(s.list, w.list) {
			s.end(w)
			w.start(s, w.list)
		}
	}
	for i := range 2000 * len(w.slots) {
		w.steps++
		w.step(w.slots[w.random.IntN(len(w.slots))])
		w.check()
		if w.over || w.complete() {
			return
		}
		if i%50 == 0 {
			w.recoverLost()
		}
	}
	w.fail("no open ensemble of the wanted slots")
}

// complete reports whether an open ensemble has exactly the members it wants.
func (w *world) complete() bool {
	return slices.ContainsFunc(w.founded, func(e *simEnsemble) bool {
		now := e.now()
		return now.Open && w.placed(now) && len(now.Members) == len(now.desiredMemberSlots()) && !slices.ContainsFunc(now.Members, func(m Member) bool {
			s := w.at(m.Address)
			return m.Learner == now.shouldHaveVoterAt(m.Address) || s.member != up || s.data.member != m.ID || !s.record.Permanent
		})
	})
}

// placed reports whether an ensemble that chooses its members has as many as it
// should.
func (w *world) placed(e *Ensemble) bool {
	if w.voters == 0 {
		return true
	}
	machines := 0
	for _, s := range w.slots {
		if e.shouldHaveVoterAt(s.address) || !s.withdrawn {
			machines++
		}
	}
	return e.Voters >= w.voters && len(e.Wanted) == roundDownToOdd(min(e.Voters, machines)) && (e.Learner != "") == (machines == 2)
}

// check checks the invariants.
func (w *world) check() {
	serving := 0
	for _, e := range w.founded {
		if !e.now().Open {
			continue
		}
		if e.opened == 0 {
			w.opened++
			e.opened = w.opened
			w.checkOpening(e)
		}
		for _, s := range w.slots {
			if s.record != nil && s.record.Ensemble == e.id && (s.record.Permanent || s.data != nil) {
				s.saw |= 1 << e.opened
			}
		}
		c := w.count(e)
		if !c.lost() {
			serving++
		}
		if 2*c.disks > c.voters && c.complete == 0 || 2*len(c.running) > c.voters && c.current == 0 {
			w.fail("ensemble %s continues without entries that were committed", e.id)
		}
	}
	if serving > 1 && !w.over {
		w.fail("two ensembles accept writes")
	}
}

// checkOpening looks whether an ensemble gives ids that another one gave, which
// a slot in its list could have prevented. If only slots beyond the list belong
// to another one, the operator has split them, and the schedule ends.
func (w *world) checkOpening(e *simEnsemble) {
	w.note("%s opens", e.id)
	for _, s := range w.slots {
		if r := s.record; r != nil && r.Permanent && r.Ensemble != e.id && !slices.Contains(e.now().Ancestors, r.Ensemble) {
			w.hopeless, w.over = 1, true
		}
		for _, o := range w.founded {
			if o == e || s.saw&(1<<o.opened) == 0 || o.opened == 0 || slices.Contains(e.now().Ancestors, o.id) {
				continue
			}
			if e.now().shouldHaveVoterAt(s.address) {
				w.fail("ensemble %s gives the ids of %s again, to which %s belonged", e.id, o.id, s.address)
			}
			w.hopeless, w.over = 1, true
		}
	}
}
