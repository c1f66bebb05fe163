package ensemble

import (
	"context"
	"crypto/tls"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"go.etcd.io/etcd/client/pkg/v3/transport"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/integration/testkit/poll"
	"github.com/jubatus/jubatus-go/rpc/access/cert"
)

// certify writes a folder with a certificate.
func certify(t *testing.T, a *cert.Authority, dir string, caller cert.Caller) {
	t.Helper()
	request, key, err := cert.NewRequest()
	if err != nil {
		t.Fatal(err)
	}
	own, err := a.Issue(request, cert.Subject{Caller: caller}, time.Hour)
	if err != nil {
		t.Fatal(err)
	}
	authority, _, err := a.PEM()
	if err != nil {
		t.Fatal(err)
	}
	if err := cert.Write(dir, authority, own, key); err != nil {
		t.Fatal(err)
	}
}

// newNode returns the certificates of a new node.
func newNode(t *testing.T, a *cert.Authority, name string) *cert.Folder {
	t.Helper()
	dir := t.TempDir()
	certify(t, a, dir, cert.Caller{Name: name, Role: cert.Node})
	f, err := cert.Open(dir)
	if err != nil {
		t.Fatal(err)
	}
	return f
}

func newAuthority(t *testing.T) *cert.Authority {
	t.Helper()
	a, err := cert.NewAuthority()
	if err != nil {
		t.Fatal(err)
	}
	return a
}

// certify gives all machines certificates of a new authority. Tests here and in
// integration/ensemble cover the same faults with and without them.
func (m *machines) certify() *cert.Authority {
	m.t.Helper()
	a := newAuthority(m.t)
	for i := range m.certs {
		m.certs[i] = newNode(m.t, a, fmt.Sprint("node", i))
	}
	return a
}

// reaches reports whether a client can read from a slot's member.
func reaches(t *testing.T, s Slot, certs *cert.Folder) bool {
	t.Helper()
	c, err := connectToMembers(certs, s)
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	ctx, cancel := context.WithTimeout(t.Context(), time.Second)
	defer cancel()
	_, err = c.Get(ctx, "/")
	return err == nil
}

// running waits until all slots have a member that votes.
func (m *machines) running() {
	m.t.Helper()
	poll.Until(m.t, "all members run", func() bool {
		answers := Ask(m.t.Context(), m.certs[0], sortedAddresses(m.slots))
		for _, a := range answers {
			if a.Member == nil || a.Member.Learner || !a.Member.Ensemble.Serves || a.Member.Ensemble.member(a.Member.ID) == nil {
				return false
			}
		}
		return len(answers) == len(m.slots)
	})
}

