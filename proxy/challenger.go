package proxy

import (
	"bytes"
	"context"
	"errors"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/jubatus/jubatus-go/coord/records/wanted"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/mpack"
	"github.com/jubatus/jubatus-go/rpc/outcome"
	"github.com/jubatus/jubatus-go/rpc/service"
	"github.com/jubatus/jubatus-go/rpc/wire/positions"
	"github.com/jubatus/jubatus-go/rpc/wire/trial"
)

// This file forwards the calls for a model that has a challenger (a candidate to replace it), or that runs in a cluster
// whose name differs from the model's. Each successful update is copied to the one of the two models that did not
// execute it. Predictions are copied too, so that a label which arrives later scores both models on the same datum.

// isMirroredToChallenger reports whether calls of m are also sent to a challenger. That includes clear, so that a
// promotion cannot bring back what was cleared.
func isMirroredToChallenger(m *service.Method) bool {
	return m.Role == service.Write || m.Name == "clear" || m.Name == "predict"
}

// forwardToModelOrChallenger routes and sends a client's call for a model that has a challenger, or that runs in its
// alternate cluster, whose name is the model's name followed by "@2". key is the call's routing key.
func (p *Proxy) forwardToModelOrChallenger(ctx context.Context, req *rpc.Request, reply replier, m forwardedMethod, pair *wanted.Pair, key []byte) {
	r := outgoingCall{m: m, params: req.Params, key: key, conn: req.Source, deadline: time.Now().Add(p.opt.InterconnectTimeout)}
	if pair.Trial == "" || !isMirroredToChallenger(m.Method) {
		if pair.Current != pair.Name {
			r.params = withClusterName(r.params, pair.Current)
		}
		p.startCall(ctx, req.Batch, r, p.clusterNamed(pair.Type, pair.Current), reply)
		return
	}
	o := &mirroredClientCall{client: reply, outgoingCall: r, comparison: p.comparisons.getOrStart(pair), executingCluster: pair.Current, seed: rand.Uint64()}
	o.params, o.key = withClusterName(r.params, pair.Challenger), bytes.Clone(key)
	if m.Routing == service.Issuer && !p.isPredictionFromCluster(ctx, req.Batch, pair.Type, pair.Current, key) && p.isPredictionFromCluster(ctx, req.Batch, pair.Type, pair.Challenger, key) {
		// The prediction's id comes from the challenger, which was the current model at that time. So the challenger
		// must execute the call.
		o.executingCluster = pair.Challenger
	}
	o.forwardToExecutingCluster(ctx, req.Batch)
}

// isPredictionFromCluster reports whether id comes from a prediction or choice that an active server of the cluster
// typ/name has made.
func (p *Proxy) isPredictionFromCluster(ctx context.Context, b *rpc.Batch, typ, name string, id []byte) bool {
	c := p.clusterNamed(typ, name)
	_, err := findServerByPredictionID(name, c.activeBackends(ctx, b), c.roster.Load(), id)
	return err == nil
}

// mirroredClientCall is a client's call for a model that has a challenger. One of the two models executes it, and if
// that succeeds, the other gets a copy. The cluster name in the field params has already been changed to that of the
// challenger's cluster.
type mirroredClientCall struct {
	outgoingCall
	client     replier
	comparison *modelComparison

	// executingCluster is the cluster that executes the call and answers the client.
	executingCluster string

	// seed makes both models score the same random sample of the call's examples, so that their scores can be compared.
	seed uint64

	// wantsReport is set if the call asks the server for a trial.Report, which has the model's scores for the call's
	// examples.
	wantsReport bool

	// labelRefusal is the error with which the cluster that was asked first has refused a label, or nil.
	labelRefusal error
}

// mirrorOfOtherModel returns the queue of copies for the model that does not execute the call.
func (o *mirroredClientCall) mirrorOfOtherModel() *trafficMirror {
	return o.comparison.mirrors[1-wanted.Side(o.executingCluster)]
}

func (o *mirroredClientCall) forwardToExecutingCluster(ctx context.Context, b *rpc.Batch) {
	r := o.outgoingCall
	r.params = withClusterName(o.params, o.executingCluster)
	// Ask for a trial.Report only if it is needed: scoring the examples delays the client, and is useless if the other
	// model will not score them too. A call of label always needs the report, which contains the datum for the other
	// model.
	o.wantsReport = o.m.Name == "label" || o.m.Name == "train" && !o.mirrorOfOtherModel().isStalled(time.Now())
	if o.wantsReport {
		r.params = trial.Request{Seed: o.seed, Limit: trial.MaxExamples}.AddTo(r.params)
	}
	p := o.comparison.p
	p.startCall(ctx, b, r, p.clusterNamed(o.m.table.Type, o.executingCluster), o)
}

// Send implements replier. It queues a copy of the call for the other model, and passes result on to the client.
func (o *mirroredClientCall) Send(b *rpc.Batch, result []byte) {
	c := &mirroredCallCopy{m: o.m, params: o.params, conn: o.conn}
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
		c.m, c.params = o.trainCallFromLabelCall(c.originalReport.Datum)
	}

	// Queue the copy before replying, so that the copies of a client's successive calls keep their order.
	o.mirrorOfOtherModel().enqueue(c)
	o.client.Send(b, result)
}

// trainCallFromLabelCall converts the client's call of label into a call of train with datum, because the other model
// may not have the prediction that the label refers to. params is nil if datum is nil.
func (o *mirroredClientCall) trainCallFromLabelCall(datum []byte) (m forwardedMethod, params []byte) {
	methods := o.comparison.p.methods
	m = methods[slices.IndexFunc(methods, func(m forwardedMethod) bool { return m.table == o.m.table && m.Name == "train" })]
	if datum == nil {
		return m, nil
	}
	r := mpack.NewReader(o.params)
	d := mpack.Decode(&r)
	d.Array()
	d.Skip()
	d.Skip()
	params = mpack.AppendRaw(mpack.AppendArrayHeader(nil, 2), o.mirrorOfOtherModel().cluster)
	params = slices.Concat(mpack.AppendArrayHeader(mpack.AppendArrayHeader(params, 1), 2), mpack.Read(d, (*mpack.Reader).Object), datum)
	return m, trial.Request{Limit: 1, ID: o.key}.AddTo(params)
}

// Fail implements replier. If the call is a label for a prediction that the model does not know, Fail retries it on the
// other model, which may have that prediction. Otherwise, it passes the error on to the client.
func (o *mirroredClientCall) Fail(b *rpc.Batch, err error) {
	p := o.comparison.p
	switch {
	case o.m.Routing != service.Issuer:
	case o.labelRefusal == nil && isUnknownIDError(err):
		o.labelRefusal, o.executingCluster = err, o.mirrorOfOtherModel().cluster
		if p.spawn(func() { o.forwardToExecutingCluster(p.ctx, nil) }) {
			return
		}
	case o.labelRefusal != nil && !errors.Is(o.labelRefusal, errIssuerLeft) && isLabelRefused(err):
		// Both models have refused the label. Return the error of the model that was asked first, which is the more
		// informative one.
		err = o.labelRefusal
	}
	o.client.Fail(b, err)
}

// isLabelRefused reports whether err means that a model has certainly not taken a label.
func isLabelRefused(err error) bool {
	return isUnknownIDError(err) || outcome.OfText(err.Error()).Effect == outcome.NoEffect
}
