package rpc

import (
	"context"
	"net"
	"net/http"
	"runtime"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/rpc/access/cert"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// waitFor waits until ok.
func waitFor(t *testing.T, what string, ok func() bool) {
	t.Helper()
	for end := time.Now().Add(waitLimit); !ok(); time.Sleep(time.Millisecond) {
		if time.Now().After(end) {
			t.Fatal("timeout: " + what)
		}
	}
}

// busy is a handler that runs until Check fails or the duration in its argument, in
// milliseconds, is over. It fails with Check's error.
func busy(_ context.Context, req *Request, out []byte) ([]byte, error) {
	args := mpack.NewReader(req.Params)
	if err := args.Tuple(1); err != nil {
		return out, err
	}
	ms, err := args.Uint64()
	if err != nil {
		return out, err
	}
	for began := time.Now(); time.Since(began) < time.Duration(ms)*time.Millisecond; {
		if err := req.Check(true); err != nil {
			return out, err
		}
	}
	return mpack.AppendBool(out, true), nil
}

func milliseconds(ms int) []byte { return mpack.AppendUint([]byte{0x91}, uint64(ms)) }

// A call that had to wait for a thread is not executed if its client has disconnected
// in the meantime, unless it is a notification.
func TestDisconnectedBeforeStart(t *testing.T) {
	s := NewServer(Options{Threads: 1})
	var calls atomic.Int32
	release := make(chan struct{})
	s.Handle("block", func(ctx context.Context, _ *Request, out []byte) ([]byte, error) {
		select {
		case <-release:
		case <-ctx.Done():
		}
		return out, nil
	})
	s.Handle("count", func(_ context.Context, _ *Request, out []byte) ([]byte, error) {
		calls.Add(1)
		return out, nil
	})
	addr := serve(t, s)
	dial(t, addr).Write(request(1, "block", 0x90))
	waitFor(t, "the first call", func() bool { return s.Stats().InFlight == 1 })
	for _, message := range [][]byte{request(1, "count", 0x90), []byte("\x93\x02\xa5count\x90")} {
		nc, waiting := dial(t, addr), s.Threads().Waiting
		nc.Write(message)
		waitFor(t, "a call that waits", func() bool { return s.Threads().Waiting > waiting })
		nc.Close()
	}
	time.Sleep(2 * clientCheckInterval) // not longer than that: the server may believe that the client is connected
	close(release)
	waitFor(t, "both calls", func() bool { return s.Stats().Connections == 1 })
	if n, ended := calls.Load(), s.Threads().Disconnected; n != 1 || ended != 1 {
		t.Errorf("%d calls executed, %d ended early, want 1 and 1", n, ended)
	}
}

// A call ends soon after its client has disconnected, over TCP and HTTP.
func TestDisconnected(t *testing.T) {
	s := NewServer(Options{Threads: 1})
	s.Handle("busy", busy)
	s.HandleHTTP(&http.Server{Handler: http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		c := NewClient("", ClientOptions{Dial: func(context.Context, string) (net.Conn, error) {
			return s.Dial(&net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)}, cert.Caller{})
		}})
		defer c.Close()
		c.Call(r.Context(), "busy", milliseconds(60_000)) //nolint:errcheck // it is canceled
	})})
	addr := serve(t, s)
	for i, message := range [][]byte{
		request(1, "busy", milliseconds(60_000)...),
		append(request(1, "busy", milliseconds(60_000)...), request(2, "busy", milliseconds(60_000)...)...),
		[]byte("GET / HTTP/1.1\r\nHost: x\r\n\r\n"),
	} {
		before := s.Threads().Disconnected
		nc := dial(t, addr)
		nc.Write(message)
		waitFor(t, "a long call", func() bool { return s.Threads().Long == 1 })
		nc.Close()
		waitFor(t, "its end", func() bool { return s.Threads().Long == 0 && s.Stats().Connections == 0 })
		if s.Threads().Disconnected == before {
			t.Errorf("client %d: no call ended early", i)
		}
	}
}

