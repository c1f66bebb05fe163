package rpc

import (
	"bytes"
	"context"
	"errors"
	"net"
	"testing"
	"testing/synctest"

	"github.com/jubatus/jubatus-go/rpc/access/cert"
)

// executed is the outcome of a call by Execute.
type executed struct {
	result []byte
	err    error
}

// beginExecute makes a call in a bubble, and waits until it has ended or is blocked.
func beginExecute(ctx context.Context, s *Server, method string) <-chan executed {
	ended := make(chan executed, 1)
	go func() {
		result, err := s.Execute(ctx, &net.TCPAddr{}, cert.Caller{}, method, []byte{0x90})
		ended <- executed{result, err}
	}()
	synctest.Wait()
	return ended
}

// Calls of all kinds follow each other on one HTTP connection, and each gets its own reply.
func TestExecuteAsync(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var h holder
		s := NewServer(Options{Threads: 1})
		defer s.Close()
		s.HandleAsync("hold", h.start)
		s.HandleAsync("now", func(_ context.Context, req *Request, reply *Reply) { reply.Send(req.Batch, []byte{0x2a}) })
		s.HandleAsync("burst", func(context.Context, *Request, *Reply) { panic("burst") })
		s.Handle("echo", echo)
		ctx := context.WithValue(t.Context(), connContextKey{}, &conn{http: &httpConn{}})

		held := beginExecute(ctx, s, "hold")
		if got := <-beginExecute(t.Context(), s, "echo"); got.err != nil {
			t.Errorf("a call in flight keeps the only thread: %v", got.err)
		}
		h.finish(0, []byte{1}, nil)
		first := <-held

		held = beginExecute(ctx, s, "hold")
		h.finish(1, nil, ErrArgument)
		if got := <-held; !errors.Is(got.err, ErrArgument) {
			t.Errorf("a failed call: %+v", got)
		}
		if got := <-beginExecute(ctx, s, "burst"); got.err == nil {
			t.Errorf("a panic: %+v", got)
		}
		for _, method := range []string{"now", "echo", "now"} {
			want := map[string]byte{"now": 0x2a, "echo": 0x90}[method]
			if got := <-beginExecute(ctx, s, method); got.err != nil || !bytes.Equal(got.result, []byte{want}) {
				t.Errorf("%s: %+v", method, got)
			}
		}

		if first.err != nil || !bytes.Equal(first.result, []byte{1}) {
			t.Errorf("the first result, after later calls: %+v", first)
		}
		if st := s.Stats(); st.Requests != 7 || st.Failed != 2 || st.Panics != 1 {
			t.Errorf("stats %+v", st)
		}
	})
}

// The handler of a disconnected client returns at once. Its call continues, and Shutdown waits for that.
func TestExecuteAsyncWithoutClient(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var h holder
		s := NewServer(Options{})
		s.HandleAsync("hold", h.start)
		web := context.WithValue(t.Context(), connContextKey{}, &conn{http: &httpConn{}})
		ctx, disconnect := context.WithCancel(web)

		held := beginExecute(ctx, s, "hold")
		disconnect()
		if got := <-held; !errors.Is(got.err, context.Canceled) || h.ctx.Err() != nil {
			t.Fatalf("%+v; the context of the call: %v", got, h.ctx.Err())
		}

		held = beginExecute(web, s, "hold")
		h.finish(1, []byte{2}, nil)
		if got := <-held; !bytes.Equal(got.result, []byte{2}) {
			t.Errorf("the next call: %+v", got)
		}

		stopped := make(chan error, 1)
		go func() { stopped <- s.Shutdown(t.Context()) }()
		synctest.Wait()
		if len(stopped) > 0 {
			t.Fatal("Shutdown has not waited")
		}
		h.finish(0, []byte{1}, nil)
		if err := <-stopped; err != nil || s.Stats().Requests != 2 {
			t.Errorf("%v, %+v", err, s.Stats())
		}
	})
}

func TestExecuteAsyncEndsWithServer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var h holder
		s := NewServer(Options{})
		s.HandleAsync("hold", h.start)

		held := beginExecute(t.Context(), s, "hold")
		s.Close()
		if got := <-held; !errors.Is(got.err, ErrClosed) {
			t.Errorf("%+v", got)
		}
		h.finish(0, []byte{1}, nil) // a late reply is dropped
	})
}
