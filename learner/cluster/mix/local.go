package mix

import (
	"cmp"
	"context"
	"sync"
	"time"

	"github.com/jubatus/jubatus-go/rpc"
)

// callLocal calls method, one of this server's own methods for MIX, without a connection. The method must return a
// payload whose release function is nil, because callLocal never calls it.
//
// The method runs in a goroutine of its own, because it may wait for a hung disk, and the master must then be able to
// give up its lock. As in a call by another server, the timeout limit only applies until the method has locked the model.
func (t *chunkedTransfers) callLocal(ctx context.Context, method string, argument []byte, limit time.Duration) ([]byte, error) {
	x := &chunkedTransfer{modelLocked: make(chan struct{}), done: make(chan struct{})}
	started := t.tryRunInBackground(func() {
		defer close(x.done)
		defer recoverAsError(&x.panicked)
		x.result, x.err = t.services[method].do(argument, sync.OnceFunc(func() { close(x.modelLocked) }))
	})
	if !started {
		return nil, rpc.ErrClosed
	}

	var timeout <-chan time.Time
	if limit > 0 {
		timeout = time.After(limit)
	}
	for working := x.modelLocked; ; {
		select {
		case <-x.done:
			return x.result.bytes, cmp.Or(x.panicked, x.err)
		case <-working:
			working, timeout = nil, nil
		case <-timeout:
			return nil, rpc.ErrTimeout
		case <-ctx.Done():
			return nil, context.Cause(ctx)
		}
	}
}

// callSelf calls one of this server's own methods for MIX with the usual timeout. It gives up if the server withdraws from
// the cluster meanwhile.
func (m *mixer) callSelf(ctx context.Context, method string, argument []byte) ([]byte, error) {
	return m.server.Watched.Call(ctx, m.Self.Addr(), func(ctx context.Context) ([]byte, error) {
		return m.transfers.callLocal(ctx, method, argument, m.CallTimeout())
	})
}
