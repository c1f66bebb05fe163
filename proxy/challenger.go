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

// copied reports whether the calls of a method are copied. Those of clear are, so that no promotion brings back
// what was cleared.
func copied(m *service.Method) bool {
	return m.Role == service.Write || m.Name == "clear" || m.Name == "predict"
}

// forwardPair starts a call for the name of a pair. key is as in address.
func (p *Proxy) forwardPair(ctx context.Context, req *rpc.Request, reply replier, m served, pair *wanted.Pair, key []byte) {
	r := outgoing{m: m, params: req.Params, key: key, conn: req.Conn, deadline: time.Now().Add(p.opt.InterconnectTimeout)}
	if pair.Trial == "" || !copied(m.Method) {
		if pair.Current != pair.Name {
			r.params = renamed(r.params, pair.Current)
		}
		p.start(ctx, req.Batch, r, p.named(pair.Type, pair.Current), reply)
		return
	}
	o := &original{client: reply, outgoing: r, contest: p.contests.of(pair), answers: pair.Current, seed: rand.Uint64()}
	o.params, o.key = renamed(r.params, pair.Challenger), bytes.Clone(key)
	if m.Routing == service.Issuer && !p.issued(ctx, req.Batch, pair.Type, pair.Current, key) && p.issued(ctx, req.Batch, pair.Type, pair.Challenger, key) {
		o.answers = pair.Challenger // the prediction is from before a promotion
	}
	o.start(ctx, req.Batch)
}

// issued reports whether an active server of a cluster has issued an id.
func (p *Proxy) issued(ctx context.Context, b *rpc.Batch, typ, name string, id []byte) bool {
	c := p.named(typ, name)
	_, err := findIssuer(name, c.actives(ctx, b), c.roster.Load(), id)
	return err == nil
}

// original is a client's call that is copied if it succeeds. Its params have the name of the challenger.
type original struct {
	outgoing
	client   replier
	contest  *contest
	answers  string // the cluster that executes it
	seed     uint64 // of the trial.Request
	reported bool   // whether it has one
	lacking  error  // why the other cluster has refused a label, if it was asked first
}

// other returns the mirror for the copy.
func (o *original) other() *mirror { return o.contest.mirrors[1-wanted.Side(o.answers)] }

func (o *original) start(ctx context.Context, b *rpc.Batch) {
	r := o.outgoing
	r.params = renamed(o.params, o.answers)
	// No client waits for answers that would have no partner. The copy of a label needs the datum in any case.
	o.reported = o.m.Name == "label" || o.m.Name == "train" && !o.other().stalled(time.Now())
	if o.reported {
		r.params = trial.Request{Seed: o.seed, Limit: trial.MaxExamples}.AddTo(r.params)
	}
	p := o.contest.p
	p.start(ctx, b, r, p.named(o.m.of.Type, o.answers), o)
}

// Send implements replier.
func (o *original) Send(b *rpc.Batch, result []byte) {
	c := &duplicate{m: o.m, params: o.params}
	if o.m.Routing == service.Random && o.key != nil {
		positions.Uncheck(o.params)
		c.affinity = o.key
	}
	if o.reported {
		c.first, result = trial.Split(bytes.Clone(result))
	}
	switch o.m.Name {
	case "train":
		if n := len(c.first.Scores); n > 0 {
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
		c.m, c.params = o.asTrain(c.first.Datum)
	}
	o.other().add(c) // first, so that the copies of a client's successive calls keep their order
	o.client.Send(b, result)
}

// asTrain returns the copy of a label. It has the datum, because the other model may lack the prediction. Without a
// datum, it has no params.
func (o *original) asTrain(datum []byte) (m served, params []byte) {
	methods := o.contest.p.methods
	m = methods[slices.IndexFunc(methods, func(m served) bool { return m.of == o.m.of && m.Name == "train" })]
	if datum == nil {
		return m, nil
	}
	r := mpack.NewReader(o.params)
	d := mpack.Decode(&r)
	d.Array()
	d.Skip()
	d.Skip()
	params = mpack.AppendRaw(mpack.AppendArrayHeader(nil, 2), o.other().cluster)
	params = slices.Concat(mpack.AppendArrayHeader(mpack.AppendArrayHeader(params, 1), 2), mpack.Read(d, (*mpack.Reader).Object), datum)
	return m, trial.Request{Limit: 1, ID: o.key}.AddTo(params)
}

// Fail implements replier. A label that one model does not know goes to the other, which may have issued or inherited its id.
func (o *original) Fail(b *rpc.Batch, err error) {
	p := o.contest.p
	switch {
	case o.m.Routing != service.Issuer:
	case o.lacking == nil && lacksID(err):
		o.lacking, o.answers = err, o.other().cluster
		if p.spawn(func() { o.start(p.ctx, nil) }) {
			return
		}
	case o.lacking != nil && !errors.Is(o.lacking, errIssuerLeft) && (lacksID(err) || outcome.OfText(err.Error()).Effect == outcome.NoEffect):
		err = o.lacking // which is the answer of the issuer
	}
	o.client.Fail(b, err)
}
