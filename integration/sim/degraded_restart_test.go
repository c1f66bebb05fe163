package sim

import (
	"fmt"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/integration/testkit/coordtest"
	"github.com/jubatus/jubatus-go/internal/daemon"
)

// restarts are the ways in which the servers of the hosts a and b go down, while host c has a fault.
var restarts = []struct {
	name  string
	begin func(s site)
}{
	{"after the withdrawal", func(s site) {
		s.meetFault()
		time.Sleep(10 * time.Second)
		s.pauseHosts("ab")
	}},
	{"before the withdrawal", func(s site) { s.pauseHosts("ab") }},
	{"while the faulty server stops, too", func(s site) {
		s.meetFault()
		time.Sleep(100 * time.Millisecond)
		s.pauseHosts("abc")
	}},
	{"with the coordination service", func(s site) {
		s.meetFault()
		time.Sleep(10 * time.Second)
		s.stopService()
		s.killHost("a")
		s.killHost("b")
		time.Sleep(20 * time.Second)
		s.outage = false
		s.service.Start()
	}},
}

// pauseHosts stops the servers on the host of each letter, as an agent does. It does not wait for their end.
func (s site) pauseHosts(hosts string) {
	for _, host := range hosts {
		for _, m := range s.machines {
			if m.host == string(host) {
				s.note("pause %d", m.port)
				s.oracle.fault(1)
				m.server.stopping = true
				m.server.stop(daemon.ErrPause)
			}
		}
	}
}

func TestHealthyServersRestartBesideAFault(t *testing.T) {
	faults := degradations[:5] // the others concern a link to one healthy host
	for seed := range seeds(2, uint64(len(faults)*len(restarts))) {
		n := int(seed)
		fault, restart := faults[n%len(faults)], restarts[n%len(restarts)]
		typ := []string{"classifier", "recommender", "graph"}[n%3]

		t.Run(fmt.Sprint("seed=", seed), func(t *testing.T) {
			t.Logf("%s with %s, %s", typ, fault.name, restart.name)
			withGateways(t, seed, typ, "abc", func(s site) {
				time.Sleep(2 * time.Second)
				s.inflict(fault, "c", "b")
				restart.begin(s)
				time.Sleep(coordtest.FakeTimeout + 10*time.Second)

				s.killHost("a") // as an agent does if a server takes too long to stop
				s.killHost("b")
				for _, m := range s.machines {
					if down(m) {
						s.startOn(m)
					}
				}
				time.Sleep(5 * time.Second)
				s.meetFault()
				time.Sleep(10 * time.Second)
				s.wantService(s.otherHosts("c"))

				s.heal()
				time.Sleep(30 * time.Second)
				s.compare()
			})
		})
	}
}
