package estimator

import (
	"bytes"
	"cmp"
	"context"
	"slices"

	"github.com/jubatus/jubatus-go/rpc/client"
	"github.com/jubatus/jubatus-go/rpc/client/gateways"
	"github.com/jubatus/jubatus-go/rpc/outcome"
)

// maxPipelined is how many updates a Pipeline sends before it waits for the first. About half of them then share
// one sync of the journal.
const maxPipelined = 256

// Pipeline sends updates that take one row each, in their order. It does not wait for each answer, which would
// cost a server one sync of its journal for each row. It is not safe for concurrent use.
type Pipeline struct {
	model   *Model
	calls   *gateways.Pipeline // nil for a model in this process
	pending []pendingUpdate
	err     error
}

// network is the transport of a client of servers.
type network interface {
	client.Transport
	Pipeline() *gateways.Pipeline
	Explain(err error) error
}

// RowUpdate is a call for a Pipeline.
type RowUpdate struct {
	Method string
	Params []byte

	// After makes the call wait for the answers to all earlier calls with the same After, unless that is empty. So the
	// call has no effect if one of those fails.
	After string

	// Done gets the outcome of the call. If it returns an error, no further calls are sent.
	Done func(result []byte, err error) error
}

type pendingUpdate struct {
	RowUpdate
	wait   func() ([]byte, error)
	cancel context.CancelFunc
}

// Pipeline returns an empty pipeline. Its caller must call Wait in the end.
func (m *Model) Pipeline() *Pipeline {
	p := &Pipeline{model: m}
	if m.network != nil {
		p.calls = m.network.Pipeline()
	}
	return p
}

// Send sends an update, and does not keep its params. It reports false, and sends nothing, if an earlier update has failed.
func (p *Pipeline) Send(ctx context.Context, u RowUpdate) bool {
	for p.err == nil && p.mustWaitBefore(u) {
		p.finishOldest(ctx)
	}
	if p.err != nil {
		return false
	}
	if p.calls == nil {
		p.err = u.Done(p.model.Transport().Call(ctx, u.Method, u.Params, false))
		return true
	}

	u.Params = bytes.Clone(u.Params)
	limited, cancel := context.WithTimeout(ctx, callTimeout)
	p.pending = append(p.pending, pendingUpdate{u, p.calls.Send(limited, u.Method, u.Params, false), cancel})
	return true
}

func (p *Pipeline) mustWaitBefore(u RowUpdate) bool {
	if len(p.pending) == 0 {
		return false
	}
	precedes := func(earlier pendingUpdate) bool { return earlier.After == u.After }
	return len(p.pending) >= maxPipelined || p.calls.Draining() || u.After != "" && slices.ContainsFunc(p.pending, precedes)
}

// Wait waits for all answers, and returns the first error that an update's Done has returned.
func (p *Pipeline) Wait(ctx context.Context) error {
	for len(p.pending) > 0 {
		p.finishOldest(ctx)
	}
	return p.err
}

func (p *Pipeline) finishOldest(ctx context.Context) {
	u := p.pending[0]
	p.pending = p.pending[1:]
	result, err := u.wait()
	u.cancel()

	switch {
	case err == nil:
	case p.err == nil && outcome.Of(err).Retryable(false):
		// The transport knows how long to wait for a server that is overloaded or restarts.
		result, err = p.model.Transport().Call(ctx, u.Method, u.Params, false)
	default:
		err = p.model.network.Explain(err)
	}

	if p.err = cmp.Or(p.err, u.Done(result, err)); p.err != nil {
		p.calls.StopRetrying()
	}
}
