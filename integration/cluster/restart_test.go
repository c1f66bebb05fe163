package cluster

import (
	"context"
	"fmt"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/integration/internal/harness"
	"github.com/jubatus/jubatus-go/integration/testkit/poll"
	"github.com/jubatus/jubatus-go/integration/testkit/porttest"
	"github.com/jubatus/jubatus-go/rpc"
)

// traffic is a set of clients that continuously train and classify through a
// proxy.
type traffic struct {
	stop     context.CancelFunc
	wg       sync.WaitGroup
	learned  atomic.Int64 // acknowledged
	analyzed atomic.Int64
	failed   atomic.Int64
	last     atomic.Value // error
	slow     atomic.Bool  // whether clients pause between calls
}

// startTraffic starts n connections that train and n that classify.
func startTraffic(t testing.TB, proxy, name string, connections int) *traffic {
	t.Helper()
	return startCalls(t, proxy, name, connections, func(i int) bool { return i%2 == 0 })
}

// startQuestions starts traffic that only classifies.
func startQuestions(t testing.TB, proxy, name string, connections int) *traffic {
	t.Helper()
	return startCalls(t, proxy, name, connections, func(int) bool { return false })
}

// startCalls starts traffic. trains reports whether a connection trains.
func startCalls(t testing.TB, proxy, name string, connections int, trains func(connection int) bool) *traffic {
	t.Helper()
	ctx, stop := context.WithCancel(t.Context())
	x := &traffic{stop: stop}
	t.Cleanup(x.end)
	for i := range connections {
		c, err := rpc.Dial(t.Context(), proxy, harness.Timeout)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(c.Close)
		x.wg.Go(func() {
			for n := 0; ctx.Err() == nil; n++ {
				if x.slow.Load() {
					time.Sleep(20 * time.Millisecond)
				}

				datum := []any{[]any{}, []any{[]any{"x", float64(n%7 + 1)}}, []any{}}
				method, arg, count := "classify", []any{datum}, &x.analyzed
				if trains(i) {
					method, arg, count = "train", []any{[]any{fmt.Sprint("label", n%3), datum}}, &x.learned
				}
				if _, err := c.CallArgs(t.Context(), method, name, arg); err != nil {
					x.failed.Add(1)
					x.last.Store(fmt.Errorf("%s: %w", method, err))
					continue
				}
				count.Add(1)
			}
		})
	}
	return x
}

func (x *traffic) end() {
	x.stop()
	x.wg.Wait()
}

// more waits until many more calls have been made.
func (x *traffic) more(t testing.TB, n int64) {
	t.Helper()
	learned, analyzed := x.learned.Load(), x.analyzed.Load()
	poll.Until(t, fmt.Sprint(n, " more calls of each kind"), func() bool {
		return x.learned.Load() > learned+n && x.analyzed.Load() > analyzed+n
	})
}

// moreAnalyzed waits until many more analyses have been made.
func (x *traffic) moreAnalyzed(t testing.TB, n int64) {
	t.Helper()
	analyzed := x.analyzed.Load()
	poll.Until(t, fmt.Sprint(n, " more analyses"), func() bool { return x.analyzed.Load() > analyzed+n })
}

// verify ends the calls of all clients and demands that none has failed and
// none is lost. It makes the given servers mix.
func verify(t testing.TB, clients []*traffic, proxy, name string, mixing ...*harness.Server) {
	t.Helper()
	var learned, analyzed int64
	for _, x := range clients {
		x.end()
		if n := x.failed.Load(); n > 0 {
			t.Errorf("%d calls failed, the last with %v", n, x.last.Load())
		}
		learned, analyzed = learned+x.learned.Load(), analyzed+x.analyzed.Load()
	}
	t.Logf("%d updates and %d analyses", learned, analyzed)
	for _, s := range mixing {
		s.Mix(t)
	}
	c, err := rpc.Dial(t.Context(), proxy, harness.Timeout)
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	// Servers receive each other's data with the next MIX.
	got := int64(-1)
	deadline := time.Now().Add(harness.Timeout)
	for got != learned && time.Now().Before(deadline) {
		got, err = harness.LabelSum(t.Context(), c, name)
		time.Sleep(50 * time.Millisecond)
	}
	if got != learned || err != nil {
		t.Errorf("the cluster has learned %d data, acknowledged were %d; %v", got, learned, err)
	}
}

// Servers can be restarted one after the other without affecting clients that
// train and classify.
func TestRestartUnderTraffic(t *testing.T) {
	t.Parallel()
	ensemble := fmt.Sprint("127.0.0.1:", porttest.Reserve(t, 2))
	dir := t.TempDir()
	common := []string{"--cluster", ensemble, "--coord_dir", filepath.Join(dir, "coord"), "-b", "127.0.0.1"}
	// This process hosts the ensemble while servers stop and start.
	_, keeperPort, _ := strings.Cut(porttest.Addr(t), ":")
	harness.Launch(t, "jubastat_proxy", append(common, "-p", keeperPort)...)
	config := harness.WriteFile(t, "config.json", harness.ClusterConfig)

	startServer := func(addr string) *harness.Server {
		_, port, _ := strings.Cut(addr, ":")
		s := &harness.Server{Addr: addr}
		s.Program = harness.Launch(t, "jubaclassifier", append(common, "-n", "test", "-p", port, "-f", config, "-d", dir, "-s", "1", "-i", "200")...)
		s.Await(t)
		poll.Until(t, "the server is active", func() bool {
			return strings.Contains(s.Out.String(), "active created: ")
		})
		return s
	}
	var servers []*harness.Server
	for range 3 {
		servers = append(servers, startServer(porttest.Addr(t)))
	}
	proxy := porttest.Addr(t)
	_, port, _ := strings.Cut(proxy, ":")
	p := &harness.Server{Addr: proxy}
	p.Program = harness.Launch(t, "jubaclassifier_proxy", append(common, "-p", port)...)
	p.Await(t)

	x := startTraffic(t, proxy, "test", 4)
	x.more(t, 100)
	for i, s := range servers {
		begin := time.Now()
		if err := s.Process.Signal(syscall.SIGTERM); err != nil {
			t.Fatal(err)
		}
		if code := s.Exit(t); code != 0 {
			t.Errorf("exit code %d", code)
		}
		t.Logf("left within %v", time.Since(begin))
		x.more(t, 100)
		servers[i] = startServer(s.Addr)
		x.more(t, 100)
	}
	verify(t, []*traffic{x}, proxy, "test")
}
