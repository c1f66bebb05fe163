package gateways

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/jubatus/jubatus-go/internal/wait"
	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/limits/overload"
	"github.com/jubatus/jubatus-go/rpc/mpack"
	"github.com/jubatus/jubatus-go/rpc/wire/attemptid"
)

// Call calls a method with encoded arguments. It tries each gateway at most once, for as long as its errors are Retryable.
func (c *Client) Call(ctx context.Context, method string, params []byte, idempotent bool) ([]byte, error) {
	r := request{method: method, params: params, idempotent: idempotent}
	if _, limited := ctx.Deadline(); limited && idempotent {
		return c.callInTurn(ctx, r)
	}
	return c.call(ctx, r)
}

// callInTurn holds back a query while most of its model's queries time out. A gateway cannot do that for callers
// that share a connection: it answers them in order, and does not see one of them leave.
func (c *Client) callInTurn(ctx context.Context, r request) ([]byte, error) {
	model := overload.Key(modelName(r.params))
	ticket := c.gate.Enter(model)
	defer func() { c.gate.End(model, ticket, errors.Is(ctx.Err(), context.DeadlineExceeded)) }()

	if ticket == nil {
		return c.call(ctx, r)
	}
	select {
	case <-ticket.Admitted:
		return c.call(ctx, r)
	case <-ctx.Done():
	}

	c.gate.Skip(ticket)
	if errors.Is(ctx.Err(), context.DeadlineExceeded) {
		return nil, &rpc.CallError{Kind: rpc.ErrTimeout}
	}
	return nil, &rpc.CallError{Kind: ctx.Err()}
}

// request is a call, with the gateways that have been tried for it.
type request struct {
	method     string
	params     []byte
	idempotent bool

	tried []*gateway
	hedge bool // whether the request is a hedge of a slow attempt; it gets no hedge of its own
	// answered receives the id of the attempt whose prediction is the result. It is only set for a hedge.
	answered *attemptid.ID
}

func (c *Client) call(ctx context.Context, r request) ([]byte, error) {
	in, preferred := c.laneFor(r)
	g, err := c.choose(ctx, r.tried, r.idempotent, preferred)
	if err != nil {
		return nil, err
	}
	return c.send(r, g, in).complete(ctx)
}

// laneFor returns the lane of a request, and the gateway to prefer if it is as healthy as any, or nil.
//
// An update goes to the gateway of the previous update, unless that update is still running. So does a prediction of an otherwise
// idle client, because its server will get its label.
func (c *Client) laneFor(r request) (lane, *gateway) {
	if r.idempotent && r.method != attemptid.Predict {
		return queryLane, nil
	}

	c.mu.Lock()
	defer c.mu.Unlock()
	previous := c.updated
	isBusy := func(g *gateway) bool { return len(g.leases) > 0 }
	switch {
	case r.idempotent && previous != nil && !slices.ContainsFunc(c.all, isBusy):
		return followerLane, previous
	case r.idempotent:
		return queryLane, nil
	case previous != nil && slices.Max(previous.updates[:]) > 0:
		return updateLane, nil
	}
	return updateLane, previous
}

// attempt is one try of a request at one gateway.
type attempt struct {
	request
	client  *Client
	gateway *gateway
	id      attemptid.ID // 0 unless the call is a prediction that may have to be discarded

	lease   *Lease
	pending *rpc.Pending
	unsent  error // why pending is nil
	overdue bool  // whether the attempt needs a hedge at once
	failed  bool  // the gateway has failed, or lost against the hedge
}

// send begins an attempt on a connection of a lane.
func (c *Client) send(r request, g *gateway, in lane) *attempt {
	r.tried = append(slices.Clip(r.tried), g)
	a := &attempt{request: r, client: c, gateway: g}
	a.lease, a.unsent = c.lease(g, in)
	if a.unsent != nil {
		return a
	}
	if !r.idempotent {
		c.mu.Lock()
		c.updated = g
		c.mu.Unlock()
	}

	var err error
	if a.pending, err = a.lease.Conn.Send(r.method, a.identified()); err != nil {
		a.unsent = a.lease.finish(err, time.Now())
	}
	return a
}

