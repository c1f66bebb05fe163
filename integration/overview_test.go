package integration

import (
	"bufio"
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"path/filepath"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/internal/testkit/goal"
	"github.com/jubatus/jubatus-go/internal/testkit/poll"
	"github.com/jubatus/jubatus-go/internal/testkit/porttest"
	"github.com/jubatus/jubatus-go/rpc/web/overview"
)

// look returns what a process shows of its cluster.
func look(t testing.TB, addr string) *overview.View {
	t.Helper()
	r, err := http.Get("http://" + addr + "/cluster")
	if err != nil {
		t.Fatal(err)
	}
	defer r.Body.Close()
	v := &overview.View{}
	if err := json.NewDecoder(r.Body).Decode(v); err != nil || r.StatusCode != http.StatusOK {
		t.Fatalf("%s: status %d, error %v", addr, r.StatusCode, err)
	}
	return v
}

// page is an open page that shows the cluster.
type page struct{ views chan *overview.View }

// openPage opens the stream of views.
func openPage(t testing.TB, addr string) *page {
	t.Helper()
	events := subscribe(t, addr)
	p := &page{views: make(chan *overview.View, 1000)}
	go func() {
		defer close(p.views)
		in := bufio.NewReader(events)
		for {
			line, err := in.ReadBytes('\n')
			if err != nil {
				return
			}
			if text, ok := bytes.CutPrefix(line, []byte("data: ")); ok {
				v := &overview.View{}
				if json.Unmarshal(text, v) != nil {
					return
				}
				p.views <- v
			}
		}
	}()
	return p
}

func subscribe(t testing.TB, addr string) io.Reader {
	t.Helper()
	conn, err := net.Dial("tcp", addr)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { conn.Close() })
	fmt.Fprintf(conn, "GET /cluster HTTP/1.1\r\nHost: localhost\r\nAccept: text/event-stream\r\n\r\n")
	return conn
}

// until waits for a view in which a process is as wanted, and returns it. nil stands
// for a process that is not shown.
func (p *page) until(t testing.TB, what, addr string, wanted func(*overview.Process) bool) *overview.Process {
	t.Helper()
	deadline := time.After(timeout)
	for {
		select {
		case v, ok := <-p.views:
			if !ok {
				t.Fatalf("the stream has ended before %s", what)
			}
			if process := find(v, addr); wanted(process) {
				return process
			}
		case <-deadline:
			t.Fatalf("no view in which %s", what)
		}
	}
}

func find(v *overview.View, addr string) *overview.Process {
	for i := range v.Processes {
		if v.Processes[i].Addr == addr {
			return &v.Processes[i]
		}
	}
	return nil
}

func up(p *overview.Process) bool   { return p != nil && p.State == overview.Up }
func away(p *overview.Process) bool { return p != nil && p.State == overview.Away }
func gone(p *overview.Process) bool { return p == nil }

// Every process shows all others. A server that was killed is away, and one that was
// stopped has left.
func TestOverview(t *testing.T) {
	t.Parallel()
	for kind, start := range services {
		t.Run(kind, func(t *testing.T) {
			t.Parallel()
			coordination := start(t)
			g := startGroup(t, coordination.location, linear, 3)
			agent := g.start(t, "jubavisor", porttest.Addr(t), "--state_dir", filepath.Join(t.TempDir(), "visor"))
			all := append([]*server{g.proxy, agent}, g.servers...)
			poll.Until(t, "all processes show each other", func() bool {
				for _, s := range all {
					v := look(t, s.addr)
					for _, other := range all {
						if !up(find(v, other.addr)) {
							return false
						}
					}
					if v.Self != s.addr || v.Type != "classifier" || v.Name != g.name || v.Ensemble == nil || len(v.Log) == 0 {
						t.Fatalf("%s: %+v", s.addr, v)
					}
				}
				return true
			})

			p, victim := openPage(t, g.servers[0].addr), g.servers[1]
			p.until(t, "it is up", victim.addr, up)
			for len(p.views) > 0 {
				<-p.views
			}
			kill(t, victim.process)
			p.until(t, "the killed server is away", victim.addr, away)
			// Its registration ends with its session, but not its absence.
			g.awaitExpiry(t, coordination.tree(t), victim)
			for len(p.views) > 0 {
				<-p.views
			}
			p.until(t, "it is still away", victim.addr, away)
			again := g.server(t, victim.addr, "--no_http") // others can ask it all the same
			if back := p.until(t, "it is back", victim.addr, up); len(back.Away) != 1 {
				t.Errorf("periods without an answer: %v, want one", back.Away)
			}
			again.active(t) // a server that is stopped while it starts exits with 1
			again.stop(t)
			p.until(t, "it has left", victim.addr, gone)
			g.server(t, victim.addr)
			if back := p.until(t, "it is back once more", victim.addr, up); len(back.Away) != 2 {
				t.Errorf("periods without an answer: %v, want two", back.Away)
			}
			for _, s := range []*server{g.proxy, agent} {
				if err := s.Process.Signal(syscall.SIGTERM); err != nil {
					t.Fatal(err)
				}
				p.until(t, "it has left", s.addr, gone)
			}
		})
	}
}

