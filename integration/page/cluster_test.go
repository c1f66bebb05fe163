package page

import (
	"context"
	"fmt"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/integration/internal/harness"
	"github.com/jubatus/jubatus-go/integration/testkit/goal"
	"github.com/jubatus/jubatus-go/integration/testkit/need"
	"github.com/jubatus/jubatus-go/integration/testkit/poll"
)

// The page shows what the servers do, and which one was killed. Every server and
// the proxy show the same.
func TestPageOfCluster(t *testing.T) {
	need.CI(t)
	t.Parallel()
	pageOfCluster(t)
}

func BenchmarkGoalPageOfCluster(b *testing.B) { pageOfCluster(b) }

func pageOfCluster(t testing.TB) {
	browser := harness.StartBrowser(t)
	g := harness.StartGroup(t, harness.StartEmbedded(t).Location, harness.ReadFile(t, "docs/examples/classifier/arow.json"), 3)
	killed := g.Servers[2]
	p := harness.OpenTab(t, browser, "http://"+g.Servers[0].Addr+"/#cluster", "light", 1280, 900)
	p.Says(t, "h1", "All well")
	p.Says(t, ".health", "3 servers, all well")
	for _, s := range append(g.Servers, g.Proxy) {
		p.Says(t, ".tbl", s.Addr)
	}

	ctx, stop := context.WithCancel(t.Context())
	var load sync.WaitGroup
	load.Go(func() { teachAll(ctx, g.Proxy.Addr) })
	defer load.Wait()
	defer stop()
	calls := func(s *harness.Server) string {
		return harness.Evaluate[string](t, p, fmt.Sprintf(`[...document.querySelectorAll('.tr')].find(r => r.innerText.includes('%s')).children[1].innerText`, s.Addr))
	}
	first := make(map[*harness.Server]string)
	for _, s := range g.Servers {
		poll.Until(t, "the calls of "+s.Addr+" are counted", func() bool { first[s] = calls(s); return first[s] != "0" })
		poll.Until(t, "the figures of "+s.Addr+" change", func() bool { return calls(s) != first[s] })
	}
	p.Says(t, "#round", "shared what three servers had learned")

	proxys := harness.OpenTab(t, browser, "http://"+g.Proxy.Addr+"/", "dark", 390, 800)
	proxys.Says(t, ".health", "3 servers, all well")
	harness.Evaluate[bool](t, proxys, "(location.hash = 'model', true)")
	proxys.Says(t, "h1", "% right")
	proxys.Says(t, ".facts", "Features")
	proxys.Tolerate("/get_status") // which needs all servers, and may overlap with the kill
	harness.Kill(t, killed.Program)
	took := poll.Until(t, "the page names the server that was killed", func() bool {
		return strings.Contains(p.Text(t, ".sub"), killed.Addr+" does not answer")
	})
	goal.Time(t, "the page names a killed server", took, 2*time.Second)
	proxys.Says(t, ".health", "1 of 3 servers away")
}

// teachAll trains a cluster through its proxy until the context ends.
func teachAll(ctx context.Context, proxy string) {
	for i := 0; ctx.Err() == nil; i++ {
		body := fmt.Sprintf(`["label %d", {"text": "word%d word%d"}]`, i%3, i%3, i%100)
		r, err := http.NewRequestWithContext(ctx, http.MethodPost, "http://"+proxy+"/v1/test/train", strings.NewReader(body))
		if err != nil {
			return
		}
		if answer, err := http.DefaultClient.Do(r); err == nil {
			answer.Body.Close()
		}
		time.Sleep(time.Duration(5+i/100%10) * time.Millisecond) // the load changes
	}
}