// complete returns the result of the call, if necessary from other gateways.
func (a *attempt) complete(ctx context.Context) ([]byte, error) {
	switch {
	case len(a.tried) == len(a.client.all):
		return a.wait(ctx)
	case a.idempotent && !a.hedge:
		return a.completeHedged(ctx)
	}
	result, err := a.wait(ctx)
	return a.retry(ctx, result, err)
}

// wait returns the result of this attempt alone.
func (a *attempt) wait(ctx context.Context) (result []byte, err error) {
	if err = a.unsent; err == nil {
		began := time.Now()
		result, err = a.pending.Wait(ctx)
		err = a.lease.finish(err, began)
	}
	a.failed = mayDifferElsewhere(err)

	switch {
	case err == nil && a.answered != nil:
		*a.answered = a.id
	case a.unsent == nil && (a.failed || !isAnswer(err)):
		a.client.discard(a.request, a.id)
	}
	return result, err
}

// retry returns the result of the attempt if that is final, and otherwise that of the remaining gateways.
func (a *attempt) retry(ctx context.Context, result []byte, err error) ([]byte, error) {
	if !Retryable(err, a.idempotent) || ctx.Err() != nil {
		return result, err
	}
	result, later := a.client.call(ctx, a.request)
	return result, a.mainError(err, later)
}

// mainError chooses between own, the retryable error of this attempt, and later, that of the later attempts, which may be nil. An
// error that a gateway has sent explains more than a failure to connect, but must not hide that an update may have been executed.
func (a *attempt) mainError(own, later error) error {
	if isAnswer(own) && !isAnswer(later) && Retryable(later, a.idempotent) {
		return own
	}
	return later
}

// completeHedged is complete for a query. A slow attempt continues beside its hedge, because it may be healthy.
func (a *attempt) completeHedged(ctx context.Context) ([]byte, error) {
	race, endRace := context.WithCancel(ctx)
	defer endRace()

	var hedgeResult []byte
	var hedgeErr error
	var hedgeID attemptid.ID
	hedged := make(chan struct{})
	delay := within(ctx, hedgeAfter)
	if a.overdue {
		delay = 0
	}
	timer := time.AfterFunc(delay, func() {
		defer close(hedged)
		a.postponeHedge(race)
		if race.Err() != nil {
			return
		}

		r := a.request
		r.hedge, r.answered = true, &hedgeID
		hedgeResult, hedgeErr = a.client.call(race, r)
		if !mayDifferElsewhere(hedgeErr) {
			endRace()
		}
	})

	result, err := a.wait(race)
	if timer.Stop() {
		return a.retry(ctx, result, err)
	}
	if !a.failed {
		endRace()
	}
	<-hedged
	if !a.failed || ctx.Err() != nil {
		a.client.discard(a.request, hedgeID)
		return result, err
	}

	a.client.mu.Lock()
	a.gateway.health.penalize(time.Now(), delay)
	a.client.mu.Unlock()
	if errors.Is(hedgeErr, errIsolated) {
		return a.retry(ctx, result, err) // an isolated gateway may be the only one that answers by now
	}
	return hedgeResult, a.mainError(err, hedgeErr)
}

// postponeHedge waits while the gateway hedges the query itself. In case both of its servers hang, the last quarter of
// the caller's time is left for another gateway.
func (a *attempt) postponeHedge(ctx context.Context) {
	if deadline, ok := ctx.Deadline(); ok {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, time.Until(deadline)/4*3)
		defer cancel()
	}

	for ctx.Err() == nil && a.isHedgedByGateway() {
		wait.Sleep(ctx, hedgeRecheck)
	}
}

// isHedgedByGateway reports whether the gateway has announced the reply, and shows no sign of trouble.
func (a *attempt) isHedgedByGateway() bool {
	if a.unsent != nil || !a.lease.Conn.Announced() {
		return false
	}

	a.client.mu.Lock()
	defer a.client.mu.Unlock()
	return a.gateway.health.sound(time.Now())
}

// modelName returns the first argument of a call, or nil if that is no string.
func modelName(params []byte) []byte {
	r := mpack.NewReader(params)
	d := mpack.Decode(&r)
	d.Array()
	return d.Raw()
}
