package proxy

import (
	"context"
	"net"
	"net/http"
	"testing"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/integration/testkit/coordtest"
	"github.com/jubatus/jubatus-go/integration/testkit/nettest"
	"github.com/jubatus/jubatus-go/rpc/service"
)

// A request that crosses the end of an idle connection fails, so a proxy that stops keeps none.
func TestUnreadyProxyEndsKeepAlive(t *testing.T) {
	nettest.Simulate(t, func(t *testing.T) {
		session := coordtest.NewFake().Open()
		defer session.Close()
		view := coord.NewView(session, testLog(t))
		defer view.Close()
		table, _ := service.Lookup("stat")
		p := New(Options{Service: table, View: view})
		url := "http://" + start(t, p) + "/v1/name/get_config"
		c := http.Client{Transport: &http.Transport{
			DialContext: func(ctx context.Context, _, addr string) (net.Conn, error) { return nettest.Dialer(t)(ctx, addr) },
		}}
		for _, leaving := range []bool{false, true} {
			p.leaving.Store(leaving)
			answer, err := c.Get(url)
			if err != nil {
				t.Fatal(err)
			}
			answer.Body.Close()
			if answer.Close != leaving {
				t.Errorf("leaving is %t, and the connection ends: %t", leaving, answer.Close)
			}
		}
	})
}
