package model

import (
	"path/filepath"
	"sync"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/internal/testkit/disktest"
	"github.com/jubatus/jubatus-go/internal/testkit/ledgertest"
)

// The first machine would plan the changes and keep the versions, but its disk hangs.
func TestCommandsBesideAWithdrawnServer(t *testing.T) {
	withModel(t, "classifier", nil, func(s *schedule, l *ledgertest.Ledger) {
		s.says("3 servers", "scale", "main", "3")
		s.update(l, 5)
		good := filepath.Join(s.root, "good.jubatus")
		s.says("saved", "export", "main", good)
		s.update(l, 5)

		// Only the other model gets calls, so the server of main learns of the fault from its neighbor.
		s.says("3 servers", "create", "copy", "--from", good, "--servers", "3")
		hung := s.hosts[0]
		resume := sync.OnceFunc(disktest.Hang(hung.dir))
		defer resume()
		other := &ledgertest.Ledger{Engine: s.engine}
		for range 40 {
			_ = other.Update(s.call("copy")) // those that meet the fault fail
		}
		time.Sleep(20 * time.Second)

		s.says("To undo that", "rollback", "main", "--to", good, "--yes")
		s.has(l, 5)
		s.challenge()
		if r, pair := s.pair(); r.Models[pair.Challenger].Machines[hung.name] > 0 {
			s.t.Errorf("the challenger runs on %v", r.Models[pair.Challenger].Machines)
		}

		resume()
		time.Sleep(30 * time.Second)
		s.has(l, 5)
	})
}
