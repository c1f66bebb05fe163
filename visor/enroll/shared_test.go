package enroll

import (
	"context"
	"net"
	"os"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/integration/testkit/porttest"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/access"
	"github.com/jubatus/jubatus-go/rpc/access/cert"
	"github.com/jubatus/jubatus-go/rpc/access/role"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

const sharedSecret = "a secret that all machines know"

// listen answers calls with TLS on loopback, and returns the address.
func (o *office) listen(handle func(*rpc.Server)) string {
	s := rpc.NewServer(rpc.Options{Access: &access.Policy{
		Settings: access.Settings{Certs: o.Certs}, Role: func(method string) role.Role { return Roles[method] },
	}})
	handle(s)
	l, err := net.Listen("tcp", porttest.Addr(o.T))
	if err != nil {
		o.Fatal(err)
	}
	go s.Serve(l) //nolint:errcheck // it returns after Close
	o.Cleanup(s.Close)
	return l.Addr().String()
}

func TestSharedSecret(t *testing.T) {
	o := newOffice(t)
	o.Secret = sharedSecret
	addr := o.listen(o.Handle)
	for _, name := range []string{"one.example", "two.example"} {
		dir := t.TempDir()
		if err := Join(t.Context(), SharedInvitation(addr, sharedSecret), dir, name, func(Membership) error { return nil }); err != nil {
			t.Fatal(err)
		}
		if f, err := cert.Open(dir); err != nil || f.Cluster() != o.Certs.Cluster() || f.Certificate().VerifyHostname(name) != nil {
			t.Errorf("%s has no certificate of the cluster for its name: %v", name, err)
		}
	}

	// An impostor issues a valid certificate of its own authority, but cannot prove that it knows the secret.
	impostor := newOffice(t)
	posing := impostor.listen(func(s *rpc.Server) {
		s.Handle(methodShared, func(_ context.Context, req *rpc.Request, out []byte) ([]byte, error) {
			var proof, request []byte
			r := mpack.NewReader(req.Params)
			mpack.Decode(&r).Tuple(&proof, &request, nil, nil)
			a, err := cert.OpenAuthority(impostor.Certs.Dir())
			if err != nil {
				return nil, err
			}
			certificate, err := a.Issue(request, subject("victim", cert.Node, ""), impostor.Lifetime)
			if err != nil {
				return nil, err
			}
			return rpc.AppendArgs(out, certificate, "127.0.0.1:2379", proof)
		})
	})
	without := newOffice(t)
	for want, i := range map[string]Invitation{
		"another secret":   SharedInvitation(addr, "a guess"),
		"or none":          SharedInvitation(without.listen(without.Handle), sharedSecret),
		"knows the secret": SharedInvitation(posing, sharedSecret),
	} {
		dir := t.TempDir()
		err := Join(t.Context(), i, dir, "", func(Membership) error { return nil })
		if written, _ := os.ReadDir(dir); err == nil || !strings.Contains(err.Error(), want) || len(written) > 0 {
			t.Errorf("got %v and the files %v, want %q", err, written, want)
		}
	}
}
