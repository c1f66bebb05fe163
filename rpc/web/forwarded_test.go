package web

import (
	"bytes"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/integration/testkit/certtest"
	"github.com/jubatus/jubatus-go/integration/testkit/nettest"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/access"
	"github.com/jubatus/jubatus-go/rpc/service"
)

// listenerFor makes all connections seem to come from one address.
type listenerFor struct {
	net.Listener
	from net.Addr
}

type connFrom struct {
	net.Conn
	from net.Addr
}

func (c connFrom) RemoteAddr() net.Addr { return c.from }

func (l listenerFor) Accept() (net.Conn, error) {
	c, err := l.Listener.Accept()
	return connFrom{c, l.from}, err
}

// The server has the port 9197, and its token the role write. No request is encrypted.
func TestRequestsOfReverseProxies(t *testing.T) {
	const (
		direct = "HTTP/1.1\r\nHost: localhost:9197"
		mark   = direct + "\r\nX-Forwarded-For: 198.51.100.1"
		bearer = "\r\nAuthorization: Bearer TOKEN"
	)
	for _, test := range []struct {
		name, from, plain, method, head string
		answer                          string
		warns                           bool
	}{
		{"a local program", "127.0.0.1", "", "clear", direct, "200 OK", false},
		{"a local proxy that marks", "127.0.0.1", "", "train", mark, "needs a token", false},
		{"nginx's defaults", "127.0.0.1", "", "clear", "HTTP/1.0\r\nHost: localhost:9197", "200 OK", true},
		{"HAProxy's defaults", "127.0.0.1", "", "clear", "HTTP/1.1\r\nHost: localhost", "200 OK", true},
		{"a program in a trusted network", "192.0.2.1", "192.0.2.0/24=write", "train", direct, "200 OK", false},
		{"a proxy in a trusted network", "192.0.2.1", "192.0.2.0/24=write", "train", mark, "needs a token", false},
		{"the same with a token", "192.0.2.1", "192.0.2.0/24=read", "train", mark + bearer, "200 OK", false},
		{"the same with a lower token", "192.0.2.1", "192.0.2.0/24=admin", "clear", mark + bearer, "needs the role admin", false},
		{"a listed proxy with a token", "192.0.2.1", "192.0.2.0/24=admin,192.0.2.1=none", "train", mark + bearer, "200 OK", false},
		{"a listed proxy with a low token", "192.0.2.1", "192.0.2.1=none", "clear", mark + bearer, "needs the role admin", false},
		{"a listed proxy with a wrong token", "192.0.2.1", "192.0.2.1=none", "train", mark + bearer + "x", "401", false},
		{"a listed proxy without a token", "192.0.2.1", "192.0.2.0/24=admin,192.0.2.1=none", "train", mark, "needs a token", false},
		{"a listed address that does not mark", "192.0.2.1", "192.0.2.1=none", "train", direct + bearer, "sends X-Forwarded-For", false},
		{"a proxy that is not listed", "192.0.2.1", "", "train", mark + bearer, "--plain 192.0.2.1=none", false},
	} {
		t.Run(test.name, func(t *testing.T) {
			nettest.Simulate(t, func(t *testing.T) {
				node, secret := certtest.New(t).NodeWithToken(t)
				plain, err := access.ParseNetworks(test.plain)
				if err != nil {
					t.Fatal(err)
				}
				var log bytes.Buffer
				table, _ := service.Lookup("classifier")
				s := rpc.NewServer(rpc.Options{Access: &access.Policy{
					Settings: access.Settings{Certs: node, Plain: plain}, Role: table.RoleOf, Log: slog.New(slog.NewTextHandler(&log, nil)),
				}})
				defer s.Close()
				s.Handle("train", returns("\x01"))
				s.Handle("clear", returns("\xc3"))
				Attach(s, Options{Service: table})
				l := nettest.Listen(t, 9197)
				go s.Serve(listenerFor{l, &net.TCPAddr{IP: net.ParseIP(test.from)}}) //nolint:errcheck // it ends with Close

				body := map[string]string{"train": oneExample}[test.method]
				request := fmt.Sprintf("%s /v1/%s %s\r\nConnection: close\r\nContent-Length: %d\r\n\r\n%s",
					http.MethodPost, test.method, strings.Replace(test.head, "TOKEN", secret, 1), len(body), body)
				for range 2 {
					if answer := exchange(t, l.Addr(), request); !strings.Contains(answer, test.answer) {
						t.Errorf("the answer is %s", answer)
					}
				}

				if n := strings.Count(log.String(), "a reverse proxy at "+test.from); n > 1 || (n == 1) != test.warns {
					t.Errorf("the log is %s", &log)
				}
				if reportsProxy(s) != test.warns {
					t.Errorf("the status reports a proxy: %t", !test.warns)
				}
				time.Sleep(time.Hour)
				if reportsProxy(s) {
					t.Error("the status still reports a proxy")
				}
			})
		})
	}
}

// A server without certificates has no tokens. Only the original's programs then accept the requests of a reverse proxy.
func TestReverseProxyWithoutCertificates(t *testing.T) {
	trust := func(net.Conn) error { return nil }
	for _, test := range []struct {
		verify       func(net.Conn) error
		path, answer string
	}{
		{trust, "/v1/get_labels", "403 Forbidden"},
		{trust, "/healthz", "200 OK"},
		{nil, "/v1/get_labels", "200 OK"},
	} {
		nettest.Simulate(t, func(t *testing.T) {
			table, _ := service.Lookup("classifier")
			s := rpc.NewServer(rpc.Options{Access: &access.Policy{Settings: access.Settings{VerifyAccount: test.verify}, Role: table.RoleOf}})
			defer s.Close()
			s.Handle("get_labels", returns("\x80"))
			Attach(s, Options{Service: table})
			l := nettest.Listen(t, 9199)
			go s.Serve(l) //nolint:errcheck // it ends with Close

			request := "GET " + test.path + " HTTP/1.1\r\nHost: localhost\r\nVia: 1.1 proxy\r\nConnection: close\r\n\r\n"
			if answer := exchange(t, l.Addr(), request); !strings.Contains(answer, test.answer) {
				t.Errorf("%s: the answer is %s", test.path, answer)
			}
		})
	}
}

// exchange sends a request on a simulated connection, and returns the whole response.
func exchange(t *testing.T, addr net.Addr, request string) string {
	conn, err := nettest.Dialer(t)(t.Context(), addr.String())
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()

	fmt.Fprint(conn, request)
	answer, _ := io.ReadAll(conn) // an incomplete one lacks what the test expects
	return string(answer)
}

func reportsProxy(s *rpc.Server) (reports bool) {
	s.Status(func(key, _ string) { reports = reports || key == access.TrustedProxyKey })
	return reports
}
