package enroll

import (
	"context"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/coord"
	"github.com/jubatus/jubatus-go/coord/records/issued"
	"github.com/jubatus/jubatus-go/integration/testkit/coordtest"
	"github.com/jubatus/jubatus-go/integration/testkit/poll"
	"github.com/jubatus/jubatus-go/integration/testkit/porttest"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/access/cert"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

const membersPath = "/members"

// office is a machine with the authority's key, and a coordination service.
type office struct {
	*testing.T
	*Service
	c *coordtest.FakeClient
}

func newOffice(t *testing.T) *office {
	t.Helper()
	dir := t.TempDir()
	if err := Found(dir, "10.0.0.1", time.Hour); err != nil {
		t.Fatal(err)
	}
	certs, err := cert.Open(dir)
	if err != nil {
		t.Fatal(err)
	}
	c := coordtest.NewFake().Open()
	t.Cleanup(func() { c.Close() })
	if _, err := c.Create(t.Context(), membersPath, []byte("10.0.0.1:2379,10.0.0.2:2379/2400"), coord.Persistent); err != nil {
		t.Fatal(err)
	}
	s := New(Options{
		Certs: certs, Self: coord.Identity{Host: "10.0.0.1", Port: 9198}, Slot: "10.0.0.1:2379", Keys: []string{membersPath, "/learner"},
		Members: func([]string) error { return nil }, Lifetime: time.Hour, Log: slog.New(slog.DiscardHandler),
	})
	s.Connect(c)
	return &office{t, s, c}
}

// call calls a method as a caller with this address.
func (o *office) call(h rpc.Handler, from string, caller cert.Caller, args ...any) ([]byte, error) {
	o.Helper()
	params, err := rpc.AppendArgs(nil, args...)
	if err != nil {
		o.Fatal(err)
	}
	return h(o.Context(), &rpc.Request{Params: params, Remote: &net.TCPAddr{IP: net.ParseIP(from), Port: 1}, Caller: caller}, nil)
}

// open opens a folder with a certificate that was issued for a key.
func (o *office) open(certificate, key []byte) *cert.Folder {
	o.Helper()
	dir := o.TempDir()
	authority, err := os.ReadFile(filepath.Join(o.Certs.Dir(), cert.AuthorityFile))
	if err != nil {
		o.Fatal(err)
	}
	if err := cert.Write(dir, authority, certificate, key); err != nil {
		o.Fatal(err)
	}
	f, err := cert.OpenClient(dir)
	if err != nil {
		o.Fatal(err)
	}
	return f
}

func TestEnroll(t *testing.T) {
	o := newOffice(t)
	i := NewInvitation("10.0.0.1:9198", nil)
	if err := i.Store(t.Context(), o.c, time.Hour); err != nil {
		t.Fatal(err)
	}
	request, key, err := cert.NewRequest()
	if err != nil {
		t.Fatal(err)
	}
	wrong := NewInvitation("", nil)
	if _, err := o.call(o.enroll, "10.0.0.3", cert.Caller{}, wrong.secret[:], request, "Host.1", "10.0.0.3"); err == nil {
		t.Error("an invented token is accepted")
	}
	result, err := o.call(o.enroll, "10.0.0.3", cert.Caller{}, i.secret[:], request, "Host.1", "10.0.0.3")
	if err != nil {
		t.Fatal(err)
	}
	r := mpack.NewReader(result)
	d := mpack.Decode(&r)
	var certificate []byte
	var members string
	d.Tuple(&certificate, &members)
	if d.Err() != nil || members != "10.0.0.1:2379,10.0.0.2:2379/2400" {
		t.Errorf("members %s, %v", members, d.Err())
	}
	f := o.open(certificate, key)
	leaf := f.Certificate()
	if all, err := issued.List(t.Context(), o.c); err != nil || len(all) != 1 || all[0].Name != leaf.Subject.CommonName {
		t.Errorf("issued certificates: %+v, %v", all, err)
	}
	if f.Cluster() != o.Certs.Cluster() || !strings.HasPrefix(leaf.Subject.CommonName, "host1-") || leaf.VerifyHostname("10.0.0.3") != nil {
		t.Errorf("certificate of %s in %s for %v", leaf.Subject, f.Cluster(), leaf.IPAddresses)
	}
	if _, err := o.call(o.enroll, "10.0.0.4", cert.Caller{}, i.secret[:], append(request, '\n'), "host", "10.0.0.4"); err == nil {
		t.Error("a token is accepted twice")
	}
	for range maxAttempts {
		o.call(o.enroll, "10.0.0.5", cert.Caller{}, wrong.secret[:], request, "", "") //nolint:errcheck // it fails
	}
	if _, err := o.call(o.enroll, "10.0.0.5", cert.Caller{}, wrong.secret[:], request, "", ""); err == nil || !strings.Contains(err.Error(), "wait") {
		t.Errorf("after many attempts: %v", err)
	}
}

func TestIssue(t *testing.T) {
	o := newOffice(t)
	request, key, err := cert.NewRequest()
	if err != nil {
		t.Fatal(err)
	}
	for _, test := range []struct {
		role, name string
		want       string // the name in the certificate; empty if it is refused
	}{
		{cert.Node, "node-2", "node-1"}, // no node gets the certificate of another one
		{"read", "shop", "shop"},
		{"write", "shop", ""}, // a name is used once
		{"read", "a b", ""},
		{"none", "other", ""},
		{"", "other", ""},
	} {
		result, err := o.call(o.issue, "10.0.0.2", cert.Caller{Name: "node-1", Role: cert.Node}, request, test.role, test.name, "", 3600)
		if err != nil || test.want == "" {
			if (err == nil) != (test.want != "") {
				t.Errorf("%+v: %v", test, err)
			}
			continue
		}
		r := mpack.NewReader(result)
		certificate, err := r.Raw()
		if err != nil {
			t.Fatal(err)
		}
		leaf := o.open(certificate, key).Certificate()
		if leaf.Subject.CommonName != test.want || (len(leaf.DNSNames) > 0) != (test.role == cert.Node) {
			t.Errorf("%+v: certificate of %s with the names %v", test, leaf.Subject, leaf.DNSNames)
		}
	}
}

func TestKeyIsForMembers(t *testing.T) {
	o := newOffice(t)
	for _, test := range []struct {
		from string
		want bool
	}{{"10.0.0.2", true}, {"10.0.0.3", false}} {
		if _, err := o.call(o.key, test.from, cert.Caller{Name: "a", Role: cert.Node}); (err == nil) != test.want {
			t.Errorf("%+v: %v", test, err)
		}
	}
}

// The files in the folder follow the lists of the cluster.
func TestRun(t *testing.T) {
	o := newOffice(t)
	ctx, stop := context.WithCancel(t.Context())
	ended := make(chan struct{})
	go func() { defer close(ended); o.Service.Run(ctx, o.c) }()
	defer func() { stop(); <-ended }()
	file := func(name string) string {
		text, _ := os.ReadFile(filepath.Join(o.Certs.Dir(), name))
		return string(text)
	}
	own := o.Certs.Certificate().Subject.CommonName
	poll.Until(t, "this machine's certificate is listed", func() bool {
		all, err := issued.List(t.Context(), o.c)
		return err == nil && len(all) == 1 && all[0].Name == own && all[0].Address == "10.0.0.1" && !all[0].Revoked
	})
	if err := Revoke(t.Context(), o.c, "another"); err == nil {
		t.Error("a certificate is revoked that does not exist")
	}
	if err := Revoke(t.Context(), o.c, own); err != nil {
		t.Fatal(err)
	}
	poll.Until(t, "the name is in the file", func() bool { return file(cert.RevokedFile) == own })
	poll.Until(t, "others find the authority", func() bool {
		_, err := o.c.Get(t.Context(), cert.AuthoritiesPath+"/"+o.Self.String())
		return err == nil
	})
}

// A machine that is no member any more keeps the key until another member has it.
func TestKeyIsNeverLost(t *testing.T) {
	o := newOffice(t)
	if err := coord.CreateDirs(t.Context(), o.c, coord.Root, accessPath, cert.AuthoritiesPath); err != nil {
		t.Fatal(err)
	}
	presence := coord.NewPresence(o.c, o.Service.Log)
	defer presence.Close(t.Context())
	has := func() bool {
		_, err := os.Stat(filepath.Join(o.Certs.Dir(), cert.AuthorityKeyFile))
		return err == nil
	}
	for _, test := range []struct {
		members, other string // a machine that has the key, too
		want           bool
	}{
		{"10.0.0.1:2379", "", true},
		{"10.0.0.2:2379", "", true},
		{"10.0.0.2:2379", "10.0.0.3_9198", true},                                 // which is no member either
		{"127.0.0.1:2379", strings.Replace(porttest.Addr(t), ":", "_", 1), true}, // of a session that has not expired yet
		{"127.0.0.1:2379", strings.Replace(o.listen(o.Handle), ":", "_", 1), false},
	} {
		if _, err := o.c.Set(t.Context(), membersPath, []byte(test.members)); err != nil {
			t.Fatal(err)
		}
		if test.other != "" {
			if _, err := o.c.Create(t.Context(), cert.AuthoritiesPath+"/"+test.other, nil, coord.Persistent); err != nil {
				t.Fatal(err)
			}
		}
		if err := o.followMembers(t.Context(), o.c, presence); has() != test.want {
			t.Errorf("%+v: the machine has the key: %v, error %v", test, has(), err)
		}
	}
}
