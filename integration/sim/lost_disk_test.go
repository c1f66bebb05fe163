package sim

import (
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/integration/testkit/coordtest"
)

// replaceDisk kills a server, and starts one with its address and an empty disk.
func (s *schedule) replaceDisk(m *machine) {
	s.kill(m)
	m.folder = s.newFolder()
	s.start(m, s.service)
}

// wantFailures demands that some reads fail and none is wrong, both before and after the sessions of killed servers
// have ended.
func (s *schedule) wantFailures() {
	s.t.Helper()
	for range 2 {
		if s.failures(proxyAddr) == 0 {
			s.t.Error("all reads have succeeded, although some keys have no copy on a running server")
		}
		time.Sleep(2 * coordtest.FakeTimeout)
	}
}

// A server returns with an empty disk while another one is down, so some keys have no running copy. Until the session
// of its predecessor has ended, the new server has that member's address, and must not be taken for it.
func TestAnEmptyServerDoesNotAnswerForItsPredecessor(t *testing.T) {
	for _, typ := range []string{"graph", "graph/starter", "graph/nodes", "recommender", "recommender/starter"} {
		t.Run(typ, func(t *testing.T) {
			scenario(t, typ, 3, func(s *schedule) {
				time.Sleep(5 * time.Second)
				s.kill(s.machines[1])
				s.replaceDisk(s.machines[0])

				time.Sleep(100 * time.Millisecond)
				s.wantFailures()
			})
		})
	}
}

// Empty servers must not make up the number of servers that a read of a graph needs.
func TestEmptyServersAreNoQuorum(t *testing.T) {
	scenario(t, "graph/starter", 3, func(s *schedule) {
		time.Sleep(5 * time.Second)
		s.replaceDisk(s.machines[0])
		s.replaceDisk(s.machines[1])

		time.Sleep(100 * time.Millisecond)
		s.wantFailures()
	})
}

// Once it has joined, a server with a replaced disk counts as itself, although its predecessor is still a member.
func TestAReplacedDiskLosesNoRead(t *testing.T) {
	scenario(t, "graph/starter", 3, func(s *schedule) {
		s.replaceDisk(s.machines[0])

		time.Sleep(100 * time.Millisecond)
		s.wantAll()
		time.Sleep(2 * coordtest.FakeTimeout)
		s.write(20)
		s.wantAll()
	})
}

// MIX copies the index of an anomaly detector to all servers, so the remaining one still lists every row.
func TestAnEmptyServerHidesNoRowOfADetector(t *testing.T) {
	scenario(t, "anomaly", 3, func(s *schedule) {
		time.Sleep(5 * time.Second)
		s.kill(s.machines[1])
		s.replaceDisk(s.machines[0])

		time.Sleep(100 * time.Millisecond)
		s.wantAll()
		time.Sleep(2 * coordtest.FakeTimeout)
		s.wantAll()
	})
}