func TestTimeLimit(t *testing.T) {
	for _, limit := range []time.Duration{50 * time.Millisecond, -1, 0} {
		s := NewServer(Options{Threads: 1, Limits: Limits{CallTimeout: limit}})
		s.Handle("busy", busy)
		c, err := Dial(t.Context(), serve(t, s), waitLimit)
		if err != nil {
			t.Fatal(err)
		}
		_, err = c.Call(t.Context(), "busy", milliseconds(200))
		if limit <= 0 && err != nil || limit > 0 && (err == nil || !strings.Contains(err.Error(), "--call_timeout")) {
			t.Errorf("limit %v: %v", limit, err)
		}
		if n := s.Threads().TimedOut; n > 0 != (limit > 0) {
			t.Errorf("limit %v: %d calls timed out", limit, n)
		}
		c.Close()
	}
}

// Long calls leave the threads to short ones, and all of them end.
func TestLongCalls(t *testing.T) {
	need.Long(t)
	s := NewServer(Options{Threads: 2})
	s.Handle("busy", busy)
	s.Handle("echo", echo)
	addr := serve(t, s)
	most := max(1, runtime.GOMAXPROCS(0)/2) // long calls that may run together

	var all sync.WaitGroup
	var ended atomic.Int32
	for range most + 5 {
		all.Go(func() {
			c, err := Dial(t.Context(), addr, time.Minute)
			if err != nil {
				t.Error(err)
				return
			}
			defer c.Close()
			if _, err := c.Call(t.Context(), "busy", milliseconds(500)); err != nil {
				t.Error(err)
			}
			ended.Add(1)
		})
	}
	waitFor(t, "long calls that wait", func() bool { return s.Threads().LongWaiting > 0 })
	c, err := Dial(t.Context(), addr, waitLimit)
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	for ended.Load() == 0 {
		if n := s.Threads().Long; n > most {
			t.Fatalf("%d long calls run, at most %d should", n, most)
		}
		if _, err := c.Call(t.Context(), "echo", []byte{0x90}); err != nil {
			t.Fatal(err)
		}
	}
	all.Wait()
	if n := s.Threads(); n.Long+n.LongWaiting+n.Waiting > 0 {
		t.Errorf("%+v at the end", n)
	}
}

// A call that may not wait keeps its thread, and one that waits for another server does
// not keep others waiting.
func TestCheck(t *testing.T) {
	s := NewServer(Options{Threads: 1})
	s.Handle("check", func(ctx context.Context, req *Request, out []byte) ([]byte, error) {
		time.Sleep(2 * maxShortCallTime)
		var long []int
		for _, step := range []func() error{
			func() error { return nil },
			func() error { return req.Check(true) },
			func() error { GiveWay(ctx); return nil },
			req.Long,
			func() error { return req.Check(false) },
		} {
			if err := step(); err != nil {
				return out, err
			}
			long = append(long, s.Threads().Long)
		}
		if !slices.Equal(long, []int{0, 1, 0, 1, 1}) {
			t.Errorf("long calls: %v, want 0, 1, 0, 1, 1", long)
		}
		return out, nil
	})
	c, err := Dial(t.Context(), serve(t, s), waitLimit)
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	if _, err := c.Call(t.Context(), "check", []byte{0x90}); err != nil {
		t.Fatal(err)
	}
}

// Calls that hold locks give their threads to others without waiting.
func TestLocked(t *testing.T) {
	s := NewServer(Options{Threads: 1})
	const calls = 3
	var locked sync.WaitGroup
	locked.Add(calls)
	s.Handle("locked", func(_ context.Context, req *Request, out []byte) ([]byte, error) {
		time.Sleep(2 * maxShortCallTime)
		err := req.Check(false)
		locked.Done()
		locked.Wait() // for all calls
		return out, err
	})
	addr := serve(t, s)
	var all sync.WaitGroup
	for range calls {
		all.Go(func() {
			c, err := Dial(t.Context(), addr, waitLimit)
			if err != nil {
				t.Error(err)
				return
			}
			defer c.Close()
			if _, err := c.Call(t.Context(), "locked", []byte{0x90}); err != nil {
				t.Error(err)
			}
		})
	}
	all.Wait()
	waitFor(t, "free threads", func() bool { return s.Threads() == ThreadStats{} })
	if s.threads.long.free != s.threads.long.size || s.threads.short.free != 1 {
		t.Error("threads were lost")
	}
}

