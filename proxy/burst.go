package proxy

import (
	"bytes"
	"context"
	"slices"

	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/outcome"
	"github.com/jubatus/jubatus-go/rpc/service"
	"github.com/jubatus/jubatus-go/rpc/wire/workload"
)

// This file routes the calls of a burst detector whose servers all report that it has a learning server.
//
// If all servers count each document, MIX can only keep the highest count, which lacks documents once every server has missed
// some. So only the learning server counts them, and MIX adds up the counts. Queries follow, because it has the latest ones.

// preferLearningServerForBurst returns the call and the replier that take the place of r and reply.
func (p *Proxy) preferLearningServerForBurst(
	ctx context.Context, b *rpc.Batch, r outgoingCall, target *cluster, reply replier,
) (outgoingCall, replier) {
	if target.typ != "burst" || r.toAllServers {
		return r, reply
	}
	adds, queries := r.m.Name == "add_documents", r.m.class == workload.Query
	if !adds && !queries || !target.reportsLearningServer(ctx, b) {
		return r, reply
	}

	if queries {
		anyServer := *r.m.Method
		anyServer.Routing, anyServer.Aggregation = service.Random, service.Pass
		r.m.Method, r.key = &anyServer, nil
		return r, reply
	}

	broadcast := r
	broadcast.params, broadcast.toAllServers = bytes.Clone(r.params), true
	r.m = p.methods[slices.IndexFunc(p.methods, func(m forwardedMethod) bool { return m.Name == "count_documents" })]
	return r, &documentsReplier{replier: reply, target: target, broadcast: broadcast}
}

// reportsLearningServer reports whether the cluster's servers have been asked, and none needs its calls to be spread.
func (c *cluster) reportsLearningServer(ctx context.Context, b *rpc.Batch) bool {
	if len(c.activeBackends(ctx, b)) == 0 {
		return false
	}
	d := c.currentLoadEstimate(ctx, b)
	return !d.surveyedAt.IsZero() && !d.alwaysSpread
}

// documentsReplier sends documents to all servers after all if one server cannot count them alone. That happens if the
// servers were replaced after their last reports.
type documentsReplier struct {
	replier
	target    *cluster
	broadcast outgoingCall
}

// Fail implements replier.
func (r *documentsReplier) Fail(b *rpc.Batch, err error) {
	// The error is the one for the client, which only has the text of the server's.
	if !outcome.Has(outcome.OfText(err.Error()), outcome.NoMethod, outcome.ProxyNoMethod) {
		r.replier.Fail(b, err)
		return
	}
	p := r.target.p
	p.startCall(p.ctx, b, r.broadcast, r.target, r.replier)
}
