package proxy

import (
	"bytes"
	"context"
	"sync/atomic"

	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/mpack"
	"github.com/jubatus/jubatus-go/rpc/wire/attemptid"
)

// A server stores each prediction until its label arrives. This file discards the duplicates that hedges and retries
// leave on servers; see package attemptid.

// predictionAttemptIDs has the id by which servers can discard the duplicate predictions of a hedged or retried call of
// predict. It is zero for other calls.
type predictionAttemptIDs struct {
	// id is the id in the call's params, which is that of its first attempt.
	id       attemptid.ID
	attempts atomic.Uint32
}

// assignPredictionID gives a call of predict an attempt id, by which duplicate predictions from retries and hedges can
// be discarded. It keeps an id that the client has sent.
func (c *call) assignPredictionID() {
	// The copy of a call for a challenger (a candidate to replace the model) needs no attempt id, which only serves to
	// discard duplicate predictions. A challenger stores each prediction only once, and does not learn the default
	// label from a prediction whose label never arrives.
	_, isCopy := c.reply.(*mirroredCallCopy)
	if c.m.Name != attemptid.Predict || isCopy {
		return
	}

	// A client's attempt id would follow the cluster's name and the datum, so look for one only if params has at least
	// three elements. 0x93 is MessagePack's header for an array of three.
	const shortHeaderOfThree = 0x93
	var id attemptid.ID
	if c.params[0] >= shortHeaderOfThree {
		id = attemptid.In(c.params)
	}
	if id == 0 {
		var added bool
		id = attemptid.New()
		if c.params, added = id.AddTo(c.params); !added {
			return
		}
	}

	c.prediction.id = id.Numbered(1)
	c.prediction.id.Replace(c.params)
	c.prediction.attempts.Store(0)
}

// paramsWithAttemptID returns the params for the attempt a. Each attempt of predict that may be executed gets an id of
// its own, so that its prediction can be discarded while those of other attempts stay.
func (c *call) paramsWithAttemptID(a *attempt) []byte {
	if c.prediction.id == 0 {
		return c.params
	}

	if a.id == 0 {
		number := min(c.prediction.attempts.Add(1), attemptid.MaxNumber)
		a.id = c.prediction.id.Numbered(uint8(number))
	}
	if a.id == c.prediction.id {
		return c.params
	}

	// Change a copy, because other attempts may be reading c.params.
	params := bytes.Clone(c.params)
	a.id.Replace(params)
	return params
}

// discardPrediction tells the server of the attempt a that no client has received its prediction. It does nothing for
// methods other than predict.
func (c *call) discardPrediction(a *attempt) {
	// Attempts are numbered only up to attemptid.MaxNumber, so all further attempts share the id with that number.
	// Never discard that id, because the prediction that the client gets may have it too.
	lastNumber := a.id == a.id.Numbered(attemptid.MaxNumber)
	if a.id != 0 && !lastNumber {
		c.p.discards.Add(attemptid.Destination{Addr: a.server.addr, Model: c.cluster.name}, a.id)
	}
	a.id = 0
}

// discardPredictionOnAllServers forwards a client's request to discard predictions to all active servers, because the
// client does not know which of them has the predictions. It replies without waiting for the servers.
func (p *Proxy) discardPredictionOnAllServers(ctx context.Context, b *rpc.Batch, params []byte, to *cluster, reply replier) {
	ids, err := attemptid.ReadParams(params)
	if err != nil {
		reply.Fail(b, rpc.ErrArgument)
		return
	}
	actives := to.activeBackends(ctx, b)
	if len(actives) == 0 {
		reply.Fail(b, errNoServer([]byte(to.name)))
		return
	}

	for _, server := range actives {
		p.discards.Add(attemptid.Destination{Addr: server.addr, Model: to.name}, ids...)
	}
	reply.Send(b, mpack.AppendNil(nil))
}

// sendDiscardPrediction asks the server at addr to discard the predictions whose attempt ids are in params. The server
// may delay its answer, so the call does not use the connections for queries.
func (p *Proxy) sendDiscardPrediction(ctx context.Context, addr string, params []byte) error {
	ctx, cancel := context.WithTimeout(ctx, p.opt.InterconnectTimeout)
	defer cancel()
	_, err := p.commitPool.Call(ctx, addr, 0, attemptid.Discard.Name, params)
	return err
}
