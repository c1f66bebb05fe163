package cert

import (
	"context"
	"crypto/tls"
	"errors"
	"io"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/integration/testkit/poll"
	"github.com/jubatus/jubatus-go/rpc/access/role"
	"github.com/jubatus/jubatus-go/rpc/access/token"
)

// issue writes a folder with a certificate of the authority.
func issue(t *testing.T, a *Authority, dir string, caller Caller) *Folder {
	t.Helper()
	if err := a.WriteFolder(dir, Subject{Caller: caller}, Lifetime); err != nil {
		t.Fatal(err)
	}
	if caller.Role != Node {
		return nil
	}
	f, err := Open(dir)
	if err != nil {
		t.Fatal(err)
	}
	return f
}

func newAuthority(t *testing.T) *Authority {
	t.Helper()
	a, err := NewAuthority()
	if err != nil {
		t.Fatal(err)
	}
	return a
}

// connect returns the ends of a connection.
func connect(t *testing.T) (near, far net.Conn) {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	if near, err = net.Dial("tcp", l.Addr().String()); err != nil {
		t.Fatal(err)
	}
	if far, err = l.Accept(); err != nil {
		t.Fatal(err)
	}
	for _, c := range []net.Conn{near, far} {
		t.Cleanup(func() { c.Close() })
		if err := c.SetDeadline(time.Now().Add(poll.Limit)); err != nil {
			t.Fatal(err)
		}
	}
	return near, far
}

// meet connects a client to a server, and returns who the server sees and the
// client's error.
func meet(t *testing.T, server *Folder, client *tls.Config) (Caller, error) {
	t.Helper()
	near, far := connect(t)
	type result struct {
		caller Caller
		err    error
	}
	met := make(chan result, 1)
	go func() {
		defer far.Close()
		c := tls.Server(far, server.Server())
		err := c.HandshakeContext(t.Context())
		if err == nil {
			_, err = c.Write([]byte("x"))
		}
		met <- result{server.Caller(c.ConnectionState()), err}
	}()
	c := tls.Client(near, client)
	_, err := io.ReadFull(c, make([]byte, 1)) // with TLS 1.3, the server refuses after the client's handshake
	near.Close()
	r := <-met
	return r.caller, errors.Join(err, r.err)
}

func TestNodes(t *testing.T) {
	a := newAuthority(t)
	one := issue(t, a, t.TempDir(), Caller{Name: "one", Role: Node})
	two := issue(t, a, t.TempDir(), Caller{Name: "two", Role: Node})
	if caller, err := meet(t, one, two.Client()); err != nil || caller != (Caller{Name: "two", Role: Node}) {
		t.Errorf("%+v, %v", caller, err)
	}
	other := issue(t, newAuthority(t), t.TempDir(), Caller{Name: "three", Role: Node})
	if _, err := meet(t, one, other.Client()); err == nil {
		t.Error("a node of another cluster is accepted")
	}
}

func TestRoles(t *testing.T) {
	a := newAuthority(t)
	server := issue(t, a, t.TempDir(), Caller{Name: "server", Role: Node})
	for _, caller := range []Caller{{Name: "reader", Role: "read"}, {Name: "operator", Role: "admin"}} {
		dir := t.TempDir()
		issue(t, a, dir, caller)
		client, err := OpenClient(dir)
		if err != nil {
			t.Fatal(err)
		}
		if got, err := meet(t, server, client.Client()); err != nil || got != caller {
			t.Errorf("%+v, %v; want %+v", got, err, caller)
		}
	}
	stranger := server.Client()
	stranger.GetClientCertificate = nil
	if got, err := meet(t, server, stranger); err != nil || got != (Caller{}) {
		t.Errorf("without a certificate: %+v, %v", got, err)
	}
}

