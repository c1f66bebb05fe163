package firewall

import (
	"context"
	"net"
	"slices"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/access/cert"
)

const agentPort, startingPort = 9198, 9201

// rule closes some ports of a machine to the others.
type rule struct {
	host        string
	first, last int
	drop        bool
}

// machine has an agent, and a server at startingPort that does not listen yet.
type machine struct {
	server   *rpc.Server
	reserved atomic.Bool
}

func (m *machine) reserve(_ context.Context, check func(idle, used []int)) {
	m.reserved.Store(true)
	defer m.reserved.Store(false)

	idle := slices.DeleteFunc(ServerPorts(agentPort, 100), func(port int) bool { return port == startingPort })
	check(idle, []int{agentPort, startingPort})
}

func checkerOn(self string, machines map[string]*machine, r rule) Checker {
	dial := func(ctx context.Context, addr string) (net.Conn, error) {
		host, service, _ := net.SplitHostPort(addr)
		port, _ := net.LookupPort("tcp", service)
		closed := host != self && host == r.host && r.first <= port && port <= r.last
		listens := port == agentPort || port != startingPort && machines[host].reserved.Load()

		switch {
		case closed && r.drop:
			<-ctx.Done()
			return nil, ctx.Err()
		case closed || !listens:
			return nil, syscall.ECONNREFUSED
		}
		return machines[host].server.Dial(&net.TCPAddr{}, cert.Caller{Role: cert.Node})
	}
	return Checker{Self: coord.Identity{Host: self, Port: agentPort}, Dial: dial}
}

// The machine b joins a.
func TestCheck(t *testing.T) {
	for name, test := range map[string]struct {
		rule rule
		want []string
		took time.Duration
	}{
		"open":              {},
		"inbound, rejected": {rule{"b", 9199, 9214, false}, []string{"a cannot reach b:9199-9200,9202-9214 (connection refused)"}, 0},
		"outbound, one":     {rule{"a", 9214, 9214, false}, []string{"b cannot reach a:9214 (connection refused)"}, 0},
		"inbound, all":      {rule{"b", 1, 65535, true}, []string{"a cannot reach b:9198-9298 (timeout)"}, dialLimit},
		"outbound, all":     {rule{"a", 1, 65535, true}, []string{"b cannot reach a:9198 (timeout)"}, dialLimit},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				machines := map[string]*machine{"a": {}, "b": {}}
				for host, m := range machines {
					m.server = rpc.NewServer(rpc.Options{})
					defer m.server.Shutdown(t.Context()) //nolint:errcheck // no call is pending
					checkerOn(host, machines, test.rule).Handle(m.server, m.reserve)
				}

				start := time.Now()
				agents := []coord.Identity{{Host: "a", Port: agentPort}, {Host: "b", Port: agentPort}}
				got := checkerOn("b", machines, test.rule).Check(t.Context(), agents)
				if took := time.Since(start); !slices.Equal(got, test.want) || took != test.took {
					t.Errorf("got %q after %v, want %q after %v", got, took, test.want, test.took)
				}
			})
		})
	}
}
