package rpc

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"runtime"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/jubatus/jubatus-go/integration/testkit/goal"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/rpc/access"
	"github.com/jubatus/jubatus-go/rpc/access/role"
	"github.com/jubatus/jubatus-go/rpc/limits/budget"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// heap returns how much memory is in use.
func heap() int {
	runtime.GC()
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	return int(m.HeapAlloc)
}

// limited returns a server with a budget in MiB, all of which must be free in the end. The
// method put_diff is for nodes, echo for all.
func limited(t testing.TB, memory int64, opt Options) *Server {
	opt.Memory = budget.New(memory << 20)
	t.Cleanup(func() { // after the server was closed
		if used := opt.Memory.Stats().Used; used != 0 {
			t.Errorf("finally, %d bytes are in use", used)
		}
	})
	opt.Access = &access.Policy{Role: func(method string) role.Role { return methodRoles[method] }}
	s := NewServer(opt)
	s.HandleUnbounded("echo", echo)
	s.Handle("put_diff", func(_ context.Context, req *Request, out []byte) ([]byte, error) {
		return mpack.AppendInt(out, int64(len(req.Params))), nil
	})
	return s
}

// answersSoon makes small calls until the function that it returns is called. That fails
// the test if one has failed.
func answersSoon(t testing.TB, addr string) (end func()) {
	t.Helper()
	c, err := Dial(t.Context(), addr, waitLimit)
	if err != nil {
		t.Fatal(err)
	}
	stop, ended := make(chan struct{}), make(chan struct{})
	var took []time.Duration
	go func() {
		defer close(ended)
		defer c.Close()
		text := strings.Repeat("x", 10_000) // more than the smallest buffer
		for {
			start := time.Now()
			if _, err := c.CallArgs(t.Context(), "echo", text); err != nil {
				t.Errorf("a small call: %v", err)
				return
			}
			took = append(took, time.Since(start))
			select {
			case <-stop:
				return
			case <-time.After(time.Millisecond):
			}
		}
	}()
	return func() {
		close(stop)
		<-ended
		slices.Sort(took)
		if len(took) > 0 {
			goal.Time(t, "median of small calls in "+t.Name(), took[len(took)/2], 100*time.Millisecond)
		}
	}
}

// Eight requests of 74 MB that never end, where there is memory for two.
func TestUnfinishedRequests(t *testing.T) {
	need.CI(t)
	unfinishedRequests(t)
}

func BenchmarkGoalUnfinishedRequests(b *testing.B) { unfinishedRequests(b) }

func unfinishedRequests(t testing.TB) {
	s := limited(t, 256, Options{})
	addr := serve(t, s)
	before := heap()
	end := answersSoon(t, addr)
	const size = 74_000_000
	var senders sync.WaitGroup
	part := make([]byte, 1<<20)
	replies := make(chan string, 8)
	for range 8 {
		nc := dial(t, addr)
		nc.SetDeadline(time.Now().Add(2 * waitLimit))
		senders.Go(func() {
			nc.Write(append(request(1, "put_diff"), 0x91, 0xc6, 0x05, 0, 0, 0)) // 84 MB to come
			for sent := 0; sent < size; sent += len(part) {
				if _, err := nc.Write(part); err != nil {
					t.Error(err)
					return
				}
			}
		})
		go func() {
			reply := make([]byte, 200)
			n, _ := nc.Read(reply)
			replies <- string(reply[:n])
		}()
	}
	senders.Wait()
	end()
	for range 6 {
		if reply := <-replies; !strings.Contains(reply, "256 MiB (option --memory)") {
			t.Errorf("reply %q", reply)
		}
	}
	st := s.Stats()
	if st.Memory.Used > st.Memory.Limit || st.Memory.Refused < 6 || st.Memory.Refused > 7 { // two buffers fit only if neither has to move
		t.Errorf("%+v", st.Memory)
	}
	if grown := heap() - before; grown > 300<<20 {
		t.Errorf("%d MB in use", grown>>20)
	}
}

// 300 clients begin a request and do not continue.
func TestSlowClients(t *testing.T) {
	need.Long(t)
	slowClients(t)
}

func BenchmarkGoalSlowClients(b *testing.B) { slowClients(b) }

func slowClients(t testing.TB) {
	s := limited(t, 64, Options{MaxFrame: 1 << 20})
	addr := serve(t, s)
	before := heap()
	end := answersSoon(t, addr)
	begin := append(append(request(1, "echo"), 0x91, 0xc6, 0, 0x0f, 0, 0), make([]byte, 900_000)...)
	var senders sync.WaitGroup
	for range 300 {
		nc := dial(t, addr)
		senders.Go(func() {
			if _, err := nc.Write(begin); err != nil {
				t.Error(err)
			}
		})
	}
	senders.Wait()
	eventually(t, "some are refused", func() bool { return s.Stats().Memory.Refused > 20 })
	end()
	if st := s.Stats(); st.Memory.Used > st.Memory.Limit || st.Connections < 300 {
		t.Errorf("%+v", st)
	}
	if grown := heap() - before; grown > 100<<20 {
		t.Errorf("%d MB in use", grown>>20)
	}
}

