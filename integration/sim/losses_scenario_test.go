package sim

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/integration/testkit/coordtest"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
)

// In these scenarios, a host fails just after its answers. No update may be lost, and no operator helps.

// withEachEngine runs f with one server on the host of each letter. A plain go test takes only some engines.
func withEachEngine(t *testing.T, hosts string, some []string, f func(s *schedule)) {
	var all []string
	for _, e := range engines {
		all = append(all, strings.TrimSuffix(e.typ+"/"+e.variant, "/"))
	}

	for _, typ := range need.Sample(some, all) {
		t.Run(typ, func(t *testing.T) {
			withoutServers(t, typ, func(s *schedule) {
				s.addServers(hosts)
				f(s)
			})
		})
	}
}

// answerUpdates lets the first server, or the owners of the keys, acknowledge updates of all kinds. The last ones come
// too soon after a MIX to cause another one.
func (s *schedule) answerUpdates() {
	s.t.Helper()
	addr := s.machines[0].addr()
	if s.engine.keyed || s.engine.routed {
		addr = proxyAddr
	}

	for _, k := range slices.Backward(s.engine.updates) {
		for range 4 {
			u := s.oracle.beginUpdate(addr, k)
			s.oracle.expectCopy(u)
			check(s.t, u.do(s.at(addr), u.id))
			s.oracle.end(u, nil)
			s.note("%s at %s: ok", u.id, addr)
		}
	}
}

func TestAPowerFailureLosesNoUpdate(t *testing.T) {
	for _, hosts := range []string{"a", "abc"} {
		t.Run(hosts, func(t *testing.T) {
			withEachEngine(t, hosts, []string{"classifier", "recommender"}, func(s *schedule) {
				for range 2 {
					s.answerUpdates()
					s.failPowerOfAll()
					s.compare()
				}
			})
		})
	}
}

// withTwoCopies is withEachEngine for those that keep two copies.
func withTwoCopies(t *testing.T, hosts string, some []string, f func(s *schedule)) {
	withEachEngine(t, hosts, some, func(s *schedule) {
		if s.engine.oneCopy {
			s.t.Skip("only one server has each key")
		}
		f(s)
	})
}

func TestALostMachineLosesNoUpdate(t *testing.T) {
	withTwoCopies(t, "aabc", []string{"classifier", "regression/starter", "recommender"}, func(s *schedule) {
		s.answerUpdates()
		s.absent = s.loseHost("a")
		s.compare()

		time.Sleep(coordtest.FakeTimeout) // create_node of the original's graph needs all servers that have a session
		s.answerUpdates()
		s.returnMachine()
		s.compare()
	})
}

// The host returns before, while or after the others make up for it.
func TestALostMachineReturns(t *testing.T) {
	for _, absence := range need.Sample([]time.Duration{4 * time.Second}, []time.Duration{time.Second, 4 * time.Second, 11 * time.Second}) {
		t.Run(absence.String(), func(t *testing.T) {
			withTwoCopies(t, "abc", []string{"classifier/starter"}, func(s *schedule) {
				s.answerUpdates()
				s.absent = s.loseHost("a")
				time.Sleep(absence)
				s.returnMachine()
				s.compare()
			})
		})
	}
}

// The remaining hosts lose their power at the same time, so only their disks can have the copies.
func TestAPowerFailureDestroysAMachine(t *testing.T) {
	withTwoCopies(t, "abc", []string{"classifier"}, func(s *schedule) {
		s.answerUpdates()
		s.failPowerOfAll()
		s.loseHost("a")
		s.compare()
	})
}

// The copies of earlier updates must not return, and those of later ones must count.
func TestAMachineIsLostAfterAReset(t *testing.T) {
	for name, reset := range map[string]func(*schedule){"clear": (*schedule).clear, "load": (*schedule).load} {
		t.Run(name, func(t *testing.T) {
			withTwoCopies(t, "abc", []string{"classifier"}, func(s *schedule) {
				s.answerUpdates()
				reset(s)
				s.calls.Wait()
				if !s.oracle.resets[0].acked {
					s.t.Fatalf("%s has failed", name)
				}

				s.answerUpdates()
				s.absent = s.loseHost("a")
				s.compare()

				s.returnMachine()
				s.compare()
			})
		})
	}
}
