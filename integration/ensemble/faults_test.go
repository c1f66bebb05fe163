package ensemble

import (
	"context"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/integration/internal/harness"
	"github.com/jubatus/jubatus-go/integration/testkit/goal"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/integration/testkit/poll"
	"github.com/jubatus/jubatus-go/rpc"
)

// measured is a set of clients that classify at a fixed rate.
type measured struct {
	stop    context.CancelFunc
	wg      sync.WaitGroup
	mu      sync.Mutex
	times   rpc.Histogram
	slowest time.Duration
}

// startMeasured starts clients that make a call every 10 ms each. If calls are slow, the time of
// the next ones counts from when they should have begun.
func startMeasured(t testing.TB, addr string, clients int) *measured {
	t.Helper()
	const pause = 10 * time.Millisecond
	ctx, stop := context.WithCancel(t.Context())
	x := &measured{stop: stop}
	t.Cleanup(x.end)
	for range clients {
		c, err := rpc.Dial(t.Context(), addr, harness.Timeout)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(c.Close)
		x.wg.Go(func() {
			datum := []any{[]any{}, []any{[]any{"x", 1.0}}, []any{}}
			for begin := time.Now(); ctx.Err() == nil; begin = begin.Add(pause) {
				time.Sleep(time.Until(begin))
				if _, err := c.CallArgs(t.Context(), "classify", "tutorial", []any{datum}); err != nil {
					t.Errorf("classify: %v", err)
				}
				took := time.Since(begin)
				x.mu.Lock()
				x.times.Record(took)
				x.slowest = max(x.slowest, took)
				x.mu.Unlock()
			}
		})
	}
	return x
}

func (x *measured) end() {
	x.stop()
	x.wg.Wait()
}

// check ends the calls, of which none may have failed, and reports how long they took.
func (x *measured) check(t testing.TB, fault string) {
	t.Helper()
	x.end()
	p999 := x.times.Quantile(0.999)
	t.Logf("%d calls, 99.9 %% of them within %v, the slowest in %v", x.times.Count(), p999, x.slowest.Round(time.Millisecond))
	goal.Time(t, "p99.9 of calls while a server is "+fault, p999, 300*time.Millisecond)
}

// One of three servers is frozen, killed or disconnected while clients classify. Calls do not
// wait for it, and it is used again afterwards.
func TestFaultsUnderLoad(t *testing.T) {
	need.System(t)
	t.Parallel()
	faultsUnderLoad(t)
}

func BenchmarkGoalFaultsUnderLoad(b *testing.B) { faultsUnderLoad(b) }

func faultsUnderLoad(t testing.TB) {
	if !harness.OwnNetwork(t) {
		return
	}
	x := harness.StartTrio(t)
	x.Works(t, []int{0, 1, 2})
	proxy := &harness.Server{Addr: x.Machines[0].IP + ":9190"}
	signal := func(s syscall.Signal) func() {
		return func() {
			for _, pid := range x.Machines[1].Running(t, "jubaclassifier") {
				if err := syscall.Kill(pid, s); err != nil {
					t.Error(err)
				}
			}
		}
	}
	for _, fault := range []struct {
		name       string
		begin, end func()
	}{
		{"frozen", signal(syscall.SIGSTOP), signal(syscall.SIGCONT)},
		{"disconnected", func() { x.Cut(t, 1) }, func() { x.Mend(t, 1) }},
		{"killed", signal(syscall.SIGKILL), func() {}},
	} {
		m := startMeasured(t, proxy.Addr, 8)
		time.Sleep(500 * time.Millisecond)
		fault.begin()
		time.Sleep(4 * time.Second)
		fault.end()
		time.Sleep(500 * time.Millisecond)
		m.check(t, fault.name)
		if fault.name == "killed" {
			return
		}
		poll.Until(t, "all servers are healthy", func() bool {
			return strings.Contains(proxy.Get(t, "/metrics"), `jubatus_proxy_backends{condition="healthy"} 3`)
		})
	}
}