// A certificate that is no node's must not pass for a server.
func TestServerIsNode(t *testing.T) {
	a := newAuthority(t)
	client := issue(t, a, t.TempDir(), Caller{Name: "client", Role: Node})
	dir := t.TempDir()
	issue(t, a, dir, Caller{Name: "reader", Role: "read"})
	if _, err := Open(dir); err == nil || !strings.Contains(err.Error(), "no DNS name") {
		t.Errorf("error %v", err)
	}
	pair, err := tls.LoadX509KeyPair(filepath.Join(dir, CertFile), filepath.Join(dir, KeyFile))
	if err != nil {
		t.Fatal(err)
	}
	near, far := connect(t)
	go tls.Server(far, &tls.Config{Certificates: []tls.Certificate{pair}}).Handshake() //nolint:errcheck // the client refuses
	dial := client.Dialer(func(context.Context, string) (net.Conn, error) { return near, nil })
	if _, err := dial(t.Context(), "server"); err == nil {
		t.Error("a reader's certificate is accepted as a server's")
	}
}

func TestChanges(t *testing.T) {
	a := newAuthority(t)
	dir := t.TempDir()
	server := issue(t, a, dir, Caller{Name: "server", Role: Node})
	client := issue(t, a, t.TempDir(), Caller{Name: "client", Role: Node})
	later := func(f *Folder) {
		f.mu.Lock()
		f.checked = time.Time{}
		f.mu.Unlock()
	}

	old := server.Certificate()
	issue(t, a, dir, Caller{Name: "renewed", Role: Node})
	later(server)
	if c := server.Certificate(); c.Equal(old) || c.Subject.CommonName != "renewed" {
		t.Errorf("certificate of %s after the renewal", c.Subject.CommonName)
	}

	if err := os.WriteFile(filepath.Join(dir, CertFile), []byte("damaged"), 0o600); err != nil {
		t.Fatal(err)
	}
	later(server)
	if server.Err() == nil {
		t.Error("no error for a damaged certificate")
	}
	if _, err := meet(t, server, client.Client()); err != nil {
		t.Errorf("the last valid certificate is not used: %v", err)
	}

	issue(t, a, dir, Caller{Name: "server", Role: Node})
	if err := os.WriteFile(filepath.Join(dir, RevokedFile), []byte("old\nclient\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	later(server)
	if err := server.Err(); err != nil {
		t.Error(err)
	}
	if _, err := meet(t, server, client.Client()); err == nil {
		t.Error("a removed node is accepted")
	}
}

func TestTokens(t *testing.T) {
	a := newAuthority(t)
	dir := t.TempDir()
	f := issue(t, a, dir, Caller{Name: "server", Role: Node})
	file, secret, err := token.Add(nil, token.Token{Name: "reader", Role: role.Read})
	if err != nil {
		t.Fatal(err)
	}
	write := func(text []byte) {
		if err := os.WriteFile(filepath.Join(dir, TokensFile), text, 0o600); err != nil {
			t.Fatal(err)
		}
		f.mu.Lock()
		f.checked = time.Time{}
		f.mu.Unlock()
	}
	if _, ok := f.Token(secret); ok {
		t.Error("a token is valid that was not added")
	}
	write(file)
	found, ok := f.Token(secret)
	if !ok || found.Name != "reader" || !f.Valid(found) {
		t.Errorf("%+v, %v", found, ok)
	}

	issue(t, a, dir, Caller{Name: "renewed", Role: Node})
	write([]byte("damaged"))
	if name := f.Certificate().Subject.CommonName; f.Err() == nil || !f.Valid(found) || name != "renewed" {
		t.Errorf("with damaged tokens, the certificate of %s is used: %v", name, f.Err())
	}
	write(nil)
	if f.Err() != nil || f.Valid(found) {
		t.Errorf("a removed token is valid: %v", f.Err())
	}
}

func TestAuthorityFiles(t *testing.T) {
	a := newAuthority(t)
	cert, key, err := a.PEM()
	if err != nil {
		t.Fatal(err)
	}
	if b, err := ParseAuthority(cert, key); err != nil || b.cluster != a.cluster {
		t.Errorf("%v, %v", b, err)
	}
	_, other, err := newAuthority(t).PEM()
	if err != nil {
		t.Fatal(err)
	}
	if _, err := ParseAuthority(cert, other); err == nil {
		t.Error("the key of another authority is accepted")
	}
	for _, bad := range []string{"", "x", string(cert)} {
		if _, err := a.Issue([]byte(bad), Subject{}, Lifetime); err == nil {
			t.Errorf("a certificate is issued for %.20q", bad)
		}
	}
}
