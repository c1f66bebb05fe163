package rpc

import (
	"bytes"
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"io"
	"log/slog"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/integration/testkit/certtest"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/rpc/access"
	"github.com/jubatus/jubatus-go/rpc/access/cert"
	"github.com/jubatus/jubatus-go/rpc/access/role"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// methodRoles are those of the methods in these tests.
var methodRoles = map[string]role.Role{"classify": role.Read, "train": role.Write, "clear": role.Admin, "put_diff": role.Node}

// guarded starts a server with a method for each role.
func guarded(t *testing.T, p *access.Policy) string {
	t.Helper()
	p.Role = func(method string) role.Role { return methodRoles[method] }
	s := NewServer(Options{IdleTimeout: time.Minute, Access: p})
	for method := range methodRoles {
		s.Handle(method, func(_ context.Context, req *Request, out []byte) ([]byte, error) {
			return mpack.AppendRaw(out, req.Caller.Name+"/"+req.Caller.Role), nil
		})
	}
	s.HandleHTTP(&http.Server{Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		caller, err := s.Caller(r.Context(), r.Header.Get("Token"))
		if err == nil {
			err = s.Permit(r.Context(), caller, r.URL.Path, role.Read)
		}
		if err != nil {
			http.Error(w, err.Error(), http.StatusForbidden)
			return
		}
		io.WriteString(w, caller.Name+"/"+caller.Role)
	})})
	return serve(t, s)
}

// allowed returns the methods that a client may call, in the order of their roles.
func allowed(t *testing.T, addr string, o ClientOptions) string {
	t.Helper()
	o.Timeout, o.ConnectTimeout = waitLimit, waitLimit
	var list []string
	for _, method := range []string{"classify", "train", "clear", "put_diff"} {
		c := NewClient(addr, o)
		_, err := c.Call(t.Context(), method, []byte{0x90})
		c.Close()
		var refused *RemoteError
		switch {
		case err == nil:
			list = append(list, method)
		case !errors.As(err, &refused) || !strings.Contains(refused.Error(), access.Prefix+method+" needs the role "+methodRoles[method].String()):
			t.Errorf("%s: %v %v", method, err, errors.Unwrap(err))
		}
	}
	return strings.Join(list, " ")
}

func TestClosedServer(t *testing.T) {
	a := certtest.New(t)
	node, secret := a.NodeWithToken(t)
	addr := guarded(t, &access.Policy{Settings: access.Settings{Certs: node}})

	client := func(r string) ClientOptions {
		f, err := cert.OpenClient(a.Issue(t, "someone", r))
		if err != nil {
			t.Fatal(err)
		}
		return ClientOptions{TLS: f.Client}
	}
	anonymous := ClientOptions{TLS: client("read").TLS}
	withoutCertificate := anonymous.TLS
	anonymous.TLS = func() *tls.Config {
		config := withoutCertificate()
		config.GetClientCertificate = nil
		return config
	}
	withToken := anonymous
	withToken.Token = secret
	for _, test := range []struct {
		name   string
		client ClientOptions
		want   string
	}{
		{"plain from this machine", ClientOptions{}, "classify train clear"},
		{"a reader", client("read"), "classify"},
		{"an administrator", client("admin"), "classify train clear"},
		{"a node", client("node"), "classify train clear put_diff"},
		{"no certificate", anonymous, ""},
		{"a token", withToken, "classify train"},
	} {
		if got := allowed(t, addr, test.client); got != test.want {
			t.Errorf("%s may call %q, want %q", test.name, got, test.want)
		}
	}

	withToken.Token = "jbt_wrong"
	c := NewClient(addr, withToken)
	defer c.Close()
	if err := c.Ready(t.Context()); !errors.Is(err, ErrToken) {
		t.Errorf("a wrong token: %v", err)
	}
	open := NewServer(Options{})
	open.Handle("echo", echo)
	other := NewClient(serve(t, open), ClientOptions{Token: secret})
	defer other.Close()
	if _, err := other.CallArgs(t.Context(), "echo"); err != nil {
		t.Errorf("an open server, with a token: %v", err)
	}
}

// networks parses the value of --plain.
func networks(t *testing.T, list string) []access.Network {
	t.Helper()
	all, err := access.ParseNetworks(list)
	if err != nil {
		t.Fatal(err)
	}
	return all
}

