package gateways

import "context"

// Pipeline sends calls without waiting for the results of earlier ones. Pending calls share a connection, which
// keeps their order. It is for one goroutine, which must wait for the calls in the order in which it has sent them.
type Pipeline struct {
	client  *Client
	gateway *gateway // the gateway of the pending calls
	pending int
	failed  bool // the gateway has failed one of the calls since it was chosen
	leaving bool // another gateway has a better readiness
	stopped bool // whether StopRetrying was called
}

// Pipeline returns an empty pipeline.
func (c *Client) Pipeline() *Pipeline { return &Pipeline{client: c} }

// Draining reports whether the pipeline is about to change its gateway. The caller must then wait for all pending calls
// before it sends a new one, which could overtake those that are retried.
func (p *Pipeline) Draining() bool { return (p.failed || p.leaving) && p.pending > 0 }

// StopRetrying keeps the pending calls from going to other gateways, for a caller that has given up on an earlier one.
func (p *Pipeline) StopRetrying() { p.stopped = true }

// Send begins a call, and returns the function that waits for its result, as Client.Call does. That function must be
// called once, and params must not change until it returns.
func (p *Pipeline) Send(ctx context.Context, method string, params []byte, idempotent bool) (wait func() ([]byte, error)) {
	r := request{method: method, params: params, idempotent: idempotent}
	if p.Draining() { // the caller is retrying a call that has failed on all gateways
		return func() ([]byte, error) { return p.client.call(ctx, r) }
	}

	var unsent error
	if p.pending == 0 {
		_, preferred := p.client.laneFor(r)
		p.gateway, unsent = p.client.choose(ctx, nil, idempotent, preferred)
		p.failed = unsent != nil
		p.leaving = false
	}
	p.pending++
	if unsent != nil {
		return func() ([]byte, error) {
			p.pending--
			return nil, unsent
		}
	}

	a := p.client.send(r, p.gateway, pipelineLane)
	return func() ([]byte, error) {
		if p.stopped {
			a.tried = p.client.all
		}
		a.overdue = p.failed
		result, err := a.complete(ctx)
		p.pending--
		if a.failed && p.client.Several() {
			p.failed = true
		}
		p.leaving = p.leaving || p.client.shouldLeave(a.gateway)
		return result, err
	}
}
