package proxy

import (
	"bytes"
	"context"
	"maps"
	"sync"
	"time"

	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/wire/optional"
)

// A column's skew is a warning that its values in queries differ from those in the examples. Any server can list the
// columns, but each knows only the skew of the queries that it has answered. A call of get_columns that asks for skew
// therefore goes to all healthy servers. Unlike a broadcast, it succeeds if any of them answers.
//
// The columns are taken from the server that has learned the most, because an idle server lacks the examples since the
// last MIX.

// skewGatherTimeout is how long a call of get_columns that goes to several servers waits for the others after the first
// has answered.
const skewGatherTimeout = 250 * time.Millisecond

// gatherColumnSkew sends r to all healthy servers and merges their answers, if r is a call of get_columns that asks for
// skew: how the columns' values in queries differ from those in the examples. It reports false, and does nothing, for
// other calls or if fewer than two servers are healthy.
func (p *Proxy) gatherColumnSkew(ctx context.Context, b *rpc.Batch, r outgoingCall, to *cluster, reply replier) bool {
	if r.m.Name != "get_columns" || r.server != nil {
		return false
	}
	if list, wanted := optional.WantsSkew(r.params); !wanted || len(list) > 0 {
		return false
	}

	var servers []*backend
	for _, server := range to.activeBackends(ctx, b) {
		if server.healthForRouting() == healthy {
			servers = append(servers, server)
		}
	}
	if len(servers) < 2 {
		return false
	}

	g := &columnSkewMerger{client: reply, pendingServers: len(servers), skew: map[string]string{}}
	for _, r.server = range servers {
		p.startCall(ctx, b, r, to, g)
	}
	return true
}

// columnSkewMerger collects the servers' answers to get_columns, and replies to the client with the merged one.
type columnSkewMerger struct {
	mu sync.Mutex

	// client receives the merged reply. It is set to nil once the reply has been sent.
	client         replier
	pendingServers int

	// fullestResult is the result of the server that has counted the most values, and fullestValueCount is that count.
	fullestResult     []byte
	fullestValueCount uint64

	// timer ends the wait for further answers. It starts with the first valid result.
	timer *time.Timer
	skew  map[string]string
}

// Send implements replier. It merges one server's result, and replies to the client after the last server's.
func (g *columnSkewMerger) Send(b *rpc.Batch, result []byte) {
	skew, err := optional.ReadSkew(result)
	if err != nil {
		g.Fail(b, errNoResult)
		return
	}
	values, err := optional.CountValues(result)
	if err != nil {
		g.Fail(b, errNoResult)
		return
	}

	g.mu.Lock()
	defer g.mu.Unlock()
	maps.Copy(g.skew, skew)
	first := g.fullestResult == nil
	if first {
		g.timer = time.AfterFunc(skewGatherTimeout, g.replyOnTimeout)
	}
	if first || values > g.fullestValueCount {
		g.fullestResult, g.fullestValueCount = bytes.Clone(result), values
	}

	g.pendingServers--
	if g.pendingServers == 0 {
		g.sendMergedResult(b)
	}
}

// Fail implements replier. The client gets err only if all servers have failed.
func (g *columnSkewMerger) Fail(b *rpc.Batch, err error) {
	g.mu.Lock()
	defer g.mu.Unlock()

	g.pendingServers--
	switch {
	case g.pendingServers > 0:
	case g.fullestResult == nil:
		g.client.Fail(b, err)
	default:
		g.sendMergedResult(b)
	}
}

func (g *columnSkewMerger) replyOnTimeout() {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.sendMergedResult(nil)
}

// sendMergedResult sends the client g.fullestResult, with the skew that all servers have reported merged in. It does
// nothing if the client already has its reply. The caller holds the lock.
func (g *columnSkewMerger) sendMergedResult(b *rpc.Batch) {
	if g.client == nil {
		return
	}

	g.timer.Stop()

	// This cannot fail, because Send has already parsed g.fullestResult.
	merged, _ := optional.AppendWithSkew(nil, g.fullestResult, g.skew)
	g.client.Send(b, merged)
	g.client = nil
}
