package page

import (
	"bufio"
	"bytes"
	"encoding/json"
	"net/http"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/integration/internal/harness"
	"github.com/jubatus/jubatus-go/integration/testkit/goal"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/integration/testkit/poll"
	"github.com/jubatus/jubatus-go/integration/testkit/porttest"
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
	events := harness.Subscribe(t, addr)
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

// until waits for a view in which a process is as wanted, and returns it. nil stands
// for a process that is not shown.
func (p *page) until(t testing.TB, what, addr string, wanted func(*overview.Process) bool) *overview.Process {
	t.Helper()
	deadline := time.After(harness.Timeout)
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

func up(p *overview.Process) bool { return p != nil && p.State == overview.Up }

func away(p *overview.Process) bool { return p != nil && p.State == overview.Away }

func gone(p *overview.Process) bool { return p == nil }

// Every process shows all others. A server that was killed is away, and one that was
// stopped has left.
func TestOverview(t *testing.T) {
	need.CI(t)
	t.Parallel()
	for kind, start := range harness.Services {
		t.Run(kind, func(t *testing.T) {
			t.Parallel()
			coordination := start(t)
			g := harness.StartGroup(t, coordination.Location, harness.LinearConfig, 3)
			agent := g.Start(t, "jubavisor", porttest.Addr(t), "--state_dir", filepath.Join(t.TempDir(), "visor"))
			all := append([]*harness.Server{g.Proxy, agent}, g.Servers...)
			poll.Until(t, "all processes show each other", func() bool {
				for _, s := range all {
					v := look(t, s.Addr)
					for _, other := range all {
						if !up(find(v, other.Addr)) {
							return false
						}
					}
					if v.Self != s.Addr || v.Type != "classifier" || v.Name != g.Name || v.Ensemble == nil || len(v.Log) == 0 {
						t.Fatalf("%s: %+v", s.Addr, v)
					}
				}
				return true
			})

			p, victim := openPage(t, g.Servers[0].Addr), g.Servers[1]
			p.until(t, "it is up", victim.Addr, up)
			for len(p.views) > 0 {
				<-p.views
			}
			harness.Kill(t, victim.Program)
			p.until(t, "the killed server is away", victim.Addr, away)
			// Its registration ends with its session, but not its absence.
			g.AwaitExpiry(t, coordination.Tree(t), victim)
			for len(p.views) > 0 {
				<-p.views
			}
			p.until(t, "it is still away", victim.Addr, away)
			again := g.Server(t, victim.Addr, "--no_http") // others can ask it all the same
			if back := p.until(t, "it is back", victim.Addr, up); len(back.Away) != 1 {
				t.Errorf("periods without an answer: %v, want one", back.Away)
			}
			again.Active(t) // a server that is stopped while it starts exits with 1
			again.Stop(t)
			p.until(t, "it has left", victim.Addr, gone)
			g.Server(t, victim.Addr)
			if back := p.until(t, "it is back once more", victim.Addr, up); len(back.Away) != 2 {
				t.Errorf("periods without an answer: %v, want two", back.Away)
			}
			for _, s := range []*harness.Server{g.Proxy, agent} {
				if err := s.Process.Signal(syscall.SIGTERM); err != nil {
					t.Fatal(err)
				}
				p.until(t, "it has left", s.Addr, gone)
			}
		})
	}
}

// A server that was killed before anyone looked is shown, too.
func TestLostServer(t *testing.T) {
	need.CI(t)
	t.Parallel()
	for kind, start := range harness.Services {
		t.Run(kind, func(t *testing.T) {
			t.Parallel()
			coordination := start(t)
			g := harness.StartGroup(t, coordination.Location, harness.LinearConfig, 3)
			g.Servers[2].Stop(t)
			harness.Kill(t, g.Servers[1].Program)
			g.AwaitExpiry(t, coordination.Tree(t), g.Servers[1])
			var v *overview.View
			poll.Until(t, "the killed server is away", func() bool {
				v = look(t, g.Servers[0].Addr)
				return away(find(v, g.Servers[1].Addr))
			})
			if left := find(v, g.Servers[2].Addr); !gone(left) {
				t.Errorf("the stopped server is %+v, want none", left)
			}
		})
	}
}

// The stream ends when the server stops, and does not delay that.
func TestOpenPageDoesNotDelayStop(t *testing.T) {
	t.Parallel()
	stopWithOpenPage(t)
}

func BenchmarkGoalStopWithOpenPage(b *testing.B) { stopWithOpenPage(b) }

func stopWithOpenPage(t testing.TB) {
	s := harness.Serve(t, "jubaclassifier", harness.LinearConfig)
	p := openPage(t, s.Addr)
	p.until(t, "it is up", s.Addr, up)
	start := time.Now()
	s.Stop(t)
	for range p.views {
	}
	goal.Time(t, "a server with an open page stops", time.Since(start), 2*time.Second)
	if !strings.Contains(s.Out.String(), "stopping RPC server") {
		t.Error("it did not stop properly")
	}
}