// A server that was killed before anyone looked is shown, too.
func TestLostServer(t *testing.T) {
	t.Parallel()
	for kind, start := range services {
		t.Run(kind, func(t *testing.T) {
			t.Parallel()
			coordination := start(t)
			g := startGroup(t, coordination.location, linear, 3)
			g.servers[2].stop(t)
			kill(t, g.servers[1].process)
			g.awaitExpiry(t, coordination.tree(t), g.servers[1])
			var v *overview.View
			poll.Until(t, "the killed server is away", func() bool {
				v = look(t, g.servers[0].addr)
				return away(find(v, g.servers[1].addr))
			})
			if left := find(v, g.servers[2].addr); !gone(left) {
				t.Errorf("the stopped server is %+v, want none", left)
			}
		})
	}
}

// Pages cost a server little, however many are open.
func BenchmarkGoalManyPages(b *testing.B) {
	const pages, seconds = 200, 5
	g := startGroup(b, embedded(b).location, clusterConfig, 3, "-s", "1", "-i", "0")
	s := g.servers[0]
	measure := func() float64 {
		before := cpu(b, s.Process.Pid)
		time.Sleep(seconds * time.Second)
		return cpu(b, s.Process.Pid).since(before).total().Seconds() / seconds
	}
	for _, state := range []string{"idle", "mixing"} {
		if state == "mixing" {
			c := g.proxy.dial(b)
			stop, done := make(chan struct{}), make(chan struct{})
			defer func() { close(stop); <-done }()
			go func() {
				defer close(done)
				for {
					select {
					case <-stop:
						return
					case <-time.After(20 * time.Millisecond):
					}
					datum := []any{[]any{}, []any{[]any{"x", 1.0}}, []any{}}
					c.CallArgs(b.Context(), "train", g.name, []any{[]any{"a", datum}}) //nolint:errcheck // only the load matters
				}
			}()
		}
		alone := measure()
		b.Run(state, func(b *testing.B) {
			var received atomic.Int64
			for range pages {
				events := subscribe(b, s.addr)
				go io.Copy(counter{&received}, events) //nolint:errcheck // it ends with the connection
			}
			time.Sleep(2 * time.Second)
			before := received.Load()
			watched := measure()
			if size := received.Load() - before; size < pages*(seconds-1)*500 {
				b.Errorf("all pages together received only %d bytes", size)
			}
			goal.Share(b, "of a core for 200 pages that show a cluster that is "+state, watched-alone, 0.05)
		})
	}
}

// counter counts bytes.
type counter struct{ n *atomic.Int64 }

func (c counter) Write(b []byte) (int, error) {
	c.n.Add(int64(len(b)))
	return len(b), nil
}

// The stream ends when the server stops, and does not delay that.
func TestOpenPageDoesNotDelayStop(t *testing.T) {
	t.Parallel()
	stopWithOpenPage(t)
}

func BenchmarkGoalStopWithOpenPage(b *testing.B) { stopWithOpenPage(b) }

func stopWithOpenPage(t testing.TB) {
	s := serve(t, "jubaclassifier", linear)
	p := openPage(t, s.addr)
	p.until(t, "it is up", s.addr, up)
	start := time.Now()
	s.stop(t)
	for range p.views {
	}
	goal.Time(t, "a server with an open page stops", time.Since(start), 2*time.Second)
	if !strings.Contains(s.out.String(), "stopping RPC server") {
		t.Error("it did not stop properly")
	}
}
