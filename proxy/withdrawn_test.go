package proxy

import (
	"errors"
	"testing"
	"testing/synctest"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/records/health"
	"github.com/jubatus/jubatus-go/integration/testkit/coordtest"
	"github.com/jubatus/jubatus-go/integration/testkit/nettest"
	"github.com/jubatus/jubatus-go/rpc/outcome"
)

// A proxy avoids a server while its report says that it has withdrawn, and only while it would learn of its return.
func TestProxyFollowsWithdrawals(t *testing.T) {
	nettest.Simulate(t, func(t *testing.T) {
		service := coordtest.NewFake()
		own := service.Open()
		t.Cleanup(func() { own.Close() })
		other := service.Open()
		defer other.Close()
		p, _, servers, _ := setup(t, "recommender", 2, func(o *Options) { o.Coordinator = own })

		expect := func(when string, err error, want serverCondition) {
			t.Helper()
			synctest.Wait()
			withdrawn, reporting := p.backends.get(servers[0].id), p.backends.get(servers[1].id)
			if err != nil || withdrawn.healthForRouting() != want || reporting.healthForRouting() != healthy {
				t.Errorf("%s, the conditions are %v and %v: %v", when, withdrawn.healthForRouting(), reporting.healthForRouting(), err)
			}
		}
		publish := func(s *server, r health.Report) error {
			_, err := other.Create(t.Context(), health.Path+"/"+s.id.String(), r.Text(), coord.Ephemeral)
			return err
		}

		expect("at first", coord.CreateDirs(t.Context(), other, coord.Root, health.Path), healthy)
		expect("after the withdrawal", publish(servers[0], health.Report{Withdrawn: "a fault"}), unreachable)
		expect("after another report", publish(servers[1], health.Report{}), unreachable)
		own.Cut()
		expect("while the proxy is cut off", nil, healthy)
		own.Heal()
		expect("after it has reconnected", nil, unreachable)
		expect("after the return", other.Delete(t.Context(), health.Path+"/"+servers[0].id.String()), healthy)
	})
}

// A withdrawn server gets calls only if no other one answers, and it has a whole model and a working disk on the proxy's machine.
func TestWithdrawnServerIsTheLastResort(t *testing.T) {
	for name, test := range map[string]struct {
		typ, method  string
		disk         health.Disk
		othersRun    bool
		want, events string
	}{
		"no other one answers": {typ: "classifier", method: "get_labels", want: succeeds, events: "get_labels0"},
		"another one answers":  {typ: "classifier", method: "get_labels", othersRun: true, want: succeeds, events: "get_labels1"},
		"its disk hangs":       {typ: "classifier", method: "get_labels", disk: health.Hung, want: isRefused},
		"it has only a part":   {typ: "recommender", method: "get_all_rows", want: isRefused},
	} {
		onRing(t, name, test.typ, 0, func(x *testRing) {
			report := health.Report{Server: x.servers[0].id, Type: test.typ, Name: "c", Withdrawn: "a fault", Disk: test.disk}
			x.p.setFaultyServers(health.Reports{report})
			x.activate(1)
			if !test.othersRun {
				x.kill(1)
			}
			x.expectCall(test.method, test.want, test.events)
		})
	}

	onRing(t, "it refuses the call", "classifier", 0, func(x *testRing) {
		x.p.setFaultyServers(health.Reports{{Server: x.servers[0].id, Type: x.typ, Name: "c", Withdrawn: "a fault"}})
		x.activate(1)
		x.kill(1)
		x.fail("get_labels0", 1, outcome.NotReady)
		x.expectCall("get_labels", isRefused, "")
	})

	p := &Proxy{opt: Options{Addr: "10.0.0.1"}}
	if p.canServeAsLastResort(health.Report{Server: coord.Identity{Host: "10.0.0.2"}, Type: "classifier"}) {
		t.Error("a server of another machine is a last resort")
	}
}

// A proxy sends its clients away only if a server of its machine has withdrawn, and it cannot reach another machine either.
func TestProxyThatIsCutOff(t *testing.T) {
	own, other := coord.Identity{Host: "127.0.0.1", Port: 1}, coord.Identity{Host: "127.0.0.2", Port: 1}
	neighbor := coord.Identity{Host: own.Host, Port: 2}
	for name, test := range map[string]struct {
		withdrawn []coord.Identity
		failed    coord.Identity
		want      error
	}{
		"it shares the fault":           {[]coord.Identity{own}, other, errCutOff},
		"no server has withdrawn":       {nil, other, nil},
		"it reaches all other machines": {[]coord.Identity{own}, neighbor, nil},
		"the failed one has withdrawn":  {[]coord.Identity{own, other}, other, nil},
	} {
		nettest.Simulate(t, func(t *testing.T) {
			p, _, _, _ := setup(t, "classifier", 0)
			var reports health.Reports
			for _, id := range test.withdrawn {
				reports = append(reports, health.Report{Server: id, Withdrawn: "a fault"})
			}
			p.setFaultyServers(reports)
			p.backends.get(coord.Identity{Host: "127.0.0.3", Port: 1}) // a healthy one
			p.backends.get(test.failed).condition.Store(uint32(unreachable))

			if err := p.checkReady(); !errors.Is(err, test.want) {
				t.Errorf("%s: got %v, want %v", name, err, test.want)
			}
		})
	}
}
