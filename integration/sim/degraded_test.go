package sim

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/records/wanted"
	"github.com/jubatus/jubatus-go/integration/testkit/coordtest"
	"github.com/jubatus/jubatus-go/integration/testkit/goldentest"
	"github.com/jubatus/jubatus-go/integration/testkit/nettest"
	kinds "github.com/jubatus/jubatus-go/rpc/outcome"
	"github.com/jubatus/jubatus-go/rpc/wire"
)

// In these scenarios, each host has a gateway that shares its faults. No machine is cut off from the coordination
// service, and only one has a fault, so the oracle grants no exception.

// site is a schedule whose hosts have gateways.
type site struct {
	*schedule
	gateways map[string]string // their addresses, by host
}

// withGateways runs f with a server on the host of each letter.
func withGateways(t *testing.T, seed uint64, typ, hosts string, f func(s site)) {
	t.Parallel()
	nettest.Simulate(t, func(t *testing.T) {
		s, end := newSite(t, seed, engineOf(typ), hosts)
		defer end()
		s.write(6)
		f(s)
	})
}

// newSite starts a server on the host of each letter, and a gateway on each host.
func newSite(t *testing.T, seed uint64, e engine, hosts string) (s site, end func()) {
	s = site{&schedule{world: newWorld(t, seed, e)}, map[string]string{}}
	s.machines = nil
	s.addServers(hosts)

	var kills []func()
	for i, host := range s.otherHosts("") {
		port := proxyPort - 1 - i
		s.gateways[host] = fmt.Sprint("127.0.0.1:", port)
		kills = append(kills, s.proxyOn(host, port))
	}
	return s, func() {
		for _, kill := range kills {
			kill()
		}
		s.calls.Wait()
		s.close()
	}
}

// traffic makes updates through all gateways. As soon as one has ended, it is read through another gateway.
func (s site) traffic(duration time.Duration) {
	gateways := slices.Sorted(maps.Values(s.gateways))
	for end := time.Now().Add(duration); time.Now().Before(end); {
		var u *update
		if s.engine.deletion.reach == owned && s.random.IntN(3) == 0 {
			u = s.oracle.beginDeletion(proxyAddr, s.random.Int())
		}
		if u == nil {
			u = s.oracle.beginUpdate(proxyAddr, s.engine.updates[0])
		}

		order := s.random.Perm(len(gateways))
		s.calls.Go(func() {
			s.updateThrough(gateways[order[0]], u)
			time.Sleep(time.Microsecond) // so that the read is later for the oracle
			s.readThrough(gateways[order[1]], u.id)
		})
		time.Sleep(time.Duration(s.random.Int64N(int64(time.Second))))
	}
}

func (s site) updateThrough(gateway string, u *update) (acknowledged bool) {
	err := u.do(s.at(gateway), u.id)
	s.note("%s at %s: %v", u.id, gateway, outcome(err))
	s.oracle.end(u, err)
	return err == nil
}

// readThrough reads some updates, and returns how many reads have failed. None may be wrong.
func (s site) readThrough(gateway string, ids ...string) (failed int) {
	at := &interval{begin: time.Now(), addr: proxyAddr}
	counts, err := s.engine.read(s.at(gateway), ids)
	at.end = time.Now()
	if err != nil {
		return len(ids)
	}

	expected := s.oracle.expected(at, false)
	for _, id := range ids {
		if n, want := counts[id], expected[id]; n == unanswered {
			failed++
		} else if n < want.least || n > want.most {
			s.report(gateway, []string{fmt.Sprintf("%s counts %d times, want %d to %d", id, n, want.least, want.most)})
		}
	}
	return failed
}

// wantService demands that all calls through the gateways of some hosts succeed promptly, and that MIX works.
func (s site) wantService(hosts []string) {
	var ids []string
	for _, host := range hosts {
		began := time.Now()
		for range 3 {
			u := s.oracle.beginUpdate(proxyAddr, s.engine.updates[0])
			ids = append(ids, u.id)
			if !s.updateThrough(s.gateways[host], u) {
				s.t.Errorf("an update through the gateway of %s has failed", host)
			}
		}
		if failed := s.readThrough(s.gateways[host], s.oracle.ids()...); failed > 0 {
			s.t.Errorf("%d reads through the gateway of %s have failed", failed, host)
		}
		if took := time.Since(began); took > 3*time.Second {
			s.t.Errorf("the calls through the gateway of %s have taken %v", host, took)
		}
	}
	if s.engine.updates[0].reach != mixed {
		return
	}

	time.Sleep(3 * time.Second)
	for _, m := range s.machines {
		if !slices.Contains(hosts, m.host) {
			continue
		}
		counts, err := s.engine.read(s.at(m.addr()), ids)
		if err != nil || slices.ContainsFunc(ids, func(id string) bool { return counts[id] != 1 }) {
			s.t.Errorf("%d lacks some of the updates %v after three seconds: %v, %v", m.port, ids, counts, err)
		}
	}
}

