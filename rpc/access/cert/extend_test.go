package cert

import (
	"bytes"
	"crypto/rand"
	"crypto/x509"
	"errors"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/internal/files"
)

func TestNewAuthorityIsAlwaysValid(t *testing.T) {
	a := newAuthority(t)
	for _, now := range []time.Time{time.Unix(0, 0), time.Now().AddDate(1000, 0, 0)} {
		if err := a.Check(now); err != nil {
			t.Error(err)
		}
	}
}

// expiredAuthority returns one that was created in 1970, for 20 years.
func expiredAuthority(t *testing.T) *Authority {
	t.Helper()
	a := newAuthority(t)
	template := *a.cert
	template.NotAfter = template.NotBefore.AddDate(20, 0, 0)
	der, err := x509.CreateCertificate(rand.Reader, &template, &template, a.key.Public(), a.key)
	if err == nil {
		a.cert, err = x509.ParseCertificate(der)
	}
	if err != nil {
		t.Fatal(err)
	}
	return a
}

func TestExtendKeepsTheCertificates(t *testing.T) {
	a := expiredAuthority(t)
	_, key, err := a.PEM()
	if err != nil {
		t.Fatal(err)
	}

	var nodes []*Folder
	for _, name := range []string{"a", "b"} {
		dir := t.TempDir()
		before := issue(t, a, dir, Caller{Name: name, Role: Node})
		if _, err := meet(t, before, before.Client()); err == nil {
			t.Fatal("an expired authority is accepted")
		}

		if err := files.Replace(filepath.Join(dir, AuthorityKeyFile), key); err != nil {
			t.Fatal(err)
		}
		for range 1 + len(nodes) { // repeating it changes nothing
			if err := Extend(dir); err != nil {
				t.Fatal(err)
			}
		}
		after, err := Open(dir)
		if err != nil {
			t.Fatal(err)
		}
		nodes = append(nodes, after)
	}

	if caller, err := meet(t, nodes[0], nodes[1].Client()); caller.Name != "b" || err != nil {
		t.Errorf("the caller is %+v, %v", caller, err)
	}
	extended := nodes[0].Issuers()[0]
	if !extended.Equal(nodes[1].Issuers()[0]) {
		t.Error("two machines have different authorities")
	}
	if presented := nodes[0].current().server.Certificates[0].Certificate[1]; !bytes.Equal(presented, extended.Raw) {
		t.Error("a node presents the earlier authority")
	}
}

func TestExtendKeepsOtherAuthorities(t *testing.T) {
	a, company := expiredAuthority(t), newAuthority(t)
	own, key, err := a.PEM()
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	if err := errors.Join(Write(dir, append(own, encodeCert(company.cert.Raw)...), nil, nil), files.Replace(filepath.Join(dir, AuthorityKeyFile), key)); err != nil {
		t.Fatal(err)
	}

	if err := Extend(dir); err != nil {
		t.Fatal(err)
	}
	text, err := os.ReadFile(filepath.Join(dir, AuthorityFile))
	trusted := parseAll(text)
	if len(trusted) != 2 || !trusted[0].NotAfter.Equal(authorityEnd) || !trusted[1].Equal(company.cert) {
		t.Errorf("the file has %d authorities, error %v", len(trusted), err)
	}

	// A machine that joins another cluster no longer trusts them.
	text, err = WithOtherAuthorities(dir, newAuthority(t).cert.Raw)
	if n := len(parseAll(text)); n != 1 {
		t.Errorf("another cluster gets %d authorities, error %v", n, err)
	}
}
