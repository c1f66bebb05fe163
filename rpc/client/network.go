package client

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/jubatus/jubatus-go/internal/wire/outcome"
	"github.com/jubatus/jubatus-go/rpc"
)

// connections is how many connections a client makes to its server at most.
const connections = 8

// expire is how long a connection without calls is kept: less than servers do,
// so that they do not close one on which a call is being sent.
const expire = 5 * time.Second

// pauses are the times between the attempts of a call.
var pauses = []time.Duration{0, 50 * time.Millisecond, 200 * time.Millisecond, 800 * time.Millisecond}

// network is the Transport to a server at an address.
type network struct {
	addr     string
	pauses   []time.Duration
	pool     *rpc.Pool
	balancer balancer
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
		pool: rpc.NewPool(rpc.PoolOptions{Client: o, Expire: expire, Conns: connections}),
	}
	n.close = sync.OnceFunc(func() { close(n.closed) })
	return n
}

// Close implements Transport.
func (n *network) Close() {
	n.close()
	n.pool.Close()
}

// Call implements Transport.
func (n *network) Call(ctx context.Context, method string, params []byte, repeatable bool) ([]byte, error) {
	conn := n.balancer.take()
	defer n.balancer.leave(conn)
	for attempt := 0; ; attempt++ {
		result, err := n.pool.Call(ctx, n.addr, uint64(conn), method, params)
		if err == nil {
			return result, nil
		}
		if ctx.Err() != nil {
			return nil, fmt.Errorf("%s: %w", n.addr, ctx.Err())
		}
		if attempt == len(n.pauses) || !worthRepeating(err, repeatable) {
			return nil, n.explain(err)
		}
		select {
		case <-time.After(n.pauses[attempt]):
		case <-ctx.Done():
			return nil, n.explain(err)
		case <-n.closed:
			return nil, n.explain(err)
		}
	}
}

// worthRepeating reports whether a call that failed may succeed next time and
// do no harm.
func worthRepeating(err error, repeatable bool) bool {
	var lost *rpc.CallError
	if !errors.As(err, &lost) || errors.Is(err, rpc.ErrTimeout) {
		return false
	}
	return outcome.Of(err).Retryable(repeatable)
}

// explain adds to an error what its text lacks.
func (n *network) explain(err error) error {
	var lost *rpc.CallError
	switch {
	case !errors.As(err, &lost) && outcome.Of(err).Effect == outcome.UnknownEffect:
		return unanswered{err}
	case lost == nil:
		return err // the server's message
	case errors.Is(err, rpc.ErrConnect) && lost.Cause != nil:
		return fmt.Errorf("%w: %v", err, lost.Cause)
	default:
		return fmt.Errorf("%s: %w", n.addr, err)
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

// balancer distributes concurrent calls over the connections. Sequential calls
// use the same connection.
type balancer struct {
	mu    sync.Mutex
	calls [connections]int
}

// take returns the first of the connections with the fewest calls.
func (l *balancer) take() int {
	l.mu.Lock()
	defer l.mu.Unlock()
	best := 0
	for i, n := range l.calls {
		if n < l.calls[best] {
			best = i
		}
	}
	l.calls[best]++
	return best
}

func (l *balancer) leave(conn int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.calls[conn]--
}
