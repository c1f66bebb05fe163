package proxy

import (
	"context"
	"net"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/jubatus/jubatus-go/integration/testkit/nettest"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/access/cert"
)

// Callers arrive three times as fast as the server can answer, and leave after a while. Most of its work is still of use, and
// another model does not wait.
func TestOverload(t *testing.T) {
	nettest.Simulate(t, func(t *testing.T) {
		const duration, patience = 10 * time.Second, time.Second
		p, _, servers, view := setup(t, "classifier", 2, func(o *Options) { o.Threads = 1 })
		view.set("classifier", "busy", servers[0].id)
		view.set("classifier", "quiet", servers[1].id)
		servers[0].works()

		var answered atomic.Int64
		var callers sync.WaitGroup
		for began := time.Now(); time.Since(began) < duration; time.Sleep(work / 3) {
			callers.Go(func() {
				if classifyWithin(t, p, "busy", patience) {
					answered.Add(1)
				}
			})
		}
		share := float64(answered.Load()) / float64(duration/work)
		if share < 0.7 {
			t.Errorf("%.2f of the server's capacity was answered in time", share)
		}
		if !classifyWithin(t, p, "quiet", time.Millisecond) {
			t.Error("another model's query has waited")
		}

		callers.Wait()
		time.Sleep(time.Second)
		if !classifyWithin(t, p, "busy", work+time.Millisecond) {
			t.Error("a query has waited after the overload")
		}
	})
}

// classifyWithin reports whether a query is answered in time. It calls as an HTTP handler does, because the end of a
// simulated connection cannot be seen without reading it.
func classifyWithin(t *testing.T, p *Proxy, model string, patience time.Duration) bool {
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	params, err := rpc.AppendArgs(nil, model, []any{})
	if err != nil {
		t.Error(err)
	}

	_, err = p.server.Execute(ctx, &net.TCPAddr{}, cert.Caller{Role: "read"}, "classify", params)
	return err == nil && ctx.Err() == nil
}
