package access

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"log/slog"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/jubatus/jubatus-go/internal/activity"
	"github.com/jubatus/jubatus-go/rpc/access/cert"
	"github.com/jubatus/jubatus-go/rpc/access/role"
	"github.com/jubatus/jubatus-go/rpc/access/token"
)

var peer = &net.TCPAddr{IP: net.IPv4(10, 0, 0, 1), Port: 1}

func TestAddr(t *testing.T) {
	host := netip.MustParseAddr("10.0.0.1")
	for _, test := range []struct {
		addr net.Addr
		text string
		want netip.Addr
	}{
		{peer, "10.0.0.1:1", host},
		{&net.UDPAddr{IP: peer.IP, Port: 1}, "10.0.0.1:1", host},
		{&net.UnixAddr{Name: "socket"}, "socket", netip.Addr{}},
		{nil, "", netip.Addr{}},
	} {
		if got := Addr(test.addr); got != test.want {
			t.Errorf("%#v has the address %v, want %v", test.addr, got, test.want)
		}
		if got := Text(test.addr); got != test.text {
			t.Errorf("%#v has the text %q, want %q", test.addr, got, test.text)
		}
	}
}

// An address proves membership only to an open process.
func TestMemberByAddress(t *testing.T) {
	members := func(_ context.Context, again bool) ([]string, error) {
		if again {
			return []string{"10.0.0.2", netip.Addr{}.String()}, nil
		}
		return []string{"10.0.0.1"}, nil
	}
	for name, test := range map[string]struct {
		certs *cert.Folder
		addr  netip.Addr
		want  bool
	}{
		"known":           {nil, netip.MustParseAddr("10.0.0.1"), true},
		"just registered": {nil, netip.MustParseAddr("10.0.0.2"), true},
		"unknown":         {nil, netip.MustParseAddr("10.0.0.3"), false},
		"no address":      {nil, netip.Addr{}, false},
		"closed process":  {&cert.Folder{}, netip.MustParseAddr("10.0.0.1"), false},
	} {
		p := &Policy{Settings: Settings{Certs: test.certs}, Members: members}
		if got := p.Member(t.Context(), test.addr); got != test.want {
			t.Errorf("%s: got %t, want %t", name, got, test.want)
		}
	}
}

func TestIncludes(t *testing.T) {
	byParams := func(_ string, params []byte) activity.Cluster {
		return activity.Cluster{Type: "stat", Name: string(params)}
	}
	for name, test := range map[string]struct {
		policy *Policy
		models token.Models
		called string
		want   bool
	}{
		"the token's model":          {&Policy{Model: byParams}, "a", "a", true},
		"another model":              {&Policy{Model: byParams}, "a", "b", false},
		"no single model":            {&Policy{Model: byParams}, "a", "", false},
		"a process without models":   {&Policy{}, "a", "a", false},
		"a token that has no limits": {&Policy{}, "", "a", true},
	} {
		if got := test.policy.Includes(cert.Caller{Models: test.models}, "sum", []byte(test.called)); got != test.want {
			t.Errorf("%s: got %t, want %t", name, got, test.want)
		}
	}
}

func TestRefusesLoopback(t *testing.T) {
	for list, want := range map[string]bool{
		"": false, "127.0.0.0/8=none": true, "127.0.0.1=read": false, "0.0.0.0/0=none": false, "invalid": false,
	} {
		if got := RefusesLoopback(list); got != want {
			t.Errorf("%q: got %t, want %t", list, got, want)
		}
	}
}

