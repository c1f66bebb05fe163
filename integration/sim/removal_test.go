package sim

import (
	"fmt"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/internal/daemon"
	"github.com/jubatus/jubatus-go/internal/testkit/coordtest"
	"github.com/jubatus/jubatus-go/internal/testkit/need"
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
				for _, m := range s.machines[3:] {
					s.end(m, nil)
				}
				s.machines = s.machines[:3]

				s.kill(s.machines[1])
				time.Sleep(coordtest.FakeTimeout)
				s.start(s.machines[1], s.service)
				time.Sleep(20 * time.Second)

				for _, addr := range []string{proxyAddr, s.machines[0].addr(), s.machines[1].addr(), s.machines[2].addr()} {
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
