package sim

import (
	"context"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/coord/records/manifest"
	"github.com/jubatus/jubatus-go/integration/testkit/coordtest"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/integration/testkit/nettest"
	"github.com/jubatus/jubatus-go/rpc"
	kinds "github.com/jubatus/jubatus-go/rpc/outcome"
)

// In these scenarios, several servers share a computer and fail together.

// withRows runs f for each engine whose rows have two owners, in a world without servers.
func withRows(t *testing.T, f func(s *schedule)) {
	types := []string{"anomaly", "recommender", "recommender/starter", "graph", "graph/starter"}
	for _, typ := range need.Sample([]string{"recommender"}, types) {
		t.Run(typ, func(t *testing.T) { withoutServers(t, typ, f) })
	}
}

func withoutServers(t *testing.T, typ string, f func(s *schedule)) {
	t.Parallel()
	nettest.Simulate(t, func(t *testing.T) {
		s := &schedule{world: newWorld(t, 0, engineOf(typ))}
		defer s.close()
		s.machines = nil
		f(s)
	})
}

// addServers starts one server on the host of each letter.
func (s *schedule) addServers(hosts string) {
	for _, host := range hosts {
		m := &machine{port: proxyPort + 1 + len(s.machines), host: string(host), folder: s.newFolder()}
		s.machines = append(s.machines, m)
		s.start(m, s.service)
	}
	time.Sleep(5 * time.Second)
}

// writeRows is write. For anomaly, it also waits for a MIX, because any server answers with its list of rows.
func (s *schedule) writeRows(n int) {
	s.write(n)
	if s.engine.typ == "anomaly" {
		time.Sleep(2 * time.Second)
	}
}

// killHost kills all servers of a host, and returns them.
func (s *schedule) killHost(host string) (killed []*machine) {
	for _, m := range s.machines {
		if m.host == host && up(m) {
			s.kill(m)
			killed = append(killed, m)
		}
	}
	return killed
}

func (s *schedule) forgetAway() {
	_, err := s.store().Update(s.t.Context(), func(m manifest.Manifest, registered manifest.Servers) (manifest.Manifest, error) {
		for _, id := range m.Away(registered) {
			m = m.Forget(id)
		}
		return m, nil
	})
	check(s.t, err)
	time.Sleep(5 * time.Second)
}

func TestRowsSurviveAHostAfterScaling(t *testing.T) {
	withRows(t, func(s *schedule) {
		s.addServers("aa")
		s.writeRows(40)
		s.addServers("bbcc")

		s.killHost("a")
		s.wantAll()

		time.Sleep(2 * coordtest.FakeTimeout)
		s.writeRows(20)
		s.wantAll()
	})
}

// New servers gain keys whose other owner is on the lost host. They must answer before that is forgotten.
func TestRowsAreReadWhileAHostIsReplaced(t *testing.T) {
	for name, replace := range map[string]func(s *schedule, lost []*machine){
		"by the others": func(s *schedule, _ []*machine) { s.addServers("ab") },
		"with a new disk": func(s *schedule, lost []*machine) {
			for _, m := range lost {
				m.host = "d"
				m.folder = s.newFolder()
				s.start(m, s.service)
			}
			time.Sleep(5 * time.Second)
		},
	} {
		t.Run(name, func(t *testing.T) {
			withRows(t, func(s *schedule) {
				s.addServers("abcc")
				s.writeRows(40)
				lost := s.killHost("c")
				time.Sleep(2 * coordtest.FakeTimeout)

				replace(s, lost)
				s.writeRows(20)
				s.wantAll()

				s.forgetAway()
				s.killHost("a")
				time.Sleep(2 * coordtest.FakeTimeout)
				s.wantAll()
			})
		})
	}
}

// The host keeps its sessions, and the only proxy that has noticed its absence is gone when it returns.
func TestAReturningHostAnswersNoOutdatedRows(t *testing.T) {
	withoutServers(t, "recommender", func(s *schedule) {
		s.addServers("abc")
		s.writeRows(20)
		s.wantAll()

		absent := s.machines[2].server
		absent.isolate(true)
		absent.session.Cut()
		s.wantAll()
		time.Sleep(time.Second)
		s.writeRows(40)

		s.killProxy()
		s.startProxy()
		absent.isolate(false)
		s.wantAll()
	})
}

// A machine with a new disk gives its ports to other models, while the roster still has its former servers.
func TestAnotherModelHasThePortOfAnOwner(t *testing.T) {
	for name, methods := range map[string][]string{"another type": nil, "the same type": {"update_row", "decode_row"}} {
		t.Run(name, func(t *testing.T) {
			withoutServers(t, "recommender", func(s *schedule) {
				s.addServers("abc")
				s.writeRows(20)
				lost := s.killHost("c")[0]
				time.Sleep(2 * coordtest.FakeTimeout)

				other := rpc.NewServer(rpc.Options{})
				defer other.Close()
				for _, method := range methods {
					other.Handle(method, func(context.Context, *rpc.Request, []byte) ([]byte, error) { return nil, kinds.Misrouted })
				}
				other.Handle(manifest.MissedMethod, func(context.Context, *rpc.Request, []byte) ([]byte, error) {
					s.t.Error("the other model's server is asked to catch up")
					return nil, kinds.Misrouted
				})
				l := nettest.Listen(s.t, lost.port)
				s.background.Go(func() { other.Serve(l) }) //nolint:errcheck // it ends with Close

				s.writeRows(20)
				s.wantAll()
			})
		})
	}
}

func TestAGraphWaitsOnceForAHangingHost(t *testing.T) {
	withoutServers(t, "graph/starter", func(s *schedule) {
		s.addServers("abccc")
		s.writeRows(10)
		s.wantAll()

		for _, m := range s.machines[2:] {
			m.server.isolate(true)
			defer m.server.isolate(false)
		}
		began := time.Now()
		s.wantAll()
		if took := time.Since(began); took > 3*time.Second {
			s.t.Errorf("the reads have taken %v, but one timeout has two seconds", took)
		}
	})
}

// An owner has just learned that it was bypassed when another host freezes, whose sessions last for ten more seconds.
func TestAnOwnerCatchesUpBesideAFrozenHost(t *testing.T) {
	withoutServers(t, "recommender", func(s *schedule) {
		s.addServers("abc")
		s.writeRows(20)

		frozen := s.machines[2].server
		frozen.isolate(true)
		defer frozen.isolate(false)
		frozen.session.Cut()
		s.must(s.machines[1].addr(), manifest.MissedMethod)
		s.wantAll()
	})
}

// A round waits for a frozen server. Meanwhile, another one that has sent its diff is killed and restarted.
func TestARestartWithinARound(t *testing.T) {
	withoutServers(t, "classifier", func(s *schedule) {
		s.addServers("abc")
		master, restarted, frozen := s.machines[0], s.machines[1], s.machines[2].server
		s.must(master.addr(), "do_mix") // so that the update causes no round at once
		s.execute("", s.oracle.beginUpdate(restarted.addr(), train))
		s.calls.Wait()

		frozen.isolate(true)
		s.calls.Go(func() { s.must(master.addr(), "do_mix") })
		time.Sleep(500 * time.Millisecond)
		s.kill(restarted)
		s.start(restarted, s.service)
		time.Sleep(time.Second)
		s.compare()
	})
}
