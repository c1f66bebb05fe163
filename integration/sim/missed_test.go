package sim

import (
	"strings"
	"testing"
	"time"

	"github.com/vmihailenco/msgpack/v5"

	"github.com/jubatus/jubatus-go/integration/testkit/coordtest"
	"github.com/jubatus/jubatus-go/integration/testkit/disktest"
)

// In these scenarios, a server misses the MIX of the last update. With two hosts, no server withdraws, and only one with
// --copies 1 learns while it is cut off.

// status returns the result of get_status of a server.
func (s *schedule) status(m *machine) map[string]string {
	var all map[string]map[string]string
	result, err := s.call(m.addr(), "get_status")
	check(s.t, err)
	check(s.t, msgpack.Unmarshal(result, &all))
	for _, own := range all {
		return own
	}
	return nil
}

func (s *schedule) hasLearned(m *machine, id string) bool {
	counts, _, err := s.counts(m.addr())
	return err == nil && counts[id] == 1
}

func TestAServerCatchesUpWithoutAFurtherUpdate(t *testing.T) {
	for name, test := range map[string]struct {
		fault  filter
		length time.Duration
	}{
		"ports reject for a moment": {rejecting, 300 * time.Millisecond},
		"ports reject for long":     {rejecting, 10 * time.Minute},
		"ports drop for long":       {dropping, 10 * time.Minute},
		"a wrong MTU":               {droppingLarge, 10 * time.Minute},
	} {
		t.Run(name, func(t *testing.T) {
			withoutServers(t, "classifier/starter", func(s *schedule) {
				s.oneCopy = true
				s.addServers("ab")
				learner, other := s.machines[0], s.machines[1]
				s.closePorts(other.host, test.fault)
				check(s.t, train.do(s.at(learner.addr()), "last"))
				time.Sleep(test.length)

				if s.hasLearned(other, "last") {
					s.t.Fatal("the fault has not kept the MIX from the server")
				}
				if got := s.status(learner)["missed_last_mix"]; got != other.addr() {
					s.t.Errorf("the master reports that %q has missed the MIX", got)
				}
				// One round has the update, and one the weights of the network. The other server may lead one, too.
				if n := s.log.count("put_diff failed"); n > 3 {
					s.t.Errorf("%d rounds have failed during the fault", n)
				}

				s.heal()
				time.Sleep(5 * time.Second)
				if !s.hasLearned(other, "last") {
					s.t.Error("the server is still outdated")
				}
				time.Sleep(10 * time.Second)
				if got := s.status(learner)["missed_last_mix"]; got != "" {
					s.t.Errorf("the master still reports %q", got)
				}
			})
		})
	}
}

// A server whose disk hangs answers pings, and fails in each round.
func TestRoundsForAFailingServerEnd(t *testing.T) {
	withoutServers(t, "classifier", func(s *schedule) {
		s.addServers("aa")
		learner, other := s.machines[0], s.machines[1]
		other.free = disktest.Hang(other.folder)
		for _, id := range []string{"first", "last"} {
			check(s.t, train.do(s.at(learner.addr()), id))
			time.Sleep(5 * time.Minute)
		}

		failed := s.log.count("put_diff failed")
		time.Sleep(10 * time.Minute)
		if more := s.log.count("put_diff failed") - failed; failed == 0 || more > 0 {
			s.t.Errorf("%d rounds have failed, and then %d more", failed, more)
		}

		s.heal()
		time.Sleep(15 * time.Second)
		if !s.hasLearned(other, "last") {
			s.t.Error("the server is still outdated")
		}
	})
}

// The master ends after one server has received its result, and before the other one has.
func TestServersAgreeAfterTheirMasterEndsInARound(t *testing.T) {
	withoutServers(t, "classifier", func(s *schedule) {
		s.addServers("abc")
		master, lucky, other := s.machines[0], s.machines[1], s.machines[2]
		time.Sleep(10 * time.Second)

		// The lucky server's late diff holds up the round until the other one has sent its own.
		lucky.server.isolate(true)
		check(s.t, train.do(s.at(master.addr()), "last"))
		time.Sleep(100 * time.Millisecond)
		s.cutLink(master.host, other.host, rejecting)
		lucky.server.isolate(false)
		time.Sleep(100 * time.Millisecond)
		s.kill(master)
		if !s.hasLearned(lucky, "last") || s.hasLearned(other, "last") {
			s.t.Fatal("the result has not reached exactly one server")
		}

		time.Sleep(coordtest.FakeTimeout + 5*time.Second)
		if !s.hasLearned(other, "last") {
			s.t.Error("the server is still outdated")
		}
	})
}

// Two hosts that miss each other both stay registered, and a MIX succeeds with either of them.
func TestABackupWarnsOfAServerThatIsCutOff(t *testing.T) {
	withoutServers(t, "classifier/starter", func(s *schedule) {
		s.oneCopy = true
		s.addServers("ab")
		cutOff := s.machines[1]
		s.closePorts(cutOff.host, rejecting)
		check(s.t, train.do(s.at(cutOff.addr()), "last"))

		for _, warns := range []bool{true, false} {
			_, report, err := s.backUpTo(s.newFolder())
			check(s.t, err)
			if strings.Contains(report, cutOff.addr()+" is cut off") != warns {
				s.t.Errorf("the report is %q", report)
			}
			s.heal()
		}
	})
}
