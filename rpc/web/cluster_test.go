package web

import (
	"context"
	"errors"
	"net"

	"strings"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/internal/activity"
	"github.com/jubatus/jubatus-go/rpc"
	cluster "github.com/jubatus/jubatus-go/rpc/web/overview"
)

// serveCluster serves a standalone server that shows itself.
func serveCluster(t *testing.T, typ string) (addr string, s *rpc.Server) {
	t.Helper()
	s = rpc.NewServer(rpc.Options{})
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	n := cluster.New(s, cluster.Options{
		Kind: activity.Server, Addr: l.Addr().String, Cluster: activity.Cluster{Type: typ},
	})
	n.Start()
	Attach(s, Options{Overview: n})
	served := make(chan error, 1)
	go func() { served <- s.Serve(l) }()
	t.Cleanup(func() {
		s.Close()
		n.Close()
		<-served
	})
	return l.Addr().String(), s
}

func TestCluster(t *testing.T) {
	addr, _ := serveCluster(t, "stat")
	for request, want := range map[string]struct {
		status int
		text   string
	}{
		"GET /cluster":                     {200, `"type":"stat","name":"","clusters":[{"type":"stat","name":""}],"processes":[{"addr":"` + addr + `"`},
		"GET /cluster?type=stat":           {200, `"state":"up"`},
		"GET /cluster?name=other":          {404, `"no_cluster"`},
		"POST /cluster":                    {404, `"not_found"`},
		"GET /evaluation":                  {200, "null"},
		"GET /evaluation?name=other":       {404, `"no_cluster"`},
		"Host: evil.example\nGET /cluster": {403, `"forbidden"`},
	} {
		if status, _, body := ask(t, addr, request); status != want.status || !strings.Contains(body, want.text) {
			t.Errorf("%s: %d %s, want %d and %s", request, status, body, want.status, want.text)
		}
	}
	_, header, _ := ask(t, addr, "GET /evaluation")
	if status, _, body := ask(t, addr, "If-None-Match: "+header.Get("ETag")+"\nGET /evaluation"); status != 304 || body != "" {
		t.Errorf("an evaluation that has not changed: %d %q", status, body)
	}
}

// A stream has an event every second, and ends when the server stops.
func TestClusterStream(t *testing.T) {
	need.Long(t)
	t.Parallel()
	addr, s := serveCluster(t, "stat")
	conn, err := net.Dial("tcp", addr)
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	if err := conn.SetDeadline(time.Now().Add(waitLimit)); err != nil {
		t.Fatal(err)
	}
	if _, err := conn.Write([]byte("GET /cluster HTTP/1.1\r\nHost: localhost\r\nAccept: text/event-stream\r\n\r\n")); err != nil {
		t.Fatal(err)
	}
	var text strings.Builder
	buf := make([]byte, 64<<10)
	for strings.Count(text.String(), "\ndata: {") < 3 {
		n, err := conn.Read(buf)
		if err != nil {
			t.Fatalf("%v after %s", err, text.String())
		}
		text.Write(buf[:n])
	}
	if !strings.Contains(text.String(), "Content-Type: text/event-stream") {
		t.Error(text.String())
	}
	ctx, cancel := context.WithTimeout(t.Context(), waitLimit)
	defer cancel()
	if err := s.Shutdown(ctx); err != nil {
		t.Errorf("stopping: %v", err)
	}
}

// The servers are asked once a second, however many clients there are, and again at
// once after a failure.
func TestEvaluationsAreKept(t *testing.T) {
	e := evaluations{all: make(map[activity.Cluster]*cached)}
	asked := 0
	get := func(name string, err error) error {
		_, failure := e.get(activity.Cluster{Name: name}, func() ([]byte, error) { asked++; return []byte("1"), err })
		return failure
	}
	failure := errors.New("no answer")
	if !errors.Is(get("a", failure), failure) {
		t.Error("a failure is not returned")
	}
	for range 3 {
		for _, name := range []string{"a", "b"} {
			if err := get(name, nil); err != nil {
				t.Error(err)
			}
		}
	}
	if asked != 3 {
		t.Errorf("asked %d times, want 3", asked)
	}
}
