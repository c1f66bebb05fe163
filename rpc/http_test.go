package rpc

import (
	"bytes"
	"context"
	"crypto/tls"
	"errors"
	"io"
	"net"
	"net/http"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/jubatus/jubatus-go/integration/testkit/certtest"
	"github.com/jubatus/jubatus-go/rpc/access"
	"github.com/jubatus/jubatus-go/rpc/access/cert"
)

type from string

func (from) Network() string  { return "tcp" }
func (f from) String() string { return string(f) }

// passing answers HTTP requests with the result of the method in the path.
func passing(s *Server) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		c := NewClient("local", ClientOptions{Dial: func(context.Context, string) (net.Conn, error) {
			return s.Dial(from(r.RemoteAddr), cert.Caller{})
		}})
		defer c.Close()
		result, err := c.CallArgs(r.Context(), r.URL.Path[1:])
		if err != nil {
			http.Error(w, err.Error(), http.StatusInternalServerError)
			return
		}
		w.Write(result)
	})
}

func get(t *testing.T, url string) (status int, body string) {
	t.Helper()
	transport := &http.Transport{DisableKeepAlives: true}
	r, err := (&http.Client{Transport: transport, Timeout: waitLimit}).Get(url)
	if err != nil {
		t.Error(err)
		return 0, ""
	}
	defer r.Body.Close()
	text, err := io.ReadAll(r.Body)
	if err != nil {
		t.Error(err)
	}
	return r.StatusCode, string(text)
}

// One port supports both protocols. HTTP calls are handled like others.
func TestHTTP(t *testing.T) {
	remote := make(chan string, 1)
	s := NewServer(Options{Threads: 1, IdleTimeout: time.Minute})
	s.Handle("get_labels", labels)
	s.Handle("remote", func(_ context.Context, req *Request, out []byte) ([]byte, error) {
		remote <- req.Remote.String()
		return out, nil
	})
	s.HandleHTTP(&http.Server{Handler: passing(s)})
	addr := serve(t, s)
	if status, body := get(t, "http://"+addr+"/remote"); status != 200 || body != "\xc0" {
		t.Errorf("HTTP: %d %q", status, body)
	}
	if r := <-remote; !strings.HasPrefix(r, "127.0.0.1:") {
		t.Errorf("the call came from %s", r)
	}
	if got := exchange(t, addr, hexBytes(t, getLabels)); !bytes.Equal(got, hexBytes(t, okLabels)) {
		t.Errorf("RPC: % x", got)
	}
	if status, _ := get(t, "http://"+addr+"/nosuch"); status != 500 || s.Stats().Unknown != 1 || s.Stats().Accepted != 3 {
		t.Errorf("HTTP without a method: %d, %+v", status, s.Stats())
	}
}

// A request that has been read is answered when the server stops. Idle
// connections and incomplete requests do not delay this.
func TestHTTPShutdown(t *testing.T) {
	t.Parallel()
	entered, release := make(chan bool), make(chan bool)
	s := NewServer(Options{IdleTimeout: time.Minute})
	s.Handle("get_labels", echo)
	pass := passing(s)
	s.HandleHTTP(&http.Server{Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		entered <- true
		<-release
		pass.ServeHTTP(w, r)
	})})
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	served := make(chan error, 1)
	go func() { served <- s.Serve(l) }()
	addr := l.Addr().String()
	for _, begin := range []string{"", "GET", "GET / HTTP/1.1\r\nHost: x\r\nX-Slow:"} {
		if _, err := dial(t, addr).Write([]byte(begin)); err != nil {
			t.Fatal(err)
		}
	}
	answered := make(chan string, 1)
	go func() {
		_, body := get(t, "http://"+addr+"/get_labels")
		answered <- body
	}()
	<-entered
	stopped := make(chan error, 1)
	go func() { stopped <- s.Shutdown(context.Background()) }()
	if err := <-served; !errors.Is(err, ErrServerClosed) {
		t.Error(err)
	}
	release <- true
	if body := <-answered; body != "\x90" {
		t.Errorf("the request was answered with %q", body)
	}
	select {
	case err := <-stopped:
		if err != nil {
			t.Error(err)
		}
	case <-time.After(waitLimit):
		t.Fatal("the server does not stop")
	}
	if _, err := s.Dial(from("x"), cert.Caller{}); !errors.Is(err, ErrServerClosed) {
		t.Errorf("a stopped server can be called: %v", err)
	}
}

