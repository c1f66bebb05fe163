package connect

import (
	"net/http/httptest"
	"testing"

	"github.com/jubatus/jubatus-go/cmd/internal/cli/coordination"
	"github.com/jubatus/jubatus-go/integration/testkit/certtest"
	"github.com/jubatus/jubatus-go/rpc/access/cert"
)

func TestLoopbackCertificates(t *testing.T) {
	m := &coordination.Machine{Dir: t.TempDir(), Address: "pod"}
	for _, test := range []struct{ plain, addr, want string }{
		{"127.0.0.0/8=none", "localhost:9197", m.TLS()},
		{"10.0.0.0/8=write,127.0.0.1=none", "127.0.0.1:9197", m.TLS()},
		{"127.0.0.0/8=none", "localhost:9300", ""},
		{"127.0.0.0/8=none", "other:9197", ""},
		{"127.0.0.0/8=read", "localhost:9197", ""},
		{"", "localhost:9197", ""},
	} {
		if err := m.RecordOptions(map[string]string{"plain": test.plain}); err != nil {
			t.Fatal(err)
		}
		if got := loopbackCertificates(m, test.addr); got != test.want {
			t.Errorf("%s with --plain %q: got %q, want %q", test.addr, test.plain, got, test.want)
		}
	}
}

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
