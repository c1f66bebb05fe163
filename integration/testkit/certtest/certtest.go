// Package certtest creates certificates for tests.
package certtest

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/jubatus/jubatus-go/rpc/access/cert"
	"github.com/jubatus/jubatus-go/rpc/access/role"
	"github.com/jubatus/jubatus-go/rpc/access/token"
)

// Authority issues the certificates of one cluster.
type Authority struct{ *cert.Authority }

// New returns a new authority.
func New(t testing.TB) Authority {
	t.Helper()
	a, err := cert.NewAuthority()
	if err != nil {
		t.Fatal(err)
	}
	return Authority{a}
}

// Issue writes a certificate with a name and a role to a new folder, and returns its
// path.
func (a Authority) Issue(t testing.TB, name, role string) string {
	t.Helper()
	dir := t.TempDir()
	if err := a.WriteFolder(dir, cert.Subject{Caller: cert.Caller{Name: name, Role: role}}, cert.Lifetime); err != nil {
		t.Fatal(err)
	}
	return dir
}

// Node returns the folder of a new node.
func (a Authority) Node(t testing.TB, name string) *cert.Folder {
	t.Helper()
	f, err := cert.Open(a.Issue(t, name, cert.Node))
	if err != nil {
		t.Fatal(err)
	}
	return f
}

// NodeWithToken returns the folder of a new node, and a token with the role write.
func (a Authority) NodeWithToken(t testing.TB) (f *cert.Folder, secret string) {
	t.Helper()
	dir := a.Issue(t, "server", cert.Node)
	file, secret, err := token.Add(nil, token.Token{Name: "shop", Role: role.Write})
	if err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(dir, cert.TokensFile), file, 0o600); err != nil {
		t.Fatal(err)
	}
	if f, err = cert.Open(dir); err != nil {
		t.Fatal(err)
	}
	return f, secret
}