// A refusal names only a remedy that would help.
func TestDeny(t *testing.T) {
	closed := &cert.Folder{}
	reader := cert.Caller{Role: "read"}
	limited := cert.Caller{Name: "app", Role: "read", Models: "a"}
	for name, test := range map[string]struct {
		certs     *cert.Folder
		caller    cert.Caller
		encrypted bool
		stranger  error
		need      role.Role

		hint      string // a part of it
		only      token.Models
		anonymous bool
	}{
		"a method of nodes":       {caller: reader, need: role.Node, hint: "--plain 10.0.0.1=node"},
		"a restricted network":    {caller: reader, need: role.Write},
		"an excluded network":     {need: role.Read},
		"another account":         {certs: closed, stranger: errStranger, need: role.Read, hint: "a stranger. Send a token", anonymous: true},
		"the same without tokens": {stranger: errStranger, need: role.Node, hint: "a stranger. Start the server with --plain 10.0.0.1=ROLE"},
		"no TLS":                  {certs: closed, need: role.Read, hint: "use TLS"},
		"no credentials":          {certs: closed, encrypted: true, need: role.Read, hint: "nor a token", anonymous: true},
		"a trusted network":       {certs: closed, caller: reader, need: role.Node, anonymous: true},
		"a token for other calls": {certs: closed, caller: limited, encrypted: true, need: role.Node, only: "a"},
		"a token of a lower role": {certs: closed, caller: limited, encrypted: true, need: role.Write},
	} {
		p := &Policy{Settings: Settings{Certs: test.certs}}
		d, ok := errors.AsType[*Denied](p.Deny("method", test.need, peer, test.caller, Link{Encrypted: test.encrypted, Stranger: test.stranger}))
		if !ok {
			t.Fatalf("%s: the call is not denied", name)
		}

		hinted := strings.Contains(d.Hint, test.hint) && (d.Hint == "") == (test.hint == "")
		if !hinted || d.Only != test.only || d.Anonymous != test.anonymous {
			t.Errorf("%s: got %+v", name, *d)
		}
	}
}

// The audit file has every event. The log has one refusal a minute for each address.
func TestRefusalsAreRecorded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		path := filepath.Join(t.TempDir(), "audit")
		audit, err := OpenAudit(path)
		if err != nil {
			t.Fatal(err)
		}
		defer audit.Close()
		var log strings.Builder
		p := &Policy{Settings: Settings{Audit: audit}, Log: slog.New(slog.NewTextHandler(&log, nil))}

		p.Refused(peer, cert.Caller{}, "clear", &Denied{What: "clear"})
		p.Refused(peer, cert.Caller{}, "load", &Denied{What: "load"})
		time.Sleep(logPeriod)
		p.Refused(peer, cert.Caller{}, "connection", errors.New("the certificate has expired"))
		p.RecordEvent(Event{Method: "model delete"})

		if got, want := auditedMethods(t, path), []string{"clear", "load", "connection", "model delete"}; !slices.Equal(got, want) {
			t.Errorf("the audit file has %q, want %q", got, want)
		}
		lines := slices.Collect(strings.Lines(log.String()))
		unmarked := func(line string) bool { return strings.Count(line, Prefix) != 1 }
		if len(lines) != 2 || slices.ContainsFunc(lines, unmarked) {
			t.Errorf("the log has %q, want two lines with %q", lines, Prefix)
		}
	})
}

func auditedMethods(t *testing.T, path string) (methods []string) {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}

	for line := range bytes.Lines(text) {
		var e Event
		if err := json.Unmarshal(line, &e); err != nil {
			t.Fatal(err)
		}
		methods = append(methods, e.Method)
	}
	return methods
}

func TestUnwritableAuditFileIsLoggedOnce(t *testing.T) {
	audit, err := OpenAudit(filepath.Join(t.TempDir(), "audit"))
	if err != nil {
		t.Fatal(err)
	}
	audit.Close()
	var log strings.Builder
	p := &Policy{Settings: Settings{Audit: audit}, Log: slog.New(slog.NewTextHandler(&log, nil))}

	for range 3 {
		p.Record(peer, cert.Caller{}, "clear", true, nil)
	}
	if strings.Count(log.String(), "\n") != 1 {
		t.Errorf("the log has %q", log.String())
	}
}