// wantWithdrawn demands that exactly the servers of a host have withdrawn.
func (s site) wantWithdrawn(host string) {
	s.t.Helper()
	var want []string
	for _, m := range s.machines {
		if m.host == host {
			want = append(want, m.addr())
		}
	}
	if got := s.withdrawn(); !slices.Equal(got, want) {
		s.t.Errorf("the servers %v have withdrawn, want %v", got, want)
	}
}

// meetFault makes sure that servers call each other and write to their disks. Idle ones notice no fault.
func (s site) meetFault() {
	for _, m := range s.machines {
		s.calls.Go(func() { s.call(m.addr(), "do_mix") }) //nolint:errcheck // the fault may make it fail
	}
}

func TestOneDegradedHost(t *testing.T) {
	types := []string{"recommender", "classifier", "graph/starter", "graph", "anomaly"}
	for seed := range seeds(3, uint64(len(types)*len(degradations))) {
		typ := types[seed%uint64(len(types))]
		fault := degradations[seed%uint64(len(degradations))]
		hosts := []string{"abc", "cab", "bca", "abcc", "aabc", "abcd"}[rand.New(rand.NewPCG(seed, 3)).IntN(6)]

		t.Run(fmt.Sprint("seed=", seed), func(t *testing.T) {
			t.Logf("%s on the hosts %s, with %s", typ, hosts, fault.name)
			withGateways(t, seed, typ, hosts, func(s site) {
				s.traffic(time.Second)
				s.inflict(fault, "c", "b")
				s.meetFault()
				s.traffic(10 * time.Second)

				s.wantWithdrawn("c")
				s.wantService(s.otherHosts("c"))

				s.heal()
				s.traffic(10 * time.Second)
				s.wantWithdrawn("")
				s.compare()
			})
		})
	}
}

func TestNoServerWithdrawsInVain(t *testing.T) {
	for name, test := range map[string]struct {
		typ, hosts string
		fault      func(s site)
	}{
		"all ports are closed": {"recommender", "abc", func(s site) {
			s.closePorts("a", rejecting)
			s.closePorts("b", rejecting)
		}},
		"two disks hang": {"classifier", "abc", func(s site) {
			s.hangDisks("a")
			s.hangDisks("b")
		}},
		"two machines miss each other": {"recommender", "ab", func(s site) { s.cutLink("a", "b", dropping) }},
		"the server has the only copy": {"stat", "abc", func(s site) { s.hangDisks("c") }},
	} {
		t.Run(name, func(t *testing.T) {
			withGateways(t, 0, test.typ, test.hosts, func(s site) {
				test.fault(s)
				s.meetFault()
				s.traffic(15 * time.Second)
				for _, gateway := range s.gateways {
					s.readThrough(gateway, s.oracle.ids()...)
				}

				if s.log.has(withdraws) {
					s.t.Error("a server has withdrawn")
				}
				s.compare()
			})
		})
	}
}

func TestTheLastServerReturns(t *testing.T) {
	withGateways(t, 0, "classifier", "ab", func(s site) {
		s.hangDisks("b")
		s.traffic(10 * time.Second)
		s.wantWithdrawn("b")

		s.killHost("a")
		time.Sleep(coordtest.FakeTimeout + 5*time.Second)
		s.wantWithdrawn("")
		if failed := s.readThrough(s.gateways["b"], "u0"); failed > 0 {
			s.t.Error("the last server answers no query")
		}
	})
}

func TestAServerWithAReplacedConfigurationDoesNotReturn(t *testing.T) {
	withGateways(t, 0, "classifier", "ab", func(s site) {
		s.hangDisks("b")
		s.traffic(10 * time.Second)
		s.wantWithdrawn("b")

		// The agents have stored another configuration, and are slow to start their servers with it.
		check(s.t, wanted.Update(s.t.Context(), s.admin, func(r *wanted.Record) error {
			r.Models = map[string]wanted.Model{name: {ID: "id", Type: "classifier", Servers: 2}}
			return nil
		}))
		configure := func(config string) {
			_, err := s.admin.Set(s.t.Context(), coord.ConfigPath("classifier", name), []byte(config))
			check(s.t, err)
		}
		configure(s.engine.configs[2])
		s.killHost("a")
		time.Sleep(coordtest.FakeTimeout + 5*time.Second)
		s.wantWithdrawn("b")

		configure(s.engine.configs[0])
		time.Sleep(5 * time.Second)
		s.wantWithdrawn("")
	})
}

func TestARecurringFaultCausesNoFlapping(t *testing.T) {
	withGateways(t, 0, "classifier", "abc", func(s site) {
		for range 5 {
			s.closePorts("c", rejecting)
			s.meetFault()
			time.Sleep(8 * time.Second)
			s.heal()
			time.Sleep(8 * time.Second)
		}

		if n := s.log.count(withdraws); n != 2 {
			s.t.Errorf("servers have withdrawn %d times, want 2", n)
		}
		s.compare()
	})
}

