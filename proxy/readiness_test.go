package proxy

import (
	"bytes"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/integration/testkit/coordtest"
	"github.com/jubatus/jubatus-go/integration/testkit/nettest"
	"github.com/jubatus/jubatus-go/rpc/wire"
)

// validSession is a coordinator whose session outlasts a partition, as a real one does for several seconds.
type validSession struct{ coord.Coordinator }

func (validSession) Session() coord.Session { return coord.Session{Valid: true} }

func TestStanding(t *testing.T) {
	nettest.Simulate(t, func(t *testing.T) {
		service := coordtest.NewFake()
		coordinator := service.Open()
		defer coordinator.Close()
		p, c, _, _ := setup(t, "stat", 1, func(o *Options) { o.Coordinator = validSession{coordinator} })
		expect := func(after time.Duration, want wire.Readiness, delay time.Duration) {
			t.Helper()
			time.Sleep(after)
			began := time.Now()
			got, err := c.CallArgs(t.Context(), wire.MethodReadiness)
			if !bytes.Equal(got, []byte{byte(want)}) || time.Since(began) != delay {
				t.Fatalf("got %v and %v after %v, want %v after %v", got, err, time.Since(began), want, delay)
			}
		}

		time.Sleep(time.Second)
		atStart := service.Calls() // for the servers that have withdrawn
		for range 100 {
			expect(10*time.Millisecond, wire.Ready, 0)
		}
		time.Sleep(time.Minute)
		if reads := service.Calls() - atStart; reads != 5 {
			t.Errorf("a second of pings and a quiet minute have caused %d reads", reads)
		}

		coordinator.Cut()
		expect(0, wire.Isolated, pingQuorumWait)
		for range 30 {
			expect(minQuorumReadInterval, wire.Isolated, 0)
		}
		coordinator.Heal()
		expect(time.Second, wire.Unready, 0)
		expect(catchUpTime, wire.Ready, 0)

		p.leaving.Store(true)
		expect(time.Second, wire.Unready, 0)
		coordinator.Cut()
		expect(minQuorumReadInterval, wire.Unready, 0)
		expect(slowQuorumReadThreshold, wire.Isolated, 0)

		fail := func(host string, port int) {
			p.backends.get(coord.Identity{Host: host, Port: port}).condition.Store(uint32(suspect))
		}
		fail("127.0.0.2", 1)
		fail("127.0.0.2", 2)
		expect(0, wire.Isolated, 0)
		fail("127.0.0.3", 1)
		expect(0, wire.Alone, 0)

		if s := p.server.Stats(); s.Requests+s.Unknown+p.requests.Load() > 0 || len(p.server.Methods()) > 0 {
			t.Errorf("pings were counted: %+v", s)
		}
	})
}
