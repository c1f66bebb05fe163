package rpc

import (
	"bytes"
	"context"
	"io"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/integration/testkit/goal"
)

// Requests that have been received but not read when the server stops are
// answered like all others.
func TestShutdownAnswersUnreadRequests(t *testing.T) {
	s := NewServer(Options{})
	started, finish := make(chan struct{}), make(chan struct{})
	s.Handle("wait", func(ctx context.Context, req *Request, out []byte) ([]byte, error) {
		close(started)
		<-finish
		return echo(ctx, req, out)
	})
	s.Handle("echo", echo)
	nc := dial(t, serve(t, s))
	if _, err := nc.Write(request(0, "wait", 0x90)); err != nil {
		t.Fatal(err)
	}
	<-started
	// The connection is busy: these stay in the kernel.
	const n = 1000
	want := append(appendResponseHeader(nil, 0), 0xc0, 0x90)
	for i := range n {
		if _, err := nc.Write(request(uint32(i+1), "echo", 0x91, byte(i%100))); err != nil {
			t.Fatal(err)
		}
		want = append(appendResponseHeader(want, uint32(i+1)), 0xc0, 0x91, byte(i%100))
	}
	ended := make(chan error)
	go func() { ended <- s.Shutdown(t.Context()) }()
	eventually(t, "draining", s.draining.Load)
	close(finish)
	got, err := io.ReadAll(nc)
	if err != nil || !bytes.Equal(got, want) {
		t.Errorf("%d bytes of %d, %v", len(got), len(want), err)
	}
	if err := <-ended; err != nil {
		t.Error(err)
	}
}

// A client that never stops sending does not keep a server from stopping.
func TestShutdownEndsDespiteSendingPeer(t *testing.T) { shutdownWithSendingPeer(t) }

func BenchmarkGoalShutdownWithSendingPeer(b *testing.B) { shutdownWithSendingPeer(b) }

func shutdownWithSendingPeer(t testing.TB) {
	s := NewServer(Options{})
	s.Handle("echo", echo)
	nc := dial(t, serve(t, s))
	go io.Copy(io.Discard, nc)
	sending := make(chan struct{})
	go func() {
		defer close(sending)
		block := bytes.Repeat(request(1, "echo", 0x90), 100)
		for {
			if _, err := nc.Write(block); err != nil {
				return
			}
		}
	}()
	eventually(t, "calls", func() bool { return s.Stats().Requests > 1000 })
	start := time.Now()
	ctx, cancel := context.WithTimeout(t.Context(), waitLimit)
	defer cancel()
	if err := s.Shutdown(ctx); err != nil {
		t.Error(err)
	}
	goal.Time(t, "a server stops although a client keeps sending", time.Since(start), 10*drainTimeout)
	nc.Close()
	<-sending
}
