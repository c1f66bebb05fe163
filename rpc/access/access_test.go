package access

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/rpc/access/cert"
	"github.com/jubatus/jubatus-go/rpc/access/role"
)

func TestPlain(t *testing.T) {
	closed := &cert.Folder{}
	for _, test := range []struct {
		certs    *cert.Folder
		plain    string
		from, to string
		want     role.Role
	}{
		{nil, "", "127.0.0.1", "127.0.0.1", role.Node},
		{nil, "", "::1", "::1", role.Node},
		{nil, "", "10.0.0.1", "10.0.0.1", role.Node}, // this machine
		{nil, "", "10.0.0.2", "10.0.0.1", role.Admin},
		{nil, "0.0.0.0/0=read", "10.0.0.2", "10.0.0.1", role.Read},
		{nil, "0.0.0.0/0=read,10.0.0.0/8=write,10.0.0.2=node", "10.0.0.2", "10.0.0.1", role.Node},
		{nil, "10.0.0.2=node,10.0.0.0/8=write", "10.0.0.3", "10.0.0.1", role.Write},
		{nil, "0.0.0.0/0=read", "127.0.0.1", "127.0.0.1", role.Node},
		{nil, "10.0.0.0/8=read", "10.0.0.1", "10.0.0.1", role.Node},

		{closed, "", "127.0.0.1", "127.0.0.1", role.Admin},
		{closed, "", "10.0.0.1", "10.0.0.1", role.None},
		{closed, "", "10.0.0.2", "10.0.0.1", role.None},
		{closed, "10.0.0.0/8=read", "10.0.0.2", "10.0.0.1", role.Read},
		{closed, "10.0.0.0/8=read", "11.0.0.2", "10.0.0.1", role.None},
		{closed, "127.0.0.0/8=none", "127.0.0.1", "127.0.0.1", role.None},
		{closed, "fd00::/8=write", "fd00::1", "fd00::2", role.Write},
	} {
		plain, err := ParseNetworks(test.plain)
		if err != nil {
			t.Fatal(err)
		}
		s := Settings{Certs: test.certs, Plain: plain}
		if got := s.plain(netip.MustParseAddr(test.from), netip.MustParseAddr(test.to)); got != test.want {
			t.Errorf("closed %t, %q: %s has the role %s, want %s", test.certs != nil, test.plain, test.from, got, test.want)
		}
	}
}

func TestInvalidNetworks(t *testing.T) {
	for _, list := range []string{"10.0.0.0/8", "10.0.0.0/8=", "10.0.0.0/8=root", "10.0.0.0/33=read", "host=read", "=read", "10.0.0.1=read=write"} {
		if all, err := ParseNetworks(list); err == nil {
			t.Errorf("%q: %v", list, all)
		}
	}
}

// Unknown addresses cause a look at the coordination service, but rarely, and errors of
// the service do not let them in.
func TestMember(t *testing.T) {
	looks := 0
	p := &Policy{Members: func(_ context.Context, again bool) ([]string, error) {
		if again {
			looks++
		}
		return []string{"10.0.0.1"}, errors.New("no connection")
	}}
	for range 3 {
		if p.Member(t.Context(), netip.MustParseAddr("10.0.0.1")) {
			t.Error("accepted in spite of an error")
		}
	}
	if looks != 1 {
		t.Errorf("%d looks", looks)
	}
	if (&Policy{}).Member(t.Context(), netip.MustParseAddr("10.0.0.1")) {
		t.Error("a standalone server has a member")
	}
}

func TestRecent(t *testing.T) {
	var r Recent
	address := func(i int) netip.Addr { return netip.AddrFrom4([4]byte{10, 0, byte(i >> 8), byte(i)}) }
	for i := range maxRecent {
		if !r.First(address(i), time.Hour) || r.First(address(i), time.Hour) {
			t.Fatalf("address %d", i)
		}
	}
	if r.First(address(maxRecent), time.Hour) || len(r.seen) != maxRecent {
		t.Errorf("%d addresses are remembered", len(r.seen))
	}
	if !r.First(address(maxRecent), 0) || len(r.seen) != 1 {
		t.Errorf("%d addresses are remembered after the period", len(r.seen))
	}
}

// What callers send cannot forge lines or make them long.
func TestAuditLine(t *testing.T) {
	path := t.TempDir() + "/audit"
	a, err := OpenAudit(path)
	if err != nil {
		t.Fatal(err)
	}
	defer a.Close()
	long := strings.Repeat("x\n\x1b[2J\u202e", 10000)
	if err := a.write(&net.TCPAddr{IP: net.IPv4(10, 0, 0, 1), Port: 1}, cert.Caller{Name: long, Role: long}, long, true, errors.New(long)); err != nil {
		t.Fatal(err)
	}
	file, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	text := string(file)
	if strings.Count(text, "\n") != 1 || len(text) > 10*maxText || strings.ContainsAny(text, "\x1b\u202e") {
		t.Errorf("%d bytes: %q", len(text), text)
	}
}

// A rule that restricts 127.0.0.1 also restricts ::1.
func TestRulesForLoopbackApplyToIPv6(t *testing.T) {
	plain, err := ParseNetworks("127.0.0.0/8=read")
	if got := (&Settings{Plain: plain}).plain(netip.IPv6Loopback(), netip.IPv6Loopback()); err != nil || got != role.Read {
		t.Errorf("::1 has the role %v, %v", got, err)
	}
}

// A rule for 127.0.0.1 gives no role to other machines, and a rule for another network gives none to ::1.
func TestRulesForLoopbackApplyToNoOtherAddress(t *testing.T) {
	plain, err := ParseNetworks("127.0.0.0/8=read 10.0.0.0/16=node")
	if err != nil {
		t.Fatal(err)
	}

	s := Settings{Certs: &cert.Folder{}, Plain: plain}
	for from, want := range map[string]role.Role{"192.0.2.1": role.None, "fd00::1": role.None, "::1": role.Read} {
		if got := s.plain(netip.MustParseAddr(from), netip.MustParseAddr("10.0.0.1")); got != want {
			t.Errorf("%s has the role %s, want %s", from, got, want)
		}
	}
}

// After a rotation, the audit file has the next events, each with the error of its call.
func TestAuditAfterARotation(t *testing.T) {
	path := t.TempDir() + "/audit"
	a, err := OpenAudit(path)
	if err != nil {
		t.Fatal(err)
	}
	defer a.Close()
	rotated := a.file
	if err := errors.Join(os.Rename(path, path+".1"), a.Reopen()); err != nil {
		t.Fatal(err)
	}
	if _, err := rotated.Stat(); !errors.Is(err, os.ErrClosed) {
		t.Errorf("the rotated file is not closed: %v", err)
	}

	p := &Policy{Settings: Settings{Audit: a}}
	p.Record(peer, cert.Caller{}, "load", true, errors.New("the cause"))
	if text, err := os.ReadFile(path); !strings.Contains(string(text), `"error":"the cause"`) {
		t.Errorf("the file has %q: %v", text, err)
	}
}

// The text of a refusal says what the caller lacks, and what would help.
func TestTextOfARefusal(t *testing.T) {
	for want, d := range map[string]Denied{
		"clear needs the role admin; this connection has read":             {Have: role.Read},
		"clear needs the role admin; this connection has no role: use TLS": {Hint: "use TLS"},
		"clear: the token is valid only for the methods of a":              {Only: "a"},
	} {
		d.What = "clear"
		d.Need = role.Admin
		if got := d.Error(); got != Prefix+want {
			t.Errorf("got %q, want %q", got, Prefix+want)
		}
	}
}
