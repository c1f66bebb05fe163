package proxy

import (
	"bytes"
	"context"
	"slices"
	"time"

	"github.com/jubatus/jubatus-go/internal/cluster/wanted"
	"github.com/jubatus/jubatus-go/internal/wire/issuer"
	"github.com/jubatus/jubatus-go/learner/service"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// This file forwards the calls for a name that has a challenger, or whose cluster has another name. Each update
// that has succeeded is copied to the other model.

// copied reports whether the calls of a method are copied: updates, and clear, so that no promotion brings back
// what was cleared.
func copied(m *service.Method) bool { return m.Role == service.Write || m.Name == "clear" }

// forwardPair starts a call for the name of a pair. key is as in address.
func (p *Proxy) forwardPair(ctx context.Context, req *rpc.Request, reply replier, m served, pair *wanted.Pair, key []byte) {
	answers, params := pair.Current, req.Params
	if pair.Trial != "" && copied(m.Method) {
		u := &update{client: reply, m: m, to: p.mirrors.of(pair, pair.Challenger)}
		if m.Routing != service.Issuer {
			u.params = renamed(params, pair.Challenger)
		} else if asking, label, err := issuer.AskDatum(params); err == nil {
			if !p.issued(ctx, req.Batch, pair.Type, pair.Current, key) && p.issued(ctx, req.Batch, pair.Type, pair.Challenger, key) {
				answers, u.to = pair.Challenger, p.mirrors.of(pair, pair.Current) // the prediction is from before a promotion
			}
			params, u.label = asking, bytes.Clone(label)
		}
		reply = u
	}
	if answers != pair.Name {
		params = renamed(params, answers)
	}
	p.start(ctx, req.Batch, outgoing{m, params, key, req.Conn, time.Now().Add(p.opt.InterconnectTimeout)}, p.named(pair.Type, answers), reply)
}

// issued reports whether an active server of a cluster has issued an id.
func (p *Proxy) issued(ctx context.Context, b *rpc.Batch, typ, name string, id []byte) bool {
	c := p.named(typ, name)
	_, err := findIssuer(name, c.actives(ctx, b), c.roster.Load(), id)
	return err == nil
}

// update is a client's call that is copied if it succeeds.
type update struct {
	client replier
	m      served
	to     *mirror
	params []byte // of the copy, unless that is a label
	label  []byte // whose copy is a call of train

	deadline time.Time // of the copy
}

// Send implements replier.
func (u *update) Send(b *rpc.Batch, result []byte) {
	if u.label != nil {
		var datum []byte
		if datum, result = issuer.SplitDatum(result); datum != nil {
			u.m = u.to.p.methods[slices.IndexFunc(u.to.p.methods, func(m served) bool { return m.of == u.m.of && m.Name == "train" })]
			head := mpack.AppendRaw(mpack.AppendArrayHeader(nil, 2), u.to.cluster)
			u.params = slices.Concat(mpack.AppendArrayHeader(mpack.AppendArrayHeader(head, 1), 2), u.label, datum)
		}
	}
	client := u.client
	u.to.add(u) // first, so that the copies of a client's successive calls keep their order
	client.Send(b, result)
}

// Fail implements replier.
func (u *update) Fail(b *rpc.Batch, err error) { u.client.Fail(b, err) }