// A request must keep arriving, even if the server has no idle timeout.
func TestMinimumRate(t *testing.T) {
	for _, test := range []struct {
		bytes int // each second
		total int
		want  time.Duration // until the connection is closed; 0: never
	}{
		{1, 100, 20 * time.Second}, {1000, 100_000, 20 * time.Second}, {60 << 10, 8 << 20, 0}, {32 << 10, 8 << 20, 40 * time.Second},
	} {
		synctest.Test(t, func(t *testing.T) {
			s := NewServer(Options{})
			s.Handle("size", func(_ context.Context, _ *Request, out []byte) ([]byte, error) { return append(out, 0x90), nil })
			l := newPipes()
			go s.Serve(l)
			defer s.Close()
			nc := l.connect(t)
			defer nc.Close()
			time.Sleep(time.Hour)
			ask(t, nc, "size")
			time.Sleep(time.Hour)
			start := time.Now()
			rest := append(request(1, "size"), 0xc6, 0, byte(test.total>>16), byte(test.total>>8), byte(test.total))
			rest = append(rest, make([]byte, test.total)...)
			for len(rest) > 0 {
				n := min(len(rest), test.bytes)
				if _, err := nc.Write(rest[:n]); err != nil {
					break
				}
				rest = rest[n:]
				time.Sleep(time.Second)
			}
			took := time.Since(start).Round(time.Second)
			if test.want == 0 && len(rest) > 0 || test.want > 0 && (took-test.want).Abs() > 2*time.Second {
				t.Errorf("%d bytes a second: %d left after %v", test.bytes, len(rest), took)
			}
		})
	}
}

// 60 clients request 50 MB each and never read.
func TestRepliesThatAreNotRead(t *testing.T) {
	need.CI(t)
	s := limited(t, 256, Options{Threads: 2})
	s.Handle("classify", func(_ context.Context, req *Request, out []byte) ([]byte, error) {
		body := make([]byte, 50_000_000)
		copy(body, []byte{0xc6, 0x02, 0xfa, 0xf0, 0x7b})
		req.Attach(body, func() {})
		return out, nil
	})
	addr := serve(t, s)
	before := heap()
	end := answersSoon(t, addr)
	for range 60 {
		dial(t, addr).Write(request(1, "classify", 0x90))
	}
	eventually(t, "all but four are refused", func() bool { return s.Stats().Memory.Refused == 56 })
	end()
	if st := s.Stats().Memory; st.Used > st.Limit {
		t.Errorf("%+v", st)
	}
	if grown := heap() - before; grown > 256<<20 {
		t.Errorf("%d MB in use", grown>>20)
	}
}

// Replies of asynchronous calls count, too.
func TestAsyncRepliesThatAreNotRead(t *testing.T) {
	var h holder
	s := limited(t, 64, Options{})
	s.HandleAsync("hold", h.start)
	addr := serve(t, s)
	result := mpack.AppendRaw(nil, make([]byte, 20_000_000))
	for i := range 10 {
		nc := dial(t, addr)
		nc.Write(append(request(1, "hold", 0x90), request(2, "hold", 0x90)...))
		eventually(t, "calls in flight", func() bool { return h.get(2*i+1) != nil })
		h.finish(2*i+1, result, nil) // waits for the first
		h.finish(2*i, []byte{1}, nil)
	}
	if st := s.Stats(); st.Memory.Used < int64(len(result)) || st.Memory.Used > st.Memory.Limit || st.Memory.Refused < 7 || st.Failed != st.Memory.Refused {
		t.Errorf("%+v", st)
	}
}

// A request of 65 MiB is refused, unless it is from another node. The connection stays
// usable.
func TestLargeRequest(t *testing.T) {
	need.Long(t)
	s := limited(t, 256, Options{})
	c, err := Dial(t.Context(), serve(t, s), waitLimit)
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	large := make([]byte, 65<<20)
	if _, err := c.CallArgs(t.Context(), "echo", large); err == nil || err.Error() != "the request is too large: it may have 64 MiB; send less at a time" {
		t.Error(err)
	}
	if _, err := c.CallArgs(t.Context(), "put_diff", large); err != nil {
		t.Error(err)
	}
	if _, err := c.CallArgs(t.Context(), "echo", large[:100]); err != nil {
		t.Error(err)
	}
	if st := s.Stats(); st.LargeRequests != 1 || st.Accepted != 1 {
		t.Errorf("%+v", st)
	}
}

