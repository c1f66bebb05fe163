package client

import (
	"context"
	"crypto/tls"
	"net"
	"os"
	"path/filepath"
	"testing"

	"github.com/jubatus/jubatus-go/integration/testkit/certtest"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/access"
	"github.com/jubatus/jubatus-go/rpc/access/cert"
	"github.com/jubatus/jubatus-go/rpc/access/role"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// Each way to connect to a server with certificates gives the client its role.
func TestCertificates(t *testing.T) {
	a := certtest.New(t)
	node, secret := a.NodeWithToken(t)
	s := rpc.NewServer(rpc.Options{Access: &access.Policy{
		Settings: access.Settings{Certs: node}, Role: func(string) role.Role { return role.Read },
	}})
	s.Handle("get_config", func(_ context.Context, req *rpc.Request, out []byte) ([]byte, error) {
		return mpack.AppendRaw(out, req.Caller.Name+" may "+req.Caller.Role), nil
	})
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	ended := make(chan error)
	go func() { ended <- s.Serve(l) }()
	defer func() { s.Close(); <-ended }()

	own, err := Certificates(a.Issue(t, "reader", "read"))
	if err != nil {
		t.Fatal(err)
	}
	public := a.Issue(t, "none", "read")
	for _, name := range []string{cert.CertFile, cert.KeyFile} {
		if err := os.Remove(filepath.Join(public, name)); err != nil {
			t.Fatal(err)
		}
	}
	authority, err := Certificates(public)
	if err != nil {
		t.Fatal(err)
	}
	config := node.Client()
	config.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return new(tls.Certificate), nil }
	for want, options := range map[string][]Option{
		"reader may read": {own},
		"shop may write":  {authority, Token(secret)},
		" may admin":      nil, // from this machine
	} {
		c := Dial(l.Addr().String(), options...)
		if got, err := c.Classifier("").GetConfig(t.Context()); err != nil || got != want {
			t.Errorf("%q, %v; want %q", got, err, want)
		}
		c.Close()
	}
	c := Dial(l.Addr().String(), TLS(config), Token(secret))
	defer c.Close()
	if got, err := c.Classifier("").GetConfig(t.Context()); err != nil || got != "shop may write" {
		t.Errorf("%q, %v", got, err)
	}
	if _, err := Certificates(t.TempDir()); err == nil {
		t.Error("an empty directory is accepted")
	}
}
