package bench

import (
	"bufio"
	"context"
	"io"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/integration/internal/harness"
	"github.com/jubatus/jubatus-go/integration/testkit/goal"
)

// Pages cost a server little, however many are open.
func BenchmarkGoalManyPages(b *testing.B) {
	const pages, seconds = 200, 5
	g := harness.StartGroup(b, harness.StartEmbedded(b).Location, harness.ClusterConfig, 3, "-s", "1", "-i", "0")
	s := g.Servers[0]
	measure := func() float64 {
		before := harness.CPU(b, s.Process.Pid)
		time.Sleep(seconds * time.Second)
		return harness.CPU(b, s.Process.Pid).Since(before).Total().Seconds() / seconds
	}
	for _, state := range []string{"idle", "mixing"} {
		if state == "mixing" {
			c := g.Proxy.Dial(b)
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
					c.CallArgs(b.Context(), "train", g.Name, []any{[]any{"a", datum}}) //nolint:errcheck // only the load matters
				}
			}()
		}
		alone := measure()
		b.Run(state, func(b *testing.B) {
			var received atomic.Int64
			for range pages {
				events := harness.Subscribe(b, s.Addr)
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

// 200 open pages cost a server less than 2 % of a core, even if all of them show
// the model and ask for it as often as they may.
func BenchmarkGoalOpenPages(b *testing.B) {
	const pages, share, every = 200, 0.02, 5
	g := harness.StartGroup(b, harness.StartEmbedded(b).Location, harness.ReadFile(b, "docs/examples/classifier/arow.json"), 3)
	s := g.Servers[0]
	ctx, stop := context.WithCancel(b.Context())
	var open sync.WaitGroup
	defer open.Wait()
	defer stop()
	client := &http.Client{Transport: &http.Transport{MaxIdleConnsPerHost: pages}}
	defer client.CloseIdleConnections()
	get := func(path, name, value string) *http.Response {
		r, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+s.Addr+path, nil)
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
			case <-time.After(harness.Timeout):
				b.Fatal("the pages receive nothing")
			}
		}
	}
	receive(6 * pages) // the first events and evaluations are larger
	before, began := harness.CPU(b, s.Process.Pid), time.Now()
	receive(10 * pages)
	used := harness.CPU(b, s.Process.Pid).Since(before).Total()
	goal.Share(b, "of a core for a server with 200 pages that show its model", used.Seconds()/time.Since(began).Seconds(), share)
}
