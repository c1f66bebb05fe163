package client

import (
	"context"
	"errors"
	"io"
	"net"
	"sync/atomic"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

func TestWorthRepeating(t *testing.T) {
	refused := rpc.NewClient("127.0.0.1:1", rpc.ClientOptions{
		Dial: func(context.Context, string) (net.Conn, error) { return nil, errors.New("refused") },
	})
	defer refused.Close()
	_, notSent := refused.Call(t.Context(), "clear", nil)
	tests := []struct {
		name            string
		err             error
		query, anything bool // whether it is worth repeating
	}{
		{"not connected", notSent, true, true},
		{"connection lost", &rpc.CallError{Kind: rpc.ErrClosed}, true, false},
		{"timeout", &rpc.CallError{Kind: rpc.ErrTimeout}, false, false},
		{"error of the server", &rpc.RemoteError{Object: []byte{2}}, false, false},
	}
	for _, test := range tests {
		if got := worthRetrying(test.err, true); got != test.query {
			t.Errorf("%s: query: %v", test.name, got)
		}
		if got := worthRetrying(test.err, false); got != test.anything {
			t.Errorf("%s: update: %v", test.name, got)
		}
	}
}

// fickle serves one connection after another. It closes the first ones when a
// request arrives and answers true on the next.
func fickle(t *testing.T, failures int64) (addr string, requests *atomic.Int64) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	requests = new(atomic.Int64)
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		for {
			conn, err := l.Accept()
			if err != nil {
				return
			}
			if n, _ := conn.Read(make([]byte, 1<<10)); n > 0 && requests.Add(1) > failures {
				if _, err := conn.Write([]byte{0x94, 1, 1, 0xc0, 0xc3}); err != nil {
					t.Error(err)
				}
				_, _ = io.Copy(io.Discard, conn) // until the client closes it
			}
			conn.Close()
		}
	}()
	t.Cleanup(func() {
		l.Close()
		<-ended
	})
	return l.Addr().String(), requests
}

func TestRepeat(t *testing.T) {
	params := mpack.AppendArrayHeader(nil, 0)
	addr, requests := fickle(t, 2)
	n := newNetwork(addr)
	defer n.Close()
	var lost *rpc.CallError
	if _, err := n.Call(t.Context(), "clear", params, false); !errors.As(err, &lost) {
		t.Errorf("an update got %v", err)
	}
	if got := requests.Load(); got != 1 {
		t.Errorf("an update was sent %d times", got)
	}
	result, err := n.Call(t.Context(), "get_status", params, true)
	if err != nil || string(result) != "\xc3" {
		t.Errorf("a query got %x, %v", result, err)
	}
	if got := requests.Load(); got != 3 {
		t.Errorf("%d requests, want 3", got)
	}
}

// A call waits for a server that starts a little later.
func TestServerStartsLater(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	addr := l.Addr().String()
	l.Close()
	n := newNetwork(addr)
	defer n.Close()
	for range 1000 {
		n.pauses = append(n.pauses, 10*time.Millisecond)
	}
	answered := make(chan error, 1)
	go func() {
		_, err := n.Call(t.Context(), "push", mpack.AppendArrayHeader(nil, 0), false)
		answered <- err
	}()
	srv := rpc.NewServer(rpc.Options{})
	srv.Handle("push", func(_ context.Context, _ *rpc.Request, out []byte) ([]byte, error) {
		return mpack.AppendBool(out, true), nil
	})
	if l, err = net.Listen("tcp", addr); err != nil {
		t.Fatal(err)
	}
	served := make(chan error, 1)
	go func() { served <- srv.Serve(l) }()
	if err := <-answered; err != nil {
		t.Error(err)
	}
	srv.Close()
	<-served
}

func TestUnreachable(t *testing.T) {
	n := newNetwork("127.0.0.1:1")
	n.pauses = nil
	c := New(n)
	_, err := c.Classifier("").GetLabels(t.Context())
	const want = "classifier.get_labels: connect failed: dial tcp 127.0.0.1:1: connect: connection refused"
	if err == nil || err.Error() != want || !errors.Is(err, rpc.ErrConnect) {
		t.Errorf("got %v, want %s", err, want)
	}
	c.Close()
	if _, err = c.Classifier("").GetLabels(t.Context()); !errors.Is(err, rpc.ErrClosed) {
		t.Errorf("after Close: %v", err)
	}
}
