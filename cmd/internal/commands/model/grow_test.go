package model

import (
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/coord/records/wanted"
	"github.com/jubatus/jubatus-go/integration/testkit/ledgertest"
	"github.com/jubatus/jubatus-go/integration/testkit/nettest"
)

func TestModelGrowsAsMachinesJoin(t *testing.T) {
	t.Parallel()
	nettest.Simulate(t, func(t *testing.T) {
		e := ledgertest.Engines[0]
		s := &schedule{world: newWorld(t), engine: e}
		l := &ledgertest.Ledger{Engine: e}
		expect := func(servers int) {
			t.Helper()
			time.Sleep(time.Minute)
			record, _ := s.pair()
			for _, cluster := range wanted.Clusters("main") {
				if m := record.Models[cluster]; m.Servers != servers || len(m.Machines) != servers {
					t.Errorf("%s wants %d servers on %v, want %d", cluster, m.Servers, m.Machines, servers)
				}
			}
		}

		s.addHost()
		s.says("with 1 server", "create", "main", "--type", e.Type, "--config", s.file(e.Config))
		s.says("with 1 server", "try", "main", "--config", s.file(e.Config))
		s.update(l, 10)
		s.addHost()
		expect(2)

		s.says("with 2 servers", "scale", "main", "2")
		s.addHost()
		expect(2)

		s.says("with 3 servers", "scale", "main", "auto")
		s.addHost()
		expect(3)
		s.has(l, 10)
	})
}
