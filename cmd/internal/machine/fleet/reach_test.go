package fleet

import (
	"context"
	"encoding/json"
	"net"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/records/wanted"
	"github.com/jubatus/jubatus-go/integration/testkit/certtest"
	"github.com/jubatus/jubatus-go/integration/testkit/coordtest"
	"github.com/jubatus/jubatus-go/integration/testkit/nettest"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/access"
	"github.com/jubatus/jubatus-go/rpc/access/role"
)

func TestAwaitReachable(t *testing.T) {
	const name, own, other, unused = "pod:1", "127.0.0.1:1", "127.0.0.1:2", "127.0.0.1:3"
	const cached = 3 * time.Second
	for title, test := range map[string]struct {
		answers  []string // of the other machine's DNS in turn, while they are cached
		obstacle string
	}{
		"an unused address":          {[]string{unused}, "does not reach pod:1"},
		"another machine's address":  {[]string{other}, "leads it to the machine other"},
		"one of two caches outdated": {[]string{own, unused}, "does not reach pod:1"},
	} {
		t.Run(title, func(t *testing.T) {
			nettest.Simulate(t, func(t *testing.T) {
				c, authority, began := coordtest.NewFake().Open(), certtest.New(t), time.Now()
				defer c.Close()
				var lookups atomic.Int64
				dial := func(ctx context.Context, addr string) (net.Conn, error) {
					if addr == name && time.Since(began) < cached {
						addr = test.answers[int(lookups.Add(1))%len(test.answers)]
					} else if addr == name {
						addr = own
					}
					return nettest.Dialer(t)(ctx, addr)
				}
				agent := func(m wanted.Machine, port int) Network {
					n := Network{Certs: authority.Node(t, m.Name), Dial: dial}
					s := rpc.NewServer(rpc.Options{Access: &access.Policy{
						Settings: access.Settings{Certs: n.Certs}, Role: func(string) role.Role { return role.Node },
					}})
					n.HandleCallBacks(s)
					go s.Serve(nettest.Listen(t, port)) //nolint:errcheck // it returns after Close
					t.Cleanup(s.Close)
					entry, _ := json.Marshal(m)
					err := coord.CreateDirs(t.Context(), c, coord.Root, coord.Root+"/machines")
					if err == nil {
						_, err = c.Create(t.Context(), coord.Root+"/machines/"+m.Name, entry, coord.Ephemeral)
					}
					if err != nil {
						t.Fatal(err)
					}
					return n
				}
				n := agent(wanted.Machine{Name: "moved", Agent: name}, 1)
				if err := n.AwaitReachable(t.Context(), c, name); err != nil || time.Since(began) > 0 {
					t.Fatalf("a single machine waits for %v: %v", time.Since(began), err)
				}
				agent(wanted.Machine{Name: "other", Agent: other}, 2)
				soon, cancel := context.WithTimeout(t.Context(), time.Second)
				defer cancel()
				if err := n.AwaitReachable(soon, c, name); err == nil || !strings.Contains(err.Error(), test.obstacle) {
					t.Errorf("while the address is cached: %v", err)
				}
				if err := n.AwaitReachable(t.Context(), c, name); err != nil || time.Since(began) != cached {
					t.Errorf("after %v: %v", time.Since(began), err)
				}
			})
		})
	}
}
