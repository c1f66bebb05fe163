package access

import (
	"errors"
	"net"
	"testing"

	"github.com/jubatus/jubatus-go/rpc/access/cert"
)

var errStranger = errors.New("it comes from a stranger")

// connFrom is a connection that only has addresses.
type connFrom struct {
	net.Conn
	from string
}

func (c connFrom) RemoteAddr() net.Addr { return &net.TCPAddr{IP: net.ParseIP(c.from)} }
func (c connFrom) LocalAddr() net.Addr  { return &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)} }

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
		{nil, "", "10.0.0.2", "admin", false},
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
