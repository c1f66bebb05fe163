package overview

import (
	"context"
	"encoding/json"
	"errors"
	"net"
	"runtime"
	"testing"
	"testing/synctest"
	"time"

	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/integration/testkit/poll"
	"github.com/jubatus/jubatus-go/internal/activity"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// startServer starts an RPC server and returns its address.
func startServer(t testing.TB, s *rpc.Server) string {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	go s.Serve(l) //nolint:errcheck // it ends with the test
	t.Cleanup(s.Close)
	return l.Addr().String()
}

// startNode starts a process whose cluster has these members.
func startNode(t testing.TB, members ...activity.Process) (*Reporter, *rpc.Server) {
	t.Helper()
	s := rpc.NewServer(rpc.Options{})
	return startNodeAt(t, s, startServer(t, s), members...), s
}

func startNodeAt(t testing.TB, s *rpc.Server, addr string, members ...activity.Process) *Reporter {
	n := New(s, Options{
		Kind: activity.Server, Addr: func() string { return addr }, Cluster: here,
		Members: func(context.Context, activity.Cluster) ([]activity.Process, error) { return members, nil },
	})
	n.Start()
	t.Cleanup(n.Close)
	return n
}

func decode(t testing.TB, text []byte) *View {
	t.Helper()
	v := &View{}
	if err := json.Unmarshal(text, v); err != nil {
		t.Fatal(err)
	}
	return v
}

// Calls of clients are counted, those between processes are not.
func TestFigures(t *testing.T) {
	need.Long(t)
	n, s := startNode(t)
	s.Handle("nap", func(_ context.Context, _ *rpc.Request, out []byte) ([]byte, error) {
		time.Sleep(3 * time.Millisecond)
		return mpack.AppendNil(out), nil
	})
	c := rpc.NewClient(n.Addr(), rpc.ClientOptions{})
	defer c.Close()
	for range 5 {
		for _, call := range []func() ([]byte, error){
			func() ([]byte, error) { return c.CallArgs(t.Context(), "nap") },
			func() ([]byte, error) { return c.CallArgs(t.Context(), Method, 0.0) },
		} {
			if _, err := call(); err != nil {
				t.Fatal(err)
			}
		}
	}
	poll.Until(t, "the calls are in the figures", func() bool {
		r := n.report(t.Context(), 0)
		total := 0.0
		for _, sample := range r.Samples {
			total += sample[2]
		}
		if total > 5 {
			t.Fatalf("%v calls in the samples, want 5", total)
		}
		hasMemory := r.Memory > 0 || runtime.GOOS != "linux" // other systems lack /proc
		return total == 5 && r.Calls > 0 && r.P50 >= 0.003 && r.P99 >= r.P50 && hasMemory
	})
}

// A process of the original lacks the method, but it is up.
func TestOriginal(t *testing.T) {
	original := rpc.NewServer(rpc.Options{})
	original.Handle("get_status", func(_ context.Context, _ *rpc.Request, out []byte) ([]byte, error) {
		out = mpack.AppendRaw(mpack.AppendMapHeader(out, 1), "127.0.0.1_9199")
		out = mpack.AppendMapHeader(out, 2)
		for _, text := range []string{"RSS", "1000", "start_time", "1234"} {
			out = mpack.AppendRaw(out, text)
		}
		return out, nil
	})
	addr := startServer(t, original)
	n, _ := startNode(t, activity.Process{Addr: addr, Kind: activity.Server, Active: true},
		activity.Process{Addr: "127.0.0.1:1", Kind: activity.Proxy, Active: true})
	l, err := n.Listen(t.Context(), "", "")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	found := 0
	for _, p := range decode(t, <-l.Views).Processes {
		switch p.Addr {
		case addr:
			found++
			if p.State != Up || !p.Active || p.Memory != 1024000 || p.Since != 1234 {
				t.Errorf("%+v", p)
			}
		case n.Addr():
			found++
			if p.State != Up {
				t.Errorf("%+v", p)
			}
		default:
			found++
			if p.State != Away || p.Error == "" {
				t.Errorf("%+v", p)
			}
		}
	}
	if found != 3 {
		t.Errorf("%d processes, want 3", found)
	}
}

// A listener that does not read must not hold up others, and is closed.
func TestSlowListener(t *testing.T) { synctest.Test(t, testSlowListener) }

func testSlowListener(t *testing.T) {
	s := rpc.NewServer(rpc.Options{})
	t.Cleanup(s.Close)
	n := startNodeAt(t, s, "127.0.0.1:1")
	slow, err := n.Listen(t.Context(), "", "")
	if err != nil {
		t.Fatal(err)
	}
	defer slow.Close()
	fast, err := n.Listen(t.Context(), "", "")
	if err != nil {
		t.Fatal(err)
	}
	defer fast.Close()
	for i := range backlog + 1 {
		select {
		case text := <-fast.Views:
			if v := decode(t, text); len(v.Processes) != 1 || i > 0 && len(v.Processes[0].Samples) > 3 {
				t.Errorf("view %d: %s", i, text)
			}
		case <-time.After(poll.Limit):
			t.Fatal("no view")
		}
	}
	n.Close()
	received := 0
	for range slow.Views {
		received++
	}
	if received != backlog {
		t.Errorf("the slow listener has %d views, want %d", received, backlog)
	}
	if _, err := n.Listen(t.Context(), "", ""); !errors.Is(err, context.Canceled) {
		t.Errorf("listening after the end: %v", err)
	}
}

// What a process does every second even if there are no listeners.
func BenchmarkSample(b *testing.B) {
	n, s := startNode(b)
	for _, method := range []string{"a", "b", "c", "d", "e", "f", "g", "h", "i", "j", "k", "l"} {
		s.Handle(method, func(_ context.Context, _ *rpc.Request, out []byte) ([]byte, error) { return out, nil })
	}
	b.ReportAllocs()
	for b.Loop() {
		n.sample()
	}
}

// Even the first view shows that a server without a session answers.
func TestWithdrawnServerIsUp(t *testing.T) {
	withdrawn, _ := startNode(t)
	s := rpc.NewServer(rpc.Options{})
	addr := startServer(t, s)
	loss := activity.Loss{Addr: withdrawn.Addr(), At: activity.Seconds(time.Now())}
	n := New(s, Options{
		Kind: activity.Server, Addr: func() string { return addr }, Cluster: here,
		Lost: func() []activity.Loss { return []activity.Loss{loss} },
	})
	defer n.Close()

	l, err := n.Listen(t.Context(), "", "")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()

	got := decode(t, <-l.Views).Processes
	if len(got) != 2 || got[0].State != Up || got[1].State != Up {
		t.Errorf("the processes are %+v", got)
	}
}

// A proxy starts its reporter in Serve, which Close can overtake.
func TestStartAfterClose(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := New(rpc.NewServer(rpc.Options{}), Options{Addr: func() string { return "here" }})
		n.Close()
		n.Start()
		synctest.Wait()
		if samples := n.report(t.Context(), 0).Samples; len(samples) > 0 {
			t.Errorf("a closed reporter has recorded %v", samples)
		}
	})
}