// A load balancer sends a request on each connection that it has opened, and cannot retry it elsewhere. So a stopping server
// answers the first request of a new connection. One that stays silent delays it only briefly.
func TestShutdownAwaitsFirstHTTPRequests(t *testing.T) {
	const pause = 100 * time.Millisecond
	const post = "POST /get_labels HTTP/1.1\r\nHost: x\r\nContent-Length: 0\r\n\r\n"
	for name, test := range map[string]struct {
		early, late string // what the client sends before the shutdown, and during it
		encrypted   bool
		took        time.Duration
	}{
		"a whole request":          {late: post, took: pause},
		"half of a header":         {early: post[:20], late: post[20:], took: pause},
		"a TLS handshake":          {late: post, encrypted: true, took: pause},
		"no request":               {took: firstRequestTimeout},
		"the start of an RPC call": {early: "\x94"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				certs := certtest.New(t).Node(t, "server")
				s := NewServer(Options{Access: &access.Policy{Settings: access.Settings{Certs: certs}}})
				s.HandleHTTP(&http.Server{Handler: http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
					w.WriteHeader(http.StatusNoContent)
				})})
				client, far := net.Pipe()
				defer client.Close()
				s.startConn(far, nil)
				if test.encrypted {
					client = tls.Client(client, certs.Client())
				}
				if test.early != "" {
					io.WriteString(client, test.early)
				}
				synctest.Wait()

				began := time.Now()
				var stopping sync.WaitGroup
				stopping.Go(func() { s.Shutdown(context.Background()) })
				if test.late != "" {
					time.Sleep(pause)
					go io.WriteString(client, test.late)
					if answer, err := io.ReadAll(client); !bytes.HasPrefix(answer, []byte("HTTP/1.1 204")) {
						t.Errorf("the answer is %q, %v", answer, err)
					}
				}
				stopping.Wait()
				if took := time.Since(began); took < test.took || took > test.took+20*time.Millisecond {
					t.Errorf("the shutdown took %v, want %v", took, test.took)
				}
			})
		})
	}
}

// A server that is closed by force does not wait for requests.
func TestHTTPClose(t *testing.T) {
	entered := make(chan bool)
	s := NewServer(Options{})
	s.HandleHTTP(&http.Server{Handler: http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		entered <- true
		<-r.Context().Done()
	})})
	nc := dial(t, serve(t, s))
	if _, err := nc.Write([]byte("GET / HTTP/1.1\r\nHost: x\r\n\r\n")); err != nil {
		t.Fatal(err)
	}
	<-entered
	s.Close()
}

// FuzzFirstBytes sends any bytes to a server of both protocols: it answers, or
// closes the connection, and continues.
func FuzzFirstBytes(f *testing.F) {
	for _, seed := range []string{
		"GET / HTTP/1.1\r\nHost: x\r\n\r\n", "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n", "post", "\x16\x03\x01", "\x00", "\n", "{", "@", "[", "`",
		string(hexBytes(f, getLabels)), "POST /get_labels HTTP/1.1\r\nHost: x\r\nContent-Length: 99999999999\r\n\r\n[",
		"POST / HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\n\r\nffffffffffffffff\r\n",
	} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		s := NewServer(Options{MaxFrame: 1 << 20})
		s.Handle("get_labels", labels)
		s.HandleHTTP(&http.Server{Handler: passing(s)})
		addr := serve(t, s)
		nc := dial(t, addr)
		if _, err := nc.Write(data); err == nil {
			nc.CloseWrite()
			io.Copy(io.Discard, nc) // it may be reset
		}
		if got := exchange(t, addr, hexBytes(t, getLabels)); !bytes.Equal(got, hexBytes(t, okLabels)) {
			t.Errorf("after % x the server answers % x", data, got)
		}
	})
}
