package proxy

import (
	"bytes"
	"context"
	"errors"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/jubatus/jubatus-go/internal/cluster/wanted"
	"github.com/jubatus/jubatus-go/internal/wire/outcome"
	"github.com/jubatus/jubatus-go/internal/wire/positions"
	"github.com/jubatus/jubatus-go/internal/wire/trial"
	"github.com/jubatus/jubatus-go/learner/service"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/mpack"
)

// This file forwards the calls for a name that has a challenger, or whose cluster has another name. Each update
// that has succeeded is copied to the other model. So are predictions, whose labels then test both models alike.

// isCopiedToChallenger reports whether the calls of a method are copied. Those of clear are, so that no promotion brings back
// what was cleared.
func isCopiedToChallenger(m *service.Method) bool {
	return m.Role == service.Write || m.Name == "clear" || m.Name == "predict"
}

// forwardPair starts a call for the name of a pair. key is as in address.
func (p *Proxy) forwardPair(ctx context.Context, req *rpc.Request, reply replier, m forwardedMethod, pair *wanted.Pair, key []byte) {
	r := outgoing{m: m, params: req.Params, key: key, conn: req.Conn, deadline: time.Now().Add(p.opt.InterconnectTimeout)}
	if pair.Trial == "" || !isCopiedToChallenger(m.Method) {
		if pair.Current != pair.Name {
			r.params = withClusterName(r.params, pair.Current)
		}
		p.start(ctx, req.Batch, r, p.clusterNamed(pair.Type, pair.Current), reply)
		return
	}
	o := &originalCall{client: reply, outgoing: r, contest: p.contests.getOrStart(pair), executor: pair.Current, seed: rand.Uint64()}
	o.params, o.key = withClusterName(r.params, pair.Challenger), bytes.Clone(key)
	if m.Routing == service.Issuer && !p.hasIssued(ctx, req.Batch, pair.Type, pair.Current, key) && p.hasIssued(ctx, req.Batch, pair.Type, pair.Challenger, key) {
		o.executor = pair.Challenger // the prediction is from before a promotion
	}
	o.start(ctx, req.Batch)
}

// hasIssued reports whether an active server of a cluster has issued an id.
func (p *Proxy) hasIssued(ctx context.Context, b *rpc.Batch, typ, name string, id []byte) bool {
	c := p.clusterNamed(typ, name)
	_, err := findIssuer(name, c.actives(ctx, b), c.roster.Load(), id)
	return err == nil
}

// originalCall is a client's call that is copied if it succeeds. Its params have the name of the challenger.
type originalCall struct {
	outgoing
	client       replier
	contest      *contest
	executor     string // the cluster that executes it
	seed         uint64 // of the trial.Request
	wantsReport  bool   // whether it has one
	labelRefusal error  // why the other cluster has refused a label, if it was asked first
}

// otherMirror returns the mirror for the copy.
func (o *originalCall) otherMirror() *mirror { return o.contest.mirrors[1-wanted.Side(o.executor)] }

func (o *originalCall) start(ctx context.Context, b *rpc.Batch) {
	r := o.outgoing
	r.params = withClusterName(o.params, o.executor)
	// No client waits for answers that would have no partner. The copy of a label needs the datum in any case.
	o.wantsReport = o.m.Name == "label" || o.m.Name == "train" && !o.otherMirror().isStalled(time.Now())
	if o.wantsReport {
		r.params = trial.Request{Seed: o.seed, Limit: trial.MaxExamples}.AddTo(r.params)
	}
	p := o.contest.p
	p.start(ctx, b, r, p.clusterNamed(o.m.table.Type, o.executor), o)
}

// Send implements replier.
func (o *originalCall) Send(b *rpc.Batch, result []byte) {
	c := &copiedCall{m: o.m, params: o.params}
	if o.m.Routing == service.Random && o.key != nil {
		positions.Uncheck(o.params)
		c.affinity = o.key
	}
	if o.wantsReport {
		c.originalReport, result = trial.Split(bytes.Clone(result))
	}
	switch o.m.Name {
	case "train":
		if n := len(c.originalReport.Scores); n > 0 {
			c.params = trial.Request{Seed: o.seed, Limit: uint32(n)}.AddTo(o.params)
		}
	case "predict":
		prediction := mpack.NewReader(result)
		d := mpack.Decode(&prediction)
		d.Array()
		c.id = bytes.Clone(d.Raw())
		c.params = trial.Request{ID: c.id}.AddTo(o.params)
	case "label":
		c.id = o.key
		c.m, c.params = o.asTrain(c.originalReport.Datum)
	}
	o.otherMirror().enqueue(c) // first, so that the copies of a client's successive calls keep their order
	o.client.Send(b, result)
}

// asTrain returns the copy of a label. It has the datum, because the other model may lack the prediction. Without a
// datum, it has no params.
func (o *originalCall) asTrain(datum []byte) (m forwardedMethod, params []byte) {
	methods := o.contest.p.methods
	m = methods[slices.IndexFunc(methods, func(m forwardedMethod) bool { return m.table == o.m.table && m.Name == "train" })]
	if datum == nil {
		return m, nil
	}
	r := mpack.NewReader(o.params)
	d := mpack.Decode(&r)
	d.Array()
	d.Skip()
	d.Skip()
	params = mpack.AppendRaw(mpack.AppendArrayHeader(nil, 2), o.otherMirror().cluster)
	params = slices.Concat(mpack.AppendArrayHeader(mpack.AppendArrayHeader(params, 1), 2), mpack.Read(d, (*mpack.Reader).Object), datum)
	return m, trial.Request{Limit: 1, ID: o.key}.AddTo(params)
}

// Fail implements replier. A label that one model does not know goes to the other, which may have issued or inherited its id.
func (o *originalCall) Fail(b *rpc.Batch, err error) {
	p := o.contest.p
	switch {
	case o.m.Routing != service.Issuer:
	case o.labelRefusal == nil && lacksID(err):
		o.labelRefusal, o.executor = err, o.otherMirror().cluster
		if p.spawn(func() { o.start(p.ctx, nil) }) {
			return
		}
	case o.labelRefusal != nil && !errors.Is(o.labelRefusal, errIssuerLeft) && (lacksID(err) || outcome.OfText(err.Error()).Effect == outcome.NoEffect):
		err = o.labelRefusal // which is the answer of the issuer
	}
	o.client.Fail(b, err)
}
