package integration

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/internal/testkit/goal"
	"github.com/jubatus/jubatus-go/internal/testkit/poll"
)

// The page shows what the servers do, and which one was killed. Every server and
// the proxy show the same.
func TestPageOfCluster(t *testing.T) {
	t.Parallel()
	pageOfCluster(t)
}

func BenchmarkGoalPageOfCluster(b *testing.B) { pageOfCluster(b) }

func pageOfCluster(t testing.TB) {
	browser := browse(t)
	g := startGroup(t, embedded(t).location, read(t, "docs/examples/classifier/arow.json"), 3)
	killed := g.servers[2]
	p := open(t, browser, "http://"+g.servers[0].addr+"/#cluster", "light", 1280, 900)
	p.says(t, "h1", "All well")
	p.says(t, ".health", "3 servers, all well")
	for _, s := range append(g.servers, g.proxy) {
		p.says(t, ".tbl", s.addr)
	}

	ctx, stop := context.WithCancel(t.Context())
	var load sync.WaitGroup
	load.Go(func() { teachAll(ctx, g.proxy.addr) })
	defer load.Wait()
	defer stop()
	calls := func(s *server) string {
		return evaluate[string](t, p, fmt.Sprintf(`[...document.querySelectorAll('.tr')].find(r => r.innerText.includes('%s')).children[1].innerText`, s.addr))
	}
	first := make(map[*server]string)
	for _, s := range g.servers {
		poll.Until(t, "the calls of "+s.addr+" are counted", func() bool { first[s] = calls(s); return first[s] != "0" })
		poll.Until(t, "the figures of "+s.addr+" change", func() bool { return calls(s) != first[s] })
	}
	p.says(t, "#round", "shared what three servers had learned")

	proxys := open(t, browser, "http://"+g.proxy.addr+"/", "dark", 390, 800)
	proxys.says(t, ".health", "3 servers, all well")
	evaluate[bool](t, proxys, "(location.hash = 'model', true)")
	proxys.says(t, "h1", "% right")
	proxys.says(t, ".facts", "Features")
	proxys.tolerate("/get_status") // which needs all servers, and may overlap with the kill
	kill(t, killed.process)
	took := poll.Until(t, "the page names the server that was killed", func() bool {
		return strings.Contains(p.text(t, ".sub"), killed.addr+" does not answer")
	})
	goal.Time(t, "the page names a killed server", took, 2*time.Second)
	proxys.says(t, ".health", "1 of 3 servers away")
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

// 200 open pages cost a server less than 2 % of a core, even if all of them show
// the model and ask for it as often as they may.
func BenchmarkGoalOpenPages(b *testing.B) {
	const pages, share, every = 200, 0.02, 5
	g := startGroup(b, embedded(b).location, read(b, "docs/examples/classifier/arow.json"), 3)
	s := g.servers[0]
	ctx, stop := context.WithCancel(b.Context())
	var open sync.WaitGroup
	defer open.Wait()
	defer stop()
	client := &http.Client{Transport: &http.Transport{MaxIdleConnsPerHost: pages}}
	defer client.CloseIdleConnections()
	get := func(path, name, value string) *http.Response {
		r, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+s.addr+path, nil)
		if err != nil {
			b.Error(err)
			return nil
		}
		r.Header.Set(name, value)
		answer, err := client.Do(r)
		if err != nil {
			if ctx.Err() == nil {
				b.Error(err)
			}
			return nil
		}
		return answer
	}
	events := make(chan struct{}, 100*pages)
	for page := range pages {
		open.Go(func() {
			stream := get("/cluster", "Accept", "text/event-stream")
			if stream == nil {
				return
			}
			defer stream.Body.Close()
			tag := ""
			for n, lines := page, bufio.NewReader(stream.Body); ; {
				line, err := lines.ReadString('\n')
				if err != nil {
					return
				}
				if !strings.HasPrefix(line, "data: ") {
					continue
				}
				events <- struct{}{}
				if n++; n%every != 0 {
					continue
				}
				if answer := get("/evaluation", "If-None-Match", tag); answer != nil {
					tag = answer.Header.Get("ETag")
					_, err := io.Copy(io.Discard, answer.Body)
					answer.Body.Close()
					if err != nil && ctx.Err() == nil {
						b.Error(err)
					}
				}
			}
		})
	}
	receive := func(n int) {
		for range n {
			select {
			case <-events:
			case <-time.After(timeout):
				b.Fatal("the pages receive nothing")
			}
		}
	}
	receive(6 * pages) // the first events and evaluations are larger
	before, began := cpu(b, s.Process.Pid), time.Now()
	receive(10 * pages)
	used := cpu(b, s.Process.Pid).since(before).total()
	goal.Share(b, "of a core for a server with 200 pages that show its model", used.Seconds()/time.Since(began).Seconds(), share)
}
