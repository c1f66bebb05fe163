package web

import (
	"bufio"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/integration/testkit/certtest"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/access"
	"github.com/jubatus/jubatus-go/rpc/access/cert"
	"github.com/jubatus/jubatus-go/rpc/service"
)

// persistent is one HTTP connection, which is never replaced by another.
type persistent struct {
	net.Conn
	in *bufio.Reader
}

func dialPersistent(t *testing.T, addr string, config *tls.Config) persistent {
	t.Helper()
	c, err := net.Dial("tcp", addr)
	if err != nil {
		t.Fatal(err)
	}
	if config != nil {
		c = tls.Client(c, config)
	}
	t.Cleanup(func() { c.Close() })
	c.SetDeadline(time.Now().Add(waitLimit))
	return persistent{c, bufio.NewReader(c)}
}

// exchange sends all of a request before it reads the response, which must have the status 200.
func (c persistent) exchange(t *testing.T, request string) string {
	t.Helper()
	if _, err := io.WriteString(c, request); err != nil {
		t.Fatal(err)
	}
	answer, err := http.ReadResponse(c.in, nil)
	if err != nil {
		t.Fatal(err)
	}
	defer answer.Body.Close()
	text, err := io.ReadAll(answer.Body)
	if err != nil || answer.StatusCode != http.StatusOK {
		t.Fatalf("%s: %s, %v", answer.Status, text, err)
	}
	return string(text)
}

func (c persistent) expectClosed(t *testing.T) {
	t.Helper()
	if b, err := c.in.ReadByte(); err == nil || errors.Is(err, os.ErrDeadlineExceeded) {
		t.Errorf("the connection is still open: %q, %v", b, err)
	}
}

// However a stream ends, its connection answers further calls or is closed.
func TestConnectionAfterStream(t *testing.T) {
	t.Parallel()
	const line = `["spam",{}]` + "\n"
	sized := func(body string) string { return fmt.Sprintf("Content-Length: %d\r\n\r\n%s", len(body), body) }
	chunk := func(body string) string {
		return fmt.Sprintf("Transfer-Encoding: chunked\r\n\r\n%x\r\n%s\r\n", len(body), body)
	}
	long := line + strings.Repeat(" ", 2*maxLine) + "\n" + line
	tests := []struct {
		name, body, answer string
		closed             bool
	}{
		{"complete", sized(line + line), "1\n1\n", false},
		{"complete in chunks", chunk(line) + "0\r\n\r\n", "1\n", false},
		{"empty", sized(""), "", false},
		{"no final newline", sized(strings.TrimSpace(line)), "1\n", false},
		{"bad line", sized("{\n" + line), "}\n1\n", false},
		{"long line", sized(long), "too_large", false},
		{"long line in chunks", chunk(long) + "0\r\n\r\n", "too_large", false},
		{"malformed chunk", chunk(line) + "zz\r\n", "1\n{\"error\"", true},
	}
	authority := certtest.New(t)
	node, _ := authority.NodeWithToken(t)
	writer, err := cert.OpenClient(authority.Issue(t, "writer", "write"))
	if err != nil {
		t.Fatal(err)
	}
	classifier, _ := service.Lookup("classifier")
	methods := map[string]rpc.Handler{"train": count, "get_labels": returns("\x80")}
	plain, _ := run(t, "classifier", Options{}, methods)
	proxy, _ := run(t, "classifier", Options{Proxy: true}, methods)
	secure, _ := runWith(t, rpc.Options{Access: &access.Policy{Settings: access.Settings{Certs: node}, Role: classifier.RoleOf}},
		"classifier", Options{}, methods)
	for _, server := range []struct {
		name, addr, path string
		tls              *tls.Config
	}{{"plain", plain, "/v1/", nil}, {"proxy", proxy, "/v1/spam/", nil}, {"TLS", secure, "/v1/", writer.Client()}} {
		for _, test := range tests {
			t.Run(server.name+"/"+test.name, func(t *testing.T) {
				c := dialPersistent(t, server.addr, server.tls)
				for range 5 {
					got := c.exchange(t, "POST "+server.path+"train HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/x-ndjson\r\n"+test.body)
					if !strings.Contains(got, test.answer) {
						t.Fatalf("got %q, want %q in it", got, test.answer)
					}
					if test.closed {
						c.expectClosed(t)
						return
					}
					c.exchange(t, "GET "+server.path+"get_labels HTTP/1.1\r\nHost: localhost\r\n\r\n")
				}
			})
		}
	}
}

// A connection is closed after an interrupted read, even if the rest of the body arrives.
func TestConnectionAfterInterrupt(t *testing.T) {
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		in := newInput(w, r)
		defer in.finish()
		if err := in.ctrl.EnableFullDuplex(); err != nil {
			t.Error(err)
		}
		in.interrupt()
		if _, err := in.Read(make([]byte, 1)); err == nil {
			t.Error("reading was not interrupted")
		}
		in.discard(t.Context())
	}))
	defer s.Close()
	c := dialPersistent(t, s.Listener.Addr().String(), nil)
	io.WriteString(c, "POST / HTTP/1.1\r\nHost: localhost\r\nContent-Length: 4\r\n\r\n")
	if _, err := c.in.Peek(1); err != nil { // the response begins after the failed read
		t.Fatal(err)
	}
	c.exchange(t, "rest")
	c.expectClosed(t)
}