// A caller without a role gets one clear answer, and then the connection is closed.
func TestStranger(t *testing.T) {
	a := certtest.New(t)
	var log bytes.Buffer
	path := filepath.Join(t.TempDir(), "audit")
	audit, err := access.OpenAudit(path)
	if err != nil {
		t.Fatal(err)
	}
	defer audit.Close()
	p := &access.Policy{
		Settings: access.Settings{Certs: a.Node(t, "server"), Plain: networks(t, "127.0.0.0/8=none"), Audit: audit},
		Log:      slog.New(slog.NewTextHandler(&log, nil)),
	}
	addr := guarded(t, p)
	calls := append(request(1, "classify", 0x90), request(2, "clear", 0x90)...)
	got := exchange(t, addr, append(calls, request(3, methodAuthenticate, 0x91, 0xa1, 'x')...))
	if n := bytes.Count(got, []byte("it is not encrypted; use TLS")); n != 3 {
		t.Errorf("%d refusals: %q", n, got)
	}
	nc := dial(t, addr)
	nc.Write(request(1, "clear", 0x90))
	if _, err := io.ReadAll(nc); err != nil {
		t.Errorf("the connection is not closed: %v", err)
	}
	if status, body := get(t, "http://"+addr+"/page"); status != http.StatusForbidden || !strings.Contains(body, "/page: this connection has no role") {
		t.Errorf("HTTP: %d %s", status, body)
	}
	large := dial(t, addr)
	large.Write(append(request(1, "classify"), 0xdb, 0, 2, 0, 0)) // a text of 128 kB
	if got, err := io.ReadAll(large); err != nil || !bytes.Contains(got, []byte("it may have 64 KiB")) {
		t.Errorf("a large message: %q, %v", got, err)
	}
	if n := strings.Count(log.String(), "\n"); n != 1 || !strings.Contains(log.String(), "classify needs the role read") {
		t.Errorf("%d lines in the log:\n%s", n, &log)
	}

	file, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	var methods []string
	for line := range bytes.Lines(file) {
		var e struct {
			Peer, Method, Error string
			Allowed             bool
		}
		if err := json.Unmarshal(line, &e); err != nil || e.Allowed || e.Error == "" || !strings.HasPrefix(e.Peer, "127.0.0.1:") {
			t.Errorf("%s: %v", line, err)
		}
		methods = append(methods, e.Method)
	}
	if got := strings.Join(methods, " "); got != "classify clear authenticate clear /page" {
		t.Errorf("the audit file has %s", got)
	}
}

// In an open cluster, methods of nodes are for its processes only.
func TestOpenServer(t *testing.T) {
	var members []string
	registered := "127.0.0.1"
	looks := 0
	p := &access.Policy{Members: func(_ context.Context, again bool) ([]string, error) {
		if again {
			looks++
			members = []string{"10.0.0.1", registered}
		}
		return members, nil
	}}
	p.Plain = networks(t, "127.0.0.1=admin") // as from another machine
	addr := guarded(t, p)
	if got := allowed(t, addr, ClientOptions{}); got != "classify train clear put_diff" {
		t.Errorf("a process that has just registered may call %q", got)
	}
	registered = "10.0.0.2"
	members = nil
	for range 3 {
		if got := allowed(t, addr, ClientOptions{}); got != "classify train clear" {
			t.Errorf("others may call %q", got)
		}
	}
	if looks != 1 {
		t.Errorf("%d looks at the coordination service", looks)
	}

	standalone := guarded(t, &access.Policy{Settings: access.Settings{Plain: networks(t, "127.0.0.1=admin")}})
	if got := allowed(t, standalone, ClientOptions{}); got != "classify train clear" {
		t.Errorf("others may call %q on a standalone server", got)
	}
	own := guarded(t, &access.Policy{})
	if got := allowed(t, own, ClientOptions{}); got != "classify train clear put_diff" {
		t.Errorf("this machine may call %q on a standalone server", got)
	}
}

// Connections end when their caller is removed.
func TestRemovedCallers(t *testing.T) {
	need.Long(t)
	t.Parallel()
	a := certtest.New(t)
	node := a.Node(t, "server")
	addr := guarded(t, &access.Policy{Settings: access.Settings{Certs: node}})
	c := NewClient(addr, ClientOptions{TLS: a.Node(t, "removed").Client, Timeout: waitLimit})
	defer c.Close()
	if _, err := c.Call(t.Context(), "put_diff", []byte{0x90}); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(node.Dir(), cert.RevokedFile), []byte("removed"), 0o600); err != nil {
		t.Fatal(err)
	}
	select {
	case <-c.closed:
	case <-time.After(waitLimit):
		t.Error("the connection of a removed node continues")
	}
}