// In edition 1, a graph's server makes the second copy of an edge itself.
func TestEdgesOutlastAWithdrawal(t *testing.T) {
	for name, fault := range map[string]func(s site){
		"a broken link": func(s site) { s.cutLink("b", "c", rejecting) },
		"closed ports":  func(s site) { s.closePorts("c", rejecting) },
	} {
		t.Run(name, func(t *testing.T) {
			withGateways(t, 0, "graph", "abc", func(s site) {
				s.write(12)
				fault(s)
				var acknowledged []loop
				for _, issued := range s.issued.Range {
					node := issued.(loop).node
					edge, err := s.at(s.gateways["c"]).get("create_edge", node, []any{map[string]string{}, node, node})
					if err == nil {
						acknowledged = append(acknowledged, loop{node, edge})
					} else if name == "a broken link" {
						s.t.Errorf("no edge was created, although two servers are reachable: %v", err)
					}
				}

				time.Sleep(10 * time.Second)
				s.wantWithdrawn("c")
				for _, l := range acknowledged {
					if _, err := s.at(s.gateways["a"]).get("get_edge", l.node, l.edge); err != nil {
						s.t.Errorf("the edge %v is missing: %v", l.edge, err)
					}
				}
			})
		})
	}
}

// In edition 1, an edge reaches the other of two machines even if its second owner cannot take it.
func TestEdgesReachTheOtherMachine(t *testing.T) {
	for name, test := range map[string]struct{ ownerIsDown bool }{"an owner is down": {true}, "an owner lacks the node": {false}} {
		t.Run(name, func(t *testing.T) {
			withGateways(t, 0, "graph", "aabb", func(s site) {
				must := func(result goldentest.Value, err error) goldentest.Value {
					if err != nil {
						s.t.Fatal(err)
					}
					return result
				}
				survivors := s.machines[2:]
				if test.ownerIsDown {
					s.kill(survivors[0])
					survivors = survivors[1:]
				}

				var loops []loop
				for id := range 20 {
					node := fmt.Sprint(1000 + id)
					for _, m := range s.machines[:2] {
						must(s.at(m.addr()).get("create_node_here", node))
					}
					edge := must(s.at(s.gateways["a"]).get("create_edge", node, []any{map[string]string{}, node, node}))
					loops = append(loops, loop{node, edge})
				}

				s.killHost("a")
				for _, l := range loops {
					if _, err := s.at(survivors[0].addr()).get("get_edge", l.node, l.edge); err != nil {
						s.t.Errorf("the edge %v is missing: %v", l.edge, err)
					}
				}
			})
		})
	}
}

// A gateway whose machine has withdrawn must keep answering the queries of clients that have no other one.
func TestAWithdrawnServerAnswersItsOwnGateway(t *testing.T) {
	withGateways(t, 0, "classifier", "abc", func(s site) {
		s.closePorts("c", rejecting)
		s.traffic(6 * time.Second)
		s.wantWithdrawn("c")

		if failed := s.readThrough(s.gateways["c"], s.oracle.ids()...); failed > 0 {
			s.t.Errorf("%d reads have failed", failed)
		}
		if err := train.do(s.at(s.gateways["c"]), "refused"); err == nil || kinds.Of(err).Effect != kinds.NoEffect {
			s.t.Errorf("an update returns %v", err)
		}
		level, err := s.at(s.gateways["c"]).get(wire.MethodReadiness)
		if err != nil || level != int64(wire.Unready) {
			s.t.Errorf("the gateway's standing is %v, %v", level, err)
		}
		s.compare()
	})
}

// No commit waits for a server that has withdrawn, so its answers would have a label that the cluster has deleted.
func TestAWithdrawnServerRefusesCallsAfterACommit(t *testing.T) {
	withGateways(t, 0, "classifier", "abc", func(s site) {
		s.must(s.gateways["a"], "set_label", "deleted")
		s.closePorts("c", rejecting)
		s.traffic(6 * time.Second)
		s.wantWithdrawn("c")
		s.must(s.gateways["c"], "get_labels")

		s.must(s.gateways["a"], "delete_label", "deleted")
		if labels, _, err := s.counts(s.gateways["c"]); err == nil {
			s.t.Errorf("the server's gateway answers %v", labels)
		}
		if labels, _, err := s.counts(s.machines[2].addr()); !refusal(err) {
			s.t.Errorf("the server answers %v, %v", labels, err)
		}
		s.compare()
	})
}

func TestClearReachesAServerBehindAFirewall(t *testing.T) {
	withGateways(t, 0, "classifier", "abc", func(s site) {
		time.Sleep(2 * time.Second)
		s.closePorts("a", rejecting)
		s.must(s.machines[0].addr(), "clear")

		for _, m := range s.machines {
			if labels, _, err := s.counts(m.addr()); err != nil || len(labels) > 0 {
				s.t.Errorf("%d answers %v, %v", m.port, labels, err)
			}
		}
	})
}