// Clients take turns, however many calls they have.
func TestQueue(t *testing.T) {
	var q fairQueue
	names := map[chan struct{}]string{}
	push := func(client string, n int) (last chan struct{}) {
		for range n {
			last = make(chan struct{})
			names[last] = client
			q.push(client, last)
		}
		return last
	}
	pop := func(n int) (order string) {
		for range n {
			order += names[q.pop()]
		}
		return order
	}
	push("a", 100)
	push("b", 1)
	c := push("c", 2)
	if got := pop(4); got != "abca" {
		t.Errorf("order: %s", got)
	}
	push("b", 1)
	if !q.remove("c", c) || q.remove("c", c) {
		t.Error("the second call of c was not removed once")
	}
	if got := pop(4); got != "abaa" || q.n != 95 {
		t.Errorf("order: %s, then %d calls", got, q.n)
	}
	pop(95)
	if q.pop() != nil || len(q.calls)+len(q.clientOrder) > 0 {
		t.Error("the queue is not empty")
	}
}

// A client with many calls in flight through HTTP gets no more turns than one with a
// single call.
func TestFairness(t *testing.T) {
	s := NewServer(Options{Threads: 1})
	var many, one atomic.Int32
	handler := func(n *atomic.Int32) Handler {
		return func(_ context.Context, _ *Request, out []byte) ([]byte, error) {
			n.Add(1)
			time.Sleep(time.Millisecond)
			return out, nil
		}
	}
	s.Handle("many", handler(&many))
	s.Handle("one", handler(&one))
	addr := serve(t, s)
	ctx, cancel := context.WithCancel(t.Context())
	var all sync.WaitGroup
	defer all.Wait()
	defer cancel()
	for range 100 {
		all.Go(func() {
			c := NewClient("", ClientOptions{Dial: func(context.Context, string) (net.Conn, error) {
				return s.Dial(&net.TCPAddr{IP: net.IPv4(192, 0, 2, 1)}, cert.Caller{})
			}})
			defer c.Close()
			for ctx.Err() == nil {
				c.Call(ctx, "many", []byte{0x90}) //nolint:errcheck // the last one is canceled
			}
		})
	}
	waitFor(t, "calls that wait", func() bool { return s.Threads().Waiting > 90 })
	c, err := Dial(t.Context(), addr, waitLimit)
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	before := many.Load()
	for range 50 {
		if _, err := c.Call(t.Context(), "one", []byte{0x90}); err != nil {
			t.Fatal(err)
		}
	}
	// A turn can pass while the reply is on its way.
	if n := many.Load() - before; n > 4*one.Load() {
		t.Errorf("%d calls of the client with many, %d of the other", n, one.Load())
	}
}

// A call that waits for something else gives its thread to others, and then continues with one.
func TestPause(t *testing.T) {
	s := NewServer(Options{Threads: 1})
	paused, resume := make(chan struct{}), make(chan struct{})
	s.Handle("pause", func(_ context.Context, req *Request, out []byte) ([]byte, error) {
		err := req.Pause(func() {
			close(paused)
			<-resume
		})
		if req.conn.schedule.group == nil {
			t.Error("the call continues without a thread")
		}
		return mpack.AppendBool(out, true), err
	})
	s.Handle("echo", echo)
	addr := serve(t, s)
	first, second := dial(t, addr), dial(t, addr)
	first.Write(request(1, "pause", 0x90))
	<-paused
	second.Write(request(1, "echo", 0x90))
	for _, nc := range []net.Conn{second, first} {
		nc.SetDeadline(time.Now().Add(waitLimit))
		if _, err := nc.Read(make([]byte, 100)); err != nil {
			t.Error(err)
		}
		if nc == second {
			close(resume)
		}
	}
	if running, waiting := s.threads.short.countCalls(); running != 0 || waiting != 0 {
		t.Errorf("%d calls run and %d wait after the end", running, waiting)
	}
}
