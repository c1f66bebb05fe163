package connect

import (
	"net/http/httptest"
	"testing"

	"github.com/jubatus/jubatus-go/internal/cert"
	"github.com/jubatus/jubatus-go/internal/testkit/certtest"
)

func TestCertified(t *testing.T) {
	cluster := certtest.New(t)
	own := cluster.Node(t, "m1")
	for name, certs := range map[string]*cert.Folder{"member": cluster.Node(t, "m2"), "stranger": certtest.New(t).Node(t, "m2"), "plain": nil} {
		s := httptest.NewUnstartedServer(nil)
		if certs == nil {
			s.Start()
		} else {
			s.TLS = certs.ServerHTTP1()
			s.StartTLS()
		}
		if got := certified(t.Context(), own, s.Listener.Addr().String()); got != (name == "member") {
			t.Errorf("%s: got %t", name, got)
		}
		s.Close()
	}
}