// An encrypted ensemble works like any other, but only for its nodes.
func TestEncrypted(t *testing.T) {
	need.CI(t)
	t.Parallel()
	m := newMachines(t, 3)
	a := m.certify()
	m.startAll()
	c := m.client()
	create(t, c, "/p", coord.Persistent)

	poll.Until(t, "a node reads", func() bool { return reaches(t, m.slots[0], m.certs[0]) })
	for name, certs := range map[string]*cert.Folder{"no certificate": nil, "another cluster's certificate": newNode(t, newAuthority(t), "node0")} {
		if reaches(t, m.slots[0], certs) || len(Ask(t.Context(), certs, sortedAddresses(m.slots))) > 0 {
			t.Errorf("%s is sufficient", name)
		}
	}
	for name, caller := range map[string]cert.Caller{"an operator": {Name: "o", Role: "admin"}, "a node": {Name: "n", Role: cert.Node}} {
		dir := t.TempDir()
		certify(t, a, dir, caller)
		limit := 2 * time.Second // for which the client tries again if it is refused
		if caller.Role == cert.Node {
			limit = poll.Limit
		}
		_, err := etcdctl(t, m.slots[0], dir, limit)
		if ok := err == nil; ok != (caller.Role == cert.Node) {
			t.Errorf("%s with etcd's own client: %v", name, err)
		}
	}
	for _, s := range m.slots { // peer ports
		config := newNode(t, newAuthority(t), "node0").Client()
		config.InsecureSkipVerify = true
		if conn, err := tls.Dial("tcp", s.peerAddr(), config); err == nil {
			if _, err := conn.Read(make([]byte, 1)); err == nil || !strings.Contains(err.Error(), "tls") {
				t.Errorf("%s accepts another cluster's certificate: %v", s.peerAddr(), err)
			}
			conn.Close()
		}
	}

	t.Log("a slot loses its data")
	m.lose(1)
	m.start(1)
	m.running()

	t.Log("a node gets another certificate, and its old name is revoked")
	revoked := newNode(t, a, "node2")
	connected, err := connectToMembers(revoked, m.slots[0])
	if err != nil {
		t.Fatal(err)
	}
	defer connected.Close()
	if _, err := connected.Get(soon(t), "/"); err != nil {
		t.Error(err)
	}
	certify(t, a, m.certs[2].Dir(), cert.Caller{Name: "new2", Role: cert.Node})
	for _, f := range m.certs {
		if err := os.WriteFile(filepath.Join(f.Dir(), cert.RevokedFile), []byte("node2\n"), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	poll.Until(t, "the revoked node is refused", func() bool { return !reaches(t, m.slots[0], revoked) })
	poll.Until(t, "its connections are closed", func() bool {
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		_, err := connected.Get(ctx, "/")
		return err != nil
	})
	m.stop(0)
	m.start(0)
	m.running()
	if n, err := c.Get(soon(t), "/p"); err != nil || string(n.Data) != "x" {
		t.Errorf("read %q, %v", n.Data, err)
	}

	m.stop(0)
	config := m.config(0, m.slots)
	config.TLS = nil
	if _, err := Start(t.Context(), config); err == nil || !strings.Contains(err.Error(), "--tls") {
		t.Errorf("a process without certificates: %v", err)
	}
}

// etcdctl lists the members as etcdctl does with the options --cacert, --cert and
// --key.
func etcdctl(t *testing.T, s Slot, dir string, limit time.Duration) (*clientv3.MemberListResponse, error) {
	t.Helper()
	config, err := transport.TLSInfo{
		CertFile: filepath.Join(dir, cert.CertFile), KeyFile: filepath.Join(dir, cert.KeyFile),
		TrustedCAFile: filepath.Join(dir, cert.AuthorityFile),
	}.ClientConfig()
	if err != nil {
		t.Fatal(err)
	}
	c, err := clientv3.New(clientv3.Config{Endpoints: []string{"https://" + s.Addr()}, TLS: config, Logger: zap.NewNop()})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	ctx, cancel := context.WithTimeout(t.Context(), limit)
	defer cancel()
	return c.MemberList(ctx)
}

// The machines of an ensemble get certificates one after the other. Then it is
// encrypted. Clients can read and write all the time.
func TestEncrypt(t *testing.T) {
	need.CI(t)
	t.Parallel()
	a := newAuthority(t)
	m := startMachines(t, 3)
	old := m.client() // without certificates
	create(t, old, "/p", coord.Persistent)
	m.insecure = true
	certs := make([]*cert.Folder, len(m.slots))
	for i := range m.slots {
		certs[i] = newNode(t, a, fmt.Sprint("node", i))
	}
	for i := range m.slots {
		if err := Look(t.Context(), certs[0], m.slots).Encrypt(t.Context()); err == nil {
			t.Fatal("the ensemble is encrypted although some members have no certificates")
		}
		m.stop(i)
		m.certs[i] = certs[i]
		m.start(i)
		poll.Until(t, "the member runs", func() bool {
			own := Ask(t.Context(), certs[i], sortedAddresses(m.slots[i:i+1]))
			return len(own) == 1 && own[m.slots[i].String()].Member != nil && own[m.slots[i].String()].Member.Ensemble.Serves
		})
		if _, err := old.Set(soon(t), "/p", []byte(fmt.Sprint(i))); err != nil {
			t.Errorf("a client without certificates: %v", err)
		}
	}
	c := m.client()
	if err := m.survey(certs[0], 0, 1, 2).Encrypt(t.Context()); err != nil {
		t.Fatal(err)
	}
	m.running()
	if n, err := c.Get(soon(t), "/p"); err != nil || string(n.Data) != "2" {
		t.Errorf("read %q, %v", n.Data, err)
	}
	for _, s := range m.slots {
		if reaches(t, s, nil) {
			t.Errorf("%s accepts a client without certificates", s)
		}
	}
	ctx, cancel := context.WithTimeout(t.Context(), time.Second)
	defer cancel()
	if _, err := old.Get(ctx, "/p"); err == nil {
		t.Error("an old connection without certificates still works")
	}

	t.Log("a slot loses its data")
	m.lose(1)
	m.start(1)
	m.running()
}
