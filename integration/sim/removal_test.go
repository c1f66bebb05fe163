package sim

import (
	"fmt"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/integration/testkit/coordtest"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/internal/daemon"
)

// In these scenarios, removed data could return.

// removeAll removes the data of all updates through the proxy, and returns their ids.
func (s *schedule) removeAll(method string) (ids []string) {
	for _, u := range s.oracle.updates {
		s.must(proxyAddr, method, u.id)
		ids = append(ids, u.id)
	}
	return ids
}

// retire lets the last n servers leave.
func (s *schedule) retire(n int) {
	staying := len(s.machines) - n
	for _, m := range s.machines[staying:] {
		s.end(m, nil)
	}
	s.machines = s.machines[:staying]
}

func (s *schedule) crashAndRestart(m *machine) {
	s.kill(m)
	time.Sleep(coordtest.FakeTimeout)
	s.start(m, s.service)
	time.Sleep(20 * time.Second)
}

// wantRemoved demands that neither the proxy nor any server has one of some rows.
func (s *schedule) wantRemoved(ids []string) {
	addrs := []string{proxyAddr}
	for _, m := range s.machines {
		addrs = append(addrs, m.addr())
	}

	for _, addr := range addrs {
		stored, err := s.engine.read(s.at(addr), ids)
		check(s.t, err)
		listed, err := listing("get_all_rows")(s.at(addr), ids)
		check(s.t, err)
		for _, id := range ids {
			if stored[id] != 0 || listed[id] != 0 {
				s.t.Errorf("%s has the removed row %s", addr, id)
			}
		}
	}
}

// The servers that have executed the removals leave. The replay then finds a server as the owner of rows that it did not
// own when a MIX removed them.
func TestRemovalsSurviveScalingAndACrash(t *testing.T) {
	for _, typ := range need.Sample([]string{"recommender/starter"}, []string{"recommender/starter", "recommender", "anomaly"}) {
		t.Run(typ, func(t *testing.T) {
			withoutServers(t, typ, func(s *schedule) {
				s.checkpointPeriod = time.Hour
				s.addServers("abc")
				s.write(60)
				time.Sleep(2 * time.Second)

				s.addServers("abc")
				ids := s.removeAll("clear_row")
				time.Sleep(3 * time.Second)
				s.retire(3)

				s.crashAndRestart(s.machines[1])
				s.wantRemoved(ids)
			})
		})
	}
}

// The hosts take turns: c is off during the removals, and a during the reads.
func TestARemovedNodeHasTwoCopiesWhileAHostIsAway(t *testing.T) {
	withoutServers(t, "graph/nodes", func(s *schedule) {
		s.addServers("abc")
		var nodes []string
		for i := range 30 {
			nodes = append(nodes, fmt.Sprint("n", i))
			s.must(proxyAddr, "update_node", nodes[i], map[string]string{})
		}

		s.end(s.machines[2], daemon.ErrPause)
		for _, node := range nodes {
			s.must(proxyAddr, "remove_node", node)
		}
		s.end(s.machines[0], daemon.ErrPause)
		s.start(s.machines[2], s.service)
		time.Sleep(20 * time.Second)

		found, err := s.engine.read(s.at(proxyAddr), nodes)
		check(s.t, err)
		for _, node := range nodes {
			if found[node] == 1 {
				s.t.Errorf("the removed node %s is read", node)
			}
		}
	})
}

// A server keeps its copies of the rows that it no longer owns. Its file has these, but not the records of their removals.
func TestRemovalsSurviveALoad(t *testing.T) {
	for _, typ := range need.Sample([]string{"recommender"}, []string{"recommender/starter", "recommender", "anomaly"}) {
		for _, crash := range []bool{false, true} {
			t.Run(fmt.Sprint(typ, "/crash=", crash), func(t *testing.T) {
				withoutServers(t, typ, func(s *schedule) {
					s.addServers("abc")
					s.write(60)
					time.Sleep(2 * time.Second)
					s.addServers("abc")
					ids := s.removeAll("clear_row")
					time.Sleep(3 * time.Second)

					s.must(proxyAddr, "save", nightly)
					s.must(proxyAddr, "load", nightly)
					if crash {
						s.crashAndRestart(s.machines[1])
					}
					s.retire(3)
					time.Sleep(20 * time.Second)
					s.wantRemoved(ids)
				})
			})
		}
	}
}
