package access

import (
	"errors"
	"net"
	"strings"
	"testing"

	"github.com/jubatus/jubatus-go/rpc/access/cert"
	"github.com/jubatus/jubatus-go/rpc/access/role"
)

var errStranger = errors.New("it comes from a stranger")

// connFrom is a connection that only has addresses.
type connFrom struct {
	net.Conn
	from string
	to   net.IP // 127.0.0.1 if nil
}

func (c connFrom) RemoteAddr() net.Addr { return &net.TCPAddr{IP: net.ParseIP(c.from)} }

func (c connFrom) LocalAddr() net.Addr {
	if c.to == nil {
		return &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)}
	}
	return &net.TCPAddr{IP: c.to}
}

func TestRoleOfAnotherAccount(t *testing.T) {
	closed := &cert.Folder{}
	for _, test := range []struct {
		certs       *cert.Folder
		plain, from string
		want        string
		stranger    bool
	}{
		{closed, "", "127.0.0.1", "none", true},
		{closed, "", "127.8.8.8", "none", true},
		{closed, "", "::1", "none", true},
		{closed, "10.0.0.0/8=write", "127.0.0.1", "none", true},
		{closed, "127.0.0.2=write", "127.0.0.1", "none", true},
		{closed, "0.0.0.0/0=query", "127.0.0.1", "query", true},
		{closed, "127.0.0.1=write", "127.0.0.1", "write", false},
		{closed, "127.0.0.0/8=admin", "::1", "admin", false},
		{closed, "10.0.0.0/8=write", "10.0.0.2", "write", false},
		{nil, "", "127.0.0.1", "none", true},
		{nil, "127.0.0.1=read", "127.0.0.1", "read", false},
		{nil, "", "10.0.0.2", "none", true},
		{nil, "127.0.0.1=read", "10.0.0.2", "none", true},
		{nil, "10.0.0.2=read", "10.0.0.2", "read", false},
	} {
		plain, err := ParseNetworks(test.plain)
		if err != nil {
			t.Fatal(err)
		}
		s := Settings{Certs: test.certs, Plain: plain, VerifyAccount: func(net.Conn) error { return errStranger }}
		got, link := s.Caller(connFrom{from: test.from})
		if got.Role != test.want || (link.Stranger != nil) != test.stranger {
			t.Errorf("%+v: got the role %s and %+v", test, got.Role, link)
		}
	}
}

func TestOtherComputersHaveNoAccount(t *testing.T) {
	s := Settings{VerifyAccount: func(net.Conn) error { return errStranger }}
	if got, link := s.Caller(connFrom{from: "10.0.0.2", to: net.IPv4(10, 0, 0, 1)}); got.Role != "admin" || link.Stranger != nil {
		t.Errorf("got the role %s and %+v", got.Role, link)
	}
}

// Under masquerading, a call to localhost has a source that its user does not expect.
func TestRefusalNamesTheSource(t *testing.T) {
	for from, want := range map[string]string{"127.0.0.1": "127.0.0.1", "::1": "127.0.0.1", "10.0.0.2": "10.0.0.2"} {
		err := new(Policy).Deny("clear", role.Admin, connFrom{from: from}.RemoteAddr(), cert.Caller{Role: "none"}, Link{Stranger: errStranger})
		if !strings.Contains(err.Error(), "--plain "+want+"=ROLE") {
			t.Errorf("from %s: %v", from, err)
		}
	}
}
