package sim

import (
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/internal/testkit/coordtest"
)

// A server returns with an empty disk while another one is down, so some keys have no running copy. Until the session
// of its predecessor has ended, the new server has that member's address, and must not be taken for it.
func TestAnEmptyServerDoesNotAnswerForItsPredecessor(t *testing.T) {
	for _, typ := range []string{"graph", "graph/starter", "graph/nodes", "recommender", "recommender/starter"} {
		t.Run(typ, func(t *testing.T) {
			scenario(t, typ, 3, func(s *schedule) {
				emptied, down := s.machines[0], s.machines[1]
				time.Sleep(5 * time.Second)
				s.kill(emptied)
				s.kill(down)
				emptied.folder = s.newFolder()
				s.start(emptied, s.service)

				time.Sleep(100 * time.Millisecond)
				for range 2 { // before and after the sessions have ended
					if s.failures(proxyAddr) == 0 {
						s.t.Error("all reads have succeeded, although some keys have no copy on a running server")
					}
					time.Sleep(2 * coordtest.FakeTimeout)
				}
			})
		})
	}
}

// Empty servers that have not joined yet must not make up the number of servers that a read of a graph needs.
func TestEmptyServersAreNoQuorum(t *testing.T) {
	scenario(t, "graph/starter", 3, func(s *schedule) {
		time.Sleep(5 * time.Second)
		for _, m := range s.machines[:2] {
			s.kill(m)
			m.folder = s.newFolder()
			s.start(m, s.service)
		}

		time.Sleep(100 * time.Millisecond)
		if s.failures(proxyAddr) == 0 {
			s.t.Error("all reads have succeeded, although two of three disks are lost")
		}
	})
}

// Once it has joined, a server with a replaced disk counts as itself, although its predecessor is still a member.
func TestAReplacedDiskLosesNoRead(t *testing.T) {
	scenario(t, "graph/starter", 3, func(s *schedule) {
		emptied := s.machines[0]
		s.kill(emptied)
		emptied.folder = s.newFolder()
		s.start(emptied, s.service)

		time.Sleep(100 * time.Millisecond)
		s.wantAll()
		time.Sleep(2 * coordtest.FakeTimeout)
		s.write(20)
		s.wantAll()
	})
}
