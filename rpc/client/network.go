package client

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/jubatus/jubatus-go/rpc"
	"github.com/jubatus/jubatus-go/rpc/client/gateways"
	"github.com/jubatus/jubatus-go/rpc/outcome"
)

// expire is how long an idle connection is kept. It is shorter than the servers' idle timeout, so that a server does
// not close a connection while a call is being sent.
const expire = 5 * time.Second

// pauses are the times between the attempts of a call.
var pauses = []time.Duration{0, 50 * time.Millisecond, 200 * time.Millisecond, 800 * time.Millisecond}

// network is the Transport to a server, or to the gateways of a cluster.
type network struct {
	addr     string
	pauses   []time.Duration
	gateways *gateways.Client
	closed   chan struct{}
	close    func()
}

func newNetwork(addr string, options ...Option) *network {
	var o rpc.ClientOptions
	for _, set := range options {
		set(&o)
	}
	n := &network{
		addr: addr, pauses: pauses, closed: make(chan struct{}),
		gateways: gateways.New(gateways.Split(addr), o, expire),
	}
	n.close = sync.OnceFunc(func() { close(n.closed) })
	return n
}

// Close implements Transport.
func (n *network) Close() {
	n.close()
	n.gateways.Close()
}

// Call implements Transport.
func (n *network) Call(ctx context.Context, method string, params []byte, retryable bool) ([]byte, error) {
	for attempt := 0; ; attempt++ {
		result, err := n.gateways.Call(ctx, method, params, retryable)
		if err == nil {
			return result, nil
		}
		if ctx.Err() != nil {
			return nil, fmt.Errorf("%s: %w", n.addr, ctx.Err())
		}
		if attempt == len(n.pauses) || !n.retries(err, retryable) {
			return nil, n.Explain(err)
		}
		select {
		case <-time.After(n.pauses[attempt]):
		case <-ctx.Done():
			return nil, n.Explain(err)
		case <-n.closed:
			return nil, n.Explain(err)
		}
	}
}

// Pipeline returns a pipeline on the transport's connections, for the commands that send many rows.
func (n *network) Pipeline() *gateways.Pipeline { return n.gateways.Pipeline() }

// retries reports whether a failed call gets another attempt. With several gateways, that includes the errors that they
// answer while the cluster recovers from the loss of a machine. A call that has timed out has waited long enough.
func (n *network) retries(err error, retryable bool) bool {
	if !n.gateways.Several() {
		return worthRetrying(err, retryable)
	}
	return gateways.Retryable(err, retryable) && !outcome.Has(err, outcome.Timeout, outcome.Untrusted)
}

// worthRetrying reports whether a call that failed may succeed next time and
// do no harm.
func worthRetrying(err error, retryable bool) bool {
	var lost *rpc.CallError
	if !errors.As(err, &lost) || errors.Is(err, rpc.ErrTimeout) {
		return false
	}
	return outcome.Of(err).Retryable(retryable)
}

// Explain adds context that is missing from the text of err.
func (n *network) Explain(err error) error {
	var lost *rpc.CallError
	switch {
	case !errors.As(err, &lost) && outcome.Of(err).Effect == outcome.UnknownEffect:
		return unanswered{err}
	case lost == nil:
		return err // the server's message
	case errors.Is(err, rpc.ErrConnect) && lost.Cause != nil:
		return fmt.Errorf("%w: %v", err, lost.Cause)
	default:
		return fmt.Errorf("%s: %w", lost.Addr, err)
	}
}

// unanswered is a server's or proxy's error for a call that may have been executed. It also matches the
// error of such a call without a proxy.
type unanswered struct{ error }

// Unwrap returns the *rpc.RemoteError, and rpc.ErrTimeout or rpc.ErrClosed.
func (e unanswered) Unwrap() []error {
	if outcome.Has(e.error, outcome.Timeout) {
		return []error{e.error, rpc.ErrTimeout}
	}
	return []error{e.error, rpc.ErrClosed}
}