// A connection whose request was refused and has arrived completely is idle.
func TestIdleAfterLargeRequest(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := NewServer(Options{MaxFrame: 100})
		s.Handle("echo", echo)
		l := newPipes()
		go s.Serve(l)
		defer s.Close()
		nc := l.connect(t)
		defer nc.Close()
		nc.Write(append(request(1, "echo", 0xda, 0, 200), make([]byte, 200)...))
		if _, err := io.ReadFull(nc, make([]byte, 7+len("the request is too large: it may have 100 bytes; send less at a time"))); err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Hour)
		ask(t, nc, "echo")
	})
}

// A proxy passes on the largest request, and the error for a response without memory.
func TestLimitsOfProxy(t *testing.T) {
	need.CI(t)
	s := limited(t, 256, Options{})
	s.Handle("classify", func(_ context.Context, req *Request, out []byte) ([]byte, error) {
		return mpack.AppendRaw(out, make([]byte, 10<<20)), nil
	})
	memory := budget.New(8 << 20)
	p := NewPool(PoolOptions{Client: ClientOptions{Memory: memory}})
	defer p.Close()
	proxy := NewServer(Options{})
	addr := serve(t, s)
	for _, method := range []string{"echo", "classify", "clear"} {
		proxy.HandleAsync(method, forward(p, addr))
	}
	c, err := Dial(t.Context(), serve(t, proxy), waitLimit)
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	params := mpack.AppendRaw(nil, make([]byte, MaxRequest-6-5)) // with its length and the method
	if _, err := c.Call(t.Context(), "clear", params); err == nil || err.Error() != ErrMethodNotFound.Error() {
		t.Error(err)
	}
	for range 2 {
		if _, err := c.Call(t.Context(), "classify", nil); err == nil || !strings.HasPrefix(err.Error(), budget.ErrFull.Error()) {
			t.Error(err)
		}
		if _, err := c.CallArgs(t.Context(), "echo", 1); err != nil {
			t.Error(err)
		}
	}
	c.Close()
	eventually(t, "memory released", func() bool { return memory.Stats().Used < 1<<20 })
}

func TestAdmit(t *testing.T) {
	for _, test := range []struct {
		limit, all, same int
		want             string
	}{
		{10, 0, 0, ""}, {10, 9, 4, ""}, {10, 10, 0, "there may be 10 (option --max_connections)"}, {10, 5, 5, "one address may have 5, half of"},
		{1, 0, 0, ""}, {1, 1, 1, "there may be 1 "},
	} {
		err := checkConnectionLimits(test.limit, test.all, test.same)
		if (err == nil) != (test.want == "") || err != nil && !strings.Contains(err.Error(), test.want) {
			t.Errorf("%+v: %v", test, err)
		}
	}
}

func TestTooManyConnections(t *testing.T) {
	var log lockedBuffer
	s := NewServer(Options{Limits: Limits{Connections: 10}, Logger: slog.New(slog.NewTextHandler(&log, nil))})
	s.Handle("echo", echo)
	s.HandleHTTP(&http.Server{Handler: http.NotFoundHandler()})
	addr := serve(t, s)
	var open []net.Conn
	for range 5 {
		nc := dial(t, addr)
		ask(t, nc, "echo")
		open = append(open, nc)
	}
	const text = "too many connections: one address may have 5, half of option --max_connections"
	for _, send := range [][]byte{request(1, "echo", 0x90), request(1, "echo", 0xc6, 1, 0, 0, 0, 0)} {
		got := exchange(t, addr, send)
		if want := appendError(appendResponseHeader(nil, 1), errors.New(text)); !bytes.Equal(got, want) {
			t.Errorf("reply %q", got)
		}
	}
	if status, body := get(t, "http://"+addr+"/"); status != http.StatusServiceUnavailable || body != fmt.Sprintf(`{"error":{"code":"unavailable","message":%q}}`+"\n", text) {
		t.Errorf("HTTP: %d %s", status, body)
	}
	for range maxExcessConnections + 5 {
		open = append(open, dial(t, addr))
	}
	eventually(t, "surplus connections closed", func() bool { return s.Stats().ExcessConnections == maxExcessConnections+8 })
	if n, err := open[len(open)-1].Read(make([]byte, 1)); n > 0 || err == nil {
		t.Error("a connection that cannot even wait for an error is open")
	}
	for _, nc := range open {
		nc.Close()
	}
	eventually(t, "connections closed", func() bool { return s.Stats().Connections == 0 })
	if got := exchange(t, addr, request(1, "echo", 0x90)); !bytes.Equal(got, []byte{0x94, 1, 1, 0xc0, 0x90}) {
		t.Errorf("afterwards % x", got)
	}
	if n := strings.Count(log.String(), text); n != 1 {
		t.Errorf("logged %d times:\n%s", n, log.String())
	}
	s.Close()
	if s.connCounts.served+s.connCounts.excess+len(s.connCounts.countByAddr) > 0 {
		t.Errorf("still counted: %+v", s.connCounts)
	}
}
